//go:build !linux

package link

// SocketState knows nothing of a socket on this system.
func SocketState(int) (unacked int, broken bool) { return 0, false }

// BytesWritten is not known on this system.
func BytesWritten(int) (n uint64, ok bool) { return 0, false }

// ReadPeerState knows nothing on this system.
func ReadPeerState(int) (s PeerState, ok bool) { return s, false }

// BytesUnsent is not known on this system.
func BytesUnsent(int) uint64 { return 0 }

// Abort is not needed on this system, where no peer is known to be silent.
func Abort(int) {}
