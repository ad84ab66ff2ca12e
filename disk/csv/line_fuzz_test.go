package csv

import (
	"bytes"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// FuzzLine checks that a line that is accepted is written as one line again, with the same values. It thereby covers
// the conversion of any text to the common column types.
func FuzzLine(f *testing.F) {
	table := definition()
	table.Columns = append(table.Columns,
		disk.Column{Type: disk.TypeDecimal, Length: 12, Flags: disk.FlagSigned | 2<<8},
		disk.Column{Type: disk.TypeDouble, Length: 22, Flags: disk.FlagSigned | 31<<8},
		disk.Column{Type: disk.TypeDateTime, Length: 19},
		disk.Column{Type: disk.TypeTime, Length: 10},
		disk.Column{Type: disk.TypeVarChar, Length: 30, Collation: collation.DefaultOf("utf8"), CharMin: 1})
	seed := []byte(`-1,"x\n\"y",a,2,-12.345,1e-3,"2024-02-29 01:02:03",-100:00:01,"ä\\"`)
	if !parseLine(make([][]byte, len(table.Columns)), seed, table, nil) {
		f.Fatal("the seed is refused")
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, line []byte) {
		row, again := make([][]byte, len(table.Columns)), make([][]byte, len(table.Columns))
		if !parseLine(row, line, table, nil) {
			return
		}
		written := appendLine(nil, table, row)
		end, next := lineEnd(written)
		if next != len(written) || !parseLine(again, written[:end], table, nil) || !slices.EqualFunc(row, again, bytes.Equal) {
			t.Fatalf("%q is written as %q, and reads back as %q", row, written, again)
		}
	})
}
