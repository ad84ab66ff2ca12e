package memcache

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// hash stores a Redis hash under a key.
func (r *rig) hash(name string) {
	r.t.Helper()
	s := object.NewSpace(r.store, r.store.Handle(1), object.NewShared())
	s.Select(0)
	s.Lock([]byte(name), r.nowMS)
	defer s.Unlock()
	h, err := s.EditHash([]byte(name))
	if err == nil {
		_, err = h.Put([]byte("field"), []byte("7"))
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// TestContainers checks each command's reply for a key that holds a Redis hash.
func TestContainers(t *testing.T) {
	const there, gone = "HD\r\n", "EN\r\n"
	for _, c := range []struct{ request, reply, after string }{
		{"get k\r\n", "END\r\n", there},
		{"gets k\r\n", "END\r\n", there},
		{"gat 100 k\r\n", "END\r\n", there},
		{"mg k v\r\n", "EN\r\n", there},
		{"mg k N100 v\r\n", "EN\r\n", there},
		{"set k 0 0 1\r\nx\r\n", "STORED\r\n", "VALUE k 0 1\r\nx\r\nEND\r\n"},
		{"add k 0 0 1\r\nx\r\n", "NOT_STORED\r\n", there},
		{"replace k 0 0 1\r\nx\r\n", "NOT_STORED\r\n", there},
		{"append k 0 0 1\r\nx\r\n", "NOT_STORED\r\n", there},
		{"prepend k 0 0 1\r\nx\r\n", "NOT_STORED\r\n", there},
		{"cas k 0 0 1 5\r\nx\r\n", "EXISTS\r\n", there},
		{"ms k 1 MA N10\r\nx\r\n", "NS\r\n", there},
		{"incr k 1\r\n", "CLIENT_ERROR cannot increment or decrement non-numeric value\r\n", there},
		{"decr k 1\r\n", "CLIENT_ERROR cannot increment or decrement non-numeric value\r\n", there},
		{"ma k N0\r\n", "CLIENT_ERROR cannot increment or decrement non-numeric value\r\n", there},
		{"touch k 100\r\n", "TOUCHED\r\n", there},
		{"delete k\r\n", "DELETED\r\n", gone},
		{"md k\r\n", "HD\r\n", gone},
	} {
		r := newRig(t, Config{})
		r.hash("k")
		p := r.dial()
		p.want(c.request, c.reply)
		if strings.HasPrefix(c.after, "VALUE") {
			p.want("get k\r\n", c.after)
			continue
		}
		if had := r.hasHash("k"); had != (c.after == there) {
			t.Errorf("%q: hash still exists = %v", c.request, had)
		}
	}
}

// hasHash reports whether the hash is intact.
func (r *rig) hasHash(name string) bool {
	r.t.Helper()
	s := object.NewSpace(r.store, r.store.Handle(1), object.NewShared())
	s.Lock([]byte(name), r.nowMS)
	defer s.Unlock()
	h, err := s.ReadHash([]byte(name))
	if err != nil {
		r.t.Fatal(err)
	}
	if h == nil {
		return false
	}
	v, ok := h.Get([]byte("field"))
	return ok && string(v) == "7"
}

// TestDumpOfForeignKeys checks that a key chosen by a Redis client cannot forge a line of a dump.
func TestDumpOfForeignKeys(t *testing.T) {
	r := newRig(t, Config{})
	r.hash("a b\nmg forged")
	p := r.dial()
	if dump := p.send("lru_crawler mgdump all\r\n"); !strings.Contains(dump, " b\r\n") || strings.Contains(dump, "\nmg forged") {
		t.Errorf("mgdump %q", dump)
	}
	if dump := p.send("lru_crawler metadump all\r\n"); !strings.Contains(dump, "key=a%20b%0Amg%20forged ") {
		t.Errorf("metadump %q", dump)
	}
	k := r.store.Handle(1).Key(7, []byte("other"))
	it, err := r.store.Handle(1).Reserve(&k, slab.Spec{ValueLen: 1})
	if err != nil {
		t.Fatal(err)
	}
	l := r.store.Handle(1).Lock(&k)
	l.Put(it, r.nowMS)
	l.Unlock()
	for class := range 4 {
		p.want(fmt.Sprintf("stats cachedump %d 0\r\n", class+1), "END\r\n")
	}
}
