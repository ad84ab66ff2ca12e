package object

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/slab"
)

// recorder is a log in memory.
type recorder struct{ changes []slab.Change }

func (r *recorder) Append(e slab.Effect) {
	it := e.Item
	c := slab.Change{Kind: e.Kind, Key: slab.Key{DB: it.DB(), Bytes: bytes.Clone(it.Key())}}
	c.Stamp, c.Marks = e.Stamp(), it.Marks()
	c.Spec = slab.Spec{ExpiresAtMS: it.ExpiresAtMS(), Flags: it.Flags()}
	switch {
	case e.Change != nil:
		c.Value, c.Packed = bytes.Clone(e.Change), true
	case e.Kind == slab.KindSet:
		c.Value = it.AppendValue(nil)
	}
	r.changes = append(r.changes, c)
}

func (r *recorder) AppendFlush([]uint64)     {}
func (r *recorder) BeginAtomic(uint16, bool) {}
func (r *recorder) EndAtomic(uint16)         {}

// The function `recorded` returns a Space whose changes go to a recorder.
func recorded(t testing.TB) (*Space, *recorder) {
	s, r := newSpace(t, 128<<20), new(recorder)
	s.store.UseObjects(NewKeeper(s.store, s.shared, 1))
	s.store.LogEffects(r)
	return s, r
}

// replay applies changes to another store.
func (s *Space) replay(t testing.TB, changes []slab.Change) {
	t.Helper()
	list := make([]slab.Change, len(changes))
	for i, c := range changes {
		c.Key = s.h.Key(c.Key.DB, c.Key.Bytes)
		list[i] = c
	}
	must(t, s.h.Restore(list, now))
}

// dump renders a key's whole content as text. It sorts only unordered types.
func dump(t testing.TB, s *Space, name []byte) string {
	t.Helper()
	s.Lock(name, now)
	defer s.Unlock()
	typ, ok := s.Type(name)
	if !ok {
		return "nothing"
	}
	if typ == TypeString {
		v, _, _ := s.String(name)
		return string(v.Bytes())
	}
	c, err := s.openAs(name, typ, false)
	must(t, err)
	checkContainer(t, c)
	i, _ := s.Info(name)
	var b bytes.Buffer
	if fmt.Fprintln(&b, typ, c.encoding(), i.ExpiresAtMS); typ == TypeStream {
		fmt.Fprintln(&b, c.stream)
	}
	for _, q := range []*sequence{&c.main, &c.side} {
		if q == &c.side && typ != TypeStream {
			continue
		}
		var lines []string
		for e := q.iterate(0, q.len(), false); e.Next(); {
			lines = append(lines, fmt.Sprintf("%x", q.appendEntry(nil, e.p)))
		}
		if q.order == byHash && q.inTree {
			slices.Sort(lines)
		}
		for _, l := range lines {
			fmt.Fprintln(&b, l)
		}
	}
	return b.String()
}

// wantSame shows where two dumps differ.
func wantSame(t testing.TB, name, got, want string) {
	t.Helper()
	a, b := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			t.Fatalf("%s, line %d of %d and %d:\n%.100s\nwant\n%.100s", name, i, len(a), len(b), a[i], b[i])
		}
	}
	if len(a) != len(b) {
		t.Fatalf("%s has %d lines, want %d", name, len(a), len(b))
	}
}

// changeAny makes a random change to a key, whose name determines its type.
func changeAny(t testing.TB, s *Space, r *rand.Rand, name []byte) {
	w, v := treeWord(r, r.IntN(400)), treeWord(r, r.IntN(3000))
	switch name[0] {
	case 'h':
		h, err := s.EditHash(name)
		must(t, err)
		if _, err = h.Put(w, v); r.IntN(3) == 0 {
			h.Delete(treeWord(r, r.IntN(400)))
		}
		must(t, err)
	case 's':
		x, err := s.EditSet(name)
		must(t, err)
		if r.IntN(3) > 0 {
			_, err = x.Add(fmt.Append(nil, r.IntN(500)))
		} else if x.Len() > 0 {
			x.Take(r.IntN(x.Len()))
		}
		must(t, err)
	case 'z':
		z, err := s.EditSortedSet(name)
		must(t, err)
		if _, err = z.Put(w, anyScore(r)); r.IntN(5) == 0 {
			at := r.IntN(z.Len())
			z.DeleteRange(at, min(z.Len(), at+r.IntN(5)))
		}
		must(t, err)
	case 'l':
		l, err := s.EditList(name)
		must(t, err)
		must(t, l.Insert(r.IntN(l.Len()+1), w))
		if r.IntN(3) == 0 {
			l.Delete(r.IntN(l.Len()), 1)
		}
		if l.Len() > 0 {
			must(t, l.Set(r.IntN(l.Len()), v))
		}
	case 'x':
		x, err := s.EditStream(name)
		must(t, err)
		changeStream(t, x, r, v)
	default:
		_, err := s.SetRange(name, r.IntN(3000), v)
		must(t, err)
		if r.IntN(10) == 0 {
			_, err = s.Append(name, w)
			must(t, err)
		}
	}
}

func changeStream(t testing.TB, x *Stream, r *rand.Rand, v []byte) {
	id, _ := x.LastID().Next()
	must(t, x.Add(id, AppendField(AppendField(nil, fmt.Append(nil, "f", id.Seq%9)), v)))
	switch r.IntN(8) {
	case 0:
		x.Trim(r.IntN(min(4, x.Len())))
	case 1:
		x.Delete(ID{0, r.Uint64N(id.Seq)})
	case 2:
		g, err := x.MakeGroup([]byte("g"), ID{}, 0)
		must(t, err)
		if g == nil {
			g = x.Group([]byte("g"))
		}
		c, ok := g.Consumer([]byte("c"))
		if !ok {
			c = Consumer{Name: []byte("c")}
			must(t, g.SaveConsumer(&c))
		}
		must(t, g.Deliver(c, Pending{ID: id, DeliveredMS: 5, Times: 1}))
		if r.IntN(2) == 0 {
			g.Acknowledge(g.PendingFrom(ID{}, 1)[0].ID)
		}
	}
}

func TestReplay(t *testing.T) {
	for seed := range uint64(3) {
		s, log := recorded(t)
		r := rand.New(rand.NewPCG(seed, 5))
		names := []string{"h", "s", "z", "l", "x", "text", "h2", "z2"}
		for range 3000 {
			name := []byte(names[r.IntN(len(names))])
			other := []byte(string(name[:1]) + "2")
			s.LockAll([][]byte{name, other}, now)
			switch n := r.IntN(400); {
			case n == 0:
				s.Remove(name)
			case n == 1 && len(name) == 1:
				_, err := s.Rename(name, other)
				must(t, err)
			case n == 2 && len(name) == 1:
				_, err := s.Copy(name, other)
				must(t, err)
			case n < 10:
				_, err := s.Expire(name, now+5+int64(n))
				must(t, err)
			default:
				changeAny(t, s, r, name)
			}
			must(t, s.End())
			s.Unlock()
		}
		copied, _ := recorded(t)
		copied.replay(t, log.changes)
		for _, name := range append(names, "s2", "l2", "x2") {
			wantSame(t, name, dump(t, copied, []byte(name)), dump(t, s, []byte(name)))
		}
	}
}

// TestReplayEmptyElement checks that an empty element is logged when it moves between lists, and that release 0.3.0's
// encoding of that move can be replayed.
func TestReplayEmptyElement(t *testing.T) {
	s, log := recorded(t)
	from, to := []byte("from"), []byte("to")
	edit := func(name []byte, f func(*List)) {
		s.Lock(name, now)
		defer s.Unlock()
		l, err := s.EditList(name)
		must(t, err)
		f(l)
	}
	edit(from, func(l *List) { must(t, l.Push(Tail, []byte{})) })
	edit(to, func(l *List) { must(t, l.Push(Tail, []byte("first"))) })
	var moved []byte
	edit(from, func(l *List) { moved = l.Pop(Head) })
	edit(to, func(l *List) { must(t, l.Push(Tail, moved)) })

	last := &log.changes[len(log.changes)-1]
	for _, steps := range [][]byte{last.Value[changeHead:], {stepSplice, 1, 0, 0}} {
		last.Value = slices.Concat(last.Value[:changeHead], steps)
		copied, _ := recorded(t)
		copied.replay(t, log.changes)
		wantSame(t, "to", dump(t, copied, to), dump(t, s, to))
	}
	edit(to, func(l *List) { must(t, l.Set(0, nil)) })
	copied, _ := recorded(t)
	copied.replay(t, log.changes)
	wantSame(t, "to", dump(t, copied, to), dump(t, s, to))
}

// TestSnapshotInParts checks that a container that changes between the parts of a snapshot is correct after the log is
// replayed.
func TestSnapshotInParts(t *testing.T) {
	for _, name := range []string{"h", "s", "z", "x", "l"} {
		s, log := recorded(t)
		r := rand.New(rand.NewPCG(7, 5))
		change := func(n int) {
			for range n {
				s.Lock([]byte(name), now)
				changeAny(t, s, r, []byte(name))
				s.Unlock()
			}
		}
		change(1500)
		k := s.h.Key(0, []byte(name))
		var snapshot []slab.Change
		var from []byte
		at := len(log.changes)
		for first := true; first || from != nil; first = false {
			mayChange := false
			s.h.Look(&k, now, func(it slab.Item) {
				mayChange = it.MayChangeBetweenParts()
				c := slab.Change{Kind: slab.KindSet, Key: k}
				c.Packed = true
				c.Value, from = it.AppendPacked(nil, from, 1000)
				if c.Stamp = it.Stamp(); !first {
					c.Kind, c.Stamp = slab.KindPart, snapshot[0].Stamp
				}
				snapshot = append(snapshot, c)
			})
			if mayChange || from == nil {
				change(20)
			}
		}
		copied, _ := recorded(t)
		copied.replay(t, snapshot[:(len(snapshot)+1)/2]) // parts may be repeated
		copied.replay(t, snapshot)
		copied.replay(t, log.changes[at:])
		want(t, "parts", len(snapshot) > 1, name != "s")
		wantSame(t, name, dump(t, copied, []byte(name)), dump(t, s, []byte(name)))
	}
}

func FuzzRestore(f *testing.F) {
	s, log := recorded(f)
	r := rand.New(rand.NewPCG(1, 5))
	for i := range 30 {
		name := []byte("hszlxt"[i%6 : i%6+1])
		s.Lock(name, now)
		changeAny(f, s, r, name)
		s.Unlock()
		if c := log.changes[len(log.changes)-1]; c.Packed {
			f.Add(c.Value)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, kind := range []slab.Kind{slab.KindSet, slab.KindPart, slab.KindChange} {
			c := slab.Change{Kind: kind, Key: s.h.Key(0, []byte("fuzz"))}
			c.Stamp, c.Value, c.Packed = 1<<60, b, true
			if kind == slab.KindChange {
				c.Stamp += slab.Slots
			}
			if s.h.Restore([]slab.Change{c}, now) == nil {
				dump(t, s, []byte("fuzz"))
			}
		}
		s.Lock([]byte("fuzz"), now)
		s.Remove([]byte("fuzz"))
		s.Unlock()
	})
}

// The log writes the whole container for an effect without a change.
func TestLargeRemovalIsNotRecorded(t *testing.T) {
	s, log := recorded(t)
	s.shared.changeMax = 1000
	name := []byte("z")
	for _, step := range []struct {
		added, removed int
		isRecorded     bool
	}{{1000, 0, true}, {1, 100, true}, {1, 400, false}, {1, 402, false}, {1, 90, false}, {1, 10, true}} { // a removed member takes 6 to 8 bytes
		s.Lock(name, now)
		z, err := s.EditSortedSet(name)
		must(t, err)
		if step.removed > 0 {
			z.DeleteRange(0, step.removed)
		}
		for i := range step.added {
			_, err = z.Put(fmt.Append(nil, step.removed, i), 1)
			must(t, err)
		}
		s.Unlock()
		if last := log.changes[len(log.changes)-1]; last.Packed != step.isRecorded || !last.Packed && last.Kind != slab.KindSet {
			t.Errorf("%+v: effect of kind %d, with a change: %v", step, last.Kind, last.Packed)
		}
	}
}

// SPOP and ZREM remove their members one at a time.
func TestManySingleRemovalsAreNotRecorded(t *testing.T) {
	s, log := recorded(t)
	s.shared.changeMax = 1000
	name := []byte("z")
	for _, removes := range []bool{false, true} {
		s.Lock(name, now)
		z, err := s.EditSortedSet(name)
		must(t, err)
		for i := range 100 {
			if member := fmt.Appendf(nil, "m%03d", i); !removes {
				_, err = z.Put(member, 1)
				must(t, err)
			} else if i < 60 {
				z.Delete(member)
			}
		}
		s.Unlock()
	}
	if last := log.changes[len(log.changes)-1]; last.Packed || last.Kind != slab.KindSet {
		t.Errorf("effect of kind %d, with a change: %v", last.Kind, last.Packed)
	}
}

// A group's pending entries are in the side sequence, and do not count as elements.
func TestRemovalOfLargeGroupIsNotRecorded(t *testing.T) {
	s, log := recorded(t)
	s.shared.changeMax = 10_000
	name := []byte("s")
	for _, removes := range []bool{false, true} {
		s.Lock(name, now)
		stream, err := s.EditStream(name)
		must(t, err)
		if removes {
			stream.Group(name).Destroy()
		} else {
			g, err := stream.MakeGroup(name, ID{}, 0)
			must(t, err)
			c := Consumer{Name: name}
			must(t, g.SaveConsumer(&c))
			for i := range uint64(100) { // their removal takes about 5,000 bytes
				must(t, g.Deliver(c, Pending{ID: ID{1, i}}))
			}
		}
		s.Unlock()
	}
	if last := log.changes[len(log.changes)-1]; last.Packed || last.Kind != slab.KindSet {
		t.Errorf("effect of kind %d, with a change: %v", last.Kind, last.Packed)
	}
}
