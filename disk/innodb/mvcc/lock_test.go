package mvcc

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// newOrder returns a single-field index that counts key comparisons.
func newOrder(compared *int) (*Store, *Index) {
	r := &TableVersions{}
	return NewStore(), r.AddIndex(1, func(a, b [][]byte) int {
		*compared++
		return bytes.Compare(a[0], b[0])
	}, func(values [][]byte, _ *VersionChain) [][]byte { return values[:1] })
}

func key(n int) [][]byte { return [][]byte{fmt.Appendf(nil, "%08d", n)} }

// TestManyLocksAreNotQuadratic checks that locking many existing rows does not take quadratic time.
func TestManyLocksAreNotQuadratic(t *testing.T) {
	compared := 0
	s, o := newOrder(&compared)
	a, b := s.NewTrx(disk.TransactionOptions{}), s.NewTrx(disk.TransactionOptions{})
	const rows = 5000
	for i := range rows {
		a.LockKey(o, key(i), true)
		a.LockRecord(o, key(i), true)
		o.eachConflict(&a, key(i), true, stopAtFirst)
	}
	if compared > 500*rows {
		t.Errorf("%d comparisons", compared)
	}
	for _, i := range []int{0, rows - 1} {
		if o.eachGapHolder(&b, key(i), stopAtFirst) || o.eachConflict(&b, key(i), false, stopAtFirst) {
			t.Errorf("key %d is not locked", i)
		}
	}
	if a.ReleaseLocks(0, a.LockCount()); o.HasLocks() || !o.eachGapHolder(&b, key(0), stopAtFirst) {
		t.Error("some locks were not released")
	}
}

// TestLockTwice checks that releasing an exclusive lock keeps an earlier shared lock.
func TestLockTwice(t *testing.T) {
	compared := 0
	s, o := newOrder(&compared)
	a, b := s.NewTrx(disk.TransactionOptions{}), s.NewTrx(disk.TransactionOptions{})
	a.LockRecord(o, key(1), false)
	a.LockRecord(o, key(1), true)
	a.ReleaseLocks(1, a.LockCount())
	if o.eachConflict(&b, key(1), true, stopAtFirst) || !o.eachConflict(&b, key(1), false, stopAtFirst) {
		t.Error("the shared lock on the row was lost")
	}
	if a.ReleaseLocks(0, a.LockCount()); o.HasLocks() {
		t.Error("the row is still locked")
	}
}

// TestBytes checks that a deleted row's memory is counted until the transaction ends.
func TestBytes(t *testing.T) {
	compared := 0
	s, o := newOrder(&compared)
	a := s.NewTrx(disk.TransactionOptions{})
	row := o.versions.Track(&a.Guard, nil, SpareChain(), key(1), [][]byte{key(1)[0], make([]byte, 9000)})
	if err := a.PushVersion(row, nil); err != nil || a.Bytes() < 9000 {
		t.Error(a.Bytes(), err)
	}
	if a.Undo(0); a.Bytes() != 0 {
		t.Error(a.Bytes(), "bytes are still counted after the rollback")
	}
}

// TestBytesMatchTheHeap checks that a transaction's memory accounting matches its real heap usage. Otherwise error 1206
// would not protect the process.
func TestBytesMatchTheHeap(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for _, update := range []bool{false, true} {
		s, rows := newOrder(new(int))
		rows.versions.AddIndex(0, func(a, b [][]byte) int { return slices.CompareFunc(a, b, bytes.Compare) },
			func(values [][]byte, _ *VersionChain) [][]byte { return [][]byte{values[1], values[0]} })
		a, before := s.NewTrx(disk.TransactionOptions{}), heap()
		for i := range 20000 {
			values := func(k int) [][]byte { return Clone([][]byte{key(i)[0], key(k)[0], make([]byte, 150)}) }
			var old [][]byte
			if update {
				old = values(i * 7919 % 20000)
				a.LockRecord(rows, key(i), true)
			}
			if err := a.PushVersion(rows.versions.Track(&a.Guard, nil, SpareChain(), Clone(key(i)), old), values(-i)); err != nil {
				t.Fatal(err)
			}
		}
		if ratio := float64(a.Bytes()) / float64(heap()-before); ratio < 0.95 || ratio > 1.3 {
			t.Errorf("update %v: the transaction counts %.2f times the memory that it uses", update, ratio)
		}
		if a.End(disk.ErrDeadlock); a.Bytes() != 0 || s.activeBytes() != 0 {
			t.Errorf("%d and %d bytes are still counted", a.Bytes(), s.activeBytes())
		}
	}
}

func TestAbbreviationsAgreeWithKeys(t *testing.T) {
	x, random := &Index{BytewiseWidths: []int{1, 4, 8}}, rand.New(rand.NewPCG(1, 1))
	newKey := func() (key [][]byte) {
		for _, width := range x.BytewiseWidths[:random.IntN(4)] {
			field := make([]byte, width)
			if field[random.IntN(width)] = byte(255 * random.IntN(2)); random.IntN(8) == 0 {
				field = nil
			}
			key = append(key, field)
		}
		return key
	}
	if !x.abbreviate([][]byte{{1}}).differs(x.abbreviate([][]byte{{2}})) {
		t.Error("abbreviations decide nothing")
	}
	for range 10000 {
		a, b := newKey(), newKey()
		n, p, q := min(len(a), len(b)), x.abbreviate(a), x.abbreviate(b)
		if p.differs(q) && cmp.Compare(p.bits, q.bits) != slices.CompareFunc(a[:n], b[:n], bytes.Compare) {
			t.Fatal(a, b)
		}
	}
}
