//go:build !linux

package link

// SocketState knows nothing of a socket on this system.
func SocketState(int) (unacked int, broken bool) { return 0, false }

// BytesWritten is not known on this system.
func BytesWritten(int) (n uint64, ok bool) { return 0, false }

// BytesAcked is not known on this system.
func BytesAcked(int) (n uint64, ok bool) { return 0, false }
