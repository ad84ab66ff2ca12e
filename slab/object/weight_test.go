package object

import "testing"

// TestWeight checks that memory is counted correctly while containers grow into trees, and drops to zero when they are
// removed.
func TestWeight(t *testing.T) {
	s, name := newSpace(t, 64<<20), []byte("key")
	for kind, grow := range map[Type]func(b []byte) error{
		TypeList: func(b []byte) error {
			l, err := s.EditList(name)
			must(t, err)
			return l.Push(Tail, b)
		},
		TypeSet: func(b []byte) error {
			x, err := s.EditSet(name)
			must(t, err)
			_, err = x.Add(b)
			return err
		},
		TypeHash: func(b []byte) error {
			h, err := s.EditHash(name)
			must(t, err)
			_, err = h.Put(b, b)
			return err
		},
		TypeSortedSet: func(b []byte) error {
			z, err := s.EditSortedSet(name)
			must(t, err)
			_, err = z.Put(b, 1)
			return err
		},
	} {
		last := int64(0)
		for i := range 3000 {
			s.Lock(name, now)
			must(t, grow([]byte{byte(i), byte(i >> 8), 'x', 'y', 'z'}))
			must(t, s.End())
			s.Unlock()
			if have := s.store.Stats().Bytes; have < last-8192 || have > last+16384 {
				t.Fatalf("%v with %d entries: %d bytes, after %d", kind, i+1, have, last)
			} else {
				last = have
			}
		}
		s.Lock(name, now)
		s.Remove(name)
		s.Unlock()
		want(t, "bytes of an empty store", s.store.Stats().Bytes, 0)
	}
}
