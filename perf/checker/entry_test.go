package checker

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

const ms = time.Millisecond

func newClock() *clock { return &clock{start: time.Now(), slack: 10 * ms} }

func want(t *testing.T, what string, got, want bool) {
	t.Helper()
	if got != want {
		t.Errorf("%s: %v", what, got)
	}
}

func TestExpiryIsKnownWithinBounds(t *testing.T) {
	e, f := &entry{key: "k"}, &flushes{}
	e.store(change{exptime: 1}, span{100 * ms, 200 * ms}, newClock())
	early, between, over := span{500 * ms, 600 * ms}, span{1000 * ms, 1150 * ms}, span{1211 * ms, 1300 * ms}
	want(t, "early hit", e.mayHit(early, f), true)
	want(t, "early miss", e.mayMiss(early, f, false), false)
	want(t, "hit around the expiry time", e.mayHit(between, f), true)
	want(t, "miss around the expiry time", e.mayMiss(between, f, false), true)
	want(t, "hit after the expiry", e.mayHit(over, f), false)
	want(t, "miss after the expiry", e.mayMiss(over, f, false), true)
	want(t, "evicted", e.mayMiss(early, f, true), true)
	e.store(change{exptime: -1}, span{100 * ms, 200 * ms}, newClock())
	want(t, "expired when stored", e.mayHit(early, f), false)
}

func TestFlushRemovesEarlierStores(t *testing.T) {
	f := &flushes{}
	before, during, after := &entry{}, &entry{}, &entry{}
	before.store(change{}, span{10 * ms, 20 * ms}, newClock())
	f.begin(100 * ms)
	want(t, "hit during the flush", before.mayHit(span{110 * ms, 120 * ms}, f), true)
	want(t, "miss during the flush", before.mayMiss(span{110 * ms, 120 * ms}, f, false), true)
	want(t, "miss before the flush", before.mayMiss(span{80 * ms, 90 * ms}, f, false), false)
	during.store(change{}, span{110 * ms, 130 * ms}, newClock())
	f.end(120 * ms)
	after.store(change{}, span{140 * ms, 150 * ms}, newClock())
	late := span{200 * ms, 210 * ms}
	want(t, "hit on an item stored before the flush", before.mayHit(late, f), false)
	want(t, "hit on an item stored during the flush", during.mayHit(late, f), true)
	want(t, "miss on an item stored during the flush", during.mayMiss(late, f, false), true)
	want(t, "miss on an item stored after the flush", after.mayMiss(late, f, false), false)
	during.seen(late)
	want(t, "miss on an item seen after the flush", during.mayMiss(span{220 * ms, 230 * ms}, f, false), false)
}

func TestTokensGrowWithChanges(t *testing.T) {
	e := &entry{}
	step := func(token uint64, fine bool) {
		t.Helper()
		if err := e.seeToken(token); (err == nil) != fine {
			t.Errorf("token %d: %v", token, err)
		}
	}
	step(7, true)
	step(7, true)
	step(8, false)
	e.mutate(span{})
	step(7, false)
	step(9, true)
	step(0, false)
}

func TestSharedVersionsAndTokens(t *testing.T) {
	s := newShared(0, 2)
	s.settle(1, 5)
	s.settle(1, 4)
	if v := s.snapshot(); v[0] != 0 || v[1] != 5 {
		t.Errorf("settled %v", v)
	}
	fine := func(what string, err error, want bool) {
		t.Helper()
		if (err == nil) != want {
			t.Errorf("%s: %v", what, err)
		}
	}
	a, b := dialogue.Part{Version: 1}, dialogue.Part{Version: 2}
	fine("a new token", s.saw(9, a), true)
	fine("the same token and value", s.saw(9, a), true)
	fine("another value", s.saw(9, b), false)
	fine("the first CAS", s.won(9, a), true)
	fine("a second CAS with the same token", s.won(9, a), false)
}
