package csv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// definition is (a INT NOT NULL, b VARCHAR(20) NOT NULL, c BIT(10) NOT NULL, d INT NOT NULL), in latin1.
func definition() *disk.Table {
	whole := disk.Column{Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned | disk.FlagNumber, Collation: collation.Binary}
	return &disk.Table{Schema: "test", Name: "t", Path: "t", Engine: "CSV", Columns: []disk.Column{
		whole, {Type: disk.TypeVarChar, Length: 20, Collation: 8, CharMin: 1}, {Type: disk.TypeBit, Length: 10, Flags: disk.FlagBitAsChar}, whole,
	}}
}

// read returns the rows as lines.
func read(t *testing.T, r disk.OpenTable) (rows []string, err error) {
	t.Helper()
	c, err := r.Scan(&disk.Scan{Index: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for {
		row, err := c.Next()
		if row == nil || err != nil {
			return rows, err
		}
		rows = append(rows, fmt.Sprintf("%d %q %x %d", disk.FormRow.Int(row.Values[0]), row.Values[1], row.Values[2], disk.FormRow.Int(row.Values[3])))
	}
}

func write(t *testing.T, folder dio.FS, name, text string) {
	t.Helper()
	f, err := folder.Open(name, dio.Create)
	if err == nil {
		_, err = f.WriteAt([]byte(text), 0)
	}
	if err = errors.Join(err, f.Truncate(int64(len(text))), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestLines reads hand-written files. MySQL 5.5.9 returned these rows, or reported the table as damaged.
func TestLines(t *testing.T) {
	one := `1 "x" 0061 2`
	for text, want := range map[string]string{
		"1,\"x\",\"a\",2\n":                      one,
		"1,x,a,2\n":                              one,
		"\"1\",\"x\",\"a\",\"2\"\n":              one,
		"1,x,a,2,3\n":                            one,
		"1.4,x,a, 1.6\n":                         one,
		"1,x,a,2":                                "",
		"":                                       "",
		"\n1,x,a,2\n":                            "",
		"1,x,a,2\n3,x,a,4":                       one,
		"1,x,a,2\r\n3,y,b,4\r\n":                 one + `|3 "y" 0062 4`,
		"1,x,a,2\r3,x,a,4\r":                     one + `|3 "x" 0061 4`,
		"1,\"x\\ty\\qz\\0\\n\\a\\\"\",a,2\n":     `1 "x\\ty\\qz\\0\n\\a\"" 0061 2`,
		"1,x\\ty\\n\\\\,a,2\n":                   `1 "x\\ty\n\\" 0061 2`,
		"1,\"x\"\"y\",a,2\n":                     `1 "x\"\"y" 0061 2`,
		"1,x\"y,a,2\n":                           `1 "x\"y" 0061 2`,
		"1,\"a\\\",b\",a,2\n":                    `1 "a\",b" 0061 2`,
		"1,,\"\",2\n":                            `1 "" 0000 2`,
		"1,\"x\"y,\"a\",2\n":                     "damaged",
		"1,x,a\n":                                "damaged",
		"1,x,a,\n":                               "damaged",
		"1,x,a,2x\n":                             "damaged",
		"1,x,a,2\"\n":                            "damaged",
		",x,a,2\n":                               "damaged",
		"99999999999,x,a,2\n":                    "damaged",
		"1,012345678901234567890123456789,a,2\n": "damaged",
		"1,x,abc,2\n":                            "damaged",
		"1,\"x\ny\",a,2\n":                       "damaged",
		"1,x,a,2\n\n":                            "damaged",
		"1,x,a,\"2\n":                            "damaged",
	} {
		folder := diotest.New()
		write(t, folder, "t.CSV", text)
		writeMeta(folder, "t", meta{closed: true}, false)
		r, err := New(folder, true, 0, nil).Open(definition())
		if err != nil {
			t.Fatal(err)
		}
		rows, err := read(t, r)
		have := strings.Join(rows, "|")
		var sqlErr *errno.Error
		if errors.As(err, &sqlErr) && sqlErr.Code == errno.CrashedOnUsage {
			have = "damaged"
		} else if err != nil {
			t.Fatal(err)
		}
		if have != want {
			t.Errorf("%q is read as %s, want %s", text, have, want)
		}
	}
}

// row makes the values of a row.
func row(a int, b string) [][]byte {
	n := disk.FormRow.AppendInt(nil, int64(a), 4, true)
	return [][]byte{n, []byte(b), {0, 'a'}, n}
}

func begin(t *testing.T, folder dio.FS) (disk.OpenTable, disk.Transaction) {
	t.Helper()
	e := New(folder, true, 0, nil)
	r, err := e.Open(definition())
	if err != nil {
		t.Fatal(err)
	}
	x, err := e.Begin(disk.TransactionOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return r, x
}

// each calls the callback `do` for every row. The callback may change the row.
func each(t *testing.T, r disk.OpenTable, x disk.Transaction, do func(a int, row *disk.Row) error) {
	t.Helper()
	c, err := x.Scan(r, &disk.Scan{Index: -1}, disk.LockExclusive)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var found []*disk.Row
	for row, err := c.Next(); row != nil || err != nil; row, err = c.Next() {
		if err != nil {
			t.Fatal(err)
		}
		found = append(found, row.Clone(nil))
	}
	for _, row := range found {
		if err := do(int(disk.FormRow.Int(row.Values[0])), row); err != nil {
			t.Fatal(err)
		}
	}
}

// textOf returns the contents of one of the table's files.
func textOf(t *testing.T, folder dio.FS, name string) string {
	t.Helper()
	f, err := folder.Open(name, dio.ReadOnly)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	size, _ := f.Size()
	data := make([]byte, size)
	if n, err := f.ReadAt(data, 0); n < len(data) {
		t.Fatal(err)
	}
	return string(data)
}

// TestChanges checks MySQL 5.5.9's row order, in which updated rows come first, and that a running scan is unaffected.
func TestChanges(t *testing.T) {
	folder := diotest.New()
	if err := New(folder, true, 0, nil).Create(definition(), nil); err != nil {
		t.Fatal(err)
	}
	r, x := begin(t, folder)
	for i, b := range []string{"one", "two\n", `"three"`, "four", "five"} {
		if err := x.Insert(r, row(i+1, b)); err != nil {
			t.Fatal(err)
		}
	}
	reader, err := r.Scan(&disk.Scan{Index: -1})
	if err != nil {
		t.Fatal(err)
	}
	before := r.(disk.ConcurrentInserter).CurrentRows()
	if err = x.Insert(r, row(6, "six")); err != nil {
		t.Fatal(err)
	}
	if rows, err := read(t, before); len(rows) != 5 || err != nil {
		t.Errorf("after a later insert, the scan returned %d rows, %v", len(rows), err)
	}
	each(t, r, x, func(a int, old *disk.Row) error {
		switch a {
		case 1:
			return x.Delete(r, old)
		case 3, 5:
			return x.Update(r, old, row(10*a, "new"))
		}
		return nil
	})
	each(t, r, x, func(a int, old *disk.Row) error { // the same statement
		if a == 50 {
			return x.Delete(r, old)
		}
		return nil
	})
	x.BeginStatement()
	want := "30,\"new\",\"\x00a\",30\n2,\"two\\n\",\"\x00a\",2\n4,\"four\",\"\x00a\",4\n6,\"six\",\"\x00a\",6\n"
	if have := textOf(t, folder, "t.CSV"); have != want {
		t.Errorf("the file is %q, want %q", have, want)
	}
	n := 0
	for row, err := reader.Next(); row != nil; row, err = reader.Next() {
		if n++; err != nil {
			t.Fatal(err)
		}
	}
	if reader.Close(); n != 5 {
		t.Errorf("a running scan saw %d rows, want all 5 of the old file", n)
	}
	if err := errors.Join(x.Commit(), r.Close()); err != nil {
		t.Fatal(err)
	}
	if m := readMeta(folder, "t"); m.rows != 4 || !m.closed {
		t.Errorf("the .CSM file records %d rows, closed: %v", m.rows, m.closed)
	}
}

// TestIncompleteLastLine checks that writing continues after the last whole line if a crash has left a partial line,
// and that a missing terminator is added to a hand-written line.
func TestIncompleteLastLine(t *testing.T) {
	for used, want := range map[bool]string{true: "1,a,a,1\n7,\"b\",\"\x00a\",7\n", false: "1,a,a,1\n2,\"b\n7,\"b\",\"\x00a\",7\n"} {
		folder := diotest.New()
		write(t, folder, "t.CSV", "1,a,a,1\n2,\"b")
		writeMeta(folder, "t", meta{rows: 1, closed: !used}, false)
		r, x := begin(t, folder)
		if rows, err := read(t, r); len(rows) != 1 || err != nil {
			t.Errorf("%v %v", rows, err)
		}
		if err := errors.Join(x.Insert(r, row(7, "b")), x.Commit(), r.Close()); err != nil {
			t.Fatal(err)
		}
		if have := textOf(t, folder, "t.CSV"); have != want {
			t.Errorf("used %v: the file is %q, want %q", used, have, want)
		}
	}
}

func TestTruncated(t *testing.T) {
	for text, refused := range map[string]bool{"1,a,a,1\n2,\"b": true, "1,a,a,1": true, "1,a,a,1\n": false, "1,a,a,1\r\n\x1a": false, "": false} {
		folder := diotest.New()
		write(t, folder, "t.CSV", text)
		writeMeta(folder, "t", meta{rows: 2, closed: true}, false)
		r, x := begin(t, folder)
		if err := x.Insert(r, row(7, "b")); (err != nil) != refused || refused && textOf(t, folder, "t.CSV") != text {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// TestTornLineIsNotTruncation simulates a power failure that tears a line written after a deletion.
func TestTornLineIsNotTruncation(t *testing.T) {
	folder := diotest.New()
	write(t, folder, "t.CSV", "1,a,a,1\n2,a,a,2\n")
	writeMeta(folder, "t", meta{rows: 2, closed: true}, false)
	folder = folder.Crash(diotest.Tears(1)[2]) // this tear keeps all writes
	r, x := begin(t, folder)
	for _, id := range []uint64{0, 8} {
		if err := x.Delete(r, &disk.Row{ID: binary.BigEndian.AppendUint64(nil, id)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := x.Commit(); err != nil {
		t.Fatal(err)
	}
	folder = folder.Crash(diotest.Tears(1)[0]) // this tear loses all unsynced writes
	write(t, folder, "t.CSV", "7,\"b")
	r, _ = begin(t, folder)
	if rows, err := read(t, r); len(rows) != 0 || err != nil {
		t.Errorf("%v %v", rows, err)
	}
}

// TestReplacedFile reads a table whose file was replaced before its first use.
func TestReplacedFile(t *testing.T) {
	folder := diotest.New()
	if err := New(folder, true, 0, nil).Create(definition(), nil); err != nil {
		t.Fatal(err)
	}
	r, _ := begin(t, folder)
	write(t, folder, "other", strings.Repeat("2,b,b,2\n", 2+readBytes/8))
	if err := folder.Rename("other", "t.CSV"); err != nil {
		t.Fatal(err)
	}
	if rows, err := read(t, r); len(rows) != 2+readBytes/8 || err != nil {
		t.Errorf("%d rows, %v", len(rows), err)
	}
}

func TestRepairRemovesOnlyTheLastLine(t *testing.T) {
	for text, want := range map[string]string{"1,a": "", "1,a,a,1\n\n2,a,a,1\n3": "1,a,a,1\n\n2,a,a,1\n", "\n1,a,a,1\n2": "\n1,a,a,1\n2"} {
		folder := diotest.New()
		write(t, folder, "t.CSV", text)
		writeMeta(folder, "t", meta{rows: 9, closed: true}, false)
		_, err := New(folder, true, 0, nil).Repair(&disk.Table{Path: "t"})
		if have := textOf(t, folder, "t.CSV"); have != want || (err != nil) != (want == text) {
			t.Errorf("%q became %q (%v)", text, have, err)
		}
	}
}
