package datadir

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
)

// TestCascadeDuringTableReplacement runs a cascade into a table while ALTER TABLE is replacing that table. The table's
// definition and its rows disagree at that moment, so the cascade must wait and then use the new table.
func TestCascadeDuringTableReplacement(t *testing.T) {
	m := diotest.New()
	d, err := open(m, "", Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(d.CreateSchema("s", 8))
	key := disk.ForeignKey{Columns: []string{"b"}, Schema: "s", Table: "parent", References: []string{"a"}, OnDelete: "CASCADE"}
	define := func(name string, columns int, keys ...disk.ForeignKey) *disk.Table {
		t.Helper()
		table := &disk.Table{Schema: "s", Name: name, Engine: "InnoDB", Collation: 8, Indexes: []disk.Index{{Name: "PRIMARY", Unique: true, Parts: []disk.KeyPart{{Column: 0}}}}}
		for _, column := range []string{"a", "b", "c"}[:columns] {
			table.Columns = append(table.Columns, disk.Column{Name: column, Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned, Collation: 8})
		}
		if columns > 1 {
			table.Indexes = append(table.Indexes, disk.Index{Name: "b", Parts: []disk.KeyPart{{Column: 1}}})
		}
		must(frm.Layout(table, nil))
		must(d.Create(table, &disk.Details{ForeignKeys: keys}))
		return table
	}
	number := func(n int) []byte { return disk.FormIndex.AppendInt(nil, int64(n), 4, true) }
	parent, child, copied := define("parent", 1), define("child", 2, key), define("#sql-1_1", 3, key)
	change := func(table *disk.Table, do func(x disk.Transaction, rows disk.OpenTable) error) error {
		rows, err := d.Open(table)
		if err != nil {
			return err
		}
		x, err := d.Begin(disk.TransactionOptions{})
		if err == nil {
			err = errors.Join(do(x, rows), x.Commit())
		}
		return errors.Join(err, rows.Close())
	}
	insert := func(table *disk.Table, values ...int) {
		t.Helper()
		must(change(table, func(x disk.Transaction, rows disk.OpenTable) error {
			var row [][]byte
			for _, n := range values {
				row = append(row, number(n))
			}
			return x.Insert(rows, row)
		}))
	}
	remove := func(table *disk.Table) error {
		return change(table, func(x disk.Transaction, rows disk.OpenTable) error {
			c, err := x.Scan(rows, &disk.Scan{Index: -1}, disk.LockExclusive)
			if err != nil {
				return err
			}
			defer c.Close()
			row, err := c.Next()
			if err != nil || row == nil {
				return errors.Join(err, errors.New("no row"))
			}
			return x.Delete(rows, row.Clone(nil))
		})
	}
	insert(parent, 1)
	insert(parent, 2)
	insert(child, 1, 1)
	insert(child, 2, 2)
	insert(copied, 1, 1, 7)
	insert(copied, 2, 2, 7)
	removed := make(chan error, 1)
	begun := false
	m.Before(func(e diotest.Event) error {
		if e.Call == "rename" && e.Name == copied.Path+".frm" && !begun {
			begun = true
			go func() { removed <- remove(parent) }()
			select {
			case err := <-removed:
				removed <- err
				t.Error("the cascading delete did not wait")
			case <-time.After(100 * time.Millisecond): // only a timeout can show that the delete is waiting
			}
		}
		return nil
	})
	must(d.Replace(child, copied))
	m.Before(nil)
	if !begun {
		t.Fatal("no .frm file was renamed")
	}
	must(<-removed)
	now := *copied
	now.Name, now.Path = child.Name, child.Path
	insert(&now, 3, 2, 9)
	must(d.Close())
	if d, err = open(m, "", Options{Write: true}); err != nil {
		t.Fatal(err)
	}
	rows, err := d.Open(&now)
	must(err)
	for _, index := range []int{0, 1} {
		c, err := rows.Scan(&disk.Scan{Index: index})
		must(err)
		var have []string
		for {
			row, err := c.Next()
			must(err)
			if row == nil {
				break
			}
			have = append(have, fmt.Sprintf("%x", row.Values))
		}
		c.Close()
		if want := fmt.Sprintf("%x", [][][]byte{{number(2), number(2), number(7)}, {number(3), number(2), number(9)}}); fmt.Sprint(have) != want {
			t.Errorf("index %d returns %s, want %s", index, have, want)
		}
	}
	must(errors.Join(rows.Close(), d.Close()))
}
