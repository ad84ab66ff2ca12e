package innodb

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

func TestSplitByWriteSet(t *testing.T) {
	g := newRig(t)
	ts := g.e.stateOf(g.r.(*openTable))
	ts.indexStates[1].UniqueFields = 1
	row := func(id int, k []byte) [][]byte { return [][]byte{integer(id), k, fmt.Append(nil, id)} }
	var changes []disk.RowChange
	for _, c := range [][2][][]byte{
		{row(1, integer(7)), nil},
		{nil, row(2, nil)},
		{nil, row(3, nil)},                // NULL is no duplicate
		{row(2, nil), row(4, nil)},        // moves the row of change 1
		{row(4, nil), row(4, integer(7))}, // takes the key that change 0 has freed
		{row(5, integer(8)), row(5, integer(8))},
		{row(5, integer(8)), row(5, integer(8))},
	} {
		changes = append(changes, disk.RowChange{Table: g.r, Before: c[0], After: c[1]})
	}
	if got, want := fmt.Sprint(splitByWriteSet(changes, map[disk.OpenTable]*tableState{g.r: ts})), "[0 2 5] [1 3 -1 4 -1 6 -1]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
