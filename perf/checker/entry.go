package checker

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

// An entry is the owning client's model of a key. Times are relative to the start of the check.
type entry struct {
	key     string
	version uint64 // of the last segment; never reused

	present  bool // may be present
	doubtful bool // may be absent, because a store had no reply
	segments []dialogue.Part
	numeric  bool // the value is number in decimal, possibly with trailing spaces
	number   uint64
	flags    uint32

	expiresFrom, expiresBy time.Duration // the bounds of when it expires; 0: never
	storedFrom, storedBy   time.Duration // the bounds of its last store

	token     uint64 // its CAS token, 0 when not known
	tokenSeen uint64 // the greatest token seen for the key
	renewed   bool   // changed since tokenSeen, so the next token is greater
}

func (e *entry) length() int { return dialogue.Length(e.segments) }

// A change is the effect of a store on an entry.
type change struct {
	segments []dialogue.Part
	numeric  bool
	number   uint64
	flags    uint32
	exptime  int // seconds, 0: never, negative: at once
}

// relativeMax is the longest exptime that counts from now.
const relativeMax = 30 * 24 * 3600

// clock measures the time since the start of a check.
type clock struct {
	start time.Time
	slack time.Duration // tolerance for expiry times
}

func (k *clock) now() time.Duration { return time.Since(k.start) }

// A span holds when a request was sent and when its reply arrived.
type span struct{ sent, got time.Duration }

// store notes that a change was made within at.
func (e *entry) store(c change, at span, k *clock) {
	e.present, e.doubtful = true, false
	e.segments, e.numeric, e.number, e.flags = slices.Clone(c.segments), c.numeric, c.number, c.flags
	e.expire(c.exptime, at, k)
	e.mutate(at)
}

// expire notes a new time of expiry.
func (e *entry) expire(exptime int, at span, k *clock) {
	switch {
	case exptime == 0:
		e.expiresFrom, e.expiresBy = 0, 0
	case exptime < 0:
		e.present = false
	case exptime > relativeMax:
		// An absolute time in whole seconds, which the server may round either way.
		moment := time.Unix(int64(exptime), 0).Sub(k.start)
		e.expiresFrom, e.expiresBy = max(moment-time.Second-k.slack, 1), max(moment+time.Second+k.slack, 1)
	default:
		ttl := time.Duration(exptime) * time.Second
		e.expiresFrom, e.expiresBy = max(at.sent+ttl-k.slack, 1), at.got+ttl+k.slack
	}
}

// mutate records that the item has changed and has a new token.
func (e *entry) mutate(at span) {
	e.storedFrom, e.storedBy = at.sent, at.got
	e.token, e.renewed = 0, true
}

func (e *entry) remove() { e.present = false }

// mayHit reports whether a request within at may find the entry.
func (e *entry) mayHit(at span, f *flushes) bool {
	expired := e.expiresBy > 0 && at.sent > e.expiresBy
	return e.present && !expired && !f.killed(e.storedBy, at.sent)
}

// mayMiss reports whether a request within at may miss the entry. evicts means that the server may have evicted it.
func (e *entry) mayMiss(at span, f *flushes, evicts bool) bool {
	expires := e.expiresFrom > 0 && at.got >= e.expiresFrom
	return !e.present || e.doubtful || evicts || expires || f.mayKill(e.storedFrom, at.got)
}

// seen records a hit, which proves that no earlier flush removed the entry.
func (e *entry) seen(at span) {
	e.doubtful = false
	e.storedFrom = max(e.storedFrom, at.sent)
}

// seeToken checks a CAS token that came with the value.
func (e *entry) seeToken(token uint64) error {
	switch {
	case token == 0:
		return fmt.Errorf("CAS token 0")
	case e.token != 0 && token != e.token:
		return fmt.Errorf("CAS token is %d but was %d, although the item has not changed", token, e.token)
	case e.renewed && token <= e.tokenSeen:
		return fmt.Errorf("CAS token is %d after a change, and was %d before", token, e.tokenSeen)
	}
	e.token, e.tokenSeen, e.renewed = token, token, false
	return nil
}

// flushes are the times of the flush_alls.
type flushes struct {
	mu    sync.RWMutex
	spans []span // got is 0 while there is no reply
}

func (f *flushes) begin(now time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.spans = append(f.spans, span{sent: now})
}

func (f *flushes) end(now time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.spans[len(f.spans)-1].got = now
}

// killed reports whether a flush ran entirely between a store that had completed by storedBy and a request that was
// sent at sent.
func (f *flushes) killed(storedBy, sent time.Duration) bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, s := range slices.Backward(f.spans) {
		if s.got != 0 && s.got < sent {
			return s.sent > storedBy // all earlier flushes began earlier still
		}
	}
	return false
}

// mayKill reports whether a flush may have run between a store that began no earlier than storedFrom and a reply that
// arrived at got.
func (f *flushes) mayKill(storedFrom, got time.Duration) bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if len(f.spans) == 0 {
		return false
	}
	for _, s := range slices.Backward(f.spans) {
		if s.got != 0 && s.got < storedFrom {
			return false
		}
		if s.sent <= got {
			return true
		}
	}
	return false
}
