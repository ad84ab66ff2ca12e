package innodb

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// TestEstimates checks that estimates are good enough to choose an index, and exact for few rows.
func TestEstimates(t *testing.T) {
	g := newRig(t)
	x := g.begin(disk.RepeatableRead)
	const rows, kinds = 6000, 50
	for i := range rows {
		x.insert(100+i, i%kinds, fmt.Sprintf("%060d", i))
	}
	x.commit()
	gauge := g.r.(disk.RangeEstimator)
	near := func(what string, have, want float64) {
		t.Helper()
		if have < want/2 || have > want*2 {
			t.Errorf("%s: got %.0f, want about %.0f", what, have, want)
		}
	}
	r := rand.New(rand.NewPCG(1, 1))
	for range 100 {
		from := 100 + r.IntN(rows)
		to := from + r.IntN(rows+100-from)
		have := float64(gauge.RecordsInRange(&disk.Scan{Index: 0, Low: [][]byte{integer(from)}, High: [][]byte{integer(to)}}))
		near(fmt.Sprintf("%d to %d", from, to), have, float64(to-from+1))
		one := [][]byte{integer(from)}
		if n := gauge.RecordsInRange(&disk.Scan{Index: 0, Low: one, High: one}); n != 1 {
			t.Errorf("estimated %d rows for the primary key %d", n, from)
		}
	}
	if n := gauge.RecordsInRange(&disk.Scan{Low: [][]byte{integer(100)}, LowOpen: true, High: [][]byte{integer(104)}, HighOpen: true}); n != 3 {
		t.Errorf("estimated %d rows between the open bounds 100 and 104, want 3", n)
	}
	near("all", float64(gauge.RecordsInRange(&disk.Scan{Index: 0, Low: nil, High: nil})), rows)
	near("from the middle", float64(gauge.RecordsInRange(&disk.Scan{Index: 0, Low: [][]byte{integer(100 + rows/2)}, High: nil})), rows/2)
	if n := gauge.RecordsInRange(&disk.Scan{Index: 0, Low: [][]byte{integer(1 << 30)}, High: nil}); n != 0 {
		t.Errorf("estimated %d rows after the last key", n)
	}
	k := [][]byte{integer(7)}
	near("k = 7", float64(gauge.RecordsInRange(&disk.Scan{Index: 1, Low: k, High: k})), rows/kinds)
	near("the same k", gauge.RecordsPerKey(1, 1), rows/kinds)
	near("the same k and id", gauge.RecordsPerKey(1, 2), 1)
	near("the same id", gauge.RecordsPerKey(0, 1), 1)
}
