package myisam

import (
	"encoding/binary"
	"errors"

	"github.com/pandabeardb/panda/disk"
)

const (
	perKeyAt         = 32 // after the key map come the times of creation, repair and check, and the row count at the last analysis
	stateNotAnalyzed = 8
)

// PerKey returns the stored estimate of rows per key value, from which SHOW INDEX computes cardinalities.
func (r *rows) PerKey(index, columns int) int64 {
	for i := range index {
		columns += len(r.header.Keys[i].Segments)
	}
	if columns > len(r.header.State.PerKey) {
		return 0
	}
	return r.header.State.PerKey[columns-1]
}

func (t *table) PerKey(index, columns int) int64 {
	t.store.mu.RLock()
	defer t.store.mu.RUnlock()
	return t.rows.PerKey(index, columns)
}

// AnalyzeKeys implements ANALYZE TABLE. FULLTEXT keys have no statistics.
func (t *table) AnalyzeKeys(nullsEqual bool) (changed bool, err error) {
	s := t.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed != nil || s.header.State.Changed&stateNotAnalyzed == 0 {
		return false, s.failed
	}
	var counted []int64
	for i, x := range s.trees {
		different := make([]int64, len(s.header.Keys[i].Segments))
		if x != nil {
			if err := x.countDifferent(t, different, nullsEqual); err != nil {
				return false, err
			}
		}
		for _, n := range different {
			if x != nil {
				n = max((s.header.State.Records+n/2)/max(n, 1), 1)
			}
			counted = append(counted, n)
		}
	}
	if len(counted) != len(s.header.State.PerKey) {
		return false, ErrDamaged
	}
	s.header.State.PerKey = counted
	s.header.State.Changed &^= stateNotAnalyzed
	b := make([]byte, 0, 4*len(counted))
	for _, n := range counted {
		b = binary.BigEndian.AppendUint32(b, uint32(n))
	}
	_, err = s.index.WriteAt(b, int64(s.header.State.keyMapAt()+8+perKeyAt))
	return true, errors.Join(err, s.writeState())
}

// countDifferent counts the distinct values of a key's first column, of its first two, and so on.
func (x *tree) countDifferent(t *table, different []int64, nullsEqual bool) error {
	way := newKeyWay(x, t.table, &disk.Scan{})
	var last []byte
	for {
		pointer, err := way.next()
		if err != nil || pointer == nil {
			return err
		}
		before, key, differs := last, way.last, last == nil
		for i := range different {
			var a, b []byte
			if before != nil {
				a, before, _ = x.key.Segments[i].take(before)
			}
			b, key, _ = x.key.Segments[i].take(key)
			switch {
			case differs:
			case a == nil || b == nil:
				differs = !nullsEqual || a != nil || b != nil
			default:
				differs = x.compare[i](a, b) != 0
			}
			if differs {
				different[i]++
			}
		}
		last = append(last[:0], way.last...)
	}
}
