package rowfile

import (
	"bytes"
	"io"
	"reflect"
	"testing"
	"testing/iotest"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// FuzzReaders reads any file in any format of LOAD DATA, and as XML. Reading must end, and must not depend on how the
// file arrives. The file is also written as a value in the usual formats, and must read back.
func FuzzReaders(f *testing.F) {
	f.Add([]byte("1\t\\N\ta\\tb\n2\t\x95\\\n"), []byte("\t"), []byte("\n"), []byte{}, []byte(`\`), []byte{}, uint8(2))
	f.Add([]byte("\ufeff>\"a\"\"b\",NULL,c,d\r\n>\"e"), []byte(","), []byte("\r\n"), []byte(`"`), []byte(`"`), []byte(">"), uint8(1))
	f.Add([]byte(`<t b=1><!-- c --><row a="&lt;"><field name='b'><![CDATA[x]]></field></row><row/></t>`), []byte{}, []byte{}, []byte{}, []byte{}, []byte{}, uint8(0))
	f.Fuzz(func(t *testing.T, file, fieldEnd, lineEnd, quote, escape, lineStart []byte, which uint8) {
		charset := collation.DefaultOf([]string{"binary", "utf8", "sjis", "gbk", "ujis"}[which%5])
		given := &ast.FileFormat{FieldsTerminated: fieldEnd, LinesTerminated: lineEnd, Enclosed: quote, Escaped: escape, LinesStarting: lineStart}
		format, err := NewFormat(given, charset, false).ForReading()
		if err != nil {
			return
		}
		for _, open := range []func(io.Reader) func() ([]Field, bool){
			func(in io.Reader) func() ([]Field, bool) {
				return NewXMLReader(in, charset, "", []string{"a", "b"}).Row
			},
			func(in io.Reader) func() ([]Field, bool) {
				r := NewReader(in, format)
				r.Widths = []int{2, 1, 3}
				return func() ([]Field, bool) { return r.ReadLine(len(r.Widths)) }
			},
		} {
			whole := readRows(t, open(SkipByteOrderMark(bytes.NewReader(file))), len(file))
			slow := readRows(t, open(iotest.OneByteReader(SkipByteOrderMark(iotest.OneByteReader(bytes.NewReader(file))))), len(file))
			if !reflect.DeepEqual(slow, whole) {
				t.Fatalf("read at once: %+v; byte by byte: %+v", whole, slow)
			}
		}
		checkRoundTrip(t, file)
	})
}

func readRows(t *testing.T, next func() ([]Field, bool), rowsMax int) (rows [][]Field) {
	for fields, more := next(); more; fields, more = next() {
		var row []Field
		for _, f := range fields {
			row = append(row, Field{bytes.Clone(f.Text), f.Null})
		}
		if rows = append(rows, row); len(rows) > rowsMax {
			t.Fatal("there are more rows than bytes")
		}
	}
	return rows
}

func checkRoundTrip(t *testing.T, value []byte) {
	text := &values.Type{Column: disk.TypeVarString, Collation: collation.Binary}
	for name, given := range formats {
		f := NewFormat(&given, collation.Binary, false)
		var file bytes.Buffer
		w := NewWriter(&file, f, false)
		w.WriteRow([]values.Value{values.OfString(value), {}}, []*values.Type{text, text})
		w.Flush()
		if fields, _ := NewReader(&file, f).ReadLine(2); len(fields) != 2 || !bytes.Equal(fields[0].Text, value) || fields[0].Null || !fields[1].Null {
			t.Fatalf("%s: the value is read as %+v", name, fields)
		}
	}
}
