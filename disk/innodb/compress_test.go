package innodb

import (
	"crypto/sha512"
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// Inserts in descending key order split the first page of each level. That page's minimum record still has the first
// key inserted, which is the highest.
func TestCompressedDescendingInserts(t *testing.T) {
	const rows, perCommit = 400, 10
	g := newRig(t)
	table := *g.r.Table()
	table.Name, table.Path, table.KeyBlockSize = "packed", "d/packed", 1
	err := g.e.Create(&table, &disk.Details{MayCompress: true})
	if err == nil {
		g.r, err = g.e.Open(&table)
	}
	if err != nil {
		t.Fatal(err)
	}
	x := g.begin(disk.RepeatableRead)
	for id := rows - 1; id >= 0; id-- {
		x.insert(id, id, fmt.Sprintf("%04d%s", id, sha512.Sum512(integer(id))))
		if id%perCommit == 0 {
			x.commit()
			x = g.begin(disk.RepeatableRead)
		}
	}
	for id := range rows {
		c, err := x.Scan(g.r, &disk.Scan{Index: 2, Low: [][]byte{fmt.Appendf(nil, "%04d\x00\x00", id)}}, disk.LockNone)
		x.must(err)
		row, err := c.Next()
		if x.must(err); row == nil || int(disk.FormIndex.Int(row.Values[0])) != id {
			t.Fatalf("the search for row %d finds %v", id, row)
		}
		c.Close()
	}
	x.commit()
}
