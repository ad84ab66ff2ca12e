//go:build linux || darwin || freebsd

package netio

import "golang.org/x/sys/unix"

// CloseWrite implements Host.
func (l *loop) CloseWrite(fd int) {
	_ = unix.Shutdown(fd, unix.SHUT_WR) // fails harmlessly if the peer is gone
}

// closeFD closes fd, which also removes it from the pollers.
func closeFD(fd int) { _ = unix.Close(fd) }
