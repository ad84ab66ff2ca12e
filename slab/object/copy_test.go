package object

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/slab"
)

// The index of the target's shard is full, while there is still memory for the renamed item.
func TestRenameIntoFullIndexKeepsTheSource(t *testing.T) {
	const fields = 2000
	store, err := slab.New(slab.Config{LimitBytes: 4 << 20, StartMS: 1, Seed: 1, Shards: 4, Evict: true})
	must(t, err)
	defer store.Close()
	s, source := NewSpace(store, store.Handle(0), NewShared()), []byte("{b}hash")
	s.LockEvery(now)
	defer s.Unlock()
	h, err := s.EditHash(source)
	must(t, err)
	for i := range fields {
		_, err := h.Put(fmt.Append(nil, "field", i), []byte("value"))
		must(t, err)
	}
	must(t, s.End())
	for i, fits := 0, true; fits; i++ { // without Settle, the index does not grow
		k := s.closed(fmt.Append(nil, "{a}", i))
		l, _ := s.look(k)
		it, err := s.reserve(k, slab.Spec{})
		must(t, err)
		fits = l.Put(it, now) != 0
	}
	if _, err := s.Rename(source, []byte("{a}hash")); err != ErrMemory {
		t.Fatalf("the index is not full: %v", err)
	}
	h, err = s.ReadHash(source)
	must(t, err)
	n := 0
	for i := h.All(); i.Next(); {
		n++
	}
	want(t, "fields", n, fields)
}
