package myisam

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// Details returns the next AUTO_INCREMENT value and the key block sizes.
func (r *rows) Details() (*disk.Details, error) {
	state := &r.header.State
	d := &disk.Details{IndexBytes: state.IndexBytes, FreeBytes: state.FreeBytes, Scattered: state.isScattered(), BytesMax: 1<<(8*r.header.Base.PointerBytes) - 1}
	if r.table.Options&disk.OptionPackRecord == 0 { // a pointer has a row's number, not its offset
		d.BytesMax = (d.BytesMax+1)*int64(r.header.Base.PackedBytes) - 1
	}
	if state.AutoIncrement > 0 || slices.ContainsFunc(r.table.Columns, func(c disk.Column) bool { return c.Check == disk.CheckAutoIncrement }) {
		d.AutoIncrement = state.AutoIncrement + 1 // the counter remains even if the column is no longer AUTO_INCREMENT
	}
	for i := range r.header.Keys {
		d.KeyBlocks = append(d.KeyBlocks, r.header.Keys[i].BlockBytes)
	}
	return d, nil
}

func (s *State) isScattered() bool { return s.FreeBytes > 0 || s.Places > s.Records }
