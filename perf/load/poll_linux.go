package load

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/netio/uring"
)

// eventsMax is how many ready sockets one wait reports.
const eventsMax = 128

// timerID is the id of the poller's timer. It differs from every connection id.
const timerID = -1

// poller is an edge-triggered epoll with a nanosecond timer. epoll_wait and Go's timers have only millisecond
// resolution.
type poller struct {
	epoll, timer int
	events       [eventsMax]unix.EpollEvent

	ring   *uring.Ring // nil: none
	queued []*conn
}

// sendsMax is the number of writes that share a system call. It is small, so that the server does not idle while a
// batch is built.
const sendsMax = 8

// openRing tries to set up io_uring, and reports whether queueSend may be used.
func (p *poller) openRing() bool {
	p.ring, _ = uring.Open()
	return p.ring != nil
}

// queueSend is like c.flush, but batches the write with those of other connections.
func (p *poller) queueSend(c *conn) error {
	if p.queued = append(p.queued, c); len(p.queued) < sendsMax {
		return nil
	}
	return p.sendQueued()
}

func (p *poller) sendQueued() error {
	queued := p.queued
	if len(queued) == 0 {
		return nil
	}
	p.queued = queued[:0]
	for _, c := range queued {
		p.ring.Send(c.fd, c.unsent())
	}
	for i, n := range p.ring.Submit() {
		queued[i].sent += int(max(n, 0))
		if err := queued[i].flush(); err != nil { // flush writes the rest, or reports the error
			return err
		}
	}
	return nil
}

func newPoller() (*poller, error) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	timer, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		unix.Close(epoll)
		return nil, err
	}
	p := &poller{epoll: epoll, timer: timer}
	if err := p.add(timer, timerID); err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}

func (p *poller) add(fd, id int) error {
	return unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{
		Events: unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLET, Fd: int32(id),
	})
}

// wait returns the number of ready events, or 0 if the timeout expires.
func (p *poller) wait(timeout time.Duration) (int, error) {
	n, err := unix.EpollWait(p.epoll, p.events[:], int(timeout/time.Millisecond))
	if err == unix.EINTR {
		return 0, nil
	}
	return n, err
}

// ready describes event i of the last wait.
func (p *poller) ready(i int) (id int, readable, writable bool) {
	e := &p.events[i]
	const in = unix.EPOLLIN | unix.EPOLLERR | unix.EPOLLHUP
	return int(e.Fd), e.Events&in != 0, e.Events&unix.EPOLLOUT != 0
}

// wake sets a one-shot timer that ends a wait after d.
func (p *poller) wake(d time.Duration) error {
	return unix.TimerfdSettime(p.timer, 0, &unix.ItimerSpec{
		Value: unix.NsecToTimespec(max(int64(d), 1)),
	}, nil)
}

func (p *poller) close() {
	if p.ring != nil {
		p.ring.Close()
	}
	unix.Close(p.timer)
	unix.Close(p.epoll)
}
