package myisam

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
)

// newTable creates a table with a number, a text and a long value. The first two columns have keys.
func newTable(t testing.TB, dir string) (*Engine, *disk.Table) {
	t.Helper()
	definition := &disk.Table{Schema: "s", Name: "t", Path: "t", Engine: "MyISAM", Collation: 8, Columns: []disk.Column{
		{Name: "a", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned | disk.FlagNumber, Collation: 63, CharMin: 1},
		{Name: "b", Type: disk.TypeVarChar, Length: 40, Flags: disk.FlagNullable, Collation: 8, CharMin: 1},
		{Name: "c", Type: disk.TypeBlob, Length: 65535, Flags: disk.FlagNullable | disk.FlagBlob, Collation: 63, CharMin: 1},
	}, Indexes: []disk.Index{
		{Name: "PRIMARY", Unique: true, Algorithm: 1, Parts: []disk.KeyPart{{Column: 0}}},
		{Name: "b", Algorithm: 1, Parts: []disk.KeyPart{{Column: 1}, {Column: 0}}},
	}}
	if err := frm.Layout(definition, nil); err != nil {
		t.Fatal(err)
	}
	e := openEngine(t, dir)
	if err := e.Create(definition, nil); err != nil {
		t.Fatal(err)
	}
	return e, definition
}

func openEngine(t testing.TB, dir string) *Engine {
	t.Helper()
	folder, err := dio.Folder(dir)
	if err != nil {
		t.Fatal(err)
	}
	return Open(folder, Options{Write: true})
}

func number(n int) []byte { return disk.FormRow.AppendInt(nil, int64(n), 4, true) }

func randomRow(r *rand.Rand, a int) [][]byte {
	row := [][]byte{number(a), fmt.Appendf(nil, "text %d", r.IntN(300)), nil}
	if r.IntN(5) == 0 {
		row[1] = nil
	}
	if r.IntN(3) > 0 {
		row[2] = bytes.Repeat([]byte{byte(a)}, r.IntN(300)*r.IntN(10))
	}
	return row
}

// TestChanges makes random changes, and compares the table with a map through each of its keys.
func TestChanges(t *testing.T) {
	dir := t.TempDir()
	e, definition := newTable(t, dir)
	r := rand.New(rand.NewPCG(1, 1))
	rows, err := e.Open(definition)
	if err != nil {
		t.Fatal(err)
	}
	tx, err := e.Begin(disk.TransactionOptions{})
	if err != nil {
		t.Fatal(err)
	}
	model := map[int][][]byte{}
	steps := testenv.Scale(6000, 12000)
	for step := range steps {
		a := r.IntN(2500)
		have := find(t, rows, a)
		if (have != nil) != (model[a] != nil) {
			t.Fatalf("step %d: row %d: found %v", step, a, have != nil)
		}
		values := randomRow(r, a)
		switch {
		case have == nil:
			err = tx.Insert(rows, values)
			model[a] = values
		case step%3 == 0 || step > steps*3/4: // few rows remain at the end
			err = tx.Delete(rows, have)
			delete(model, a)
		case step%3 == 1:
			err = tx.Update(rows, have, values)
			model[a] = values
		default:
			if err = tx.Insert(rows, values); !errors.Is(err, disk.ErrDuplicate) {
				t.Fatalf("inserting a duplicate of row %d: %v", a, err)
			}
			err = nil
		}
		if err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
		if step%1000 == 999 {
			if err = tx.Commit(); err != nil {
				t.Fatal(err)
			}
			compareRows(t, rows, model)
			checkFiles(t, dir, definition, true)
		}
	}
	if err := errors.Join(tx.Commit(), rows.Close()); err != nil {
		t.Fatal(err)
	}
	checkFiles(t, dir, definition, false)
}

// TestPagesInMemory checks that neither heavy writing nor heavy reading keeps all pages of an index in memory.
func TestPagesInMemory(t *testing.T) {
	const most, count = 10, 5000
	dir := t.TempDir()
	e, definition := newTable(t, dir)
	rows, err := e.Open(definition)
	if err != nil {
		t.Fatal(err)
	}
	s := rows.(*table).store
	for _, x := range s.trees {
		x.most = most
	}
	tx, _ := e.Begin(disk.TransactionOptions{})
	model, r := map[int][][]byte{}, rand.New(rand.NewPCG(2, 2))
	few := func(what string) {
		for i, x := range s.trees {
			if len(x.nodes) > most+10 { // allow for the pages that one row needs
				t.Fatalf("%s: %d pages of key %d are in memory", what, len(x.nodes), i)
			}
		}
	}
	for a := range count {
		model[a] = randomRow(r, a)
		if err := tx.Insert(rows, model[a]); err != nil {
			t.Fatal(err)
		}
		few("after an insert")
	}
	if err := tx.Commit(); err != nil {
		t.Fatal(err)
	}
	compareRows(t, rows, model)
	few("after reading all rows")
	if err := rows.Close(); err != nil {
		t.Fatal(err)
	}
	checkFiles(t, dir, definition, false)
}

func find(t *testing.T, rows disk.OpenTable, a int) *disk.Row {
	t.Helper()
	key := [][]byte{number(a)}
	c, err := rows.Scan(&disk.Scan{Index: 0, Low: key, High: key})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	row, err := c.Next()
	if err != nil {
		t.Fatal(err)
	}
	if row == nil {
		return nil
	}
	return row.Clone(nil)
}

func compareRows(t *testing.T, rows disk.OpenTable, model map[int][][]byte) {
	t.Helper()
	for index := -1; index < 2; index++ {
		c, err := rows.Scan(&disk.Scan{Index: index})
		if err != nil {
			t.Fatal(err)
		}
		count := 0
		for {
			row, err := c.Next()
			if err != nil {
				t.Fatal(err)
			}
			if row == nil {
				break
			}
			count++
			want := model[int(disk.FormRow.Int(row.Values[0]))]
			for i, v := range row.Values {
				if want == nil || !bytes.Equal(v, want[i]) || (v == nil) != (want[i] == nil) {
					t.Fatalf("index %d: row %v: column %d is %.50q", index, row.Values[0], i, v)
				}
			}
		}
		c.Close()
		if count != len(model) {
			t.Fatalf("index %d: %d rows, want %d", index, count, len(model))
		}
	}
}

// checkFiles reads the files as a separate process would.
func checkFiles(t *testing.T, dir string, definition *disk.Table, open bool) {
	t.Helper()
	folder, err := dio.ReadOnlyFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	_, err = Open(folder, Options{}).Check(definition, func(err error) {
		if !open || !errors.Is(err, ErrOpen) {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestOpenAfterKill opens a table whose server was killed, first with the files as they were last written, and then
// with part of the index missing.
func TestOpenAfterKill(t *testing.T) {
	dir := t.TempDir()
	e, definition := newTable(t, dir)
	rows, err := e.Open(definition)
	if err != nil {
		t.Fatal(err)
	}
	tx, _ := e.Begin(disk.TransactionOptions{})
	r := rand.New(rand.NewPCG(2, 2))
	model := map[int][][]byte{}
	for a := range 500 {
		model[a] = randomRow(r, a)
		if err := tx.Insert(rows, model[a]); err != nil {
			t.Fatal(err)
		}
	}
	if err := tx.Commit(); err != nil {
		t.Fatal(err)
	}
	for _, damaged := range []bool{false, true} {
		died := t.TempDir()
		if err := os.CopyFS(died, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		if damaged {
			if err := os.Truncate(died+"/t.MYI", 3000); err != nil {
				t.Fatal(err)
			}
		}
		again, err := openEngine(t, died).Open(definition)
		if err != nil {
			t.Fatalf("damaged: %v: %v", damaged, err)
		}
		compareRows(t, again, model)
		if err := again.Close(); err != nil {
			t.Error(err)
		}
		checkFiles(t, died, definition, false)
	}
	if err := rows.Close(); err != nil {
		t.Error(err)
	}
}

// TestReaders checks that readers never see a partial row during inserts.
func TestReaders(t *testing.T) {
	e, definition := newTable(t, t.TempDir())
	var wait sync.WaitGroup
	for worker := range 4 {
		rows, err := e.Open(definition)
		if err != nil {
			t.Fatal(err)
		}
		wait.Go(func() {
			defer rows.Close()
			tx, _ := e.Begin(disk.TransactionOptions{})
			for i := range 200 {
				a := i*4 + worker
				if err := tx.Insert(rows, [][]byte{number(a), fmt.Appendf(nil, "%d", a), bytes.Repeat([]byte{byte(a)}, a)}); err != nil {
					t.Error(err)
				}
				c, _ := rows.Scan(&disk.Scan{Index: i%3 - 1})
				for range 50 {
					row, err := c.Next()
					if err != nil {
						t.Error(err)
					}
					if row == nil {
						break
					}
					if n := int(disk.FormRow.Int(row.Values[0])); len(row.Values[2]) != n || string(row.Values[1]) != fmt.Sprint(n) {
						t.Errorf("row %d has %d bytes", n, len(row.Values[2]))
					}
				}
				c.Close()
			}
			if err := tx.Commit(); err != nil {
				t.Error(err)
			}
		})
	}
	wait.Wait()
}

// TestGroups checks AUTO_INCREMENT numbering within groups of rows that share the key's first value.
func TestGroups(t *testing.T) {
	dir := t.TempDir()
	e := openEngine(t, dir)
	definition := &disk.Table{Schema: "s", Name: "g", Path: "g", Engine: "MyISAM", Collation: 8, Columns: []disk.Column{
		{Name: "kind", Type: disk.TypeString, Length: 10, Collation: 8, CharMin: 1},
		{Name: "n", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned | disk.FlagNumber, Check: disk.CheckAutoIncrement, Collation: 63, CharMin: 1},
	}, Indexes: []disk.Index{{Name: "PRIMARY", Unique: true, Algorithm: 1, Parts: []disk.KeyPart{{Column: 0}, {Column: 1}}}}}
	if err := errors.Join(frm.Layout(definition, nil), e.Create(definition, nil)); err != nil {
		t.Fatal(err)
	}
	rows, err := e.Open(definition)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	tx, _ := e.Begin(disk.TransactionOptions{})
	for i, kind := range []string{"cat", "dog", "cat", "Cat", "ant", "dog"} {
		want := []uint64{1, 1, 2, 3, 1, 2}[i]
		values := [][]byte{[]byte(kind), nil}
		n, ok, err := rows.(disk.GroupAutoIncrementer).ReserveWithin(values, 1, 1)
		if err != nil || !ok || n != want {
			t.Fatalf("%s: %d, %v, %v, want %d", kind, n, ok, err, want)
		}
		values[1] = number(int(n))
		if err := tx.Insert(rows, values); err != nil {
			t.Fatal(err)
		}
	}
	if err := tx.Commit(); err != nil {
		t.Fatal(err)
	}
}
