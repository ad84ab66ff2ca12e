package innodb

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A value of several redo groups is logged without a shared lock, whatever happens meanwhile.
func TestLongValueIsLoggedWithoutSharedLocks(t *testing.T) {
	testenv.Slow(t)
	value := bytes.Repeat([]byte(deepValue(1)), 2_500_000/700)
	other := strings.Repeat("o", 50000)
	for _, meanwhile := range []string{"nothing", "leaf", "allocation", "allocation that cannot wait"} {
		t.Run(meanwhile, func(t *testing.T) {
			g := newLeafyRig(t)
			s, x, y := g.e.store, g.begin(disk.ReadCommitted), g.begin(disk.ReadCommitted)
			x.must(errors.Join(x.Insert(g.r, [][]byte{integer(500), integer(500), value}), y.tryInsert(-1, -1, other)))
			var running sync.WaitGroup
			var crashed *diotest.FS
			act := sync.OnceFunc(func() {
				switch crashed = g.onDisk().Crash(diotest.Tears(1)[0]); meanwhile {
				case "leaf": // drops the suspended drafts
					running.Go(func() { g.rewrite(99) })
					g.awaitGoroutines(1, "(*store).leadSync")
				case "allocation":
					running.Go(y.commit)
					g.awaitGoroutines(1, "(*Misses).AwaitEnd.func1")
				case "allocation that cannot wait":
					c := y.newRequest(nil, nil)
					c.attempt.Left = 0
					running.Go(func() { y.must(s.groupCommit(c)) })
					g.awaitGoroutines(1, "(*store).leadSync")
				}
			})
			before := s.log.LSN()
			g.onDisk().Before(func(e diotest.Event) error {
				if !t.Failed() && !s.awaitSharedLocks() {
					t.Errorf("%s %s under a shared lock", e.Call, e.Name)
				}
				if e.Call == "sync" && strings.HasPrefix(e.Name, "ib_logfile") {
					act()
				}
				return nil
			})
			x.must(g.r.(*openTable).space.Extend(400))
			x.commit()
			running.Wait()
			g.onDisk().Before(nil)
			if logged := int(s.log.LSN() - before); logged > len(value)*5/4 && meanwhile != "allocation that cannot wait" {
				t.Errorf("%d bytes of redo", logged)
			}
			for _, g := range []*rig{g, g.afterCrash()} {
				reader := g.begin(disk.RepeatableRead)
				if have, err := reader.read(0, 500, 500, disk.LockNone); have != fmt.Sprintf("500:500:%s", value) {
					t.Errorf("the value differs (%v)", err)
				}
				if strings.HasPrefix(meanwhile, "allocation") {
					reader.sees(0, -1, -1, "-1:-1:"+other)
				}
				x.must(checkFiles(g.e, g.r.Table()))
			}
			early, err := reopen(t, crashed, g.r.Table())
			x.must(errors.Join(err, checkFiles(early.e, g.r.Table())))
			early.begin(disk.RepeatableRead).sees(0, 500, 500, "")
		})
	}
}
