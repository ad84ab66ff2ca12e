package mysql

import (
	"bytes"
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// TestBytes compares the encoding of columns and rows with the bytes that MySQL 5.5.9 sent for a table with these
// columns.
func TestBytes(t *testing.T) {
	date := values.Temporal{Year: 2001, Month: 2, Day: 3}
	at := values.Temporal{Year: 2001, Month: 2, Day: 3, Hour: 4, Minute: 5, Second: 6}
	span := values.Temporal{Negative: true, Hour: 25, Second: 1}
	price, _, _ := values.ParseDecimal([]byte("3.10"))
	cell := func(name string, t disk.Type, length uint32, decimals uint8, collation uint16, flags results.ColumnFlags, v values.Value) (results.Column, values.Value) {
		return results.Column{Schema: "test", Table: "t", TableOrigin: "t", Name: name, Origin: name, Flags: flags,
			Type: values.Type{Column: t, Length: length, Decimals: decimals, Collation: collation}}, v
	}
	var columns []results.Column
	var row []values.Value
	add := func(c results.Column, v values.Value) { columns, row = append(columns, c), append(row, v) }
	add(cell("a", disk.TypeTiny, 4, 0, collation.Binary, 0, values.OfInt(-1)))
	add(cell("h", disk.TypeDecimal, 12, 2, collation.Binary, 0, values.OfDecimal(&price)))
	add(cell("i", disk.TypeVarChar, 10, 0, utf8General, 0, values.OfString([]byte("é"))))
	add(cell("k", disk.TypeBlob, 65535, 0, utf8General, results.ColumnBlob, values.OfString([]byte("t"))))
	add(cell("o", disk.TypeDate, 10, 0, collation.Binary, results.ColumnBinary, values.OfDate(&date)))
	add(cell("p", disk.TypeDateTime, 19, 0, collation.Binary, results.ColumnBinary, values.OfDateTime(&at)))
	add(cell("r", disk.TypeTime, 8, 0, collation.Binary, results.ColumnBinary, values.OfTime(&span)))
	add(cell("s", disk.TypeYear, 4, 0, collation.Binary, results.ColumnUnsigned|results.ColumnZerofill, values.OfUint(1999)))
	add(cell("u", disk.TypeGeometry, 1<<32-1, 0, collation.Binary, results.ColumnBlob|results.ColumnBinary, values.Value{}))
	c := &conn{session: &session{engine: newEngine()}}
	c.session.(*session).engine.settings.Results = 8 // latin1
	r := &result{conn: c}
	if err := r.Columns(columns); err != nil {
		t.Fatal(err)
	}
	want := "\x09" +
		"|\x03def\x04test\x01t\x01t\x01a\x01a\x0c?\x00\x04\x00\x00\x00\x01\x00\x00\x00\x00\x00" +
		"|\x03def\x04test\x01t\x01t\x01h\x01h\x0c?\x00\x0c\x00\x00\x00\xf6\x00\x00\x02\x00\x00" +
		"|\x03def\x04test\x01t\x01t\x01i\x01i\x0c\x08\x00\x0a\x00\x00\x00\xfd\x00\x00\x00\x00\x00" +
		"|\x03def\x04test\x01t\x01t\x01k\x01k\x0c\x08\x00\xff\xff\x00\x00\xfc\x10\x00\x00\x00\x00" +
		"|\x03def\x04test\x01t\x01t\x01o\x01o\x0c?\x00\x0a\x00\x00\x00\x0a\x80\x00\x00\x00\x00" +
		"|\x03def\x04test\x01t\x01t\x01p\x01p\x0c?\x00\x13\x00\x00\x00\x0c\x80\x00\x00\x00\x00" +
		"|\x03def\x04test\x01t\x01t\x01r\x01r\x0c?\x00\x08\x00\x00\x00\x0b\x80\x00\x00\x00\x00" +
		"|\x03def\x04test\x01t\x01t\x01s\x01s\x0c?\x00\x04\x00\x00\x00\x0d\x60\x00\x00\x00\x00" +
		"|\x03def\x04test\x01t\x01t\x01u\x01u\x0c?\x00\xff\xff\xff\xff\xff\x90\x00\x00\x00\x00" +
		"|\xfe\x00\x00\x02\x00"
	if got := bodies(c.out); got != want {
		t.Fatalf("columns\n%q\n%q", got, want)
	}
	for _, binary := range []bool{false, true} {
		c.out, r.binary = nil, binary
		if err := r.Row(row); err != nil {
			t.Fatal(err)
		}
		want := "\x02-1\x043.10\x01\xe9\x01t\x0a2001-02-03\x132001-02-03 04:05:06\x09-25:00:01\x041999\xfb"
		if binary {
			want = "\x00\x00\x04\xff\x043.10\x01\xe9\x01t\x04\xd1\x07\x02\x03\x07\xd1\x07\x02\x03\x04\x05\x06\x08\x01\x01\x00\x00\x00\x01\x00\x01\xcf\x07"
		}
		if got := bodies(c.out); got != want {
			t.Fatalf("row, binary %v\n%q\n%q", binary, got, want)
		}
	}
}

// bodies returns the packets without their headers, separated by "|".
func bodies(p []byte) string {
	var all [][]byte
	for len(p) > 0 {
		n := int(p[0]) | int(p[1])<<8 | int(p[2])<<16
		all, p = append(all, p[headSize:headSize+n]), p[headSize+n:]
	}
	return string(bytes.Join(all, []byte("|")))
}

func TestWarningCountSaturates(t *testing.T) {
	c := &conn{session: &session{engine: newEngine()}}
	if err := errors.Join(c.ok(&results.Status{Warnings: 1 << 16}), c.eof(0, 1<<16)); err != nil {
		t.Fatal(err)
	}
	if got, want := bodies(c.out), "\x00\x00\x00\x00\x00\xff\xff|\xfe\xff\xff\x00\x00"; got != want {
		t.Errorf("have %q, want %q", got, want)
	}
}

// A client reads the reply to COM_FIELD_LIST until it gets EOF.
func TestEmptyFieldList(t *testing.T) {
	c := &conn{session: &session{engine: newEngine()}}
	r := &result{conn: c, defaults: true}
	if err := errors.Join(r.Columns(nil), r.End(&results.Status{})); err != nil {
		t.Fatal(err)
	}
	if got, want := bodies(c.out), "\xfe\x00\x00\x00\x00"; got != want {
		t.Errorf("have %q, want %q", got, want)
	}
}
