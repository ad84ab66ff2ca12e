package route_test

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab"
)

// TestSlotMatchesStore checks that the store and the cluster compute the same slot for a key.
func TestSlotMatchesStore(t *testing.T) {
	s, err := slab.New(slab.Config{LimitBytes: slab.MinLimit, Loops: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	h := s.Handle(0)
	for i := range 1000 {
		key := []byte(fmt.Sprintf("%d{tag%d}%d", i*i, i, i))
		if i%2 == 0 {
			key = key[:i%5]
		}
		if got, want := route.Slot(key), h.Key(0, key).Slot; got != want {
			t.Fatalf("%q: slot %d here, %d in the store", key, got, want)
		}
	}
}
