package stream

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A parker lets a goroutine wait for a socket in the Go runtime's own poller. The goroutine holds no thread meanwhile,
// and one thread serves many ready connections in turn without a context switch.
//
// The runtime is given an epoll instance that contains only the socket. If the runtime were given the socket itself, it
// would also watch for writability, and a Unix socket would then wake the runtime each time the client reads a reply.
type parker struct {
	file     *os.File
	raw      syscall.RawConn
	deadline time.Time
}

// newParker returns a parker for a socket, or nil if the process has no descriptor left.
func newParker(socket int) *parker {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil
	}
	if unix.SetNonblock(epoll, true) != nil || unix.EpollCtl(epoll, unix.EPOLL_CTL_ADD, socket, &unix.EpollEvent{Events: unix.EPOLLIN}) != nil {
		unix.Close(epoll)
		return nil
	}
	p := &parker{file: os.NewFile(uintptr(epoll), "epoll")}
	if p.raw, err = p.file.SyscallConn(); err != nil {
		p.close()
		return nil
	}
	return p
}

// wait calls the callback at once, and again whenever the socket may have input, until the callback returns true. It
// returns false after a timeout of between one and two times directWait.
func (p *parker) wait(now time.Time, read func(uintptr) bool) bool {
	if p.deadline.Sub(now) < directWait {
		p.deadline = now.Add(2 * directWait)
		if p.file.SetReadDeadline(p.deadline) != nil {
			return false
		}
	}
	return p.raw.Read(read) == nil
}

func (p *parker) close() { p.file.Close() }
