//go:build !linux

package link

// SocketState knows nothing of a socket on this system.
func SocketState(int) (unacked int, broken bool) { return 0, false }
