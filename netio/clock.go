package netio

import (
	"sync/atomic"
	"time"
)

// Clock returns the loops' time in milliseconds; see wire.Out.NowMS.
type Clock interface {
	NowMS() int64
}

// systemClock adds the elapsed monotonic time to the Unix time at startup, so it never runs backwards when the system
// clock is changed. The start field must carry a monotonic reading, and is used only with time.Since.
type systemClock struct {
	start   time.Time
	startMS int64
}

// NewSystemClock returns a Clock that starts at the current Unix time, and ignores later steps of the system clock.
func NewSystemClock() Clock { return clockFrom(time.Now()) }

func clockFrom(now time.Time) *systemClock {
	begun := -time.Duration(now.Nanosecond()) % time.Millisecond // round down to the millisecond, or every reading would lag by the remainder
	return &systemClock{now.Add(begun), now.UnixMilli()}
}

// NowMS implements Clock.
func (c *systemClock) NowMS() int64 {
	return c.startMS + int64(time.Since(c.start)/time.Millisecond)
}

// Counter is a number that one goroutine changes and others read.
type Counter struct{ n atomic.Int64 }

// Add adds n. Only the owning goroutine may call it.
func (c *Counter) Add(n int64) { c.n.Add(n) }

// Load returns the value. Any goroutine may call it.
func (c *Counter) Load() int64 { return c.n.Load() }
