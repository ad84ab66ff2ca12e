package memory

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/internal/varbin"
)

// FuzzImage loads any bytes after a matching layout. An image that is refused must leave the table empty and report no
// row. One that is accepted must have each row in each index, and must read back.
func FuzzImage(f *testing.F) {
	source := fixture()
	for n := range int64(3) {
		source.Add([][]byte{number(n), [][]byte{nil, number(-n)}[n%2]})
	}
	source.AdvancePast(300)
	head := varbin.AppendBytes(nil, source.layout())
	content := source.Image()[len(head):]
	for size := range len(content) + 1 {
		f.Add(content[:size])
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		m, again, reported := fixture(), fixture(), int64(0)
		err := m.Load(append(bytes.Clone(head), content...), func([][]byte) error { reported++; return nil })
		if reported != m.Count() || err != nil && !bytes.Equal(m.Image(), again.Image()) {
			t.Fatalf("%d rows were reported, and the table has %d, after %v", reported, m.Count(), err)
		}
		for index := range m.indexes {
			c, err := m.Scan(&disk.Scan{Index: index})
			if err != nil {
				t.Fatal(err)
			}
			rows := int64(0)
			for row, _ := c.Next(); row != nil && rows <= reported; row, _ = c.Next() {
				rows++
			}
			if c.Close(); rows != reported {
				t.Fatalf("index %d has %d of %d rows", index, rows, reported)
			}
		}
		if err := again.Load(m.Image(), func([][]byte) error { return nil }); err != nil || !bytes.Equal(again.Image(), m.Image()) {
			t.Fatalf("%q reads back as %q, %v", m.Image(), again.Image(), err)
		}
	})
}
