package redis

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// putDirectly stores an empty string as a memcache client does.
func (r *rig) putDirectly(name []byte) {
	h := r.server.env.Store.Handle(0)
	k := h.Key(0, name)
	it, err := h.Reserve(&k, slab.Spec{})
	if err != nil {
		r.t.Fatal(err)
	}
	l := h.Lock(&k)
	l.Put(it, r.nowMS)
	l.Unlock()
}

// A restore into a running node writes containers through a Space of its own.
func TestWriteOfAnotherSpaceInvalidates(t *testing.T) {
	r := newRig(t)
	reader := r.dial()
	reader.pipeline("hello 3; client tracking on noloop; llen k")
	env := &r.server.env
	space, name := object.NewSpace(env.Store, env.Store.Handle(0), env.Objects), []byte("k")
	space.Lock(name, r.nowMS)
	l, err := space.EditList(name)
	if err != nil || l.Push(object.Tail, name) != nil {
		t.Fatal("cannot create the list")
	}
	space.Unlock()
	r.resume()
	reader.expectNext("invalidate\r\n*1\r\n$1\r\nk\r\n")
}

func TestForeignWritesAreObservedOnlyForTracking(t *testing.T) {
	r := newRig(t)
	stays, leaves := r.dial(), r.dial()
	stays.pipeline("hello 3; client tracking on bcast")
	leaves.pipeline("client tracking on; client tracking off")
	name := []byte(strings.Repeat("k", 100)) // too long for a string on the stack
	r.putDirectly(name)
	r.resume()
	stays.expectNext("invalidate")
	stays.pipeline("reset")
	leaves.pipeline("watch missing; multi; exec")
	if n := testing.AllocsPerRun(100, func() { r.putDirectly(name) }); n != 0 {
		t.Errorf("%v allocations while no client tracks keys", n)
	}
}

func TestForeignRemovalUnblocksGroupReader(t *testing.T) {
	name := []byte("s")
	for _, c := range []struct {
		change func(*rig)
		reply  string
	}{
		{func(r *rig) { r.server.env.Store.FlushAll() }, "-NOGROUP"},
		{func(r *rig) { r.putDirectly(name) }, "-WRONGTYPE"},
		{func(r *rig) {
			h := r.server.env.Store.Handle(0)
			k := h.Key(0, name)
			l := h.Lock(&k)
			it, _ := l.Find(r.nowMS)
			l.Remove(it)
			l.Unlock()
		}, "-NOGROUP"},
	} {
		r := newRig(t).as72()
		reader := r.dial()
		reader.pipeline("xgroup create s g $ mkstream; xreadgroup group g c block 0 streams s >")
		if r.tick(100); reader.reply() != nil {
			t.Error("the reader was unblocked although its stream exists")
		}
		c.change(r)
		r.tick(100)
		reader.expectNext(c.reply)
	}
}
