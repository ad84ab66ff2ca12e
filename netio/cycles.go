package netio

import (
	"sync/atomic"
	"time"
)

// Only one in every cycleSample cycles is timed, because reading the clock twice would add a tenth to a short cycle.
const cycleSample = 32

// cycles counts a loop's wake-ups, and estimates its busy time.
type cycles struct {
	count int64
	busy  time.Duration

	shownCount, shownBusy atomic.Int64 // as of the last tick
}

// next counts a cycle, and reports whether it is to be timed.
func (c *cycles) next() (timed bool) {
	c.count++
	return c.count%cycleSample == 0
}

func (c *cycles) addTimed(began time.Time) { c.busy += cycleSample * time.Since(began) }

func (c *cycles) publish() {
	c.shownCount.Store(c.count)
	c.shownBusy.Store(int64(c.busy))
}
