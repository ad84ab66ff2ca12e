package innodb

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A world is the expected content of a directory: rows by table and key, and whether the DDL table exists.
type world map[string]string

// shapes returns the three tables of a workload. The items table has every kind of index and long values. The tags
// table has no primary key, and its rows are deleted with their item. The third table is created, truncated and
// dropped.
func shapes(t testing.TB) (tables []*disk.Table) {
	number := disk.Column{Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned, Collation: 8}
	text := disk.Column{Name: "v", Type: disk.TypeVarChar, Length: 90, Flags: disk.FlagNullable, Collation: 8}
	named := func(c disk.Column, name string) disk.Column { c.Name = name; return c }
	items := []disk.Column{named(number, "id"), named(number, "k"), text, {Name: "t", Type: disk.TypeBlob, Flags: disk.FlagNullable, Collation: 8}}
	keys := []disk.Index{{Name: "PRIMARY", Unique: true, Parts: []disk.KeyPart{{Column: 0}}}, {Name: "k", Parts: []disk.KeyPart{{Column: 1}}}, {Name: "u", Unique: true, Parts: []disk.KeyPart{{Column: 2}}}}
	for _, shape := range []disk.Table{
		{Name: "items", Columns: items, Indexes: keys},
		{Name: "tags", Columns: []disk.Column{named(number, "id"), named(number, "item"), text}, Indexes: []disk.Index{{Name: "item", Parts: []disk.KeyPart{{Column: 1}}}}},
		{Name: "temp", Columns: items, Indexes: keys, RowFormat: disk.RowFormatRedundant},
	} {
		shape.Schema, shape.Path, shape.Engine, shape.Collation, shape.Version = "d", "d/"+shape.Name, "InnoDB", 8, 50509
		shape.Columns, shape.Indexes = slices.Clone(shape.Columns), slices.Clone(shape.Indexes)
		if err := frm.Layout(&shape, nil); err != nil {
			t.Fatal(err)
		}
		tables = append(tables, &shape)
	}
	return tables
}

// A workload changes an in-memory directory and tracks its expected content.
type workload struct {
	t           testing.TB
	r           *rand.Rand
	disk        *diotest.FS
	tables      []*disk.Table
	e           *Engine
	open        map[string]disk.OpenTable
	after, next world        // the acknowledged state, and the state after the change in progress
	later       bool         // commits do not wait for the disk
	past        []world      // acknowledged states that may not be durable
	reader      *Transaction // has an old snapshot, so that commits write undo records
	serial      int
	defines     bool // the change in progress is DDL
}

// newWorkload creates a directory with two tables.
func newWorkload(t testing.TB, seed uint64) *workload {
	t.Helper()
	w := &workload{t: t, r: rand.New(rand.NewPCG(seed, 1)), disk: diotest.New(), tables: shapes(t), open: map[string]disk.OpenTable{}, after: world{}, next: world{}}
	err := errors.Join(Bootstrap(w.disk, LogSize{}), w.disk.MakeFolder("d"))
	for _, table := range w.tables {
		err = errors.Join(err, writeDefinition(w.disk, table))
	}
	if err = errors.Join(err, w.start()); err != nil {
		t.Fatal(err)
	}
	tag := disk.ForeignKey{Columns: []string{"item"}, Schema: "d", Table: "items", References: []string{"id"}, OnDelete: "CASCADE"}
	if err = errors.Join(w.e.Create(w.tables[0], nil), w.e.Create(w.tables[1], &disk.Details{ForeignKeys: []disk.ForeignKey{tag}})); err != nil {
		t.Fatal(err)
	}
	return w
}

// writeDefinition durably writes a table's .frm file.
func writeDefinition(folder dio.FS, table *disk.Table) error {
	stored := *table
	stored.Version = 50509
	definition, err := frm.Append(nil, &stored)
	f, missing := folder.Open(table.Path+".frm", dio.Create)
	if err != nil || missing != nil {
		return errors.Join(err, missing)
	}
	_, err = f.WriteAt(definition, 0)
	return errors.Join(err, f.Sync(), f.Close(), folder.SyncFolder("d"), folder.SyncFolder("."))
}

func (w *workload) start() (err error) {
	if w.e, err = Open(w.disk, buffer.New(0), Options{Write: true}); err == nil {
		s := w.e.store
		s.stopBackground()
		s.groupMax = 100000                       // a slice has few pages
		s.diffPagesMax = 7                        // some commits change too many pages
		s.SpillBytes, s.HistoryBytes = 3000, 4000 // a few rows
		w.reader = nil
	}
	return err
}

func (s *store) purgeAll() error { return s.purge(func() bool { return false }) }

// rows opens a table, which stays open until a definition changes.
func (w *workload) rows(at int) (disk.OpenTable, error) {
	table := w.tables[at]
	if w.open[table.Name] != nil {
		return w.open[table.Name], nil
	}
	rows, err := w.e.Open(table)
	if err == nil {
		w.open[table.Name] = rows
	}
	return rows, err
}

func (w *workload) closeTables() (err error) {
	for name, rows := range w.open {
		err = errors.Join(err, rows.Close())
		delete(w.open, name)
	}
	return err
}

// run executes a number of steps, and stops at a disk error.
func (w *workload) run(steps int) (err error) {
	for i := 0; i < steps && err == nil; i++ {
		switch n := w.r.IntN(26); {
		case n == 0:
			err = w.define()
		case n == 1 && w.reader != nil:
			err, w.reader = w.reader.Rollback(), nil
		case n < 3 && w.reader == nil:
			w.reader, err = w.e.Begin(disk.TransactionOptions{Isolation: disk.RepeatableRead, Snapshot: true})
		case n < 5:
			err = w.e.store.purgeAll()
		case n < 7:
			err = w.flushSome()
		case n < 9:
			w.e.store.writing.Lock()
			err = w.e.store.checkpoint()
			w.e.store.writing.Unlock()
			if err == nil {
				w.past = nil
			}
		default:
			err = w.transact()
		}
	}
	return err
}

// flushSome writes the older half of the dirty pages, with a fuzzy checkpoint.
func (w *workload) flushSome() error {
	c := &w.e.store.cleaner
	if len(c.taken) == 0 {
		c.take(len(c.queue) / 2)
	}
	_, err := w.e.store.flushOldest()
	return err
}

const tempThere = "temp"

// define creates, truncates or drops the last table.
func (w *workload) define() error {
	w.defines, w.next = true, maps.Clone(w.after)
	maps.DeleteFunc(w.next, func(key, _ string) bool { return strings.HasPrefix(key, tempThere) })
	err := w.closeTables()
	_, there := w.after[tempThere]
	switch {
	case err != nil:
	case !there:
		w.next[tempThere] = ""
		err = w.e.Create(w.tables[2], nil)
	case w.r.IntN(2) == 0:
		w.next[tempThere] = ""
		err = w.e.Truncate(w.tables[2])
	default:
		err = w.e.Drop(w.tables[2])
	}
	if err == nil {
		w.after, w.past = w.next, nil
	}
	return err
}

// The method `may` reports whether a state is valid after a crash.
func (w *workload) may(have world) bool {
	return slices.ContainsFunc(append(w.past, w.after, w.next), func(world world) bool { return maps.Equal(have, world) })
}

// transact changes some rows, sometimes rolls back to a savepoint, and then commits or rolls back.
func (w *workload) transact() error {
	w.defines, w.next = false, maps.Clone(w.after)
	tx, err := w.e.Begin(disk.TransactionOptions{DelayedSync: w.later})
	if err != nil {
		return err
	}
	defer tx.Rollback()
	for range 1 + w.r.IntN(9) {
		at, before := tx.Savepoint(), maps.Clone(w.next)
		if err = w.change(tx); err != nil {
			return err
		}
		if w.r.IntN(8) == 0 {
			if err = tx.Undo(at); err != nil {
				return err
			}
			w.next = before
		}
	}
	if w.r.IntN(6) == 0 {
		w.next = w.after
		return tx.Rollback()
	}
	if err = tx.Commit(); err == nil {
		if w.later {
			w.past = append(w.past, w.after)
		}
		w.after = w.next
	}
	return err
}

func (w *workload) change(tx *Transaction) error {
	at := 0
	if _, there := w.next[tempThere]; there && w.r.IntN(3) == 0 {
		at = 2
	} else if w.r.IntN(4) == 0 {
		return w.tag(tx)
	}
	rows, err := w.rows(at)
	if err != nil {
		return err
	}
	w.serial++
	id, name := w.r.IntN(120), w.tables[at].Name
	values := [][]byte{integer(id), integer(w.r.IntN(9)), fmt.Appendf(nil, "%d %s", w.serial, strings.Repeat("v", w.r.IntN(60))), nil}
	if w.r.IntN(3) == 0 {
		values[3] = bytes.Repeat([]byte{'a' + byte(id%26)}, w.r.IntN(9)*w.r.IntN(4000))
	}
	key := fmt.Sprint(name, " ", id)
	if _, there := w.next[key]; !there {
		w.next[key] = textOf(values)
		return tx.Insert(rows, values)
	}
	row, err := only(tx, rows, 0, id, nil)
	if err != nil {
		return err
	}
	if w.r.IntN(3) > 0 {
		w.next[key] = textOf(values)
		return tx.Update(rows, row, values)
	}
	delete(w.next, key)
	if at == 0 { // the item's tags are deleted too
		maps.DeleteFunc(w.next, func(key, text string) bool {
			return strings.HasPrefix(key, "tags ") && strings.HasPrefix(text, fmt.Sprint(id, " "))
		})
	}
	return tx.Delete(rows, row)
}

// tag adds a tag to an item, or removes one.
func (w *workload) tag(tx *Transaction) error {
	rows, err := w.rows(1)
	if err != nil {
		return err
	}
	w.serial++
	var items, tags []string
	for key := range w.next {
		if strings.HasPrefix(key, "items ") {
			items = append(items, key)
		} else if strings.HasPrefix(key, "tags ") {
			tags = append(tags, key)
		}
	}
	slices.Sort(items)
	slices.Sort(tags)
	id, item := 0, 0
	switch {
	case len(tags) > 0 && w.r.IntN(3) == 0:
		key := tags[w.r.IntN(len(tags))]
		fmt.Sscanf(key, "tags %d", &id)
		fmt.Sscan(w.next[key], &item)
		delete(w.next, key)
		row, err := only(tx, rows, 0, item, integer(id))
		if err == nil {
			err = tx.Delete(rows, row)
		}
		return err
	case len(items) > 0:
		fmt.Sscanf(items[w.r.IntN(len(items))], "items %d", &item)
		values := [][]byte{integer(w.serial), integer(item), []byte("tag")}
		w.next[fmt.Sprint("tags ", w.serial)] = textOf(values)
		return tx.Insert(rows, values)
	}
	return nil
}

// The function `only` finds and locks the row with a given key in an index. If `first` is not nil, the row's first
// column must match it.
func only(tx *Transaction, rows disk.OpenTable, index, number int, first []byte) (*disk.Row, error) {
	key := [][]byte{integer(number)}
	c, err := tx.Scan(rows, &disk.Scan{Index: index, Low: key, High: key}, disk.LockExclusive)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for {
		row, err := c.Next()
		if err != nil || row == nil {
			return nil, errors.Join(err, disk.ErrNoRow)
		}
		if first == nil || bytes.Equal(row.Values[0], first) {
			values := make([][]byte, len(row.Values))
			for i, v := range row.Values { // the values point into a page, which commits can change once the cursor is closed
				values[i] = bytes.Clone(v)
			}
			return &disk.Row{Form: row.Form, Values: values, ID: bytes.Clone(row.ID)}, nil
		}
	}
}

// textOf formats a row for a world, without its first column.
func textOf(values [][]byte) string {
	text := fmt.Sprint(disk.FormIndex.Int(values[1]), " ")
	for _, v := range values[2:] {
		if v == nil {
			text += "- "
			continue
		}
		text += fmt.Sprintf("%d%.12s%s ", len(v), v, v[max(0, len(v)-2):])
	}
	return text
}

// The function `found` returns a directory's content, read through each index of each table.
func found(folder dio.FS, tables []*disk.Table) (have world, err error) {
	e, err := Open(folder, buffer.New(0), Options{Write: true})
	if err != nil {
		return nil, err
	}
	if have, err = seen(e, tables); err != nil {
		return nil, err
	}
	return have, errors.Join(checkFiles(e, tables...), e.Close())
}

// checkFiles verifies the trees and free lists of the tables that exist, and of the system tablespace.
func checkFiles(e *Engine, tables ...*disk.Table) (err error) {
	damaged := func(found error) { err = errors.Join(err, found) }
	checker := e.NewChecker(func(int64) {})
	for _, table := range tables {
		if e.Has(table.Path) {
			_, failed := checker.CheckTable(table, damaged)
			damaged(failed)
		}
	}
	checker.CheckSystem(damaged)
	return err
}

// The function `seen` returns an engine's content.
func seen(e *Engine, tables []*disk.Table) (have world, err error) {
	have = world{}
	for _, table := range tables {
		if !e.Has(table.Path) {
			continue
		}
		if table.Name == tempThere {
			have[tempThere] = ""
		}
		if err = seenIn(e, table, have); err != nil {
			return nil, fmt.Errorf("%s: %w", table, err)
		}
	}
	return have, nil
}

func seenIn(e *Engine, table *disk.Table, have world) error {
	rows, err := e.Open(table)
	if err != nil {
		return err
	}
	defer rows.Close()
	for index := -1; index < len(table.Indexes); index++ {
		c, err := rows.Scan(&disk.Scan{Index: index})
		if err != nil {
			return err
		}
		here := world{}
		row, err := c.Next()
		for ; row != nil; row, err = c.Next() {
			here[fmt.Sprint(table.Name, " ", disk.FormIndex.Int(row.Values[0]))] = textOf(row.Values)
		}
		c.Close()
		if err != nil {
			return err
		}
		if index < 0 {
			maps.Copy(have, here)
		}
		for key, text := range here {
			if have[key] != text {
				return fmt.Errorf("%s: key %d returns %s, but the clustered index returns %s", key, index, text, have[key])
			}
		}
		for key := range have {
			if _, there := here[key]; !there && strings.HasPrefix(key, table.Name+" ") {
				return fmt.Errorf("%s is not in key %d", key, index)
			}
		}
	}
	return nil
}

// The function `differ` returns some keys at which two worlds differ.
func differ(want, have world) (keys []string) {
	for key, text := range want {
		if other, there := have[key]; !there || other != text {
			keys = append(keys, fmt.Sprintf("%s: %q, want %q", key, other, text))
		}
	}
	for key := range have {
		if _, there := want[key]; !there {
			keys = append(keys, key+" is unexpected")
		}
	}
	slices.Sort(keys)
	return keys[:min(len(keys), 5)]
}

// TestWorkloads checks a directory's content after a workload without crashes.
func TestWorkloads(t *testing.T) {
	for seed := range uint64(testenv.Scale(6, 40)) {
		w := newWorkload(t, seed)
		err := w.finish(workSteps)
		have := world{}
		if err == nil {
			have, err = found(w.disk, w.tables)
		}
		if err != nil || !maps.Equal(have, w.after) {
			t.Errorf("seed %d: %v; %v", seed, err, differ(w.after, have))
		}
	}
}
