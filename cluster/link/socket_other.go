//go:build !linux

package link

// SocketState is not supported on this system.
func SocketState(int) (unacked int, broken bool) { return 0, false }

// ReadDisconnect is not supported on this system.
func ReadDisconnect(int) (closed, reset bool) { return false, false }

// BytesWritten is not supported on this system.
func BytesWritten(int) (n uint64, ok bool) { return 0, false }

// ReadPeerState is not supported on this system.
func ReadPeerState(int) (s PeerState, ok bool) { return s, false }

// BytesUnsent is not supported on this system.
func BytesUnsent(int) uint64 { return 0 }

// Abort is not needed on this system, which cannot detect a silent peer.
func Abort(int) {}
