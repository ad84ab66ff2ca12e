package innodb

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// Later changes reuse the memory of purged rows. That must not change the rows that readers were given.
func TestRowsThatWereReadAreNotReused(t *testing.T) {
	g := newRig(t)
	kept := map[string][][]byte{}
	for id := 100; id < 300; id++ {
		x, key, v := g.begin(disk.RepeatableRead), [][]byte{integer(id)}, fmt.Sprint("v", id)
		x.insert(id, id, v)
		switch id % 3 {
		case 0:
			c, err := x.Scan(g.r, &disk.Scan{Index: id % 2, Low: key, High: key}, disk.LockNone)
			x.must(err)
			row, err := c.Next()
			x.must(err)
			kept[v] = row.Values
			c.Close()
		case 1:
			row, err := NewKeyReader(g.r, nil, 0).Lock(x.Transaction, key)
			x.must(err)
			kept[v] = row.Values
		}
		x.commit()
	}
	for want, values := range kept {
		if string(values[2]) != want {
			t.Fatalf("the row with %s now has %q", want, values)
		}
	}
}
