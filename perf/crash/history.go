package crash

import (
	"fmt"
	"time"
)

// A class determines how a key is used.
type class int

const (
	plain  class = iota
	number       // for arithmetic
	large        // for values too large to be copied
	mortal       // for keys that are stored with a short TTL and never otherwise modified
)

// An entry is a key and its changes since the last crash.
type entry struct {
	key      string
	class    class
	current  *state   // the state after all requests sent so far
	changed  int      // the request number of the key's last change
	tokenMax uint64   // the greatest token that the key ever had
	changes  []change // the changes since the last crash, beginning with the recovered state
}

// A change is the state of a key after the request with a given number.
type change struct {
	number int
	state  *state
}

func (e *entry) become(number int, s *state) {
	s.tokenAbove = e.tokenMax
	e.current, e.changed = s, number
	e.changes = append(e.changes, change{number, s})
}

// A foreignAck records when a reply acknowledged another client's change.
type foreignAck struct {
	client, number int
	at             time.Duration
}

// A history holds a client's modifying requests since the last crash.
type history struct {
	from        int             // number of the last request before the crash
	last        int             // number of the last request sent
	sent        []time.Duration // send time of each request after history.from
	answers     []answer        // replies, in their order
	foreignAcks []foreignAck    // acknowledgements of other clients' changes
}

// The method `send` records the send time of the new requests.
func (h *history) send(now time.Duration) {
	for h.from+len(h.sent) < h.last {
		h.sent = append(h.sent, now)
	}
}

// sentAt returns when a modifying request was sent.
func (h *history) sentAt(number int) time.Duration { return h.sent[number-h.from-1] }

// restart begins a new history.
func (h *history) restart() {
	h.from = h.last
	h.sent, h.answers, h.foreignAcks = h.sent[:0], h.answers[:0], h.foreignAcks[:0]
}

// An answer records that a reply acknowledged the change with a given number, or an earlier one.
type answer struct {
	number int
	at     time.Duration
}

// The type `allowed` tracks which requests could be the last one that the server recovered.
type allowed struct {
	from   int
	misses []int // for each number, how many keys rule it out
}

func newAllowed(h *history) *allowed {
	return &allowed{from: h.from, misses: make([]int, h.last-h.from+1)}
}

// The method `restrict` excludes the request numbers that contradict a key's recovered state, and reports whether the
// key ever had that state.
func (a *allowed) restrict(e *entry, f *found, scratch *[]byte) bool {
	fits, any := false, false
	at := 0
	mark := func(end int, fits bool) {
		for ; at < end; at++ {
			if !fits {
				a.misses[at]++
			}
		}
	}
	for i, c := range e.changes {
		if i > 0 {
			mark(c.number-a.from, fits)
		}
		fits = c.state.is(f, e.key, scratch)
		any = any || fits
	}
	mark(len(a.misses), fits)
	return any
}

// bounds returns the lowest and the highest allowed number, ignoring numbers below the given minimum.
func (a *allowed) bounds(least int) (first, last int, ok bool) {
	first = -1
	for i, misses := range a.misses {
		if misses == 0 && a.from+i >= least {
			if first < 0 {
				first = a.from + i
			}
			last = a.from + i
		}
	}
	return first, last, first >= 0
}

// The method `best` returns the number that is consistent with the most keys, and how many keys contradict it. It is
// used for error messages.
func (a *allowed) best() (number, misses int) {
	misses = 1 << 62
	for i, m := range a.misses {
		if m <= misses {
			number, misses = a.from+i, m
		}
	}
	return number, misses
}

// The method `at` returns the entry's state after the request with the given number.
func (e *entry) at(number int) *state {
	s := e.changes[0].state
	for _, c := range e.changes {
		if c.number <= number {
			s = c.state
		}
	}
	return s
}

// restart begins a new history of the entry, with s as its initial state.
func (e *entry) restart(s *state, from int) {
	e.current, e.changed = s, from
	e.changes = append(e.changes[:0], change{from, s})
}

// describe formats a key's history for error messages.
func (e *entry) describe(f *found) string {
	text := fmt.Sprintf("%s: found %v; was", e.key, f)
	const most = 8
	for _, c := range e.changes[max(0, len(e.changes)-most):] {
		text += fmt.Sprintf(" [%d] %v", c.number, c.state)
	}
	return text
}
