package innodb

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
)

// sharingRigs returns engines that have wide tables and share a buffer pool of the minimum size.
func sharingRigs(t *testing.T, n int, o Options) (rigs []*rig) {
	pool := buffer.New(0)
	o.Write, o.Budget = true, &Budget{}
	for range n {
		g := newRigWith(t, pool, o)
		g.widen()
		rigs = append(rigs, g)
	}
	return rigs
}

func TestEnginesShareDirtyPages(t *testing.T) {
	rigs, long := sharingRigs(t, 3, Options{}), strings.Repeat("x", 5000)
	most := int64(buffer.PagesMin / 3)
	dirty := func(g *rig) int64 { return g.e.store.cleaner.pinned.Load() }
	fill := func(g *rig, from int) {
		for id := from; id < from+int(most)*2; id += 8 { // two thirds of what one engine alone may keep dirty
			x := g.begin(disk.RepeatableRead)
			for i := range 8 {
				x.insert(id+i, 0, long)
			}
			x.commit()
			if all := dirty(rigs[0]) + dirty(rigs[1]) + dirty(rigs[2]); all > most*3/2 {
				t.Fatalf("%d pages are dirty", all)
			}
		}
	}
	for _, g := range rigs {
		fill(g, 0)
	}
	busy := rigs[2].e.store
	for range 2 { // the first call records the LSNs, and the second finds them unchanged
		busy.budget.mu.Lock()
		busy.budget.lastCheck = time.Time{}
		busy.budget.mu.Unlock()
		busy.budget.reclaim()
		for _, g := range slices.Backward(rigs) { // only the last engine could wake the others
			g.e.store.cleaner.done.Wait()
		}
	}
	if got := busy.dirtyMax(); got != int(most) {
		t.Errorf("while the other engines are idle, an engine may have %d dirty pages, want %d", got, most)
	}
}

func TestEnginesShareMemoryForChanges(t *testing.T) {
	rigs, long := sharingRigs(t, 2, Options{Replicated: true, ChangesBytes: 4 << 20}), strings.Repeat("x", 5000)
	insert := func(g *rig) (x *player, err error) {
		x = g.begin(disk.RepeatableRead)
		for id := 0; id < 500 && err == nil; id++ {
			err = x.tryInsert(id, 0, long)
		}
		return x, err
	}
	first, err := insert(rigs[0])
	first.must(err)
	second, err := insert(rigs[1])
	if second.Rollback(); !errors.Is(err, disk.ErrTransactionTooLarge) {
		t.Errorf("while another large transaction is open: %v", err)
	}
	rigs[1].e.AllowSpilling(true) // as on a follower
	second, err = insert(rigs[1])
	second.must(errors.Join(err, second.Rollback(), first.Rollback()))
	rigs[1].e.AllowSpilling(false)
	second, err = insert(rigs[1])
	second.must(errors.Join(err, second.Rollback()))
}
