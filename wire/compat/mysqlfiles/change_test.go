package mysqlfiles

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A model is the expected content of a table: texts by their id.
type model map[int]string

// TestChanges inserts, updates and deletes rows at random with panda, and rolls some changes back. MySQL then does the
// same. Each continues with the files that the other wrote, and all rows must be correct after every turn.
func TestChanges(t *testing.T) {
	dir := mysqld.NewDir(t)
	options := []string{"--innodb-file-per-table", "--innodb-fast-shutdown=0"}
	s := mysqld.Start(t, dir, options...)
	s.Must("create database w; use w; create table t (id int primary key, k int, v varchar(90) character set utf8, unique u (v), key k (k)) engine=innodb")
	s.Stop()
	r := rand.New(rand.NewPCG(testenv.Seed(t), 9))
	want := model{}
	for hop := range 3 {
		changeRows(t, dir, r, want, hop%2 == 0)
		changeRows(t, dir, r, want, hop != 1) // after a crash, either panda or MySQL does the recovery
		s = mysqld.Start(t, dir, options...)
		s.Must("set names utf8")
		checkModel(t, s, want)
		s.Must("update w.t set k = id %% 50; delete from w.t where id %% 10 = %d; insert ignore into w.t select id + 5000, 1, concat(v, '%d') from w.t limit 100", hop, hop)
		clear(want)
		for _, row := range s.Query("select id, v from w.t") {
			id := 0
			fmt.Sscan(string(row[0]), &id)
			want[id] = string(row[1])
		}
		s.Stop()
	}
}

func checkModel(t *testing.T, s *mysqld.Server, want model) {
	t.Helper()
	check := s.Query("check table w.t extended")
	if last := check[len(check)-1]; string(last[3]) != "OK" {
		t.Fatalf("%q\n%s", check, s.Log())
	}
	for _, index := range []string{"primary", "u", "k"} {
		have := model{}
		for _, row := range s.Query("select id, v, k from w.t force index (" + index + ") where id > -1 and v > '' and k > -1") {
			id := 0
			fmt.Sscan(string(row[0]), &id)
			have[id] = string(row[1])
		}
		if !maps.Equal(have, want) {
			t.Errorf("by %s: %d rows, want %d, or they differ", index, len(have), len(want))
		}
	}
	if log := s.Log(); strings.Contains(log, "InnoDB: Error") || strings.Contains(log, "orrupt") {
		t.Errorf("the server's log has\n%s", log)
	}
}

// changeRows changes the table and its model.
func changeRows(t *testing.T, dir string, r *rand.Rand, want model, clean bool) {
	t.Helper()
	d, err := datadir.Open(dir, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	name, err := d.Find("w", "t")
	if err != nil {
		t.Fatal(err)
	}
	table, err := d.Definition(name)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := d.Open(table)
	if err != nil {
		t.Fatal(err)
	}
	for range 150 {
		tx, err := d.Begin(disk.TransactionOptions{})
		if err != nil {
			t.Fatal(err)
		}
		changed := maps.Clone(want)
		for range r.IntN(20) {
			changeRow(t, tx, rows, r, changed)
		}
		if r.IntN(4) == 0 {
			tx.Rollback()
			continue
		}
		if err := tx.Commit(); err != nil {
			t.Fatal(err)
		}
		clear(want)
		maps.Copy(want, changed)
	}
	readIndex(t, rows, 1, len(want))
	if !clean {
		defer keepFiles(t, dir)()
	}
	if err := errors.Join(rows.Close(), d.Close()); err != nil {
		t.Fatal(err)
	}
}

// changeRow makes one change. The model holds the row's previous values.
func changeRow(t *testing.T, tx disk.Transaction, rows disk.OpenTable, r *rand.Rand, want model) {
	t.Helper()
	values := func(id int, v string) [][]byte {
		return [][]byte{disk.FormIndex.AppendInt(nil, int64(id), 4, true), disk.FormIndex.AppendInt(nil, int64(id%50), 4, true), []byte(v)}
	}
	id := r.IntN(3000)
	text := fmt.Sprintf("żółw %d %s", r.IntN(4000), strings.Repeat("x", r.IntN(60)))
	text = strings.TrimRight(text, " ")
	taken := slices.Contains(slices.Collect(maps.Values(want)), text)
	old, there := want[id]
	var err error
	switch {
	case there && r.IntN(3) == 0:
		delete(want, id)
		err = tx.Delete(rows, locked(t, tx, rows, id))
	case there && !taken:
		want[id] = text
		err = tx.Update(rows, locked(t, tx, rows, id), values(id, text))
	case there && taken && r.IntN(2) == 0 && text != old:
		if err = tx.Update(rows, locked(t, tx, rows, id), values(id, text)); errors.Is(err, disk.ErrDuplicate) {
			err = nil
			break
		}
		err = errors.Join(err, errNotRefused)
	case there || taken:
		if err = tx.Insert(rows, values(id, text)); errors.Is(err, disk.ErrDuplicate) {
			err = nil
			break
		}
		err = fmt.Errorf("a second row %d with %q: %w", id, text, errors.Join(err, errNotRefused))
	default:
		want[id] = text
		err = tx.Insert(rows, values(id, text))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// The function `locked` reads and locks a row, so that it can be changed.
func locked(t *testing.T, tx disk.Transaction, rows disk.OpenTable, id int) *disk.Row {
	t.Helper()
	key := [][]byte{disk.FormIndex.AppendInt(nil, int64(id), 4, true)}
	c, err := tx.Scan(rows, &disk.Scan{Index: 0, Low: key, High: key}, disk.LockExclusive)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	row, err := c.Next()
	if err != nil || row == nil {
		t.Fatalf("row %d: %v", id, err)
	}
	copied := disk.Row{Form: row.Form, ID: slices.Clone(row.ID)}
	for _, v := range row.Values {
		copied.Values = append(copied.Values, slices.Clone(v))
	}
	return &copied
}

var errNotRefused = errors.New("it was not refused")
