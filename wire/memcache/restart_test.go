package memcache

import (
	"testing"

	"github.com/pandabeardb/panda/slab"
)

// TestHashPower checks that hash_power_level follows the highest item count, and survives a restart.
func TestHashPower(t *testing.T) {
	s := newRig(t, Config{}).server
	level := func(items, want int64) {
		t.Helper()
		if got := s.hashPower(items); got != want {
			t.Errorf("%d items: level %d, wanted %d", items, got, want)
		}
	}
	level(0, 16)
	level(98_304, 16)
	level(98_305, 17)
	level(0, 17)
	level(196_608, 17)

	after := newRig(t, Config{}).server
	if err := after.restore(s.State()); err != nil {
		t.Fatal(err)
	}
	s = after
	level(0, 17)
	level(196_609, 18)

	set := DefaultSettings()
	set.HashpowerInit = 20
	s = newRig(t, Config{Settings: set}).server
	level(0, 20)
	level(1_572_865, 21)
	if err := s.restore([]slab.Field{{Name: stateHash, Value: "x"}}); err == nil {
		t.Error("a level that is not a number was accepted")
	}
}

// TestRestoredState checks that known fields are restored, unknown ones are skipped, and invalid numbers are refused.
func TestRestoredState(t *testing.T) {
	before := newRig(t, Config{}).server
	before.env.StartedAtMS = 1_700_000_000_123
	before.flushSecond.Store(1_700_000_009)
	before.oldestMS.Store(1_700_000_010_000)
	before.trace.number.Store(77)
	after := newRig(t, Config{}).server
	state := append([]slab.Field{{Name: "of_later", Value: "a word"}}, before.State()...)
	if err := after.restore(state); err != nil {
		t.Fatal(err)
	}
	if after.env.StartedAtMS != before.env.StartedAtMS || after.flushSecond.Load() != 1_700_000_009 ||
		after.oldestMS.Load() != 1_700_000_010_000 || after.trace.number.Load() != 77 {
		t.Errorf("restored %+v", after.State())
	}
	for _, f := range before.State() {
		f.Value = "soon"
		if err := after.restore([]slab.Field{f}); err == nil {
			t.Errorf("%s %q was accepted", f.Name, f.Value)
		}
	}
}

// TestRestartWithAnEarlierClock checks that absolute expiry times before the previous process's start remain valid.
func TestRestartWithAnEarlierClock(t *testing.T) {
	before, after := newRig(t, Config{}).server, newRig(t, Config{}).server
	nowMS := after.env.StartedAtMS
	before.env.StartedAtMS = nowMS + 1800_000
	if err := after.restore(before.State()); err != nil {
		t.Fatal(err)
	}
	if seconds := nowMS/1000 + 600; after.momentMS(seconds, nowMS) != seconds*1000 {
		t.Error("an item that has ten minutes left expires at once")
	}
}
