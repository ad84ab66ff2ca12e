package netio

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// idleWait lets a loop without connections wait in the Go runtime's poller, which then watches the loop's epoll
// descriptor. A thread that is blocked in a system call keeps the runtime's monitor thread awake, whereas a parked
// goroutine lets the monitor sleep. The monitor would wake 300 times per second for two loops that only tick. Waiting
// in the runtime's poller costs an extra wake-up per event, so the loop returns to epoll_wait when it gets its first
// connection.
type idleWait struct {
	file *os.File // a duplicate of the loop's epoll descriptor; nil if not watched
	raw  syscall.RawConn
}

// idleFD is the lowest number for the duplicate descriptor. A low number would leave a gap when the duplicate is
// closed, and readers of the connection statistics expect later connections to have higher numbers.
const idleFD = 512

// begin registers epollFD with the runtime's poller.
func (w *idleWait) begin(epollFD int) error {
	if w.file != nil {
		return nil
	}
	fd, err := unix.FcntlInt(uintptr(epollFD), unix.F_DUPFD_CLOEXEC, idleFD)
	if err == unix.EINVAL { // the descriptor limit is below idleFD
		fd, err = unix.FcntlInt(uintptr(epollFD), unix.F_DUPFD_CLOEXEC, 0)
	}
	if err == nil {
		if err = unix.SetNonblock(fd, true); err != nil { // the runtime polls only non-blocking files
			_ = unix.Close(fd)
		}
	}
	if err != nil {
		return os.NewSyscallError("fcntl", err)
	}
	w.file = os.NewFile(uintptr(fd), "epoll")
	w.raw, err = w.file.SyscallConn()
	return err
}

// end undoes begin.
func (w *idleWait) end() {
	if w.file != nil {
		_ = w.file.Close()
		w.file, w.raw = nil, nil
	}
}

// waitIdle replaces poller.wait for a loop without connections.
func (p *poller) waitIdle() (n int, e syscall.Errno) {
	err := p.idle.begin(p.epollFD)
	if err == nil {
		err = p.idle.raw.Read(func(uintptr) bool {
			n, e = p.wait(true)
			return n > 0 || e != 0
		})
	}
	if err != nil { // for example, out of descriptors
		return p.wait(false)
	}
	return n, e
}
