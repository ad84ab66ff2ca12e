package innodb

import (
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// sampleLeaves is the default of STATS_SAMPLE_PAGES.
const sampleLeaves = 128

// Sample takes rows from evenly spaced leaves of the clustered index.
func (r *openTable) Sample(n int, columns []bool, each func(*disk.Row)) (err error) {
	r.engine.readLatched(func(misses *tablespace.Misses) {
		if leaves := r.leavesToSample(n, misses); !misses.Deferred() {
			err = r.sampleRows(leaves, n, columns, each)
		}
	})
	return err
}

func (r *openTable) sampleRows(leaves []uint32, n int, columns []bool, each func(*disk.Row)) error {
	t := btree{index: r.clustered, space: r.space}
	c := newCursor(t, t.layout(columns), len(r.table.Columns))
	defer c.Close()
	for _, no := range leaves {
		if err := c.sampleLeaf(no, float64(n)/float64(len(leaves)), each); err != nil {
			return err
		}
	}
	return nil
}

func (r *openTable) leavesToSample(n int, misses *tablespace.Misses) (leaves []uint32) {
	t := btree{r.clustered, r.space, misses}
	pages := min(r.table.StatisticsOptions.Number(disk.StatsSamplePages, sampleLeaves), max(n, sampleLeaves))
	for i := range pages {
		if no, ok := t.leafAt((float64(i) + 0.5) / float64(pages)); ok {
			leaves = append(leaves, no)
		}
	}
	return slices.Compact(leaves)
}

// sampleLeaf passes about n rows of a leaf to the callback.
func (c *cursor) sampleLeaf(no uint32, n float64, each func(*disk.Row)) (err error) {
	c.releasePage()
	if c.page, err = c.btree.page(no, 0, false); err != nil {
		return err
	}
	records := page.ParseIndex(c.page.Data).Records
	for i := range records {
		if ok, err := c.step(); err != nil || !ok {
			return err
		}
		if _, position := math.Modf(float64(int(no)+i) * math.Phi); position*float64(records) >= n || c.deleted() { // the golden ratio avoids aliasing with periodic data
			continue
		}
		if err := c.read(); err != nil {
			return err
		}
		each(&c.row)
	}
	return nil
}
