package innodb

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// TestSearchOfNullableIntegers compares the search of packed integers with that of fields, on all levels of an index.
func TestSearchOfNullableIntegers(t *testing.T) {
	g, r := newRig(t), rand.New(rand.NewPCG(1, 2))
	table := *g.r.Table()
	table.Name, table.Path, table.Columns = "n", "d/n", slices.Clone(table.Columns)
	table.Columns[1].Flags |= disk.FlagNullable
	x := g.begin(disk.RepeatableRead)
	x.must(errors.Join(frm.Layout(&table, nil), g.e.Create(&table, nil)))
	opened, err := g.e.Open(&table)
	x.must(err)
	randomK := func() []byte {
		return [][]byte{nil, nil, integer(math.MinInt32), integer(r.IntN(20)), integer(int(r.Int32())), integer(-r.IntN(5000))}[r.IntN(6)]
	}
	const rows = 6000
	for _, id := range r.Perm(rows) {
		x.must(x.Insert(opened, [][]byte{integer(math.MinInt32 + id), randomK(), nil}))
	}
	x.commit()
	tree := btree{index: opened.(*openTable).indexes[1], space: opened.(*openTable).space}
	packed, record := tree.intKeyFields, make([][]byte, 2)
	if packed != 2 {
		t.Fatalf("%d fields are packed", packed)
	}
	for n := range rows {
		key := [][]byte{randomK(), integer(math.MinInt32 + r.IntN(rows)*r.IntN(2))}[:1+n%2]
		var results [2][3]any
		for i, fields := range []int{0, packed} {
			tree.intKeyFields = fields
			leaf, err := tree.seek(key, record)
			x.must(err)
			last, found, err := tree.searchPage(leaf.Data, key, record, true)
			x.must(err)
			results[i] = [3]any{leaf.No, last, found}
			leaf.Release()
		}
		if results[0] != results[1] {
			t.Fatalf("key %x: got %v, want %v", key, results[1], results[0])
		}
	}
}
