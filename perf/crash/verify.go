package crash

import (
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

const (
	// readBatch is the number of keys that are requested in one batch.
	readBatch = 64
	// clockTick is the longest delay before a server notices that an item has expired.
	clockTick = 1500 * time.Millisecond
	// The constant `promised` is the maximum age of a lost change with fsync=everysec.
	promised = time.Second
)

// verify reads all keys and checks that the crash could have left them in this state.
func (c *course) verify(round int, killed time.Duration, stopped bool) error {
	deadline := time.Duration(math.MaxInt64)
	switch {
	case stopped || c.Judge == "always":
	case c.Judge == "everysec":
		deadline = killed - promised
	default:
		deadline = math.MinInt64 // only the order is guaranteed
	}
	checks := make([]check, len(c.clients))
	var all sync.WaitGroup
	for i, l := range c.clients {
		checks[i] = check{client: l, round: round, killed: killed}
		all.Go(func() { checks[i].err = checks[i].read() })
	}
	all.Wait()
	least := c.least(deadline)
	for i := range checks {
		if checks[i].err == nil {
			checks[i].err = checks[i].judge(least[i])
		}
		if checks[i].err != nil {
			return checks[i].err
		}
	}
	if err := c.inOrder(round, checks); err != nil {
		return err
	}
	acknowledged := c.least(math.MaxInt64)
	for i := range checks {
		if err := checks[i].adopt(); err != nil {
			return err
		}
		c.count(&checks[i], acknowledged[i])
	}
	return nil
}

// The method `least` returns, for each client, the request number up to which everything must have been recovered.
func (c *course) least(deadline time.Duration) []int {
	least := make([]int, len(c.clients))
	for i, l := range c.clients {
		least[i] = max(least[i], l.history.from)
		for _, a := range l.history.answers {
			if a.at <= deadline {
				least[i] = max(least[i], a.number)
			}
		}
		for _, t := range l.history.foreignAcks {
			if t.at <= deadline {
				least[t.client] = max(least[t.client], t.number)
			}
		}
	}
	return least
}

// count adds a round to the totals. The parameter `acknowledged` is the last request number that a reply acknowledged.
func (c *course) count(k *check, acknowledged int) {
	l, h := k.client, &k.client.history
	c.sums.requests += l.asked
	l.asked = 0
	c.sums.changes += int64(h.last - h.from)
	c.sums.unacknowledged += int64(max(k.last-acknowledged, 0))
	for _, a := range h.answers {
		if a.number > k.last {
			c.sums.missing = max(c.sums.missing, k.killed-a.at)
		}
	}
	h.restart()
}

// A check verifies one client's keys after a crash.
type check struct {
	client      *client
	round       int
	killed      time.Duration
	found       []found // the read result for each entry
	mortals     []*state
	allowed     *allowed
	first, last int // range of possible numbers of the last recovered request
	err         error
}

func (k *check) wrong(keys []string, format string, args ...any) error {
	return &Wrong{Round: k.round, Client: k.client.id, Why: fmt.Sprintf(format, args...), Keys: keys}
}

// read reads all keys of the client.
func (k *check) read() error {
	l := k.client
	if err := l.dial(); err != nil {
		return err
	}
	for at := 0; at < len(l.entries); at += readBatch {
		batch := l.entries[at:min(at+readBatch, len(l.entries))]
		l.out, l.batch = l.out[:0], l.batch[:0]
		for _, e := range batch {
			l.write("mg %s f t c v", e.key)
		}
		if err := l.speak(); err != nil {
			return err
		}
		for _, e := range batch {
			f, err := l.meta()
			if err != nil {
				return fmt.Errorf("reading %s back: %w", e.key, err)
			}
			f.value = append([]byte(nil), f.value...)
			k.found = append(k.found, f)
		}
	}
	return nil
}

// judge finds the requests that could be the last one recovered. Their numbers must not be below the given minimum.
func (k *check) judge(least int) error {
	l := k.client
	k.allowed = newAllowed(&l.history)
	for i, e := range l.entries {
		f := &k.found[i]
		if e.class == mortal {
			s := k.judgeMortal(e, f)
			if s == nil {
				return k.wrong([]string{e.describe(f)}, "an expired key is present, or has a state that it never had (at %v)", l.now())
			}
			k.mortals = append(k.mortals, s)
			continue
		}
		if !k.allowed.restrict(e, f, &l.scratch) {
			return k.wrong([]string{e.describe(f)}, "a key has a state that it never had")
		}
	}
	ok := false
	if k.first, k.last, ok = k.allowed.bounds(least); ok {
		return nil
	}
	if _, last, ok := k.allowed.bounds(0); ok {
		return k.wrong(k.unlike(least), "request %d was acknowledged, but the recovered data ends with request %d (of %d..%d)", least, last, l.history.from+1, l.history.last)
	}
	best, misses := k.allowed.best()
	return k.wrong(k.unlike(best), "the recovered data is not a prefix of requests %d..%d: requests up to %d were acknowledged; the closest prefix ends at request %d, but %d keys differ from it",
		l.history.from+1, l.history.last, least, best, misses)
}

// judgeMortal returns the state of an expiring key, or nil if the result of reading it is impossible.
func (k *check) judgeMortal(e *entry, f *found) *state {
	if !f.present {
		return &state{}
	}
	for _, c := range e.changes {
		s := *c.state
		by := min(s.expiresBy, k.killed+mortalMax*time.Second) // the key was stored before the kill
		s.expiresBy = s.expiresFrom + dialogue.Stall           // the TTL does not identify the state here
		if s.present && s.is(f, e.key, &k.client.scratch) && k.client.now() <= by+clockTick {
			c.state.expiresBy = by
			return c.state
		}
	}
	return nil
}

// The method `unlike` describes some keys whose recovered state differs from their state after the request with the
// given number.
func (k *check) unlike(number int) (keys []string) {
	const most = 5
	for i, e := range k.client.entries {
		if len(keys) < most && e.class != mortal && !e.at(number).is(&k.found[i], e.key, &k.client.scratch) {
			keys = append(keys, e.describe(&k.found[i]))
		}
	}
	return keys
}

// inOrder checks the order across clients. If request R was recovered, then every request that was answered before R
// was sent must also have been recovered. A flush_all must be recovered for all clients or for none.
func (c *course) inOrder(round int, checks []check) error {
	for i := range checks {
		b := &checks[i]
		if b.first == b.client.history.from {
			continue
		}
		sent := b.client.history.sentAt(b.first)
		for j := range checks {
			a := &checks[j]
			for _, answer := range a.client.history.answers {
				if answer.at < sent && answer.number > a.last {
					return a.wrong(a.unlike(answer.number), "request %d was answered at %v and is missing, but request %d of client %d was sent at %v and was recovered",
						answer.number, answer.at, b.first, b.client.id, sent)
				}
			}
		}
	}
	for _, f := range c.flushes {
		without, with := -1, -1
		for i := range checks {
			switch {
			case checks[i].last < f.numbers[i]:
				without = i
			case checks[i].first >= f.numbers[i]:
				with = i
			}
		}
		if without >= 0 && with >= 0 {
			return &Wrong{Round: round, Client: without, Why: fmt.Sprintf("a flush_all was recovered for client %d but not for this one", with)}
		}
	}
	return nil
}

// adopt makes the recovered data the starting point of the next round.
func (k *check) adopt() error {
	l, mortals := k.client, k.mortals
	for i, e := range l.entries {
		if e.class == mortal {
			e.restart(mortals[0], l.history.last)
			mortals = mortals[1:]
			continue
		}
		s, err := k.adopted(e, &k.found[i])
		if err != nil {
			return k.wrong([]string{e.describe(&k.found[i])}, "%v", err)
		}
		e.restart(s, l.history.last)
	}
	return nil
}

// The method `adopted` returns the entry's recovered state. If several states match what was read, it chooses one.
func (k *check) adopted(e *entry, f *found) (*state, error) {
	errs := errors.New("none of the key's states matches") // cannot happen, because judge found a request number that fits all keys
	for n := len(e.changes) - 1; n >= 0; n-- {
		c := e.changes[n]
		before := n+1 < len(e.changes) && e.changes[n+1].number <= k.first
		if c.number > k.last || before || !c.state.is(f, e.key, &k.client.scratch) {
			continue
		}
		err := e.seeToken(c.state, f.token)
		if err == nil {
			return c.state, nil
		}
		errs = errors.Join(errs, err)
	}
	return nil, errs
}
