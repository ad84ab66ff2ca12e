package archive

import (
	"bytes"
	"errors"
	"io"
	"reflect"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// A memoryFile receives the appends of a writer.
type memoryFile struct{ bytes.Buffer }

func (f *memoryFile) WriteAt(p []byte, _ int64) (int, error) { return f.Write(p) }

// FuzzFile reads its input as a .ARZ file, and as the content of one. Every failure must be reported as damage, and
// every row that is accepted must read back.
func FuzzFile(f *testing.F) {
	table := &disk.Table{RowLength: 330, Defaults: make([]byte, 330), Columns: []disk.Column{
		{Type: disk.TypeLong, Offset: 1, Pack: 4, NullBit: -1},
		{Type: disk.TypeString, Offset: 5, Length: 6, Pack: 6, Collation: 8, CharMin: 1, NullBit: 0},
		{Type: disk.TypeVarChar, Offset: 11, Length: 300, Pack: 302, Collation: 8, CharMin: 1, NullBit: 1},
		{Type: disk.TypeBlob, Offset: 313, Pack: 10, NullBit: 2},
	}}
	rows := appendRow(nil, table, [][]byte{{1, 0, 0, 0}, []byte("ab    "), []byte("text"), nil})
	rows = appendRow(rows, table, [][]byte{{2, 0, 0, 0}, nil, {}, []byte("blob")})
	var file memoryFile
	w := newWriter(&file, 0)
	fileOf := func(content []byte) []byte {
		file.Reset()
		file.Write(newHeader(0)[:])
		w.deflate.Reset(&w.pending)
		w.sum, w.size = 0, 0
		w.write(content)
		w.finish()
		return bytes.Clone(file.Bytes())
	}
	f.Add(rows, uint8(readsVerified))
	f.Add(fileOf(rows), uint8(readsOpenStream))
	f.Fuzz(func(t *testing.T, data []byte, how uint8) {
		for _, file := range [][]byte{data, fileOf(data)} {
			if err := checkRows(t, table, file, tolerance(how)%(readsAll+1)); err != io.EOF && err != errOldFormat && !errors.Is(err, ErrDamaged) {
				t.Fatal(err)
			}
		}
	})
}

func checkRows(t *testing.T, table *disk.Table, file []byte, how tolerance) error {
	h, err := readHeader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return err
	}
	parse := func(row []byte) ([][]byte, bool) {
		values := make([][]byte, len(table.Columns))
		return values, parseRow(values, make([][]byte, len(values)), table, row)
	}
	for r := newReader(bytes.NewReader(file), int64(h.get(startAt)), int64(len(file)), how); ; {
		row, err := r.readRow(nil)
		if err != nil {
			return err
		}
		values, ok := parse(row)
		if !ok {
			return ErrDamaged
		}
		if again, ok := parse(appendRow(nil, table, values)[lengthBytes:]); !ok || !reflect.DeepEqual(again, values) {
			t.Fatalf("%q reads back as %q", values, again)
		}
	}
}
