package object

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
)

// checkTree verifies a sequence's parents, counts, order and memory.
func checkTree(t testing.TB, q *sequence) (memory int) {
	t.Helper()
	if !q.inTree {
		return 0
	}
	if q.root == 0 {
		want(t, "count of an empty tree", q.count, 0)
		return 0
	}
	h, total := q.c.s.h, 0
	var last []byte
	var walk func(n, parent slab.Node, level uint8, from, to uint64) int
	walk = func(n, parent slab.Node, level uint8, from, to uint64) int {
		want(t, "parent", h.Parent(n), parent)
		want(t, "level", h.Level(n), level)
		memory += h.NodeBytes(n)
		if level > 0 {
			b, sum := inner(h.Content(n)), 0
			for i := range h.References(n) {
				first, end := from, to
				if i > 0 {
					first = b.order(i)
				}
				if i+1 < h.References(n) {
					end = b.order(i + 1)
				}
				count := walk(b.node(i), n, level-1, first, end)
				want(t, "count of a child", b.count(i), count)
				sum += count
			}
			return sum
		}
		b := leaf(h.Content(n))
		if b.count() == 0 {
			t.Fatal("found an empty leaf")
		}
		p := place{node: n}
		for ; p.i < b.count(); p.i++ {
			e := q.raw(p)
			e = e[:q.size(e)]
			total++
			if q.order != byPlace {
				order := q.orderOf(q.fixedOf(n, e), q.key(p))
				if order < from || q.order == byHash && to != 0 && order >= to || to != 0 && order > to {
					t.Fatalf("an entry of order %x in a leaf of %x to %x", order, from, to)
				}
			}
			if q.order == byKey {
				now := append(bytes.Clone(q.fixedOf(n, e)), q.keyFor()(p)...)
				if last != nil && bytes.Compare(last, now) >= 0 {
					t.Fatalf("%q comes after %q", now, last)
				}
				last = now
			}
			p.at += len(e)
		}
		want(t, "bytes of a leaf", p.at, b.used())
		return b.count()
	}
	want(t, "count", walk(q.root, 0, h.Level(q.root), 0, 0), q.count)
	want(t, "entries", total, q.count)
	return memory
}

// checkContainer runs checkTree on both trees of a container, and checks their total memory.
func checkContainer(t testing.TB, c *container) {
	t.Helper()
	if memory := checkTree(t, &c.main) + checkTree(t, &c.side); memory > c.main.bytes+c.side.bytes {
		t.Fatalf("%d bytes in nodes, %d and %d counted", memory, c.main.bytes, c.side.bytes)
	}
}

func (q *sequence) keyFor() func(place) []byte {
	if q.keyed {
		return q.key
	}
	return func(place) []byte { return nil }
}

// treeWord returns a string that is usually short and occasionally long.
func treeWord(r *rand.Rand, n int) []byte {
	b := fmt.Appendf(nil, "word:%d", n)
	switch n % 97 {
	case 1:
		b = append(b, bytes.Repeat([]byte{byte(n)}, 300+n%2000)...)
	case 2:
		if n%5 == 0 {
			b = append(b, bytes.Repeat([]byte{byte(n)}, inlineMax+n%70000)...)
		}
	}
	return b
}

func TestTreesAgainstModel(t *testing.T) {
	for seed := range uint64(testenv.Scale(1, 3)) {
		s := newSpace(t, 256<<20)
		r := rand.New(rand.NewPCG(seed, 2))
		name, other := []byte("tree"), []byte("other")
		fields, scores, elements := map[string]string{}, map[string]float64{}, []string{}
		before := s.store.Stats().UsedBytes
		for round := range 60 {
			grow := round%20 < 12
			s.LockAll([][]byte{name, other, []byte("z"), []byte("l")}, now)
			h, err := s.EditHash(name)
			must(t, err)
			z, err := s.EditSortedSet([]byte("z"))
			must(t, err)
			l, err := s.EditList([]byte("l"))
			must(t, err)
			for range 400 {
				w := treeWord(r, r.IntN(6000))
				v := treeWord(r, r.IntN(100000))
				at := r.IntN(len(elements) + 1)
				if grow || r.IntN(4) == 0 {
					_, err := h.Put(w, v)
					must(t, err)
					fields[string(w)] = string(v)
					score := float64(r.IntN(round + 1))
					_, err = z.Put(w, score)
					must(t, err)
					scores[string(w)] = score
					must(t, l.Insert(at, v))
					elements = append(elements, "")
					copy(elements[at+1:], elements[at:])
					elements[at] = string(v)
					continue
				}
				_, was := fields[string(w)]
				want(t, "deleted", h.Delete(w), was)
				want(t, "deleted", z.Delete(w), was)
				delete(fields, string(w))
				delete(scores, string(w))
				n := min(r.IntN(5), len(elements)-at)
				l.Delete(at, n)
				elements = append(elements[:at], elements[at+n:]...)
			}
			for _, c := range []*container{(*container)(h), (*container)(z), (*container)(l)} {
				checkContainer(t, c)
			}
			want(t, "length", h.Len(), len(fields))
			want(t, "length", z.Len(), len(scores))
			want(t, "length", l.Len(), len(elements))
			if round%10 == 9 {
				ok, err := s.Rename(name, other)
				must(t, err)
				want(t, "renamed", ok, true)
				ok, err = s.Copy(other, name)
				must(t, err)
				want(t, "copied", ok, true)
				want(t, "removed", s.Remove(other), true)
			}
			must(t, s.End())
			s.Unlock()
			compareAll(t, s, name, fields, scores, elements)
		}
		removeAll(t, s, before, "tree", "z", "l")
	}
}

// removeAll removes keys, and checks that their memory is freed.
func removeAll(t *testing.T, s *Space, before int64, names ...string) {
	t.Helper()
	for _, name := range names {
		s.Lock([]byte(name), now)
		want(t, "removed", s.Remove([]byte(name)), true)
		s.Unlock()
	}
	for i := range 100 {
		s.h.Tick(now + int64(i))
	}
	if after := s.store.Stats().UsedBytes; after > before+8<<20 {
		t.Errorf("%d bytes are in use after removing all keys, %d before", after, before)
	}
}

func compareAll(t *testing.T, s *Space, name []byte, fields map[string]string, scores map[string]float64, elements []string) {
	t.Helper()
	s.LockAll([][]byte{name, []byte("z"), []byte("l")}, now)
	defer s.Unlock()
	h, _ := s.ReadHash(name)
	seen := 0
	for e := h.All(); e.Next(); seen++ {
		want(t, "value", string(e.Value()), fields[string(e.Key())])
	}
	want(t, "fields seen", seen, len(fields))
	z, _ := s.ReadSortedSet([]byte("z"))
	i, last := z.Len(), 1e9
	for e := z.Range(z.Len()-1, z.Len(), true); e.Next(); {
		i--
		want(t, "score", e.Score(), scores[string(e.Key())])
		want(t, "order", e.Score() <= last, true)
		last = e.Score()
		if i%50 == 0 {
			rank, ok := z.Rank(e.Key())
			want(t, "found", ok, true)
			want(t, "rank", rank, i)
		}
	}
	l, _ := s.ReadList([]byte("l"))
	for e := l.Range(0, l.Len(), false); e.Next(); {
		want(t, "element", string(e.Key()), elements[e.Rank()])
	}
	scanned := map[string]bool{}
	for cursor := uint64(0); ; {
		cursor = h.Scan(cursor, 100, func(f, v []byte) { scanned[string(f)] = true })
		if cursor == 0 {
			break
		}
		want(t, "the cursor is small enough for every client", cursor < 1<<48, true)
	}
	want(t, "scanned", len(scanned), len(fields))
}
