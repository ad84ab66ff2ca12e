package innodb

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestQueue appends rows to a table and deletes the oldest. The emptied pages must be freed while readers are scanning.
func TestQueue(t *testing.T) {
	const length, count, first = 2000, 5000, 1000 // rows at a time, and in total
	g := newRig(t)
	var readers []disk.Cursor
	for id := range count {
		x := g.begin(disk.RepeatableRead)
		x.insert(first+id, id, fmt.Sprintf("%0100d", id))
		if id >= length {
			x.must(x.change(first+id-length, -1, ""))
		}
		x.commit()
		for index := 0; id == length && index < 3; index++ { // from here on, every row that these readers see is deleted
			c, err := g.begin(disk.RepeatableRead).Scan(g.r, &disk.Scan{Index: index}, disk.LockNone)
			if err != nil {
				t.Fatal(err)
			}
			readers = append(readers, c)
		}
		if id > length && id%5 == 0 && id < 2*length { // the readers advance
			for _, c := range readers {
				if row, err := c.Next(); row == nil || err != nil {
					t.Fatalf("a reader ended early: %v", err)
				}
			}
		}
	}
	for i, c := range readers {
		rows, sum := 0, 0
		for row, err := c.Next(); row != nil || err != nil; row, err = c.Next() {
			if err != nil {
				t.Fatal(err)
			}
			rows, sum = rows+1, sum+int(disk.FormIndex.Int(row.Values[0]))
		}
		const read, all = length/5 - 1, length + 3
		if want := all - read; rows != want {
			t.Errorf("index %d: %d rows remain, want %d", i, rows, want)
		}
		if last := first + length; i < 2 && sum != (last-(all-read)+1+last)*(all-read)/2 {
			t.Errorf("index %d: the remaining rows differ", i)
		}
		c.Close()
	}
	if pages := g.r.(*openTable).space.Pages(); pages > 300 {
		t.Errorf("%d rows take %d pages", length, pages)
	}
}

// TestServerAfterDiscard checks that MySQL accepts and can modify trees from which leaves were freed.
func TestServerAfterDiscard(t *testing.T) {
	mysqld.Home(t, "mysql-5.5.9")
	const count = 6000
	g := newRig(t)
	x := g.begin(disk.RepeatableRead)
	for id := range count {
		x.insert(100+id, id%7*1000+id, fmt.Sprintf("%0100d", id*7919%count))
	}
	x.commit()
	left := 3
	for from := 0; from < count; from += 500 {
		x = g.begin(disk.RepeatableRead)
		for id := from; id < from+500; id++ {
			if id%1500 < 1200 {
				x.must(x.change(100+id, -1, ""))
			} else {
				left++
			}
		}
		x.commit()
	}
	pages := g.r.(*openTable).space.Pages()
	x = g.begin(disk.RepeatableRead)
	for id := range 1000 { // in the freed key ranges
		x.insert(100+id, id, fmt.Sprintf("again %0100d", id))
	}
	x.commit()
	if more := g.r.(*openTable).space.Pages(); more > pages {
		t.Errorf("the file grows from %d to %d pages", pages, more)
	}
	definition, err := frm.Append(nil, g.r.Table())
	dir, folder := mysqld.NewDir(t), g.onDisk()
	if err = errors.Join(err, g.r.Close(), g.e.Close(), unload(folder, dir), os.WriteFile(filepath.Join(dir, "d", "t.frm"), definition, 0o644)); err != nil {
		t.Fatal(err)
	}
	s := mysqld.Start(t, dir, "--innodb-file-per-table")
	defer s.Kill()
	for range 2 {
		if check := s.Query("check table d.t extended"); string(check[len(check)-1][3]) != "OK" {
			t.Errorf("%q", check)
		}
		if rows := s.Query("select count(*) from d.t"); string(rows[0][0]) != fmt.Sprint(left+1000) {
			t.Errorf("%s rows, want %d", rows[0][0], left+1000)
		}
		s.Query("insert into d.t select id + 100000, k, concat('new ', id) from d.t")
		s.Query("delete from d.t where id > 100000")
	}
	if s.Wrong() {
		t.Errorf("the server's log contains\n%s", s.Log())
	}
}

// A seek may end in the leaf before the range. The lower bound must still apply if a leaf is freed before the first read.
func TestLowerBoundSurvivesFreedLeaf(t *testing.T) {
	const first, end, step = 100, 1000, 3
	g := newRig(t)
	x := g.begin(disk.ReadCommitted)
	for id := first; id <= end; id += step {
		x.insert(id, id, paddedValue(id))
	}
	x.commit()
	reader := g.begin(disk.ReadCommitted)
	open := func(id int, isOpen bool, lock disk.LockMode) disk.Cursor {
		c, err := reader.Scan(g.r, &disk.Scan{Index: 0, Low: [][]byte{integer(id)}, LowOpen: isOpen}, lock)
		reader.must(err)
		return c
	}
	for id := first; id < end; id += step {
		byFirstRow := map[int]disk.Cursor{id: open(id, false, disk.LockShared), id + step: open(id, true, disk.LockNone)}
		x = g.begin(disk.ReadCommitted)
		x.insert(id-2, 0, paddedValue(id-2))
		x.insert(id-1, 0, paddedValue(id-1))
		x.commit()
		g.r.(*openTable).space.FreedLeaves.Add(1)
		for want, c := range byFirstRow {
			row, err := c.Next()
			reader.must(err)
			if have := int(disk.FormIndex.Int(row.Values[0])); have != want {
				t.Errorf("a scan from %d begins at %d, want %d", id, have, want)
			}
			c.Close()
		}
	}
	reader.commit()
}

// newDeepRig returns a rig with an empty table whose index u has long keys, so that a few hundred rows give it three levels.
func newDeepRig(t *testing.T, format disk.RowFormat) *rig {
	g := newRig(t)
	g.e.store.stopBackground()
	table := *g.r.Table()
	table.Name, table.Path, table.RowFormat, table.Columns = "deep", "d/deep", format, slices.Clone(table.Columns)
	table.Columns[2].Length = 700
	table.Indexes = append(table.Indexes[:2:2], disk.Index{Name: "u", Unique: true, Parts: []disk.KeyPart{{Column: 2}}})
	err := errors.Join(g.r.Close(), frm.Layout(&table, nil), writeDefinition(g.onDisk(), &table), g.e.Create(&table, &disk.Details{MayCompress: true}))
	if err == nil {
		g.r, err = g.e.Open(&table)
	}
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// deepValue returns 700 bytes that sort by id and compress poorly.
func deepValue(id int) string {
	noise := make([]byte, 347)
	rand.NewChaCha8([32]byte{byte(id), byte(id >> 8)}).Read(noise)
	return fmt.Sprintf("%06d%x", id, noise)
}

// expectRows reads the rows with the given IDs from a cursor.
func expectRows(t *testing.T, c disk.Cursor, ids ...int) {
	t.Helper()
	for _, id := range ids {
		row, err := c.Next()
		if err != nil || row == nil || string(row.Values[2]) != deepValue(id) {
			t.Fatalf("got %.8q (%v), want row %d", cmp.Or(row, &disk.Row{}).Values, err, id)
		}
	}
}

// TestThinnedTreesShrink fills a table and deletes most rows in several orders, while snapshots are being read.
func TestThinnedTreesShrink(t *testing.T) {
	testenv.Slow(t)
	for _, format := range []disk.RowFormat{disk.RowFormatCompact, disk.RowFormatRedundant, disk.RowFormatCompressed} {
		t.Run(fmt.Sprint(format), func(t *testing.T) {
			g, random := newDeepRig(t, format), rand.New(rand.NewPCG(testenv.Seed(t), 2))
			count, table := testenv.Scale(700, 4000), g.r.(*openTable)
			ordered := func(round int) []int {
				ids := random.Perm(count)
				if round%3 < 2 {
					slices.Sort(ids)
				}
				if round%3 == 1 {
					slices.Reverse(ids)
				}
				return ids
			}
			exists := map[int]bool{}
			for round := range testenv.Scale(3, 12) {
				x := g.begin(disk.RepeatableRead)
				for _, id := range ordered(random.IntN(3)) {
					if !exists[id] {
						x.insert(id, id, deepValue(id))
					}
				}
				x.commit()
				full, reader := table.Bytes()+table.IndexBytes(), g.begin(disk.RepeatableRead)
				c, err := reader.Scan(g.r, &disk.Scan{Index: random.IntN(3)}, disk.LockNone)
				x.must(err)
				x = g.begin(disk.RepeatableRead)
				for i, id := range ordered(round) {
					if exists[id] = id%[]int{count, 13}[round/2%2] == 7; !exists[id] {
						x.must(x.change(id, -1, ""))
					}
					if expectRows(t, c, i); random.IntN(40) == 0 {
						x.commit()
						x = g.begin(disk.RepeatableRead)
					}
				}
				c.Close()
				x.must(errors.Join(x.Commit(), reader.Commit(), g.e.store.purgeAll(), checkFiles(g.e, table.table)))
				if left := table.Bytes() + table.IndexBytes(); left > full/4 {
					t.Errorf("round %d: %d of %d bytes remain", round, left, full)
				}
				c, err = table.Scan(&disk.Scan{Index: 2})
				x.must(err)
				expectRows(t, c, slices.DeleteFunc(ordered(0), func(id int) bool { return !exists[id] })...)
				if c.Close(); testenv.Long() {
					g.recoverInMySQL()
				}
			}
		})
	}
}

// A table that is thinned again and again puts its new rows into the pages that merges have freed.
func TestFreedPagesAreReused(t *testing.T) {
	const rows, rounds, keptOneIn = 1500, 5, 50
	g := newDeepRig(t, disk.RowFormatCompact)
	space, first := g.r.(*openTable).space, uint32(0)
	for round := range rounds {
		x := g.begin(disk.RepeatableRead)
		for id := round * rows; id < (round+1)*rows; id++ {
			x.insert(id, id, deepValue(id))
		}
		if x.commit(); round == 0 {
			first = space.Pages()
		}
		x = g.begin(disk.RepeatableRead)
		for id := round * rows; id < (round+1)*rows; id++ {
			if id%keptOneIn != 0 {
				x.must(x.change(id, -1, ""))
			}
		}
		x.must(errors.Join(x.Commit(), g.e.store.purgeAll()))
	}
	if space.Pages() > first*3/2 {
		t.Errorf("the file has grown from %d to %d pages", first, space.Pages())
	}
}

// recoverInMySQL lets MySQL recover a crashed copy of a deep rig, and check and change its table.
func (g *rig) recoverInMySQL() {
	dir := mysqld.NewDir(g.t)
	if err := errors.Join(g.e.store.log.Sync(), unload(g.onDisk().Crash(diotest.Tears(1)[0]), dir)); err != nil {
		g.t.Fatal(err)
	}
	s := mysqld.Start(g.t, dir, "--innodb-file-per-table", "--innodb-file-format=Barracuda")
	defer s.Kill()
	for _, change := range []string{"do 0", "insert into d.deep select -id, k, concat(left(v, 699), 'x') from d.deep", "delete from d.deep where id > 0"} {
		s.Query(change)
		if check := s.Query("check table d.deep extended"); string(check[len(check)-1][3]) != "OK" {
			g.t.Fatalf("after %s: %q\n%s", change, check, s.Log())
		}
	}
}

// A scan outside a transaction must not miss the records that the purge moves.
func TestScanWithoutTransactionDuringPurge(t *testing.T) {
	const count, step = 300, 10
	g := newDeepRig(t, disk.RowFormatCompact)
	g.e.store.SpillBytes = 3000
	x := g.begin(disk.RepeatableRead)
	for id := range count {
		x.insert(id, id, deepValue(id))
	}
	for id := range count {
		if id%step != 0 {
			x.must(x.change(id, -1, ""))
		}
	}
	x.commit()
	c, err := g.r.Scan(&disk.Scan{Index: 0})
	x.must(err)
	defer c.Close()
	before := g.r.Bytes()
	if x.must(g.e.store.purgeAll()); g.r.Bytes() > before/4 {
		t.Errorf("the purge leaves %d of %d bytes", g.r.Bytes(), before)
	}
	x = g.begin(disk.RepeatableRead)
	for id := range count { // reuse the freed pages
		x.insert(count+id, id, deepValue(count+id))
	}
	x.commit()
	for id := 0; id < count; id += step {
		expectRows(t, c, id)
	}
}

// TestDictionaryShrinks creates tables and drops the oldest, as sessions do with temporary tables. Table IDs only
// grow, so the dictionary's emptied pages never get records again, and must be freed.
func TestDictionaryShrinks(t *testing.T) {
	const atOnce, count, columns = 6, 60, 150
	g := newRig(t)
	wide := *g.r.Table()
	wide.Columns = slices.Clone(wide.Columns)
	for i := len(wide.Columns); i < columns; i++ {
		wide.Columns = append(wide.Columns, wide.Columns[1])
		wide.Columns[i].Name = fmt.Sprintf("c%059d", i)
	}
	g.require(frm.Layout(&wide, nil))
	table := func(n int) *disk.Table {
		t := wide
		t.Name, t.Path = fmt.Sprint("w", n), fmt.Sprint("d/w", n)
		return &t
	}
	for n := range count + atOnce {
		if n < count {
			key := disk.ForeignKey{Name: fmt.Sprint("key", n), Columns: []string{"k"}, Schema: "d", Table: "t", References: []string{"id"}}
			g.require(g.e.Create(table(n), &disk.Details{ForeignKeys: []disk.ForeignKey{key}}))
		}
		if n >= atOnce {
			g.require(g.e.Drop(table(n - atOnce)))
		}
		tables, err := readDictionary(g.e.system)
		if g.require(err); len(tables) != len(g.e.tables) || n < count && len(tables[table(n).Path].columns) != columns {
			t.Fatalf("after table %d, the dictionary has lost records", n)
		}
	}
	head, err := g.e.system.Get(dictionaryPage)
	g.require(err)
	c := systemCursor(g.e.system, systemColumns, page.ParseDictionary(head.Data).Columns)
	head.Release()
	defer c.Close()
	g.require(c.begin())
	for row, err := c.Next(); row != nil || err != nil; row, err = c.Next() {
		g.require(err)
	}
	if c.pages > 2 {
		t.Errorf("SYS_COLUMNS has %d leaves", c.pages)
	}
	if len(g.e.foreignKeyOrder) > 0 {
		t.Errorf("the engine remembers %d dropped foreign keys", len(g.e.foreignKeyOrder))
	}
	g.e.NewChecker(func(int64) {}).CheckSystem(g.require)
}
