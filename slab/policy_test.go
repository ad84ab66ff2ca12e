package slab

import (
	"fmt"
	"testing"
)

// Kinds of keys, by how they are read. A quarter of each kind never expires.
const (
	unread = iota
	often  // read often, but long ago
	lately // read once at first, then repeatedly during eviction
	readKinds
)

// TestPolicies fills a store with keys of all kinds, stores the same number of new keys, and checks which keys survive.
func TestPolicies(t *testing.T) {
	const limit, keys, size = 8 << 20, 3000, 1000
	for _, c := range []struct {
		name  string
		which Scope
		first Order
		right func(left func(kind int, ends string) int) bool // the argument `left` returns the percentage of surviving keys; if `ends` is "", it covers all expiries
	}{
		{"noeviction", NoOther, UnusedFirst, func(left func(int, string) int) bool { return left(unread, "") == 100 && left(often, "") == 100 }},
		{"allkeys-lru", EveryOther, UnusedFirst, func(left func(int, string) int) bool {
			return left(lately, "") > 90 && left(lately, "never") > 90 && left(unread, "") < 50 && left(often, "never") < 75
		}},
		{"allkeys-lfu", EveryOther, SeldomFirst, func(left func(int, string) int) bool {
			return left(often, "") > 90 && left(often, "never") > 90 && left(unread, "") < 30 && left(unread, "never") < 30
		}},
		{"allkeys-random", EveryOther, AnyFirst, func(left func(int, string) int) bool {
			return left(lately, "") < 80 && left(often, "never") < 80 && left(unread, "") > 3 && left(unread, "never") > 3
		}},
		{"volatile-lru", OtherExpiring, UnusedFirst, func(left func(int, string) int) bool {
			return left(unread, "never") == 100 && left(lately, "soon") > 90 && left(unread, "soon") < 50 && left(often, "soon") < 75
		}},
		{"volatile-lfu", OtherExpiring, SeldomFirst, func(left func(int, string) int) bool {
			return left(unread, "never") == 100 && left(often, "soon") > 90 && left(unread, "soon") < 30
		}},
		{"volatile-random", OtherExpiring, AnyFirst, func(left func(int, string) int) bool {
			return left(unread, "never") == 100 && left(lately, "soon") < 80 && left(unread, "late") > 3
		}},
		{"volatile-ttl", OtherExpiring, EndingFirst, func(left func(int, string) int) bool {
			return left(unread, "never") == 100 && left(unread, "soon")+30 < left(unread, "late")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStore(t, Config{LimitBytes: limit, Loops: 1, Evict: true, NoCache: true})
			h, now := s.Handle(0), int64(testStartMS)
			s.SetPolicy(c.which, c.first)
			ends := map[string]int64{"never": 0, "soon": now + 1_000_000, "late": now + 900_000_000}
			names := []string{"never", "soon", "late", "late"}
			v := value(1, size)
			for i := range keys {
				set(t, h, fmt.Sprint(i), v, Spec{ExpiresAtMS: ends[names[i/readKinds%4]]})
				reads := i % readKinds * 3 % 5 // three reads, or one
				if c.first == SeldomFirst && i%readKinds == often {
					reads = 600 // the counter decays as in Redis, and must stay high for the minutes that the test simulates
				}
				for range reads {
					get(h, fmt.Sprint(i), now)
				}
			}
			if c.first == UnusedFirst {
				now += 600_000 // three reads reduce the weight of idle time to a third; this delay outweighs that
			}
			refused, now := storeMore(h, 3*keys, size, keys, now, ends["late"]/2+ends["soon"]/2)
			if none := c.which == NoOther; none != (refused > 0) {
				t.Errorf("%d keys were refused", refused)
			}
			left := func(kind int, ends string) int {
				n, all := 0, 0
				for i := kind; i < keys; i += readKinds {
					if ends == "" || names[i/readKinds%4] == ends {
						all++
						k := h.Key(0, fmt.Append(nil, i))
						h.Look(&k, now, func(Item) { n++ })
					}
				}
				return n * 100 / all
			}
			if !c.right(left) {
				for kind, name := range []string{"unread", "often", "lately"} {
					t.Errorf("%s: surviving keys: %d %% without an expiry, %d %% that expire soon, %d %% that expire late", name, left(kind, "never"), left(kind, "soon"), left(kind, "late"))
				}
			}
		})
	}
}

// storeMore stores new keys, and returns how many were refused. Meanwhile it advances the time and reads the keys of
// the kind `lately`.
func storeMore(h *Handle, n, size, keys int, now, expiresAtMS int64) (refused int, endMS int64) {
	for i := range n {
		k := h.Key(0, fmt.Appendf(nil, "new %d", i))
		if it, err := h.Reserve(&k, Spec{ValueLen: size, ExpiresAtMS: expiresAtMS}); err != nil {
			refused++
		} else {
			l := h.Lock(&k)
			l.Put(it, now)
			l.Unlock()
		}
		if i%100 == 0 {
			now += 3000
			h.Tick(now)
			for j := lately; j < keys; j += readKinds {
				get(h, fmt.Sprint(j), now)
			}
		}
	}
	return refused, now
}
