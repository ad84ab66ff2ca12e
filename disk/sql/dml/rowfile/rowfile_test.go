package rowfile

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/values"
)

var formats = map[string]ast.FileFormat{
	"default format": {},
	"commas":         {FieldsTerminated: []byte(","), Enclosed: []byte(`"`)},
	"optionally":     {FieldsTerminated: []byte(";"), Enclosed: []byte("'"), OptionallyEnclosed: true, LinesTerminated: []byte("\r\n")},
	"starting":       {LinesStarting: []byte("row:"), FieldsTerminated: []byte("||")},
}

func TestWriteReadRoundTrip(t *testing.T) {
	texts := []string{"", "a", "a\tb", "a\nb", `a\b`, `"`, "'", ",;|", "N", "NULL", "\x00", "a\r\nb"}
	text := &values.Type{Column: disk.TypeVarString, Collation: collation.Binary}
	for name, given := range formats {
		f := NewFormat(&given, collation.Binary, false)
		var file bytes.Buffer
		w := NewWriter(&file, f, false)
		for _, one := range texts {
			w.WriteRow([]values.Value{values.OfString([]byte(one)), {}}, []*values.Type{text, text})
		}
		if err := w.Flush(); err != nil {
			t.Fatal(err)
		}
		r := NewReader(&file, f)
		for _, one := range texts {
			fields, more := r.ReadLine(2)
			if !more || len(fields) != 2 || r.ExtraFields || string(fields[0].Text) != one || fields[0].Null || !fields[1].Null {
				t.Errorf("%s: %q is read as %v", name, one, fields)
			}
		}
		if _, more := r.ReadLine(2); more {
			t.Errorf("%s: the reader returned an extra line", name)
		}
	}
}

func TestOnlyUnquotedNullIsNull(t *testing.T) {
	r := NewReader(bytes.NewReader([]byte("NULL,\"NULL\",NULL\n")), NewFormat(&ast.FileFormat{FieldsTerminated: []byte(","), Enclosed: []byte(`"`)}, collation.Binary, false))
	fields, _ := r.ReadLine(3)
	if len(fields) != 3 || !fields[0].Null || fields[1].Null || !fields[2].Null {
		t.Errorf("%v", fields)
	}
}
