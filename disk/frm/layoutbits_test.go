package frm

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
)

func TestMergeTableStoresBitsAsMyISAMDoes(t *testing.T) {
	layout := func(engine string) [2]int {
		table := &disk.Table{Engine: engine, Collation: 8, Columns: []disk.Column{{Name: "b", Type: disk.TypeBit, Length: 11, Collation: 8}}}
		if err := Layout(table, nil); err != nil {
			t.Fatal(err)
		}
		return [2]int{table.RowLength, table.Columns[0].OddBits}
	}
	if have, want := layout("MRG_MYISAM"), layout("MyISAM"); have != want {
		t.Errorf("the row length and the position of the leftover BIT bits are %v, want %v", have, want)
	}
}
