package myisam

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
)

// A smallTable has row and page pointers of 2 bytes, and a model of its rows.
type smallTable struct {
	*testing.T
	engine     *Engine
	definition *disk.Table
	rows       disk.OpenTable
	tx         disk.Transaction
	model      map[int][][]byte
}

// newSmallTable creates a table with fixed-length rows of one column, or with dynamic rows of three.
func newSmallTable(t *testing.T, columns int) *smallTable {
	_, d := newTable(t, t.TempDir())
	d.Columns, d.Indexes, d.Options, d.MaxRows, d.AvgRowLength = d.Columns[:columns], d.Indexes[:min(columns, 2)], 0, 10, 100
	must(t, frm.Layout(d, nil))
	s := &smallTable{T: t, engine: Open(diotest.New(), Options{Write: true}), definition: d, model: map[int][][]byte{}}
	must(t, s.engine.Create(d, nil))
	s.open()
	return s
}

func (s *smallTable) open() {
	var err error
	s.rows, err = s.engine.Open(s.definition)
	must(s.T, err)
	s.tx, err = s.engine.Begin(disk.TransactionOptions{})
	must(s.T, err)
}

func (s *smallTable) close() { must(s.T, errors.Join(s.tx.Commit(), s.rows.Close())) }

func (s *smallTable) store() *store { return s.rows.(*table).store }

// put inserts or updates a row, or deletes it if values is nil. It returns false if the table is full.
func (s *smallTable) put(key int, values [][]byte) bool {
	var err error
	switch {
	case s.model[key] == nil && values == nil:
	case s.model[key] == nil:
		err = s.tx.Insert(s.rows, values)
	case values == nil:
		must(s.T, s.tx.Delete(s.rows, find(s.T, s.rows, key)))
	default:
		err = s.tx.Update(s.rows, find(s.T, s.rows, key), values)
	}
	if errors.Is(err, disk.ErrFull) {
		return false
	}
	must(s.T, err)
	if s.model[key] = values; values == nil {
		delete(s.model, key)
	}
	return true
}

// compare compares the model with the rows that an index finds.
func (s *smallTable) compare(index int) {
	c, err := s.rows.Scan(&disk.Scan{Index: index})
	must(s.T, err)
	defer c.Close()
	count := 0
	for row, err := c.Next(); row != nil || err != nil; row, err = c.Next() {
		must(s.T, err)
		if count++; !slices.EqualFunc(row.Values, s.model[int(disk.FormRow.Int(row.Values[0]))], bytes.Equal) {
			s.Fatalf("index %d: wrong row %.20q", index, row.Values)
		}
	}
	if count != len(s.model) {
		s.Fatalf("index %d: %d rows, want %d", index, count, len(s.model))
	}
}

// verify checks the rows and the files, and closes the table.
func (s *smallTable) verify() {
	s.compare(-1)
	s.close()
	_, err := s.engine.Verify(s.definition, func(err error) { s.Error(err) })
	must(s.T, err)
}

// churn makes random changes, of which some must find the table full and some must succeed.
func (s *smallTable) churn(seed uint64, steps, low, high int) {
	r, refused, stored := rand.New(rand.NewPCG(seed, 1)), 0, 0
	for range steps {
		key := low + r.IntN(high-low)
		values := randomRow(r, key)[:len(s.definition.Columns)]
		if r.IntN(6) == 0 {
			s.put(key, nil)
		} else if s.put(key, values) {
			stored++
		} else {
			refused++
		}
	}
	if refused == 0 || stored == 0 {
		s.Errorf("%d rows were stored, and %d refused", stored, refused)
	}
}

func TestNearlyFullFixedRows(t *testing.T) {
	s := newSmallTable(t, 1)
	for key := 0; key < 70000 && s.put(key, [][]byte{number(key)}); key++ {
	}
	if len(s.model) != 65535 {
		t.Fatalf("the table has %d rows, want 65535", len(s.model))
	}
	s.churn(1, 2000, 65400, 65700)
	s.verify()
}

func TestNearlyFullDynamicRows(t *testing.T) {
	for seed := range uint64(4) {
		s := newSmallTable(t, 3)
		s.churn(seed, 2500, 0, 200)
		s.verify()
	}
}

func blobRow(key, size int) [][]byte { return [][]byte{number(key), nil, make([]byte, size)} }

func TestLastBlockStaysAddressable(t *testing.T) {
	s := newSmallTable(t, 3)
	last := -1
	for s.put(last+1, blobRow(last+1, 990)) {
		last++
	}
	if s.put(last, blobRow(last, 5000)) {
		t.Error("the last row grew beyond the limit")
	}
	if s.put(0, nil); !s.put(last, blobRow(last, 1900)) {
		t.Error("the last row did not use the free block")
	}
	s.verify()
}

func TestFullIndexFile(t *testing.T) {
	s := newSmallTable(t, 1)
	h := s.store().header
	h.Base.KeyPointerBytes = 1 // 256 pages
	full := 0
	for ; s.put(full, [][]byte{number(full)}); full++ {
	}
	if full == 65535 || s.put(0, [][]byte{number(-1)}) || !s.put(0, [][]byte{number(0)}) {
		t.Errorf("after %d rows: the index is not full, or only an update of a key must be refused", full)
	}
	for key := range full / 4 {
		s.put(key, nil)
	}
	if !s.put(full, [][]byte{number(full)}) {
		t.Error("the free pages were not used")
	}
	s.compare(0)
	s.close()
}

// overfill gives the table the rows and the size that a writer without limits would leave.
func (s *smallTable) overfill() {
	store, key := s.store(), 0
	must(s.T, store.begin())
	store.header.Base.PointerBytes, store.trees = 4, make([]*tree, len(store.trees))
	for ; key <= 1<<16 && (store.fixed() || key < 100); key++ {
		s.put(key, blobRow(key, 990)[:len(s.definition.Columns)])
	}
	store.header.Base.PointerBytes = 2
	s.close()
}

func TestOverfilledTable(t *testing.T) {
	mend := func(e *Engine, d *disk.Table) error { _, err := e.Mend(d); return err }
	rebuild := func(e *Engine, d *disk.Table) error { _, err := e.Rebuild(d); return err }
	for _, columns := range []int{1, 3} {
		for _, repair := range []func(*Engine, *disk.Table) error{mend, rebuild} {
			s := newSmallTable(t, columns)
			s.overfill()
			s.open()
			s.compare(-1)
			row := blobRow(-1, 10)[:columns]
			if _, err := s.rows.Scan(&disk.Scan{Index: 0}); !errors.Is(err, errOverfilled) {
				t.Errorf("reading a key: %v", err)
			}
			if err := s.tx.Insert(s.rows, row); !errors.Is(err, errOverfilled) {
				t.Errorf("inserting: %v", err)
			}
			if err := s.engine.Protect(s.definition); !errors.Is(err, ErrMismatch) {
				t.Errorf("CHECK TABLE would report %v", err)
			}
			if s.close(); !s.engine.IsSuspect(s.definition) {
				t.Error("REPAIR TABLE would skip the table")
			}
			must(t, repair(s.engine, s.definition))
			if s.open(); !s.put(-1, row) {
				t.Error("the repaired table is full")
			}
			s.verify()
		}
	}
}

// Only the .MYI file has the AUTO_INCREMENT counter, so a repair must not give up a file that may be intact.
func TestRepairRefusesAnUnreadableIndexFile(t *testing.T) {
	m, d := newMemoryTable(t)
	m.Before(func(e diotest.Event) error {
		if e.Name == d.Path+".MYI" && e.Call == "open" {
			return syscall.EACCES
		}
		return nil
	})
	e := Open(m, Options{Write: true})
	if _, err := e.Repair(d); !errors.Is(err, syscall.EACCES) {
		t.Errorf("with an unreadable file: %v", err)
	}
	m.Before(nil)
	must(t, m.Remove(d.Path+".MYI"))
	if _, err := e.Repair(d); err != nil {
		t.Errorf("with a missing file: %v", err)
	}
}

func TestRowAbove4GiBIsRefused(t *testing.T) {
	s := newSmallTable(t, 3)
	s.put(1, blobRow(1, 10))
	blobs := slices.Repeat([][]byte{make([]byte, 1<<20)}, 4096) // as if the table had that many more columns
	for _, err := range []error{
		s.tx.Insert(s.rows, append(blobRow(2, 0), blobs...)),
		s.tx.Update(s.rows, find(t, s.rows, 1), append(blobRow(1, 0), blobs...)),
	} {
		if !errors.Is(err, disk.ErrPackedRowTooLong) {
			t.Errorf("have %v", err)
		}
	}
	s.verify()
}
