package redis

import (
	"sync"
	"time"

	"github.com/pandabeardb/panda/wire"
)

// eventLoopStats turns the totals of all event loops into INFO's fields.
type eventLoopStats struct {
	mu                sync.Mutex
	base, last        wire.LoopWork // at CONFIG RESETSTAT, and at the last sample
	lastMS            int64
	perSecond, meanUS int64 // between the last two samples
}

func (srv *Server) loopWork() (work wire.LoopWork) {
	if srv.env.Transport != nil {
		work = srv.env.Transport().Loops
	}
	return work
}

func (x *eventLoopStats) sample(now wire.LoopWork, nowMS int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	cycles := now.Cycles - x.last.Cycles
	x.perSecond, x.meanUS = cycles*1000/max(1, nowMS-x.lastMS), (now.Busy-x.last.Busy).Microseconds()/max(1, cycles)
	x.last, x.lastMS = now, nowMS
}

func (x *eventLoopStats) reset(now wire.LoopWork) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.base = now
}

func (srv *Server) infoEventLoops(i *infoWriter, now wire.LoopWork) {
	var commands time.Duration
	for _, w := range srv.workers {
		commands += w.stats.Duration()
	}
	x := &srv.eventLoops
	x.mu.Lock()
	defer x.mu.Unlock()
	i.lines("eventloop_cycles", now.Cycles-x.base.Cycles, "eventloop_duration_sum", (now.Busy - x.base.Busy).Microseconds(),
		"eventloop_duration_cmd_sum", commands.Microseconds(), "instantaneous_eventloop_cycles_per_sec", x.perSecond,
		"instantaneous_eventloop_duration_usec", x.meanUS)
}
