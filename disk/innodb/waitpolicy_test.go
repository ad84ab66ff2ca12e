package innodb

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// takeJob locks the first free row of a scan. It returns nil if there is none.
func (p *player) takeJob(s disk.Scan) (*disk.Row, error) {
	s.Wait = disk.SkipLocked
	c, err := p.Scan(p.g.r, &s, disk.LockExclusive)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	row, err := c.Next()
	if row != nil {
		row = row.Clone(nil)
	}
	return row, err
}

// TestEachJobIsTakenOnce runs workers that reach one queue through different indexes and directions.
func TestEachJobIsTakenOnce(t *testing.T) {
	const firstJob, jobs = 100, 200
	scans := []disk.Scan{{Index: -1}, {Index: 0}, {Index: 0, Reverse: true}, {Index: 1}, {Index: 1, Reverse: true, Turns: []int{1}}, {Index: 2}}
	for level := disk.ReadUncommitted; level <= disk.Serializable; level++ {
		g := newRig(t)
		x := g.begin(level)
		for id := firstJob; id < firstJob+jobs; id++ {
			x.insert(id, id%5, fmt.Sprint(id))
		}
		x.commit()
		var taken [firstJob + jobs]atomic.Int32
		var workers sync.WaitGroup
		// A transaction releases its locks one at a time, so a row can be free while its index entry is still locked. A delete
		// would wait for that entry, and therefore must not overlap the end of another transaction.
		var ending sync.RWMutex
		for _, s := range scans {
			workers.Go(func() {
				for n := 0; ; n++ {
					p := g.begin(level)
					p.NoWait = true // no step of a worker may block
					row, err := p.takeJob(s)
					end := p.Rollback
					if runtime.Gosched(); row != nil && n%7 != 0 {
						taken[disk.FormIndex.Int(row.Values[0])].Add(1)
						ending.Lock()
						err = p.Delete(g.r, row)
						ending.Unlock()
						end = p.Commit
					}
					ending.RLock()
					err = errors.Join(err, end())
					ending.RUnlock()
					if err != nil {
						t.Errorf("level %d, scan %+v: %v", level, s, err)
					}
					if row == nil || err != nil {
						return
					}
				}
			})
		}
		workers.Wait()
		for id := firstJob; id < len(taken); id++ {
			if n := taken[id].Load(); n != 1 {
				t.Fatalf("level %d: job %d was taken %d times", level, id, n)
			}
		}
	}
}
