package backup

import (
	"errors"
	"slices"
	"sync"
	"time"
)

// clockStepMin is the smallest backward clock step that begins a new era. After a smaller step, the journal's
// entries are still in order, because they are a second apart. A restore then stops at the first occurrence of the
// requested time.
const clockStepMin = time.Second

var errClockSetBack = errors.New("the clock was set back")

// An era is a period in which the clock was not set back. Times of different eras are not comparable.
type era struct {
	Number int       `json:"number"`
	Began  time.Time `json:"began"`
}

// An eraClock detects that the system clock was set back, by comparing it with the monotonic clock.
type eraClock struct {
	mu      sync.Mutex
	current era
	read    time.Time // the time of the last check
}

func (c *eraClock) now() era {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.observe(now.Round(0), now.Sub(c.read))
	c.read = now
	return c.current
}

func (c *eraClock) observe(wall time.Time, elapsed time.Duration) {
	if !c.read.IsZero() && wall.Before(c.read.Round(0).Add(elapsed-clockStepMin)) {
		c.current = era{c.current.Number + 1, wall}
	}
}

// endEra begins a new era, unless e has ended already.
func (c *eraClock) endEra(e era) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.current.Number == e.Number {
		c.current = era{e.Number + 1, time.Now().Round(0)}
	}
}

// resume continues the last era of an archive, unless that era ends later than the current time.
func (c *eraClock) resume(all []*series) {
	c.mu.Lock()
	for _, s := range all {
		if s.Era.Number > c.current.Number {
			c.current = s.Era
		}
	}
	current := c.current
	c.mu.Unlock()
	soon := time.Now().Add(clockStepMin)
	if slices.ContainsFunc(all, func(s *series) bool { return s.Era.Number == current.Number && later(s.From, s.through).After(soon) }) {
		c.endEra(current)
	}
}

// checkClock must succeed after the time of a journal entry is taken and before the entry is written.
func (j *job) checkClock() error {
	if j.archiver.clock.now().Number != j.era.Number {
		return gapError{errClockSetBack}
	}
	return nil
}

func (l *listing) ofEra(number int) *listing {
	return &listing{all: slices.DeleteFunc(slices.Clone(l.all), func(s *series) bool { return s.Era.Number != number })}
}

// eras splits a listing by era, oldest first.
func (l *listing) eras() (list []*listing) {
	for i, s := range l.all {
		if i == 0 || s.Era.Number != l.all[i-1].Era.Number {
			list = append(list, l.ofEra(s.Era.Number))
		}
	}
	return list
}

// occursTwice reports whether the clock passed the given time and was then set back to an earlier time.
func (l *listing) occursTwice(t time.Time) bool {
	return slices.ContainsFunc(l.all, func(first *series) bool {
		again := slices.DeleteFunc(slices.Clone(l.all), func(s *series) bool {
			return s.Era.Number <= first.Era.Number || t.Before(s.Era.Began) || t.After(s.through)
		})
		return len(again) > 0 && (first.hasSeen(t) || slices.ContainsFunc(again, func(s *series) bool { return first.isCloser(t, s) }))
	})
}

// chooseOccurrence is like choose, for a time that has occurred twice. It prefers the newest era, unless that era has
// only jumped over the time, as when a clock starts in 1970 and is corrected.
func (l *listing) chooseOccurrence(part string, t time.Time) (chosen map[*series][]uint16) {
	var best *series
	for _, e := range slices.Backward(l.eras()) {
		own := e.choose(part, t)
		for s, slots := range own {
			if slots[0] == 0 && (best == nil || !best.hasSeen(t) && (s.hasSeen(t) || s.isCloser(t, best))) {
				best, chosen = s, own
			}
		}
	}
	return chosen
}

// isCloser reports whether both series cover time t, and the entries of s around t lie between those of the other.
func (s *series) isCloser(t time.Time, other *series) bool {
	if !s.covers(t) || !other.covers(t) {
		return false
	}
	own, others := s.around(t), other.around(t)
	return own.From.After(others.From) && own.Through.Before(others.Through)
}

// around returns the period from the last entry before time t to the next entry. The series must cover t.
func (s *series) around(t time.Time) Period {
	p := Period{From: s.From, Through: s.through}
	s.eachEntry(func(e *entry) bool { // a restore reports any error
		if !e.Through.Before(t) {
			p.Through = e.Through
			return false
		}
		p.From = later(p.From, e.Through)
		return true
	})
	return p
}

// hasSeen reports whether a series was being written at time t. If the clock jumped ahead, a series also covers times
// at which it was not being written.
func (s *series) hasSeen(t time.Time) (seen bool) {
	if !s.covers(t) {
		return false
	}
	_, err := s.eachEntry(func(e *entry) bool {
		seen = e.Through.Sub(t).Abs() <= unsampledMax
		return !seen
	})
	return seen || err != nil
}
