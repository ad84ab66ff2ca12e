package mysql

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/alloctest"
)

// TestRowsAllocateNothing checks that a row is encoded from the engine's values directly into the send buffer.
func TestRowsAllocateNothing(t *testing.T) {
	decimal, _, _ := values.ParseDecimal([]byte("12.50"))
	day := values.Temporal{Year: 2001, Month: 2, Day: 3, Hour: 4}
	row := []values.Value{values.OfInt(-5), values.OfUint(7), values.OfDouble(1.25), values.OfDecimal(&decimal), values.OfString([]byte("a text")),
		values.OfDateTime(&day), {}}
	columns := make([]results.Column, len(row))
	for i, column := range []disk.Type{disk.TypeLong, disk.TypeLongLong, disk.TypeDouble, disk.TypeDecimal, disk.TypeVarChar, disk.TypeDateTime, disk.TypeLong} {
		columns[i].Type = values.Type{Column: column, Length: 20, Decimals: 2, Collation: collation.Binary}
	}
	for _, binary := range []bool{false, true} {
		c := &conn{out: make([]byte, 0, bufferSize)}
		r := &result{conn: c, columns: columns, targets: make([]uint16, len(columns)), binary: binary}
		alloctest.Zero(t, "Row", func() {
			c.out = c.out[:0]
			if err := r.Row(row); err != nil {
				t.Fatal(err)
			}
		})
	}
}
