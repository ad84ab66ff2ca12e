package checker

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

// Exhausted is the report of a successful Exhaust.
type Exhausted struct {
	Report
	Kept     int64 // acknowledged values that were read back at the end
	Replaced int64 // values that were stored after one of the same size was deleted
}

// String formats the report.
func (e *Exhausted) String() string {
	return e.Report.String() + fmt.Sprintf("final check: %d acknowledged values read back, %d new values stored in place of deleted ones\n", e.Kept, e.Replaced)
}

// refusalsMin is the number of refused stores after which a client considers the server's memory exhausted.
const refusalsMin = 20

// Exhaust checks a server that must not evict (-M). It fills the server until stores fail, and then runs the mixed load
// of Run. At the end every acknowledged value must be present, and deletes must free memory for new values.
func Exhaust(ctx context.Context, config Config) (*Exhausted, error) {
	config.Evicts, config.LimitMoves, config.FlushEvery = false, false, 0
	config = config.withDefaults()
	if err := config.check(); err != nil {
		return nil, err
	}
	r := &run{config: config, clock: clock{start: time.Now(), slack: config.Slack}}
	var kept, replaced atomic.Int64
	r.script = func(c *client) error {
		if err := c.dial(); err != nil {
			return err
		}
		for _, act := range []func() error{c.fill, c.loop, func() error { return c.readBack(&kept) }, func() error { return c.makeRoom(&replaced) }} {
			if err := act(); err != nil {
				return err
			}
		}
		return nil
	}
	report, err := r.do(ctx)
	out := &Exhausted{Report: *report, Kept: kept.Load(), Replaced: replaced.Load()}
	if err == nil {
		err = r.noEvictions()
	}
	return out, err
}

// fill stores values until the server is out of memory.
func (c *client) fill() error {
	for i := 0; i < len(c.entries) && !c.run.stopped.Load(); {
		c.out, c.batch = c.out[:0], c.batch[:0]
		for range c.run.config.Depth {
			if i < len(c.entries) {
				e := c.entries[i]
				ch := c.drawn(e, dialogue.LogUniform(c.random, 10, 50_000))
				ch.exptime = 0
				c.setTo(e, ch)
				i++
			}
		}
		if err := c.speak(); err != nil {
			return err
		}
		if c.counts.Refused >= refusalsMin {
			return nil
		}
	}
	if c.counts.Refused == 0 {
		return fmt.Errorf("%w: %d keys do not exhaust the memory", ErrConfig, len(c.entries))
	}
	return nil
}

// readBack reads every key. All acknowledged values must be present.
func (c *client) readBack(kept *atomic.Int64) error {
	before := c.counts.Hits
	err := c.overAll(c.get)
	kept.Add(c.counts.Hits - before)
	return err
}

// makeRoom deletes half of the values, and stores a new value of the same size after each deletion.
func (c *client) makeRoom(replaced *atomic.Int64) error {
	before, tried := c.counts.Refused, int64(0)
	err := c.overAll(func(e *entry) {
		if !e.present || e.numeric || e.version%2 == 0 {
			return
		}
		ch := c.drawn(e, e.length())
		ch.exptime, ch.flags = 0, e.flags
		c.delete(e)
		c.setTo(e, ch)
		tried++
	})
	refused := c.counts.Refused - before
	if err == nil && refused > tried/2 {
		err = fmt.Errorf("checker: tried to replace %d deleted values with values of the same size, but %d were refused", tried, refused)
	}
	replaced.Add(tried - refused)
	return err
}

// overAll sends one request for every key, in batches.
func (c *client) overAll(ask func(*entry)) error {
	for i := 0; i < len(c.entries); {
		c.out, c.batch = c.out[:0], c.batch[:0]
		for len(c.batch) < c.run.config.Depth && i < len(c.entries) && len(c.out) < outMax {
			ask(c.entries[i])
			i++
		}
		if err := c.speak(); err != nil {
			return err
		}
	}
	return nil
}

// noEvictions checks in the server's statistics that it has evicted nothing.
func (r *run) noEvictions() error {
	c := newClient(r, 0)
	defer c.Hang()
	if err := c.dial(); err != nil {
		return err
	}
	if _, err := c.Write([]byte("stats\r\n")); err != nil {
		return err
	}
	for {
		line, err := c.Line()
		if err != nil {
			return err
		}
		if string(line) == "END" {
			return errors.New("checker: the statistics have no eviction count")
		}
		if text, ok := strings.CutPrefix(string(line), "STAT evictions "); ok {
			if n, err := strconv.Atoi(text); err != nil || n != 0 {
				return fmt.Errorf("checker: %s evictions on a server that must not evict", text)
			}
			return nil
		}
	}
}
