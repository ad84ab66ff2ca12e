package innodb

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/internal/testenv"
)

func (g *rig) namedTable(name string) *disk.Table {
	made := *g.r.Table()
	made.Name, made.Path = name, pathOf("d", name)
	return &made
}

// TestForeignKeysAreReadDuringMerges reads the foreign keys while DDL frees and reuses the dictionary's pages.
func TestForeignKeysAreReadDuringMerges(t *testing.T) {
	testenv.Slow(t)
	g, random := newRig(t), rand.New(rand.NewPCG(3, 4))
	e, long := g.e, strings.Repeat("x", 50)
	anyTable := func() *disk.Table { return g.namedTable(fmt.Sprint(long, random.IntN(8))) }
	details := func() *disk.Details {
		d := &disk.Details{}
		for range random.IntN(150) {
			d.ForeignKeys = append(d.ForeignKeys, disk.ForeignKey{Columns: []string{"k"}, Schema: "d", Table: anyTable().Name, References: []string{long}})
		}
		return d
	}
	_, err := e.foreignKeys()
	g.require(err)
	var done atomic.Bool
	var readers sync.WaitGroup
	defer readers.Wait()
	defer done.Store(true)
	for range 2 {
		readers.Go(func() {
			for !done.Load() {
				all, unlatch, err := e.latchForeignKeys()
				e.mu.Lock()
				same := reflect.DeepEqual(newStoredForeignKeys(all, e.foreignKeyOrder), e.storedKeys)
				e.mu.Unlock()
				if unlatch(); err != nil || !same {
					t.Errorf("the %d keys that were read differ from those in memory: %v", len(all), err)
					return
				}
			}
		})
	}
	for n := range 80 {
		switch target := anyTable(); {
		case !e.Has(target.Path):
			err = e.Create(target, details())
		case n%4 == 0:
			err = e.Drop(target)
		case n%4 == 1:
			if to := anyTable(); !e.Has(to.Path) {
				err = e.Rename(target, to)
			}
		case n%4 == 2:
			err = e.Replace(target, g.alterCopy(details()))
		default:
			if referenced, _ := e.ReferencedBy(target); len(referenced) == 0 {
				err = e.Truncate(target)
			}
		}
		g.require(err)
	}
	if e.system.FreedLeaves.Load() == 0 {
		t.Error("no page was freed")
	}
	want, err := e.readForeignKeys()
	g.require(err)
	recovered := g.afterCrash()
	if got, err := recovered.e.readForeignKeys(); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("recovery found %d of %d keys: %v", len(got), len(want), err)
	}
	recovered.checkDictionaryTrees()
}

// alterCopy creates the table that a copying ALTER TABLE fills.
func (g *rig) alterCopy(d *disk.Details) *disk.Table {
	made := g.namedTable("#sql-1_1")
	g.require(g.e.Create(made, d))
	return made
}

// checkDictionaryTrees checks all trees of the dictionary, not only those that CheckSystem does.
func (g *rig) checkDictionaryTrees() {
	s := g.e.system
	head, err := s.Get(dictionaryPage)
	g.require(err)
	d := page.ParseDictionary(head.Data)
	head.Release()
	keys, columns := g.e.tables[systemForeign.name].indexes, g.e.tables[systemForeignColumns.name].indexes
	checker, space := g.e.NewChecker(func(int64) {}), newCheckedSpace(s, g.require)
	for table, root := range map[systemTable]uint32{
		systemTables: d.Tables, systemTableIDs: d.TableIDs, systemColumns: d.Columns, systemIndexes: d.Indexes, systemFields: d.Fields,
		systemForeign: keys[0].root, systemForeignOf: keys[1].root, systemForeignTo: keys[2].root, systemForeignColumns: columns[0].root,
	} {
		checker.checkTree(*table.tree(s, root), space, 0, g.require)
	}
}
