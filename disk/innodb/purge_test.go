package innodb

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

func TestFailedPurgeIsReported(t *testing.T) {
	var failures []error
	g := newRigWith(t, buffer.New(0), Options{Write: true, PurgeFailed: func(err error) { failures = append(failures, err) }})
	s := g.e.store
	s.stopBackground()
	s.SpillBytes = 1 // each change is written with an undo record
	x := g.begin(disk.RepeatableRead)
	for _, id := range []int{10, 20, 30} {
		x.must(x.change(id, -1, ""))
	}
	x.commit()
	g.require(s.runSlice(func(m *mtr) (func(), error) {
		d, err := m.Modify(g.e.system, s.history.logs[0].Start().Page())
		if err == nil {
			clear(d.Data[38 : page.Size/2]) // from the end of the page header
		}
		return nil, err
	}))
	s.history.purger.stopped, s.history.notBefore = false, time.Time{}
	s.purgeInBackground()
	s.purgeInBackground() // too early for another attempt
	if len(failures) != 1 {
		t.Errorf("reported: %v", failures)
	}
}
