package page

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"
)

// findKey returns the last record before a two-byte key, and the record that has the key, or 0.
func findKey(p []byte, key int) (previous, origin int) {
	for previous = Infimum(p); ; previous = origin {
		if origin, _, _ = NextRecord(p, previous, Compact(p)); origin == 0 || u16(p, origin) > key {
			return previous, 0
		} else if u16(p, origin) == key {
			return previous, origin
		}
	}
}

// change stores a value under a key, if it fits. An empty value deletes the key.
func (d *Draft) change(t *testing.T, l *Layout, key int, value []byte) {
	var previous, origin int
	var kept, ok bool
	if d.base != nil {
		previous, origin = findKey(d.base, key)
		if previous, kept, ok = d.Relocate(previous); !kept {
			origin = 0
		}
	}
	if !ok {
		previous, origin = findKey(d.Whole(), key)
	}
	record, extra := l.AppendRecord(nil, [][]byte{{byte(key >> 8), byte(key)}, value}, nil, Compact(d.Data))
	if origin != 0 {
		done, err := d.Overwrite(l, origin, record, extra)
		if done || ParseIndex(d.Data).Records == 1 {
			return
		}
		if err = errors.Join(err, d.Delete(l, previous, origin)); err != nil {
			t.Fatal(err)
		}
	}
	if len(value) > 0 && !d.InsertInFreed(l, previous, record, extra) {
		d.Insert(previous, record, extra)
	}
}

// A partial draft, whose other lines hold garbage, gives the same bytes as a whole copy.
func TestPartialDraft(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	l := NewLayout([]Field{{Fixed: 2}, {Nullable: true, Wide: true, Target: 1}}, 1)
	garbage, stayedPartial := bytes.Repeat([]byte{0xa5}, Size), 0
	p, whole, partial := make([]byte, Size), Draft{Data: make([]byte, Size)}, Draft{Data: make([]byte, Size)}
	const rounds, roundsPerPage = 12_000, 500
	for round := range rounds {
		if round%roundsPerPage == 0 {
			NewIndex(p, 1, 3, 1, 0, round/roundsPerPage%2 == 0)
			copy(whole.Data, p)
		}
		copy(partial.Data, garbage)
		partial.Begin(p)
		for key, n := random.IntN(200), random.IntN(6); n >= 0; n-- {
			key = (key + 197 + random.IntN(7)) % 200
			value := bytes.Repeat([]byte{byte(round)}, []int{0, 0, 1, 1, 9, 9, 9, 130}[random.IntN(8)])
			whole.change(t, l, key, value)
			partial.change(t, l, key, value)
		}
		if partial.base != nil {
			stayedPartial++
		}
		if partial.ApplyTo(p); !bytes.Equal(p, whole.Data) {
			t.Fatalf("round %d: the pages differ", round)
		}
	}
	if stayedPartial < rounds/3 {
		t.Errorf("only %d drafts stayed partial", stayedPartial)
	}
}
