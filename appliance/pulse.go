package appliance

import (
	"fmt"
	"sync/atomic"
	"time"
)

const (
	// hungAfter is how long a loop may go without a tick before it counts as hung. A loop's longest step takes
	// milliseconds; the margin is for machines that swap or are briefly suspended.
	hungAfter = 5 * time.Second

	// hungMin is the shortest timeout that a watchdog may use, because a server without connections ticks only every
	// 2.5 seconds.
	hungMin = 40 * tickEvery
)

// pulse records the time of each loop's last tick.
type pulse struct {
	started time.Time
	beats   []beat
	limit   time.Duration // hungAfter, or less in tests
	resting atomic.Bool   // the loops are no longer expected to tick
}

// beat fills a cache line, because each loop writes its own beat.
type beat struct {
	sinceNS atomic.Int64 // since pulse.started
	_       [56]byte
}

func newPulse(loops int) *pulse {
	return &pulse{started: time.Now(), beats: make([]beat, loops), limit: hungAfter}
}

// tick is called by each loop, ten times a second.
func (p *pulse) tick(loop int) { p.beats[loop].sinceNS.Store(int64(time.Since(p.started))) }

// begin is called when the loops start.
func (p *pulse) begin() {
	for i := range p.beats {
		p.tick(i)
	}
}

// rest is called when the loops are asked to stop. Saving the memory or waiting for a successor can then take minutes,
// during which systemd must not consider the process hung.
func (p *pulse) rest() { p.resting.Store(true) }

// hung returns an error that names a loop whose last tick is older than the given duration, or nil.
func (p *pulse) hung(after time.Duration) error {
	if p.resting.Load() {
		return nil
	}
	now := time.Since(p.started)
	for i := range p.beats {
		if silent := now - time.Duration(p.beats[i].sinceNS.Load()); silent > after {
			return fmt.Errorf("loop %d hangs: it has not run for %s", i, silent.Round(time.Millisecond))
		}
	}
	return nil
}
