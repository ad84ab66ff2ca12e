package object

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestSeekEqualsComparingEveryEntry(t *testing.T) {
	check := func(q *sequence, fixed, key []byte) {
		rank, same := 0, false
		for e := q.iterate(0, q.len(), false); e.Next(); rank++ {
			if c := q.compare(e.p, fixed, key); c >= 0 {
				same = c == 0
				break
			}
		}
		if p, ok := q.seek(fixed, key); q.rank(p) != rank || ok != same {
			t.Errorf("seek(%x, %.20q) = rank %d, %v; want %d, %v", fixed, key, q.rank(p), ok, rank, same)
		}
	}
	steps(t, 400, func(s *Space, r *rand.Rand, name []byte) {
		text := func() []byte {
			n := r.IntN(8)
			if r.IntN(30) == 0 {
				n += []int{122, inlineMax}[r.IntN(2)]
			}
			return bytes.Repeat([]byte{byte(r.IntN(40))}, n)
		}
		x, err := s.EditStream(name)
		must(t, err)
		id, _ := ID{x.LastID().MS + r.Uint64N(2), x.LastID().Seq}.Next()
		must(t, x.Add(id, AppendField(AppendField(nil, []byte("field")), text())))
		must(t, (*container)(x).setSide(text(), text()))
		e := x.Range(r.IntN(x.Len()), 1, false)
		e.Next()
		fixed := ID{e.ID().MS, e.ID().Seq + r.Uint64N(2)}.bytes()
		check(&x.main, fixed[:], nil)
		check(&x.side, nil, text())
	})
}
