//go:build darwin || freebsd

package netio

import (
	"os"
	"syscall"
	"time"

	errorx "github.com/panjf2000/gnet/v2/pkg/errors"
	"github.com/panjf2000/gnet/v2/pkg/netpoll"
	"github.com/panjf2000/gnet/v2/pkg/queue"
	"golang.org/x/sys/unix"
)

// poller waits for events and tasks with gnet's kqueue. gnet has no hook at the end of a batch. If one task posts
// another, gnet runs the second before it polls the sockets again. A pipe is therefore used to schedule the ready list.
type poller struct {
	kqueue *netpoll.Poller
	pipe   [2]int
	loop   *loop // set by run, before any task runs
}

func openPoller() (*poller, error) {
	k, err := netpoll.OpenPoller()
	if err != nil {
		return nil, err
	}
	p := &poller{kqueue: k}
	if err := p.openPipe(); err != nil {
		_ = k.Close()
		return nil, err
	}
	if err := p.watch(p.pipe[0]); err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}

func (p *poller) openPipe() error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if err := unix.Pipe(p.pipe[:]); err != nil {
		return os.NewSyscallError("pipe", err)
	}
	for _, fd := range p.pipe {
		unix.CloseOnExec(fd)
		if err := unix.SetNonblock(fd, true); err != nil {
			_ = unix.Close(p.pipe[0])
			_ = unix.Close(p.pipe[1])
			return os.NewSyscallError("fcntl", err)
		}
	}
	return nil
}

func (p *poller) close() {
	_ = p.kqueue.Close()
	_ = unix.Close(p.pipe[0])
	_ = unix.Close(p.pipe[1])
}

// watchListener registers a listener. A new connection wakes all loops, because kqueue cannot wake just one.
func (p *poller) watchListener(fd int) error { return p.watch(fd) }

// unwatchListener unregisters a listener that another process takes over.
func (p *poller) unwatchListener(fd int) error { return p.kqueue.Delete(fd) }

// watch registers fd, edge triggered, for input.
func (p *poller) watch(fd int) error {
	return p.kqueue.AddRead(&netpoll.PollAttachment{FD: fd}, true)
}

// wantWrite enables or disables Writable events for fd.
func (p *poller) wantWrite(fd int, on bool) error {
	a := netpoll.PollAttachment{FD: fd}
	if on {
		return p.kqueue.ModReadWrite(&a, true)
	}
	return p.kqueue.ModRead(&a, true)
}

// The method `ready` requests a call of loop.ready after this batch.
func (p *poller) ready() {
	_, _ = unix.Write(p.pipe[1], []byte{1}) // if the pipe is full, an event is already pending
}

// post makes the loop run f(argument). Any goroutine may call it. A task may finish the loop, and Polling exits only on
// a callback's error, so each task returns p.end().
func (p *poller) post(f func(any), argument any) {
	run := func(any) error {
		p.loop.beforeBatch()
		f(argument)
		p.loop.afterBatch()
		return p.end()
	}
	if err := p.kqueue.Trigger(queue.HighPriority, run, nil); err != nil {
		panic("FATAL: kqueue: " + err.Error())
	}
}

// runTasks does nothing here. Tasks posted to a finished loop stay in gnet's queue, which at worst keeps a connection's
// descriptor open until the process exits.
func (p *poller) runTasks() {}

// run runs the loop until l.done is set.
func (p *poller) run(l *loop) error {
	p.loop = l
	err := p.kqueue.Polling(func(fd int, filter netpoll.IOEvent, flags netpoll.IOFlags) error {
		if l.cycles.next() {
			defer l.cycles.addTimed(time.Now())
		}
		l.beforeBatch()
		if fd == p.pipe[0] {
			p.emptyPipe()
			l.ready()
		} else {
			l.latency.batch() // gnet hides kqueue's batches, so each event counts as a batch of its own
			l.event(fd, eventsOf(filter, flags))
		}
		l.afterBatch() // each event counts as a batch here too
		return p.end()
	})
	if l.done {
		return nil
	}
	return err
}

// end returns nil until the loop is done. It then returns the error that makes Polling exit.
func (p *poller) end() error {
	if p.loop.done {
		return errorx.ErrEngineShutdown
	}
	return nil
}

func (p *poller) emptyPipe() {
	var b [64]byte
	for {
		if n, err := unix.Read(p.pipe[0], b[:]); err != nil || n < len(b) {
			return
		}
	}
}

// eventsOf translates kqueue's events.
func eventsOf(filter netpoll.IOEvent, flags netpoll.IOFlags) (out Events) {
	switch filter {
	case unix.EVFILT_READ:
		out = Readable
	case unix.EVFILT_WRITE:
		out = Writable
	}
	if flags&(unix.EV_EOF|unix.EV_ERROR) != 0 {
		out |= Hangup
	}
	return out
}

// pollNow returns no events: only on Linux can a long turn be interrupted.
func (p *poller) pollNow([]fdEvent) int { return 0 }

func (p *poller) tasksFD() int { return -1 }

func (p *poller) takeAccepted() []*accepted { return nil }
