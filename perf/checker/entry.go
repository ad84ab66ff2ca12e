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
	version uint64 // version of the last segment; never reused

	present  bool // the key may be present
	doubtful bool // the key may be absent, because a store request had no reply
	segments []dialogue.Part
	numeric  bool // the value is the field `number` in decimal, possibly with trailing spaces
	number   uint64
	flags    uint32

	expiresFrom, expiresBy time.Duration // earliest and latest possible expiry time; 0: never
	storedFrom, storedBy   time.Duration // earliest and latest possible time of the last store

	token     uint64 // the item's CAS token; 0 if unknown
	tokenSeen uint64 // the greatest token seen for the key
	renewed   bool   // the item has changed since tokenSeen, so the next token must be greater
}

func (e *entry) length() int { return dialogue.Length(e.segments) }

// A change is the effect of a store on an entry.
type change struct {
	segments []dialogue.Part
	numeric  bool
	number   uint64
	flags    uint32
	exptime  int // in seconds; 0 means never, and a negative value means at once
}

// relativeMax is the largest exptime that is relative to the current time.
const relativeMax = 30 * 24 * 3600

// clock measures the time since the start of a check.
type clock struct {
	start time.Time
	slack time.Duration // tolerance for expiry times
}

func (k *clock) now() time.Duration { return time.Since(k.start) }

// A span is the interval from the sending of a request to the arrival of its reply.
type span struct{ sent, got time.Duration }

// The method `store` records a change that the server made during the given time span.
func (e *entry) store(c change, at span, k *clock) {
	e.present, e.doubtful = true, false
	e.segments, e.numeric, e.number, e.flags = slices.Clone(c.segments), c.numeric, c.number, c.flags
	e.expire(c.exptime, at, k)
	e.mutate(at)
}

// The method `expire` records a new expiry time.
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

// mayHit reports whether a request during the given span may find the entry.
func (e *entry) mayHit(at span, f *flushes) bool {
	expired := e.expiresBy > 0 && at.sent > e.expiresBy
	return e.present && !expired && !f.killed(e.storedBy, at.sent)
}

// mayMiss reports whether a request during the given span may miss the entry. Pass true for `evicts` if the server may
// have evicted it.
func (e *entry) mayMiss(at span, f *flushes, evicts bool) bool {
	expires := e.expiresFrom > 0 && at.got >= e.expiresFrom
	return !e.present || e.doubtful || evicts || expires || f.mayKill(e.storedFrom, at.got)
}

// The method `seen` records a hit, which proves that no earlier flush removed the entry.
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

// The type `flushes` records the time span of each flush_all.
type flushes struct {
	mu    sync.RWMutex
	spans []span // span.got is 0 until the reply arrives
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

// The method `killed` reports whether a flush certainly ran between a store and a request. storedBy is the time by
// which the store had completed, and `sent` is the request's send time.
func (f *flushes) killed(storedBy, sent time.Duration) bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, s := range slices.Backward(f.spans) {
		if s.got != 0 && s.got < sent {
			return s.sent > storedBy // the earlier flushes began before this one
		}
	}
	return false
}

// mayKill reports whether a flush may have run between a store and a reply. storedFrom is the earliest time at which
// the store may have begun, and `got` is the reply's arrival time.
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
