package mysqlfiles

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// The function `given` returns the parts of a definition that SQL specifies and that frm.Layout uses.
func given(t *disk.Table) *disk.Table {
	g := *t
	g.Options &^= disk.OptionPackRecord
	g.RowLength, g.Defaults = 0, nil
	g.Columns = slices.Clone(t.Columns)
	for i := range g.Columns {
		c := &g.Columns[i]
		n := disk.Column{Name: c.Name, Type: c.Type, Length: c.Length, Collation: c.Collation, Geometry: c.Geometry, Values: c.Values, Comment: c.Comment}
		n.Flags = c.Flags & (disk.FlagNullable | disk.FlagNoDefault)
		if c.Type.IsBlob() || c.Type == disk.TypeEnum || c.Type == disk.TypeSet {
			n.Length = 0
		} else {
			n.Check = c.Check
			n.Flags |= c.Flags & (disk.FlagSigned | disk.FlagZerofill | disk.FlagDecimals)
		}
		g.Columns[i] = n
	}
	g.Indexes = slices.Clone(t.Indexes)
	for i := range g.Indexes {
		x := &g.Indexes[i]
		x.Length, x.Flags = 0, x.Flags&(disk.IndexFulltext|disk.IndexSpatial)
		x.Parts = nil
		for _, p := range t.Indexes[i].Parts {
			n := disk.KeyPart{Column: p.Column, Prefix: p.Prefix}
			if p.Prefix {
				n.Length = p.Length
			}
			x.Parts = append(x.Parts, n)
		}
	}
	return &g
}

// compareLayout rebuilds a definition from its SQL attributes, and checks that the file is the same.
func compareLayout(t *testing.T, name string, table *disk.Table, file []byte) {
	t.Helper()
	g := given(table)
	defaults := make([][]byte, len(table.Columns))
	for i := range table.Columns {
		if value, ok := table.Columns[i].Default(table, make([]byte, 8)); ok && !table.Columns[i].Type.IsBlob() {
			defaults[i] = slices.Clone(value)
		}
	}
	if err := frm.Layout(g, defaults); err != nil {
		t.Errorf("%s: %v", name, err)
		return
	}
	have, err := frm.Append(nil, g)
	if err == nil && bytes.Equal(have, file) {
		return
	}
	for i := range table.Columns {
		g.Columns[i].IntervalNo = table.Columns[i].IntervalNo
		if a, b := fmt.Sprintf("%+v", table.Columns[i]), fmt.Sprintf("%+v", g.Columns[i]); a != b {
			t.Errorf("%s:\nwant %s\nhave %s", name, a, b)
			return
		}
	}
	for i := range table.Indexes {
		if a, b := fmt.Sprintf("%+v", table.Indexes[i]), fmt.Sprintf("%+v", g.Indexes[i]); a != b {
			t.Errorf("%s:\nwant %s\nhave %s", name, a, b)
			return
		}
	}
	at := 0
	for at < min(len(have), len(file)) && have[at] == file[at] {
		at++
	}
	t.Errorf("%s: the rebuilt file differs from byte %d on (%v)\ndefaults want %x\nhave %x", name, at, err, table.Defaults, g.Defaults)
}
