package object

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/slab"
)

func TestHashAgainstModel(t *testing.T) {
	model := map[string]string{}
	steps(t, 3000, func(s *Space, r *rand.Rand, name []byte) {
		h, err := s.EditHash(name)
		must(t, err)
		if h.Len() == 0 {
			clear(model)
		}
		f, v := word(r, 400), word(r, 1000)
		_, was := model[string(f)]
		switch r.IntN(5) {
		case 0, 1, 2:
			added, err := h.Put(f, v)
			must(t, err)
			want(t, "added", added, !was)
			model[string(f)] = string(v)
		case 3:
			want(t, "deleted", h.Delete(f), was)
			delete(model, string(f))
		case 4:
			got, ok := h.Get(f)
			want(t, "found", ok, was)
			want(t, "value", string(got), model[string(f)])
		}
		want(t, "length", h.Len(), len(model))
		if r.IntN(50) == 0 {
			seen := 0
			for e := h.All(); e.Next(); seen++ {
				want(t, "value", string(e.Value()), model[string(e.Key())])
			}
			want(t, "seen", seen, len(model))
			scanned := map[string]bool{}
			for cursor := uint64(0); ; {
				cursor = h.Scan(cursor, 10, func(f, v []byte) {
					want(t, "value", string(v), model[string(f)])
					scanned[string(f)] = true
				})
				if cursor == 0 {
					break
				}
			}
			want(t, "scanned", len(scanned), len(model))
		}
		if h.Len() > 0 {
			f, v := h.At(r.IntN(h.Len()))
			want(t, "value", string(v), model[string(f)])
		}
	})
}

func TestSetAgainstModel(t *testing.T) {
	model := map[string]bool{}
	steps(t, 3000, func(s *Space, r *rand.Rand, name []byte) {
		set, err := s.EditSet(name)
		must(t, err)
		if set.Len() == 0 {
			clear(model)
		}
		m := word(r, 600)
		switch r.IntN(5) {
		case 0, 1, 2:
			added, err := set.Add(m)
			must(t, err)
			want(t, "added", added, !model[string(m)])
			model[string(m)] = true
		case 3:
			want(t, "deleted", set.Delete(m), model[string(m)])
			delete(model, string(m))
		case 4:
			if set.Len() > 0 {
				at := r.IntN(set.Len())
				m := string(set.At(at))
				want(t, "taken", string(set.Take(at)), m)
				want(t, "the member existed", model[m], true)
				delete(model, m)
			}
		}
		want(t, "has", set.Has(m), model[string(m)])
		want(t, "length", set.Len(), len(model))
	})
}

func TestSmallIntegersInOrder(t *testing.T) {
	s, name := newSpace(t, 16<<20), []byte("ints")
	s.Lock(name, now)
	defer s.Unlock()
	set, _ := s.EditSet(name)
	for _, v := range []string{"10", "-5", "9", "100", "-50"} {
		set.Add([]byte(v))
	}
	var got []string
	for e := set.All(); e.Next(); {
		got = append(got, string(e.Key()))
	}
	want(t, "order", strings.Join(got, " "), "-50 -5 9 10 100")
	encoding, _ := s.Encoding(name)
	want(t, "encoding", encoding, "intset")
	set, _ = s.EditSet(name)
	set.Add([]byte("x"))
	encoding, _ = s.Encoding(name)
	want(t, "encoding", encoding, "listpack")
}

type scored struct {
	member string
	score  float64
}

func TestSortedSetAgainstModel(t *testing.T) {
	var model []scored
	order := func(a, b scored) int {
		return cmp.Or(cmp.Compare(a.score, b.score), strings.Compare(a.member, b.member))
	}
	steps(t, 3000, func(s *Space, r *rand.Rand, name []byte) {
		z, err := s.EditSortedSet(name)
		must(t, err)
		if z.Len() == 0 {
			model = nil
		}
		m, score := word(r, 500), anyScore(r)
		at := slices.IndexFunc(model, func(x scored) bool { return x.member == string(m) })
		switch r.IntN(8) {
		case 0, 1, 2, 3, 4:
			added, err := z.Put(m, score)
			must(t, err)
			want(t, "added", added, at < 0)
			if at >= 0 {
				model = slices.Delete(model, at, at+1)
			}
			x := scored{string(m), score}
			i, _ := slices.BinarySearchFunc(model, x, order)
			model = slices.Insert(model, i, x)
		case 5:
			want(t, "deleted", z.Delete(m), at >= 0)
			if at >= 0 {
				model = slices.Delete(model, at, at+1)
			}
		case 6:
			first := r.IntN(len(model) + 1)
			end := min(len(model), first+r.IntN(4))
			z.DeleteRange(first, end)
			model = slices.Delete(model, first, end)
		case 7:
			rank, ok := z.Rank(m)
			want(t, "found", ok, at >= 0)
			if ok {
				want(t, "rank", rank, at)
				got, _ := z.Score(m)
				want(t, "score", got, model[at].score)
			}
		}
		want(t, "length", z.Len(), len(model))
		want(t, "below", z.RankOfScore(score, false), sort.Search(len(model), func(i int) bool { return model[i].score >= score }))
		want(t, "inclusive rank of a score", z.RankOfScore(score, true), sort.Search(len(model), func(i int) bool { return model[i].score > score }))
		if r.IntN(30) == 0 {
			i := len(model)
			for e := z.Range(len(model)-1, len(model), true); e.Next(); {
				i--
				want(t, "member", string(e.Key()), model[i].member)
				want(t, "score", e.Score(), model[i].score)
			}
			want(t, "all seen", i, 0)
		}
	})
}

func TestListAgainstModel(t *testing.T) {
	var model []string
	steps(t, 3000, func(s *Space, r *rand.Rand, name []byte) {
		l, err := s.EditList(name)
		must(t, err)
		if l.Len() == 0 {
			model = nil
		}
		v, at := word(r, 30), r.IntN(len(model)+1)
		switch r.IntN(10) {
		case 0, 1:
			must(t, l.Push(Head, v))
			model = slices.Insert(model, 0, string(v))
		case 2, 3:
			must(t, l.Push(Tail, v))
			model = append(model, string(v))
		case 4, 5:
			must(t, l.Insert(at, v))
			model = slices.Insert(model, at, string(v))
		case 6:
			if len(model) > 0 {
				want(t, "popped", string(l.Pop(Tail)), model[len(model)-1])
				model = model[:len(model)-1]
			}
		case 7:
			if at < len(model) {
				must(t, l.Set(at, v))
				model[at] = string(v)
			}
		case 8:
			n := min(len(model)-at, r.IntN(3))
			l.Delete(at, n)
			model = slices.Delete(model, at, at+n)
		case 9:
			model = removeFromModel(t, l, model, string(v), r.IntN(5)-2)
		}
		want(t, "length", l.Len(), len(model))
		if r.IntN(20) == 0 {
			for e := l.Range(at, 10, r.IntN(2) == 0); e.Next(); {
				want(t, "element", string(e.Key()), model[e.Rank()])
			}
		}
	})
}

func removeFromModel(t *testing.T, l *List, model []string, v string, count int) []string {
	removed, want1 := l.Remove([]byte(v), count), 0
	left := count
	if left < 0 {
		slices.Reverse(model)
		left = -left
	} else if left == 0 {
		left = len(model)
	}
	model = slices.DeleteFunc(model, func(x string) bool {
		if x != v || want1 == left {
			return false
		}
		want1++
		return true
	})
	if count < 0 {
		slices.Reverse(model)
	}
	want(t, "removed", removed, want1)
	return model
}

func TestStreamAgainstModel(t *testing.T) {
	type entry struct {
		id     ID
		fields string
	}
	var model []entry
	last := ID{}
	steps(t, 2000, func(s *Space, r *rand.Rand, name []byte) {
		x, err := s.EditStream(name)
		must(t, err)
		if x.Added() == 0 {
			model, last = nil, ID{}
		}
		at := r.IntN(len(model) + 1)
		switch r.IntN(6) {
		case 0, 1, 2, 3:
			last, _ = last.Next()
			switch r.IntN(60) {
			case 0, 1, 2, 3, 4, 5, 6, 7, 8, 9:
				last = ID{last.MS + 1 + r.Uint64N(5), 0}
			case 10, 11:
				last.MS += r.Uint64N(1 << r.IntN(52))
			case 12, 13:
				last.Seq += r.Uint64N(1 << r.IntN(62))
			}
			fields := streamFields(r)
			must(t, x.Add(last, fields))
			model = append(model, entry{last, string(fields)})
		case 4:
			if at < len(model) {
				want(t, "deleted", x.Delete(model[at].id), true)
				want(t, "deleted again", x.Delete(model[at].id), false)
				model = slices.Delete(model, at, at+1)
			}
		case 5:
			n := min(len(model), r.IntN(4))
			x.Trim(n)
			model = model[n:]
		}
		want(t, "length", x.Len(), len(model))
		want(t, "last", x.LastID(), last)
		if at < len(model) {
			f, ok := x.Entry(model[at].id)
			want(t, "found", ok, true)
			want(t, "fields", string(f.all(new([]byte))), model[at].fields)
			i := at
			for e := x.From(model[at].id, 7); e.Next(); i++ {
				want(t, "id", e.ID(), model[i].id)
				want(t, "fields", string(e.Fields().all(new([]byte))), model[i].fields)
			}
			want(t, "seen", i, min(at+7, len(model)))
		}
	})
}

// anyScore usually returns one of a few scores that have a short form, and rarely a score without a short form.
func anyScore(r *rand.Rand) float64 {
	switch r.IntN(200) {
	case 0:
		return r.NormFloat64()
	case 1:
		return math.Inf(r.IntN(2) - 1)
	}
	return float64(r.IntN(40)-20) / 4
}

// streamFields returns up to three fields, with both recurring and unique names, and rarely a long value.
func streamFields(r *rand.Rand) (b []byte) {
	for i := range 1 + r.IntN(3) {
		name := fmt.Append(nil, "field", i)
		if r.IntN(20) == 0 {
			name = word(r, 200)
		}
		b = AppendField(AppendField(b, name), word(r, 100))
	}
	if r.IntN(200) == 0 {
		b = AppendField(AppendField(b, word(r, 9000)), bytes.Repeat([]byte("long"), r.IntN(4_000)))
	}
	return b
}

func TestGroups(t *testing.T) {
	s, name := newSpace(t, 16<<20), []byte("stream")
	s.Lock(name, now)
	defer s.Unlock()
	x, _ := s.EditStream(name)
	g, err := x.MakeGroup([]byte("g"), ID{}, 0)
	must(t, err)
	again, err := x.MakeGroup([]byte("g"), ID{}, 0)
	must(t, err)
	want(t, "again", again == nil, true)
	a, b := Consumer{Name: []byte("a")}, Consumer{Name: []byte("b"), ActiveMS: -1}
	must(t, g.SaveConsumer(&a))
	must(t, g.SaveConsumer(&b))
	for i := range uint64(10) {
		must(t, g.Deliver(a, Pending{ID: ID{i, 1}, DeliveredMS: int64(i), Times: 1}))
	}
	must(t, g.Deliver(b, Pending{ID: ID{4, 1}, DeliveredMS: 50, Times: 2}))
	want(t, "acknowledged", g.Acknowledge(ID{5, 1}), true)
	want(t, "acknowledged again", g.Acknowledge(ID{5, 1}), false)
	g.LastID = ID{9, 1}
	must(t, g.Save())
	must(t, s.End())

	r, _ := s.ReadStream(name)
	g = r.Group([]byte("g"))
	want(t, "last", g.LastID, ID{9, 1})
	want(t, "pending", g.PendingCount(), 9)
	want(t, "pending entries of consumer b", fmt.Sprint(g.PendingOf(b, ID{}, 5)), fmt.Sprint([]Pending{{ID{4, 1}, 50, 2, b.number}}))
	list := g.PendingFrom(ID{4, 0}, 2)
	want(t, "from", list[0].ID, ID{4, 1})
	want(t, "from", list[1].ID, ID{6, 1})
	want(t, "owner", string(Owner(g.Consumers(), list[0]).Name), "b")

	x, _ = s.EditStream(name)
	g = x.Group([]byte("g"))
	want(t, "pending entries removed with consumer a", g.RemoveConsumer(a), 8)
	want(t, "consumers", len(g.Consumers()), 1)
	x.Groups()[0].Destroy()
	want(t, "groups", len(x.Groups()), 0)
	want(t, "left", x.side.len(), 0)
}

// TestLarge tests a container with many entries, and one with a single large entry.
func TestLarge(t *testing.T) {
	s, name := newSpace(t, 64<<20), []byte("long")
	long := bytes.Repeat([]byte("0123456789"), 20_000)
	s.Lock(name, now)
	l, _ := s.EditList(name)
	must(t, l.Push(Tail, []byte("a")))
	must(t, l.Push(Tail, long))
	for range 2000 {
		must(t, l.Push(Tail, []byte("more")))
	}
	must(t, s.End())
	s.Unlock()
	s.Lock(name, now)
	defer s.Unlock()
	l, _ = s.EditList(name)
	want(t, "length", l.Len(), 2002)
	want(t, "element", string(l.At(1)), string(long))
	l.Delete(0, l.Len())
	must(t, s.End())
	want(t, "exists", s.Exists(name), false)
}

// A new stream has the nodes of its groups before it has an item.
func TestAbandonedStreamFreesItsGroups(t *testing.T) {
	s, name := newSpace(t, 16<<20), []byte("stream")
	s.Lock(name, now)
	err := s.Replace(name, TypeStream, func() error {
		x, _ := s.EditStream(name)
		_, err := x.MakeGroup([]byte("g"), ID{}, 0)
		must(t, err)
		return ErrDamaged
	})
	s.Unlock()
	want(t, "error", err, ErrDamaged)
	want(t, "allocated chunks", s.store.AllocatedChunks(), 0)
}

// A leaf must be split by bytes, or the longest inline entries can gather in one half until it exceeds a node.
func TestLongEntriesAmongShortOnes(t *testing.T) {
	const fields = 1000
	for seed := range uint64(8) {
		store, err := slab.New(slab.Config{LimitBytes: 64 << 20, StartMS: 1, Seed: 1 + seed, Shards: 4})
		must(t, err)
		s, name := NewSpace(store, store.Handle(0), NewShared()), []byte("hash")
		s.Lock(name, now)
		h, err := s.EditHash(name)
		must(t, err)
		for _, length := range []int{0, inlineMax} {
			for i := range fields {
				_, err := h.Put(fmt.Appendf(nil, "%0*d", length*int(seed%2), i), make([]byte, length))
				must(t, err)
			}
		}
		checkContainer(t, (*container)(h))
		s.Unlock()
		store.Close()
	}
}

// TestGroupNumbersRunOut checks that the oldest group and consumer keep their pending entries when the stream's counter ends.
func TestGroupNumbersRunOut(t *testing.T) {
	s, name := newSpace(t, 16<<20), []byte("stream")
	s.Lock(name, now)
	defer s.Unlock()
	x, _ := s.EditStream(name)
	g, err := x.MakeGroup([]byte("g"), ID{}, 0)
	must(t, err)
	first := Consumer{Name: []byte("first")}
	must(t, g.SaveConsumer(&first))
	must(t, g.Deliver(first, Pending{ID: ID{1, 1}, Times: 1}))
	g.c.stream.numbers = math.MaxUint32 - 1
	for i := range 4 {
		c := Consumer{Name: fmt.Append(nil, i)}
		must(t, g.SaveConsumer(&c))
		want(t, "pending entries of a new consumer", g.PendingCountOf(c), 0)
	}
	g.c.stream.numbers = math.MaxUint32 - 1
	g.RemoveConsumer(g.Consumers()[0])
	for i := range 4 {
		other, err := x.MakeGroup(fmt.Append(nil, i), ID{}, 0)
		must(t, err)
		want(t, "pending entries of a new group", other.PendingCount(), 0)
	}
	want(t, "numbers in use", g.c.usesNumber(g.number) && g.c.usesNumber(first.number), true)
	want(t, "a free number", g.c.usesNumber(0), false)
}
