package netio

import (
	"sync/atomic"
	"time"
)

// cycleSample is the share of a loop's cycles that are timed. Two clock readings would be a tenth of a short one's own work.
const cycleSample = 32

// cycles counts how often a loop has woken up, and estimates the time that it then worked.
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
