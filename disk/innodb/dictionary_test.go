package innodb

import (
	"errors"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// These tests put the files into states that only MySQL or an operator produces.

func (g *rig) require(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func TestAutoIncrementBehindDeleteMarkedNodePointer(t *testing.T) {
	g := newRig(t)
	table := g.widen()
	x := g.begin(disk.RepeatableRead)
	for id := 90; id < 100; id++ {
		x.insert(id, 0, strings.Repeat("x", 5000))
	}
	x.commit()
	r := g.r.(*openTable)
	g.require(g.e.store.changePages(func(m *mtr) error {
		root, err := m.Modify(r.space, r.clustered.root)
		if err == nil {
			page.MarkDeleted(root.Data, page.LastInsert(root.Data, true))
		}
		return err
	}))
	table.Columns[0].Check = disk.CheckAutoIncrement
	if next, err := r.storedAutoIncrement(nil); next != 100 || err != nil {
		t.Errorf("the next value is %d (%v), want 100", next, err)
	}
}

func TestHeaderWithoutSpaceID(t *testing.T) {
	g := newRig(t)
	table := g.r.Table()
	g.require(g.e.store.changeCatalog(func(c *catalog) error { c.MaxSpace = 0; return nil }))
	g.require(errors.Join(g.r.Close(), g.e.Close()))
	again, err := reopen(t, g.onDisk(), table)
	g.require(err)
	other := *table
	other.Name, other.Path = "other", "d/other"
	g.require(again.e.Create(&other, nil))
	_, err = tablespace.FileNames(g.onDisk()) // refuses two files with one ID
	g.require(err)
}

func TestTruncateRefusesReadOnlyTable(t *testing.T) {
	for want, cause := range map[error]func(*Engine){
		errBufferedChanges: func(e *Engine) { e.hasIbuf = true },
		errCopied:          func(e *Engine) { e.tables["d/t"].space++ },
	} {
		g := newRig(t)
		g.e.store.stopBackground()
		g.require(g.r.Close())
		cause(g.e)
		if err := g.e.Truncate(g.r.Table()); !errors.Is(err, want) {
			t.Errorf("have %v, want %v", err, want)
		}
	}
}

func TestCreateRefusesBufferedChanges(t *testing.T) {
	g := newRig(t)
	g.e.store.stopBackground()
	g.e.hasIbuf = true
	other := *g.r.Table()
	other.Name, other.Path = "other", "d/other"
	if err := g.e.Create(&other, nil); !errors.Is(err, errBufferedChanges) || g.e.Has(other.Path) {
		t.Errorf("have %v, want %v", err, errBufferedChanges)
	}
}

func TestStrayFileBesideSystemTablespace(t *testing.T) {
	g := newRig(t)
	g.e.store.stopBackground()
	g.e.tables["d/t"].space = 0
	r, err := g.e.Open(g.r.Table())
	if g.require(err); r.(*openTable).space != g.e.system {
		t.Error("the stray file hides the table")
	}
}

func TestIndexesWithoutDictionary(t *testing.T) {
	g := newRig(t)
	known := g.r.(*openTable)
	copied := &openTable{engine: g.e, table: known.table, space: known.space}
	if g.require(copied.open(nil)); known.IsKeyDisabled(1) || copied.IsKeyDisabled(0) || !copied.IsKeyDisabled(1) {
		t.Error("exactly the secondary indexes of the copy must be disabled")
	}
	g.require(g.e.store.changePages(func(m *mtr) error {
		a := tablespace.Allocator{W: m.Writer, Space: known.space}
		return a.DropTree(known.indexes[1].root)
	}))
	altered := *known.table
	altered.Indexes = []disk.Index{altered.Indexes[0], altered.Indexes[2]}
	copied.table = &altered
	if g.require(copied.open(nil)); copied.IsKeyDisabled(1) || copied.indexes[1].root != known.indexes[2].root {
		t.Error("the only secondary index was not found")
	}
}

// A descriptor page covers as many pages as it has bytes.
func TestFreePagesOfCompressedTable(t *testing.T) {
	const flags, covered = tableDynamic | 1<<1, 1024
	g := newRig(t)
	s, err := g.e.createFile("d/small.ibd", flags, firstRootPage+1)
	g.require(err)
	var last uint32
	g.require(g.e.store.changePages(func(m *mtr) error {
		err := m.NewSpace(s, s.Pages(), flags)
		a := tablespace.Allocator{W: m.Writer, Space: s}
		for segment := a.CreateSegment(); err == nil && last < covered; {
			last, err = a.AllocPage(segment)
		}
		return err
	}))
	isLastFree, _ := isFreePage(s, last)
	if isNextFree, isKnown := isFreePage(s, last+1); isLastFree || !isNextFree || !isKnown {
		t.Errorf("page %d must be the last one in use", last)
	}
}

func TestSpaceIDsDoNotWrap(t *testing.T) {
	g := newRig(t)
	g.e.spaceIDAtOpen = 1<<32 - 1
	if s, err := g.e.createFile("d/late.ibd", 0, firstRootPage+1); err == nil {
		t.Errorf("a new table has the space ID %d", s.ID)
	}
}
