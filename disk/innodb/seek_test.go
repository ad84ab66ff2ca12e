package innodb

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
)

// TestSeek checks that a reused cursor finds the same rows as a new cursor, no matter how often it is reused.
func TestSeek(t *testing.T) {
	g := newRig(t)
	x := g.begin(disk.RepeatableRead)
	for id := 100; id < 700; id++ {
		x.insert(id, id%50, fmt.Sprint("v", id))
	}
	x.commit()
	x = g.begin(disk.RepeatableRead)
	x.sees(0, 10, 10, "10:100:v10")
	y := g.begin(disk.RepeatableRead)
	for id := 100; id < 200; id += 3 { // invisible to x
		y.must(y.change(id, id%2-1, fmt.Sprint("w", id)))
	}
	y.commit()
	for id := 201; id < 300; id += 3 { // visible to x
		x.must(x.change(id, id%2-1, fmt.Sprint("x", id)))
	}
	x.insert(1000, 1, "new")
	random := rand.New(rand.NewPCG(1, 1))
	for index, most := range []int{1100, 60} {
		key := [][]byte{integer(10)}
		c, err := x.Scan(g.r, &disk.Scan{Index: index, Low: key, High: key}, disk.LockNone)
		if err != nil {
			t.Fatal(err)
		}
		for range 6000 { // more seeks than there are records in a page
			n := random.IntN(most)
			key = [][]byte{integer(n)}
			if ok, err := c.(disk.Seeker).Seek(key, key); err != nil || !ok {
				t.Fatalf("%d: %v %v", n, ok, err)
			}
			row, err := c.Next()
			if err != nil {
				t.Fatalf("%d: %v", n, err)
			}
			have := ""
			if row != nil {
				have = fmt.Sprintf("%d:%d:%s", disk.FormIndex.Int(row.Values[0]), disk.FormIndex.Int(row.Values[1]), row.Values[2])
			}
			want, err := x.read(index, n, n, disk.LockNone)
			if err != nil || len(want) < len(have) || want[:len(have)] != have || have == "" && want != "" {
				t.Fatalf("key %d in index %d: got %q, want %q (%v)", n, index, have, want, err)
			}
		}
		c.Close()
	}
	x.commit()
}

// TestPreceding checks that the gap before a key begins at the previous row, even if that is on another page.
func TestPreceding(t *testing.T) {
	g := newRig(t)
	x := g.begin(disk.RepeatableRead)
	for id := 100; id < 4000; id++ {
		x.insert(id, 0, fmt.Sprint("v", id))
	}
	x.commit()
	random, gone := rand.New(rand.NewPCG(2, 2)), map[int]bool{}
	for range 12 {
		x = g.begin(disk.RepeatableRead)
		first := 200 + random.IntN(3600)
		for id := first; id < first+150; id++ {
			if !gone[id] {
				x.must(x.change(id, -1, ""))
				gone[id] = true
			}
		}
		x.commit()
	}
	o := g.e.stateOf(g.r.(*openTable)).indexStates[0]
	for id := 101; id <= 4000; id++ {
		for _, open := range []bool{false, true} {
			want := id - 1
			if open && id < 4000 {
				want = id
			}
			for gone[want] {
				want--
			}
			if last, err := o.gapStart(new(mvcc.Guard), [][]byte{integer(id)}, open, nil); err != nil || len(last) == 0 || disk.FormIndex.Int(last[0]) != int64(want) {
				t.Fatalf("before %d (%v): %v (%v), want %d", id, open, last, err, want)
			}
		}
	}
}
