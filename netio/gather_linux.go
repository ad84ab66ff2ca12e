package netio

import (
	"time"

	"golang.org/x/sys/unix"
)

// At moderate load a loop wakes up for one or two requests at a time, and the wake-up costs as much as the requests.
// With Config.Gather the loop sleeps after a small batch, so that the next batch is larger. That helps only if other
// clients send meanwhile; a few clients that each wait for their reply would just be slowed down. So the loop counts
// the recently active connections.
const (
	gatherPeriodMS = 4  // the period over which connections and requests are counted
	gatherConnsMin = 24 // a loop never sleeps if it has fewer active connections
	gatherShare    = 4  // a batch that includes a quarter of the active connections is large enough
	gatherBatchMax = 16 // a batch of this size is always large enough, because its wake-up costs little per request
)

// gathering decides when a loop sleeps to gather requests.
type gathering struct {
	wait time.Duration

	sinceMS         int64
	heard           []uint64 // a bit for each descriptor that had an event in this period
	conns, requests int      // in this period
	wanted          int      // the loop sleeps after a batch that is smaller than this
}

// shouldSleep counts a batch of events, and reports whether to sleep after it.
func (g *gathering) shouldSleep(batch []unix.EpollEvent, nowMS int64) bool {
	if took := nowMS - g.sinceMS; took >= gatherPeriodMS {
		g.wanted = 0
		if g.conns >= gatherConnsMin && time.Duration(g.requests)*g.wait >= time.Duration(took)*time.Millisecond {
			g.wanted = min(g.conns/gatherShare, gatherBatchMax) // at least one request is expected during a sleep
		}
		g.sinceMS, g.conns, g.requests = nowMS, 0, 0
		clear(g.heard)
	}
	for _, e := range batch {
		word, bit := int(e.Fd/64), uint64(1)<<(e.Fd%64)
		for len(g.heard) <= word {
			g.heard = append(g.heard, 0)
		}
		if g.heard[word]&bit == 0 {
			g.heard[word] |= bit
			g.conns++
		}
	}
	g.requests += len(batch)
	return len(batch) > 0 && len(batch) < g.wanted
}

func (g *gathering) sleep() {
	duration := unix.NsecToTimespec(int64(g.wait))
	_ = unix.Nanosleep(&duration, nil) // a signal only shortens the sleep
}
