package stats

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// samplesMax is how many samples of an event are kept, as in Redis.
const samplesMax = 160

type latencySample struct{ atSeconds, ms int64 }

type latencyEvent struct {
	samples []latencySample // the oldest first
	most    int64
}

// A LatencyMonitor records the events that exceeded latency-monitor-threshold, by event type.
type LatencyMonitor struct {
	mu     sync.Mutex
	events map[string]*latencyEvent
}

// Add records the duration of an event.
func (l *LatencyMonitor) Add(name string, atSeconds, ms int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.events == nil {
		l.events = map[string]*latencyEvent{}
	}
	e := l.events[name]
	if e == nil {
		e = &latencyEvent{}
		l.events[name] = e
	}
	e.most = max(e.most, ms)
	if last := len(e.samples) - 1; last >= 0 && e.samples[last].atSeconds == atSeconds {
		e.samples[last].ms = max(e.samples[last].ms, ms)
		return
	}
	e.samples = append(e.samples, latencySample{atSeconds, ms})
	if len(e.samples) > samplesMax {
		e.samples = e.samples[1:]
	}
}

// Latest is LATENCY LATEST.
func (l *LatencyMonitor) Latest(c *command.Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.Array(len(l.events))
	for _, name := range slices.Sorted(maps.Keys(l.events)) {
		e := l.events[name]
		last := e.samples[len(e.samples)-1]
		c.Array(4)
		c.BulkString(name)
		c.Int(last.atSeconds)
		c.Int(last.ms)
		c.Int(e.most)
	}
}

// History is LATENCY HISTORY.
func (l *LatencyMonitor) History(c *command.Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.events[strings.ToLower(string(c.Args[2]))]
	if e == nil {
		c.Array(0)
		return
	}
	c.Array(len(e.samples))
	for _, s := range e.samples {
		c.Array(2)
		c.Int(s.atSeconds)
		c.Int(s.ms)
	}
}

// Reset is LATENCY RESET.
func (l *LatencyMonitor) Reset(c *command.Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := len(l.events)
	if len(c.Args) == 2 {
		l.events = nil
		c.Int(int64(n))
		return
	}
	for _, name := range c.Args[2:] {
		delete(l.events, strings.ToLower(string(name)))
	}
	c.Int(int64(n - len(l.events)))
}

// Graph is LATENCY GRAPH: it draws the samples of an event as bars, the newest at the right.
func (l *LatencyMonitor) Graph(c *command.Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	name := string(c.Args[2])
	e := l.events[strings.ToLower(name)]
	if e == nil {
		c.Error("ERR No samples available for event '" + name + "'")
		return
	}
	low, high := e.samples[0].ms, e.samples[0].ms
	for _, s := range e.samples {
		low, high = min(low, s.ms), max(high, s.ms)
	}
	text := fmt.Sprintf("%s - high %d ms, low %d ms (all time high %d ms)\n%s\n", name, high, low, e.most, strings.Repeat("-", 80))
	const rows, bars = 4, "_-`"
	for row := range int64(rows) {
		for _, s := range e.samples {
			level := int64(rows * len(bars))
			if high > low {
				level = (s.ms - low) * (rows*int64(len(bars)) - 1) / (high - low)
			}
			switch at := level - (rows-1-row)*int64(len(bars)); {
			case at < 0:
				text += " "
			case at >= int64(len(bars)):
				text += "#"
			default:
				text += string(bars[at])
			}
		}
		text += "\n"
	}
	c.Verbatim("txt", text)
}

// Doctor is LATENCY DOCTOR. `off` means that latency monitoring is disabled.
func (l *LatencyMonitor) Doctor(c *command.Call, off bool) {
	if off {
		c.Verbatim("txt", "Latency monitoring is off. CONFIG SET latency-monitor-threshold <milliseconds> turns it on.\n")
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.events) == 0 {
		c.Verbatim("txt", "No event has reached latency-monitor-threshold.\n")
		return
	}
	text := "These events reached latency-monitor-threshold:\n\n"
	for i, name := range slices.Sorted(maps.Keys(l.events)) {
		e := l.events[name]
		sum := int64(0)
		for _, s := range e.samples {
			sum += s.ms
		}
		text += fmt.Sprintf("%d. %s: %d recent spikes averaging %d ms; the longest ever took %d ms.\n", i+1, name, len(e.samples), sum/int64(len(e.samples)), e.most)
	}
	c.Verbatim("txt", text)
}
