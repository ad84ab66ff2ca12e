package tablecache

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/parser"
)

// A slowDirectory has a table "crashed", whose recovery lasts until the channel `finish` is closed.
type slowDirectory struct {
	*datadir.Dir
	started, finish chan struct{}
	recovered       atomic.Bool
}

func (d *slowDirectory) NeedsRecovery(t *disk.Table) bool {
	return t.Name == "crashed" && !d.recovered.Load()
}

func (d *slowDirectory) Open(t *disk.Table) (disk.OpenTable, error) {
	if d.NeedsRecovery(t) {
		close(d.started) // a second recovery panics
		<-d.finish
		d.recovered.Store(true)
	}
	return d.Dir.Open(t)
}

func TestRecoveryBlocksOnlyItsTable(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := datadir.Open(t.TempDir(), datadir.Options{Write: true})
	must(err)
	defer dir.Close()
	must(dir.CreateSchema("s", 8))
	for _, name := range []string{"crashed", "other"} {
		table := &disk.Table{Schema: "s", Name: name, Engine: "MyISAM", Collation: 8, Columns: []disk.Column{{Name: "c", Type: disk.TypeLong, Length: 11, Collation: 8}}}
		must(errors.Join(frm.Layout(table, nil), dir.Create(table, nil)))
	}
	slow := &slowDirectory{Dir: dir, started: make(chan struct{}), finish: make(chan struct{})}
	cache, results := New(slow, &parser.Options{}), make(chan error)
	open := func() {
		_, err := cache.Open("s", "crashed")
		results <- err
	}
	go open()
	<-slow.started
	go open()
	go func() {
		results <- cache.redefine("s", "crashed", "s/crashed", func() error {
			if !slow.recovered.Load() {
				return errors.New("DDL runs during the recovery")
			}
			return nil
		})
	}()
	_, err = cache.Open("s", "other")
	close(slow.finish)
	must(errors.Join(err, <-results, <-results, <-results, cache.Close()))
}
