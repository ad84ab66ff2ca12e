package innodb

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// TestRollbackSliceCountsVersions checks that a slice, which excludes all commits, does not walk a long undo chain many times.
func TestRollbackSliceCountsVersions(t *testing.T) {
	g := newRig(t)
	g.e.store.stopBackground()
	g.e.store.SpillBytes = 1 // each change is written with an undo record
	x := g.begin(disk.RepeatableRead)
	for i := range 400 {
		x.must(x.change(10, 1000+i, "v10"))
	}
	r := rollback{engine: g.e, trx: x.Transaction, logs: &x.logs, tables: x.spilledTo}
	if x.logs.TrxID == 0 || x.Changes() < 400 {
		t.Fatal("the changes have not spilled")
	}
	for !r.done {
		before, visited := x.Changes(), 0
		g.require(g.e.store.runSlice(r.slice))
		for n := x.Changes() + 1; n < before; n++ { // all undone changes but the last; change n follows n versions
			visited += n
		}
		if visited > sliceSteps {
			t.Fatalf("a slice has visited %d versions", visited)
		}
	}
	x.commit()
	g.begin(disk.RepeatableRead).sees(1, 0, 2000, all)
}
