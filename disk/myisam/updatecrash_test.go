package myisam

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// TestInterruptedUpdate crashes at every call of updates that grow and shrink rows. The row must have its old or its new
// value. An ordinary table is only killed between two writes, and may lose a row that has several blocks. A catalog must
// survive torn writes, power failures, a crash of its recovery, an offline repair, and failing writes.
func TestInterruptedUpdate(t *testing.T) {
	const keys = 8
	for name, isCatalog := range map[string]bool{"table": false, "catalog": true} {
		t.Run(name, func(t *testing.T) {
			seed := testenv.Seed(t)
			r, tears := rand.New(rand.NewPCG(seed, 4)), diotest.Tears(seed)
			options := Options{Write: true, Boot: 1, IsCatalog: func(string) bool { return isCatalog }}
			m, definition := newMemoryTable(t)
			for key := range keys {
				_, err := upsert(Open(m, options), definition, blobRow(key, 100))
				must(t, err)
			}
			for round := range testenv.Scale(20, 400) {
				key, value := r.IntN(keys), bytes.Repeat([]byte{byte('a' + round%26)}, 1+r.IntN(300))
				row := [][]byte{number(key), nil, value}
				before, whole := blobsByKey(t, Open(kill(m), options), definition), kill(m)
				var crashed []*diotest.FS
				whole.Before(func(diotest.Event) error { crashed = append(crashed, kill(whole)); return nil })
				wasFragmented, err := upsert(Open(whole, options), definition, row)
				must(t, err)
				whole.Before(nil)
				for call := 1; isCatalog && call <= whole.Calls(); call++ {
					stopped := kill(m)
					stopped.StopAt(call)
					upsert(Open(stopped, options), definition, row)
					recovering := stopped.Kill()
					recovering.StopAt(1 + r.IntN(30))
					upsert(Open(recovering, options), definition, row)
					repaired := kill(stopped)
					_, err := Open(repaired, options).Repair(definition)
					must(t, err)
					crashed = append(crashed, stopped.Crash(tears[r.IntN(len(tears))]), recovering.Crash(tears[r.IntN(len(tears))]), repaired)

					failing, calls := kill(m), 0
					failing.Before(func(e diotest.Event) error {
						if calls++; e.Call == "write" && (calls == call || calls > call && e.Name == "t.MYD") {
							return syscall.EIO
						}
						return nil
					})
					upsert(Open(failing, options), definition, row)
					crashed = append(crashed, kill(failing))
				}
				after, without := maps.Clone(before), maps.Clone(before)
				after[key] = string(value)
				delete(without, key)
				for i, files := range crashed {
					have := blobsByKey(t, Open(files, options), definition)
					if !maps.Equal(have, before) && !maps.Equal(have, after) && (isCatalog || !wasFragmented || !maps.Equal(have, without)) {
						t.Fatalf("round %d, crash %d: %d of %d rows, and row %d is %q", round, i, len(have), keys, key, have[key])
					}
				}
				if m = whole; round%20 == 19 {
					must(t, Open(m, options).Optimize(definition, nil))
				}
			}
		})
	}
}

// TestFailedUpdate tears the write of a row while the table stays open. Nobody may read the torn row, and a catalog must
// get its old row back, even if the disk had no space for the undo record.
func TestFailedUpdate(t *testing.T) {
	for _, name := range []string{"table", "catalog", "catalog on a full disk"} {
		t.Run(name, func(t *testing.T) {
			options := Options{Write: true, IsCatalog: func(string) bool { return name != "table" }}
			m, definition := newMemoryTable(t)
			e, old := Open(m, options), strings.Repeat("o", 40)
			held, err := e.Open(definition)
			must(t, err)
			_, err = upsert(e, definition, [][]byte{number(0), nil, []byte(old)})
			must(t, err)
			isTorn := false
			m.Before(func(event diotest.Event) error {
				switch {
				case event.Call != "write" || isTorn:
				case event.Name == "t.MYD":
					isTorn = true
					return syscall.EIO
				case strings.HasSuffix(name, "full disk") && event.Size > len(old): // the undo record
					return syscall.ENOSPC
				}
				return nil
			})
			if _, err = upsert(e, definition, [][]byte{number(0), nil, bytes.ToUpper([]byte(old))}); !errors.Is(err, syscall.EIO) {
				t.Fatalf("the update returns %v", err)
			}
			for _, index := range []int{-1, 0} {
				c, err := held.Scan(&disk.Scan{Index: index})
				must(t, err)
				if row, err := c.Next(); !errors.Is(err, ErrDamaged) {
					t.Errorf("index %d returns %v and %v", index, row, err)
				}
			}
			c, err := held.(*table).ScanPositions(nil, func() ([]int64, bool) { return []int64{0}, true })
			must(t, err)
			if row, err := c.Next(); !errors.Is(err, ErrDamaged) {
				t.Errorf("a fulltext search returns %v and %v", row, err)
			}
			tx, err := e.Begin(disk.TransactionOptions{})
			must(t, err)
			if err = tx.Insert(held, blobRow(0, 1)); !errors.Is(err, ErrDamaged) { // INSERT IGNORE would hide a duplicate
				t.Errorf("an insert returns %v", err)
			}
			if !e.IsSuspect(definition) {
				t.Error("REPAIR TABLE would skip the table")
			}
			must(t, held.Close())
			if have := blobsByKey(t, Open(m, options), definition)[0]; name != "table" && have != old {
				t.Errorf("the row is %q after recovery", have)
			}
		})
	}
}

// TestUndoRecordYieldsToOtherPrograms leaves an undo record behind a complete update. MySQL's next change replaces the stamp.
func TestUndoRecordYieldsToOtherPrograms(t *testing.T) {
	options := Options{Write: true, IsCatalog: func(string) bool { return true }}
	m, definition := newMemoryTable(t)
	var crashed *diotest.FS
	m.Before(func(e diotest.Event) error {
		if e.Call == "truncate" {
			crashed = kill(m)
		}
		return nil
	})
	for _, value := range []string{"old", "new"} {
		_, err := upsert(Open(m, options), definition, [][]byte{number(0), nil, []byte(value)})
		must(t, err)
	}
	changed := kill(crashed)
	flip(t, changed, "t.MYI", stampAt, 1)
	for want, files := range map[string]*diotest.FS{"old": crashed, "new": changed} {
		if have := blobsByKey(t, Open(files, options), definition)[0]; have != want {
			t.Errorf("the row is %q, want %q", have, want)
		}
	}
}

// FuzzUndoRecord checks that the body of an undo record is refused or written again byte for byte.
func FuzzUndoRecord(f *testing.F) {
	seed := (&undoRecord{1, 100, []beforeImage{{20, []byte("row")}}}).encode()
	f.Add(seed[:len(seed)-undoTrailerBytes])
	f.Fuzz(func(t *testing.T, body []byte) {
		if u := parseUndoRecord(body); u != nil && !bytes.Equal(u.encode()[:len(body)], body) {
			t.Fatalf("the record is read as %+v", u)
		}
	})
}

// upsert stores a row, and reports whether it has replaced a row of several blocks.
func upsert(e *Engine, definition *disk.Table, row [][]byte) (wasFragmented bool, err error) {
	rows, err := e.Open(definition)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	c, err := rows.Scan(&disk.Scan{Index: 0, Low: row[:1], High: row[:1]})
	if err != nil {
		return false, err
	}
	old, err := c.Next()
	if err != nil {
		return false, err
	}
	tx, _ := e.Begin(disk.TransactionOptions{})
	if old == nil {
		return false, tx.Insert(rows, row)
	}
	blocks, err := rows.(*table).store.parts(int64(binary.BigEndian.Uint64(old.ID)))
	return len(blocks) > 1, errors.Join(err, tx.Update(rows, old, row))
}

func blobsByKey(t *testing.T, e *Engine, definition *disk.Table) map[int]string {
	rows, err := e.Open(definition)
	must(t, err)
	defer rows.Close()
	c, err := rows.Scan(&disk.Scan{Index: 0})
	must(t, err)
	checkBackwardLinks(t, rows.(*table).store)
	blobs := map[int]string{}
	for {
		row, err := c.Next()
		if must(t, err); row == nil {
			return blobs
		}
		blobs[int(disk.FormRow.Int(row.Values[0]))] = string(row.Values[2])
	}
}

// checkBackwardLinks checks the links of a catalog's free blocks that only MySQL reads.
func checkBackwardLinks(t *testing.T, s *store) {
	head := make([]byte, blockHeadMax)
	for previous, at := int64(-1), s.header.State.DeletedFirst; at >= 0 && s.engine.isCatalogTable(s.path); {
		_, err := s.data.ReadAt(head, at)
		if must(t, err); previous >= 0 && int64(binary.BigEndian.Uint64(head[12:])) != previous {
			t.Fatalf("the free block at %d does not link back to %d", at, previous)
		}
		previous, at = at, int64(binary.BigEndian.Uint64(head[4:]))
	}
}
