package innodb

import (
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// sampleLeaves is the default of STATS_SAMPLE_PAGES.
const sampleLeaves = 128

// Sample takes rows from evenly spaced leaves of the clustered index. It holds the latch for one leaf at a time.
func (r *openTable) Sample(n int, columns []bool, each func(*disk.Row)) (err error) {
	var places []float64
	r.engine.readLatched(func(misses *tablespace.Misses) { places = r.placesToSample(n, misses) })
	t := btree{index: r.clustered, space: r.space}
	c := newCursor(t, t.layout(columns), len(r.table.Columns))
	defer c.Close()
	for i := 0; i < len(places) && err == nil; i++ {
		done := 0
		r.engine.readLatched(func(misses *tablespace.Misses) {
			c.misses, err = misses, nil
			if no, ok := c.leafAt(places[i]); ok {
				err = c.sampleLeaf(no, float64(n)/float64(len(places)), &done, each)
			}
		})
	}
	return err
}

// placesToSample returns arguments for leafAt that lead to different leaves.
func (r *openTable) placesToSample(n int, misses *tablespace.Misses) (places []float64) {
	t, last := btree{r.clustered, r.space, misses}, uint32(page.None)
	pages := min(r.table.StatisticsOptions.Number(disk.StatsSamplePages, sampleLeaves), max(n, sampleLeaves))
	for i := range pages {
		place := (float64(i) + 0.5) / float64(pages)
		if no, ok := t.leafAt(place); ok && no != last {
			places, last = append(places, place), no
		}
	}
	return places
}

// sampleLeaf passes about n rows of a leaf to the callback. `done` counts the leaf's records that earlier tries have passed
// before they deferred a read.
func (c *cursor) sampleLeaf(no uint32, n float64, done *int, each func(*disk.Row)) (err error) {
	c.releasePage()
	if c.page, err = c.btree.page(no, 0, false); err != nil {
		return err
	}
	records := page.ParseIndex(c.page.Data).Records
	for i := range records {
		if ok, err := c.step(); err != nil || !ok {
			return err
		}
		if _, position := math.Modf(float64(int(no)+i) * math.Phi); i < *done || position*float64(records) >= n || c.deleted() { // the golden ratio avoids aliasing with periodic data
			continue
		}
		if err := c.read(); err != nil {
			return err
		}
		each(&c.row)
		*done = i + 1
	}
	return nil
}
