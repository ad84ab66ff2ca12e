package stream

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// readSocket bypasses the Go scheduler. The socket is non-blocking and the call takes a microsecond. Notifying the
// scheduler would make a short request 5% slower.

func readSocket(fd int, p []byte) (int, error) {
	n, _, e := syscall.RawSyscall(unix.SYS_READ, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)))
	if e != 0 {
		return 0, e
	}
	return int(n), nil
}

// writeSocket sends without SIGPIPE.
func writeSocket(fd int, p []byte) (int, error) {
	n, _, e := syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), unix.MSG_NOSIGNAL, 0, 0)
	if e != 0 {
		return 0, e
	}
	return int(n), nil
}
