package slab

import (
	"fmt"
	"slices"
	"testing"
)

type observedWrites []string

func (o *observedWrites) Written(loop int, _, _ uint16, name []byte) {
	*o = append(*o, fmt.Sprint(loop, " ", string(name)))
}
func (o *observedWrites) Flushed() { *o = append(*o, "flush") }

func TestObserverReceivesWritesAndRestores(t *testing.T) {
	s := newStore(t, Config{LimitBytes: MinLimit, Loops: 2})
	h, got := s.Handle(1), new(observedWrites)
	set(t, h, "before", nil, Spec{})
	s.SetObserver(got)
	s.SetLoggedKinds(0) // a log that loses its last reader does not end the reports
	set(t, h, "set", nil, Spec{})
	k := h.Key(0, []byte("restored"))
	for _, c := range []struct {
		kind Kind
		seq  uint64
	}{{KindSet, 100}, {KindSet, 99}, {KindDelete, 101}} { // the second is outdated
		if err := h.Restore([]Change{{Key: k, Kind: c.kind, Past: Past{Stamp: c.seq<<slotBits | uint64(k.Slot)}}}, testStartMS); err != nil {
			t.Fatal(err)
		}
	}
	s.FlushAll()
	get(h, "set", testStartMS) // removes the flushed item
	s.FlushCache()
	s.SetObserver(nil)
	set(t, h, "after", nil, Spec{})
	if want := (observedWrites{"1 set", "-1 restored", "-1 restored", "flush", "flush"}); !slices.Equal(*got, want) {
		t.Errorf("got %q, want %q", *got, want)
	}
}
