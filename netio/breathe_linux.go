package netio

import (
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// pollNow returns pending events without waiting. It returns the rest of the current batch first, because the kernel
// does not report those events again.
func (p *poller) pollNow(into []fdEvent) int {
	if p.next < p.end {
		n := min(p.end-p.next, len(into))
		for i, event := range p.events[p.next : p.next+n] {
			into[i] = fdEvent{int(event.Fd), eventsOf(event.Events)}
		}
		p.next += n
		return n
	}
	var events [breathMax]unix.EpollEvent
	r, _, e := syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(p.epollFD), uintptr(unsafe.Pointer(&events)), uintptr(min(len(into), breathMax)), 0, 0, 0)
	n := countOf(r, e)
	for i := range n {
		into[i] = fdEvent{int(events[i].Fd), eventsOf(events[i].Events)}
	}
	return n
}

func (p *poller) tasksFD() int { return p.eventFD }

// takeAccepted removes the new connections from the posted tasks and returns them. The other tasks wait for catchUp.
// The next posted task must raise an event again, because that task may deliver the connection that sends SCRIPT KILL.
func (p *poller) takeAccepted() (list []*accepted) {
	p.awake.Store(false)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tasks = slices.DeleteFunc(p.tasks, func(t task) bool {
		a, ok := t.argument.(*accepted)
		if ok {
			list = append(list, a)
		}
		return ok
	})
	return list
}
