package datadir

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/disktest"
	"github.com/pandabeardb/panda/internal/alloctest"
)

// openMemory opens a folder that is in memory.
func openMemory(f disktest.Folder, damaged func(error)) (*Dir, error) {
	return open(f.FS(), "", Options{PoolBytes: 1, Force: damaged != nil, Damaged: damaged})
}

// rowText formats a row as disktest.Rows does.
func rowText(dst []byte, t *disk.Table, row *disk.Row) []byte {
	text, utf := []byte{}, []byte{} // nil would be NULL
	for i, value := range row.Values {
		if value == nil {
			dst = disktest.AppendValue(dst, nil)
			continue
		}
		c := &t.Columns[i]
		text = c.AppendText(text[:0], value, row.Form)
		if c.IsText() {
			utf = collation.CharsetOf(c.Collation).AppendUTF8(utf[:0], text)
			dst = disktest.AppendValue(dst, utf)
		} else {
			dst = disktest.AppendValue(dst, text)
		}
	}
	return dst
}

// readTable reads up to the given number of rows from a table, in the order of an index.
func readTable(d *Dir, name string, index, most int) (rows []string, err error) {
	n, err := d.Find("f", name)
	if err != nil {
		return nil, err
	}
	t, err := d.Definition(n)
	if err != nil {
		return nil, err
	}
	if index >= len(t.Indexes) {
		return nil, errNoIndex
	}
	r, err := d.Open(t)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	c, err := r.Scan(&disk.Scan{Index: index})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	var text []byte
	for len(rows) < most {
		row, err := c.Next()
		if err != nil || row == nil {
			return rows, err
		}
		text = rowText(text[:0], t, row)
		rows = append(rows, string(text))
	}
	return rows, nil
}

// TestFixture reads every table by every key.
func TestFixture(t *testing.T) {
	d, err := openMemory(disktest.Files(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for name, want := range disktest.Rows() {
		for index := -1; ; index++ {
			have, err := readTable(d, name, index, 1000)
			if err == errNoIndex {
				break
			}
			if err != nil {
				t.Fatalf("%s, key %d: %v", name, index, err)
			}
			if index >= 0 || name == "nokey" || strings.HasPrefix(name, "parts") {
				have, want = slices.Sorted(slices.Values(have)), slices.Sorted(slices.Values(want))
			}
			if !slices.Equal(have, want) {
				t.Errorf("%s, key %d: got %d rows, want %d, or their values differ", name, index, len(have), len(want))
			}
		}
	}
}

// TestScanAllocatesNothing checks that a scan allocates nothing per row, in any engine.
func TestScanAllocatesNothing(t *testing.T) {
	d, err := openMemory(disktest.Files(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for name := range disktest.Rows() {
		n, err := d.Find("f", name)
		if err != nil {
			t.Fatal(err)
		}
		table, err := d.Definition(n)
		if err != nil {
			t.Fatal(err)
		}
		rows, err := d.Open(table)
		if err != nil {
			t.Fatal(err)
		}
		columns := make([]bool, len(table.Columns))
		for i := range columns {
			columns[i] = !table.Columns[i].Type.IsBlob() // BLOB columns occasionally grow a buffer
		}
		for index := -1; index < len(table.Indexes); index++ {
			scan := &disk.Scan{Index: index, Columns: columns}
			cursor, err := rows.Scan(scan)
			if err != nil {
				t.Fatal(err)
			}
			left := len(disktest.Rows()[name])
			alloctest.Zero(t, fmt.Sprintf("%s, key %d", name, index), func() {
				if left--; left < 20 { // opening a new cursor is not a per-row allocation
					return
				}
				if row, err := cursor.Next(); err != nil || row == nil {
					t.Fatalf("%s: %v", name, err)
				}
			})
			cursor.Close()
		}
		rows.Close()
	}
}

// TestConcurrentReads reads all tables from several goroutines at once.
func TestConcurrentReads(t *testing.T) {
	d, err := openMemory(disktest.Files(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	var wait sync.WaitGroup
	for worker := range 4 {
		wait.Add(1)
		go func() {
			defer wait.Done()
			for name, want := range disktest.Rows() {
				if have, err := readTable(d, name, worker%2-1, 1000); err != nil && err != errNoIndex || err == nil && len(have) != len(want) {
					t.Errorf("%s: %d rows, want %d (%v)", name, len(have), len(want), err)
				}
			}
		}()
	}
	wait.Wait()
}
