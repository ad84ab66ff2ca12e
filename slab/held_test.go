package slab

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
)

// heldStore returns a store with few shards, so that keys share them.
func heldStore(t testing.TB, loops int) *Store {
	t.Helper()
	s, err := New(Config{LimitBytes: 16 << 20, Shards: 64, Loops: loops, Evict: true, StartMS: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func reserveText(t testing.TB, h *Handle, k *Key, text string) Item {
	t.Helper()
	it, err := h.Reserve(k, Spec{ValueLen: len(text), Evictable: true})
	if err != nil {
		t.Fatal(err)
	}
	it.WriteAt([]byte(text), 0)
	return it
}

// TestHeldSameKey checks that a key may be named several times, and changed any number of times.
func TestHeldSameKey(t *testing.T) {
	s := heldStore(t, 1)
	h := s.Handle(0)
	var x Held
	keys := []Key{h.Key(0, []byte("a")), h.Key(0, []byte("a")), h.Key(0, []byte("b"))}
	find := func(i int) (it Item, found Lookup) {
		l := h.Under(&keys[i])
		defer l.Settle()
		return l.Find(1)
	}
	for round := range 3 {
		h.LockAll(keys, &x)
		for i := range 12 {
			it := reserveText(t, h, &keys[i%3], fmt.Sprint(round, i))
			l := h.Under(&keys[i%3])
			if l.Put(it, 1) == 0 {
				t.Fatal("no room")
			}
			l.Settle()
		}
		for i, want := range []string{fmt.Sprint(round, 10), fmt.Sprint(round, 10), fmt.Sprint(round, 11)} {
			if it, found := find(i); found != Hit || string(it.Value()) != want {
				t.Errorf("key %d has %v, not %q", i, found, want)
			}
		}
		x.Unlock()
		if n := s.Stats().Items; n != 2 {
			t.Fatalf("%d items", n)
		}
	}
	h.LockAll(keys, &x)
	it, _ := find(0)
	l := h.Under(&keys[0])
	l.Remove(it)
	l.Settle()
	if _, found := find(1); found != Miss {
		t.Error("a removed key is still found through its duplicate")
	}
	x.Unlock()
}

// TestHeldIsOneStep moves amounts between accounts with several kinds of locking, and checks that a reader of all
// accounts always sees the same sum.
func TestHeldIsOneStep(t *testing.T) {
	const loops, accounts, rounds = 3, 40, 4000
	s := heldStore(t, loops)
	name := func(i int) []byte { return fmt.Appendf(nil, "account:%d", i) }
	var all []Key
	for i := range accounts {
		k := s.Handle(0).Key(0, name(i))
		all = append(all, k)
		it := reserveText(t, s.Handle(0), &k, "\x64")
		l := s.Handle(0).Lock(&k)
		l.Put(it, 1)
		l.Unlock()
	}
	change := func(h *Handle, i, by int) {
		l := h.Under(&all[i])
		defer l.Settle()
		it, found := l.Find(1)
		if found != Hit {
			t.Error("an account is missing")
			return
		}
		l.SetValue(it, []byte{it.Value()[0] + byte(by)}, 0)
	}
	at := func(i int) uint16 { return all[i].Slot & s.shardMask }
	var done sync.WaitGroup
	for loop := range loops {
		done.Go(func() {
			h, r := s.Handle(loop), rand.New(rand.NewPCG(1, uint64(loop)))
			var x Held
			for range rounds {
				a, b, c := r.IntN(accounts), r.IntN(accounts), r.IntN(accounts)
				switch r.IntN(8) {
				case 0: // a script that declares one key and then locks others
					h.LockWidening(all[a:a+1], &x)
					change(h, a, -2)
					for _, i := range []int{b, c} {
						if x.Lock(&all[i]) {
							change(h, i, 1)
						}
					}
				case 1:
					h.LockEvery(&x)
					if sum := sumOf(h, all); sum != accounts*0x64%256 {
						t.Errorf("the sum is %d", sum)
					}
				case 2: // more keys than heldFew
					h.LockAll(all, &x)
					change(h, a, -1)
					change(h, b, 1)
				case 3, 4:
					h.LockOne(&all[a], &x)
					if x.Lock(&all[c]) != (at(c) == at(a)) {
						t.Error("Lock is wrong about the one shard that is held")
					}
					change(h, a, 1)
					change(h, a, -1)
				default:
					h.LockAll([]Key{all[a], all[b]}, &x)
					if x.Lock(&all[c]) != (at(c) == at(a) || at(c) == at(b)) {
						t.Error("Lock is wrong about which shards are held")
					}
					change(h, a, -1)
					change(h, b, 1)
				}
				x.Unlock()
			}
		})
	}
	done.Wait()
}

// sumOf adds up the accounts, which are locked.
func sumOf(h *Handle, accounts []Key) (sum byte) {
	for i := range accounts {
		l := h.Under(&accounts[i])
		it, _ := l.Find(1)
		sum += it.Value()[0]
		l.Settle()
	}
	return sum
}

func TestHeldAllocatesNothing(t *testing.T) {
	s := heldStore(t, 1)
	h := s.Handle(0)
	var x Held
	var keys []Key
	for i := range 20 {
		keys = append(keys, h.Key(0, fmt.Appendf(nil, "key:%d", i)))
	}
	items := make([]Item, len(keys))
	alloctest.Zero(t, "set of 20 keys", func() {
		for i := range keys {
			items[i], _ = h.Reserve(&keys[i], Spec{ValueLen: 20, Evictable: true})
		}
		h.LockAll(keys, &x)
		for i := range keys {
			l := h.Under(&keys[i])
			l.Put(items[i], 1)
			l.Settle()
		}
		x.Unlock()
	})
}
