//go:build darwin || freebsd

package netio

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// sysState holds a loop's state for system calls.
type sysState struct{}

// Only Linux batches system calls.

func (*sysState) open(*loop) error                     { return errors.New("io_uring is only available on Linux") }
func (*sysState) close()                               {}
func (*sysState) settle()                              {}
func (*sysState) forget(int)                           {}
func (*sysState) isSendQueued(int) bool                { return false }
func (*sysState) noteWantWrite(_ int, on bool) bool    { return on }
func (*sysState) writeUnsentOn(_ int, e Events) Events { return e }

// Read implements Host.
func (l *loop) Read(fd int, p []byte) int {
	return outcome(func() (int, error) { return unix.Read(fd, p) })
}

// ReadVectors implements Host.
func (l *loop) ReadVectors(fd int, v [][]byte) int {
	total := 0
	for _, p := range v {
		n := l.Read(fd, p)
		if n <= 0 && total == 0 {
			return n
		}
		total += max(n, 0) // the next read reports the end of the stream or the error again
		if n < len(p) {
			break
		}
	}
	return total
}

// Write implements Host.
func (l *loop) Write(fd int, p []byte) int { return writeFD(fd, p) }

func writeFD(fd int, p []byte) int {
	return outcome(func() (int, error) { return unix.Write(fd, p) })
}

// WriteVectors implements Host.
func (l *loop) WriteVectors(fd int, v [][]byte) int {
	total := 0
	for _, p := range v {
		n := writeFD(fd, p)
		if n < 0 && total == 0 {
			return n
		}
		total += max(n, 0)
		if n < len(p) {
			break
		}
	}
	return total
}

func outcome(f func() (int, error)) int {
	for {
		n, err := f()
		switch err {
		case nil:
			return n
		case unix.EAGAIN:
			return Again
		case unix.EINTR:
		default:
			return Broken
		}
	}
}

func unixSocket() (int, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return -1, os.NewSyscallError("socket", err)
	}
	unix.CloseOnExec(fd)
	if err := unix.SetNonblock(fd, true); err != nil {
		_ = unix.Close(fd)
		return -1, os.NewSyscallError("fcntl", err)
	}
	return fd, nil
}
