package innodb

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/personality"
)

var textOptions = Options{Write: true, Personality: personality.MySQL84}

// newTextRig returns a rig with an empty table t (id INT AUTO_INCREMENT, k INT, v VARCHAR(100), KEY (id), FULLTEXT (v)).
func newTextRig(t *testing.T, primary bool, d *disk.Details) *rig {
	g := newRigWith(t, buffer.New(0), textOptions)
	g.e.store.stopBackground()
	table := &disk.Table{Schema: "d", Name: "text", Path: "d/text", Engine: "InnoDB", Collation: 8, Columns: slices.Clone(g.r.Table().Columns),
		Indexes: []disk.Index{{Name: "id", Unique: primary, Parts: []disk.KeyPart{{Column: 0}}}, {Name: "v", Flags: disk.IndexFulltext, Parts: []disk.KeyPart{{Column: 2}}}}}
	table.Columns[0].Check = disk.CheckAutoIncrement
	g.require(errors.Join(g.r.Close(), frm.Layout(table, nil), g.e.Create(table, d)))
	var err error
	g.r, err = g.e.Open(table)
	g.require(err)
	g.writeDefinition()
	return g
}

func openTextRig(t *testing.T, folder *diotest.FS, table *disk.Table) *rig {
	g := &rig{t: t}
	var err error
	g.e, err = Open(folder, buffer.New(0), textOptions)
	g.require(err)
	g.e.store.stopBackground()
	g.r, err = g.e.Open(table)
	g.require(err)
	return g
}

var vocabulary = strings.Fields("ant ANT bee Bee cat dog eel fox gnu hen")

// rowsOf returns copies of the rows of a scan.
func (p *player) rowsOf(s *disk.Scan, lock disk.LockMode) (rows []*disk.Row) {
	c, err := p.Scan(p.g.r, s, lock)
	p.must(err)
	defer c.Close()
	for {
		row, err := c.Next()
		if p.must(err); row == nil {
			return rows
		}
		rows = append(rows, row.Clone(nil))
	}
}

// compareSearches compares the index with a table scan, and returns the number of rows. Unless `exact` is set, the
// index may also find rows that had the word in the snapshot.
func (p *player) compareSearches(exact bool) int {
	p.g.t.Helper()
	all := p.rowsOf(&disk.Scan{Index: -1}, disk.LockNone)
	for _, word := range vocabulary {
		lacksWord := func(r *disk.Row) bool {
			return !strings.Contains(strings.ToLower(string(r.Values[2])), strings.ToLower(word))
		}
		want := slices.DeleteFunc(slices.Clone(all), lacksWord)
		have := p.rowsOf(&disk.Scan{Index: -1, Search: &disk.WordSearch{Index: 1, Words: []disk.Word{{Text: []byte(word)}}}}, disk.LockNone)
		if !exact {
			have = slices.DeleteFunc(have, lacksWord)
		}
		if !slices.EqualFunc(have, want, func(a, b *disk.Row) bool { return slices.EqualFunc(a.Values, b.Values, equalValues) }) {
			p.g.t.Fatalf("%s: the index finds %d rows, and a scan finds %d", word, len(have), len(want))
		}
	}
	return len(all)
}

// checkText checks a table that has no open transactions.
func (g *rig) checkText() {
	g.t.Helper()
	x := g.begin(disk.RepeatableRead)
	rows := x.compareSearches(true)
	g.require(errors.Join(x.Rollback(), g.e.store.purge(func() bool { return false })))
	if counted, _, err := g.r.(disk.WordIndexer).CountWords(&disk.WordSearch{Index: 1}, nil); int(counted) != rows || err != nil {
		g.t.Fatalf("the index counts %d rows (%v), want %d", counted, err, rows)
	}
	_, err := g.e.NewChecker(func(int64) {}).CheckTable(g.r.Table(), g.require)
	g.require(err)
}

// changeText makes a random change.
func (p *player) changeText(random *rand.Rand) {
	const ids = 40
	key, text := [][]byte{integer(random.IntN(ids))}, []byte(nil)
	for range random.IntN(5) {
		text = fmt.Append(text, vocabulary[random.IntN(len(vocabulary))], " ")
	}
	var err error
	switch rows, action := p.rowsOf(&disk.Scan{Low: key, High: key}, disk.LockExclusive), random.IntN(4); {
	case rows == nil:
		err = p.Insert(p.g.r, [][]byte{key[0], key[0], text})
	case action == 0:
		err = p.Delete(p.g.r, rows[0])
	case action == 1:
		err = p.Update(p.g.r, rows[0], [][]byte{integer(random.IntN(ids)), key[0], rows[0].Values[2]})
	default:
		err = p.Update(p.g.r, rows[0], [][]byte{key[0], key[0], text})
	}
	if !errors.Is(err, disk.ErrDuplicate) {
		p.must(err)
	}
}

// TestWordIndexFollowsRows checks the index in the writer, in an old snapshot, and after power failures, with changes in
// memory, spilled changes and shared undo logs.
func TestWordIndexFollowsRows(t *testing.T) {
	for seed := range uint64(4) {
		g, random, tears := newTextRig(t, seed%2 == 0, nil), rand.New(rand.NewPCG(seed, 1)), diotest.Tears(seed)
		if g.e.store.SpillBytes = 16 << 10; seed >= 2 {
			g.e.store.HistoryBytes = 4 << 10
		}
		old := g.begin(disk.RepeatableRead)
		for round := range 40 {
			x := g.begin(disk.RepeatableRead)
			savepoint := x.Savepoint()
			for range random.IntN(40) {
				switch x.changeText(random); random.IntN(15) {
				case 0, 1:
					savepoint = x.Savepoint()
				case 2:
					x.must(x.Undo(savepoint))
				}
			}
			x.compareSearches(true)
			if old.compareSearches(true); round%8 == 7 {
				g.require(g.e.store.log.Sync())
				x.must(x.spill())
				openTextRig(t, g.onDisk().Crash(tears[random.IntN(len(tears))]), g.r.Table()).checkText()
			}
			if random.IntN(4) > 0 {
				x.commit()
			}
			if x.must(x.Rollback()); round%5 == 4 {
				for range 10 { // these rows become visible with words that the snapshot lacks
					old.changeText(random)
				}
				old.compareSearches(false)
				old.commit()
				g.checkText()
				old = g.begin(disk.RepeatableRead)
			}
		}
	}
}

func TestCheckFindsWrongWords(t *testing.T) {
	for word, exists := range map[string]bool{"fox": false, "hen": true} {
		g := newTextRig(t, true, nil)
		x := g.begin(disk.RepeatableRead)
		x.insert(1, 1, "red fox")
		w, err := g.r.(*openTable).sharedWordIndex(1)
		x.must(err)
		x.must(x.setEntry(w.state(), []byte(word), appendRowID(nil, [][]byte{integer(1)}), exists))
		x.commit()
		if err = g.r.(disk.WordIndexer).CheckWords(); !errors.Is(err, ErrCorruptIndex) {
			t.Errorf("%s: got %v", word, err)
		}
	}
}
