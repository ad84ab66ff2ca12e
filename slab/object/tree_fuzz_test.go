package object

import (
	"slices"
	"testing"
)

// FuzzTrees decodes every three input bytes as one change. It applies the changes to a hash, a sorted set, a list and a
// stream, and to a simple model.
func FuzzTrees(f *testing.F) {
	f.Add([]byte("\x00\x00\xff\x00\x40\xff\x02\x00\xff\x03\x10\x20\x01\x05\x00\x05\x00\x30\x06\x01\x01\x07\x00\x00"))
	f.Add([]byte("\x08\x01\xf0\x08\x02\x32\x08\x81\xff\x08\x33\x05\x08\x07\x10\x08\xf0\xff\x08\x01\x10"))
	f.Add([]byte("\x00\x01\x10\x00\x60\x10\x02\x80\x10\x02\x00\x30\x04\x05\x09\x01\x61\x00\x07\x01\x00\x05\x80\xff\x03\x00\xff"))
	shared, broken := newSpace(f, 256<<20), false
	names := [][]byte{[]byte("tree"), []byte("z"), []byte("l"), []byte("x"), []byte("other")}
	f.Fuzz(func(t *testing.T, input []byte) {
		s := shared
		if broken { // a failed input has left the store in an unknown state
			s = newSpace(t, 64<<20)
		}
		defer func() { broken = broken || t.Failed() || s.held.Any() }()
		m := treeModel{fields: map[string]string{}, scores: map[string]float64{}}
		for ops := 0; len(input) >= 3 && ops < 200; ops++ {
			s.LockAll(names, now)
			for range 4 {
				if len(input) >= 3 {
					m.step(t, s, input[0], int(input[1]), int(input[2]))
					input = input[3:]
				}
			}
			for _, c := range s.open[:s.used] {
				if c.writes {
					checkContainer(t, c)
				}
			}
			must(t, s.End())
			s.Unlock()
		}
		s.LockAll(names, now)
		s.EditHash(names[0]) // an empty container is not stored
		s.Unlock()
		if len(m.fields) > 0 && len(m.scores) > 0 && len(m.elements) > 0 {
			compareAll(t, s, names[0], m.fields, m.scores, m.elements)
		}
		s.LockAll(names, now)
		m.compareStream(t, s)
		for _, name := range names {
			s.Remove(name)
		}
		s.Unlock()
		s.h.Tick(now)
	})
}

type treeModel struct {
	fields   map[string]string
	scores   map[string]float64
	elements []string
	entries  []treeEntry
	last     ID
}

type treeEntry struct {
	id     ID
	fields string
}

func (m *treeModel) step(t *testing.T, s *Space, op byte, a, b int) {
	h, err := s.EditHash([]byte("tree"))
	must(t, err)
	z, err := s.EditSortedSet([]byte("z"))
	must(t, err)
	l, err := s.EditList([]byte("l"))
	must(t, err)
	at := a * len(m.elements) / 255
	switch op % 9 {
	case 0: // several consecutive fields
		for i := range b%64 + 1 {
			w, v := treeWord(nil, a*16+i), treeWord(nil, a+b*i)
			_, err := h.Put(w, v)
			must(t, err)
			m.fields[string(w)] = string(v)
			_, err = z.Put(w, float64(b))
			must(t, err)
			m.scores[string(w)] = float64(b)
		}
	case 1:
		w := treeWord(nil, a*16+b%16)
		_, was := m.fields[string(w)]
		want(t, "deleted", h.Delete(w), was)
		delete(m.fields, string(w))
	case 2:
		for i := range b%64 + 1 {
			v := treeWord(nil, a*b+i)
			must(t, l.Insert(at, v))
			m.elements = slices.Insert(m.elements, at, string(v))
		}
	case 3:
		n := min(b, len(m.elements)-at)
		l.Delete(at, n)
		m.elements = slices.Delete(m.elements, at, at+n)
	case 4:
		if len(m.elements) > 0 {
			at = min(at, len(m.elements)-1)
			v := treeWord(nil, a*300+b)
			must(t, l.Set(at, v))
			m.elements[at] = string(v)
		}
	case 5:
		first := a * z.Len() / 255
		end := min(z.Len(), first+b)
		for e := z.Range(first, end-first, false); e.Next(); {
			delete(m.scores, string(e.Key()))
		}
		z.DeleteRange(first, end)
	case 6:
		if z.Len() > 0 {
			member, score := z.Take(a * (z.Len() - 1) / 255)
			want(t, "score", score, m.scores[string(member)])
			delete(m.scores, string(member))
		}
	case 7:
		m.move(t, s, a)
	case 8:
		m.stream(t, s, a, b)
	}
}

// stream adds some entries to a stream, or removes some.
func (m *treeModel) stream(t *testing.T, s *Space, a, b int) {
	x, err := s.EditStream([]byte("x"))
	must(t, err)
	n := min(b%16, len(m.entries))
	switch a % 8 {
	case 6:
		x.Trim(n)
		m.entries = m.entries[n:]
	case 7:
		if n < len(m.entries) {
			want(t, "deleted", x.Delete(m.entries[n].id), true)
			m.entries = slices.Delete(m.entries, n, n+1)
		}
	default:
		for i := range b%32 + 1 {
			if m.last.Seq++; a%8 > 3 {
				m.last = ID{m.last.MS + uint64(b)<<(a/5), uint64(a) << (b / 5)}
			}
			fields := AppendField(AppendField(nil, treeWord(nil, a/8)), treeWord(nil, a*b+i))
			if a%8 == 1 {
				fields = append(fields, fields...)
			}
			if !x.LastID().Less(m.last) {
				m.last, _ = x.LastID().Next()
			}
			must(t, x.Add(m.last, fields))
			m.entries = append(m.entries, treeEntry{m.last, string(fields)})
		}
	}
}

func (m *treeModel) compareStream(t *testing.T, s *Space) {
	x, err := s.ReadStream([]byte("x"))
	must(t, err)
	if x == nil {
		want(t, "entries of a missing stream", len(m.entries), 0)
		return
	}
	want(t, "entries", x.Len(), len(m.entries))
	for e, i := x.Range(0, x.Len(), false), 0; e.Next(); i++ {
		want(t, "ID", e.ID(), m.entries[i].id)
		want(t, "fields", string(e.Fields().all(new([]byte))), m.entries[i].fields)
		if f, ok := x.Entry(e.ID()); !ok || f.Count() == 0 {
			t.Fatalf("%v is not found", e.ID())
		}
	}
}

// move renames the hash and renames it back, or replaces it with a copy.
func (m *treeModel) move(t *testing.T, s *Space, a int) {
	name, other := []byte("tree"), []byte("other")
	ok, err := s.Rename(name, other)
	must(t, err)
	want(t, "renamed", ok, len(m.fields) > 0)
	if !ok {
		return
	}
	if a%2 == 0 {
		_, err = s.Rename(other, name)
	} else {
		_, err = s.Copy(other, name)
		s.Remove(other)
	}
	must(t, err)
}
