package mysqlfiles

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestMyISAM makes panda create MyISAM tables as MySQL does, fill them with MySQL's rows, and change and delete some
// rows. MySQL and myisamchk must find no damage, and MySQL must read the same rows.
func TestMyISAM(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("set names utf8mb4, time_zone='+00:00', sql_mode=''; create database corpus; use corpus")
	seed := testenv.Seed(t)
	var tables []tableText
	for i := range testenv.Scale(24, 1000) {
		g := newGenerator(seed + uint64(i) + 2e6)
		name := fmt.Sprintf("t%d", i)
		if e, ok := makeTableOf(s, g, name, "MyISAM"); ok {
			s.Must("create table e%d like %s", i, name)
			tables = append(tables, e.text)
		}
	}
	s.Stop()
	d, err := datadir.Open(dir, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	written := map[string][]string{}
	for i, text := range tables {
		rows, err := writeAgain(t, d, dir, newGenerator(seed+uint64(i)+3e6), text.name, text.create)
		switch {
		case errors.Is(err, disk.ErrReadOnly):
			t.Logf("%s: %v", text.name, err)
		case err != nil:
			t.Errorf("%s: %v\n%s", text.name, err, text.create)
		default:
			written["f"+text.name[1:]] = rows
		}
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	if len(written) < len(tables)/2 {
		t.Errorf("only %d of %d tables were written", len(written), len(tables))
	}
	wantIntact(t, dir)
	checkMyISAM(t, dir, tables, written)
}

// countsBit is myisamchk's message for a table in which MySQL mistakes a BIT column for the AUTO_INCREMENT column.
var countsBit = []byte("warning: Found row where the auto_increment column has the value 0")

// checkMyISAM checks the tables with MySQL and myisamchk, and compares the tables' rows.
func checkMyISAM(t *testing.T, dir string, tables []tableText, written map[string][]string) {
	tool := filepath.Join(mysqld.Home(t, "mariadb"), "usr", "bin", "myisamchk")
	s := mysqld.Start(t, dir)
	s.Must("set names utf8mb4, time_zone='+00:00', sql_mode=''; use corpus")
	for i, text := range tables {
		name := "f" + text.name[1:]
		want, ok := written[name]
		if !ok {
			continue
		}
		out, err := exec.Command(tool, "-e", "-s", filepath.Join(dir, "corpus", name+".MYI")).CombinedOutput()
		if check := checkTable(s, name); check != "OK" || err != nil || len(bytes.TrimSpace(out)) > 0 && !bytes.Contains(out, countsBit) {
			s.Query("repair table " + name)
			if checkTable(s, name) != "OK" { // 5.5.9 does not find some texts that it has written itself
				t.Logf("%s: MySQL also fails on this table: %s", name, check)
			} else {
				t.Errorf("%s: %s; myisamchk: %v: %s\n%s", name, check, err, out, text.create)
			}
			continue
		}
		var have []string
		for _, row := range s.Query("select * from " + name) {
			have = append(have, fmt.Sprintf("%q", row))
		}
		slices.Sort(have)
		slices.Sort(want)
		if !slices.Equal(have, want) {
			t.Errorf("%s: the server has %d rows, and %d were written\n%s", name, len(have), len(want), text.create)
		}
		s.Each(newGenerator(uint64(i)).insert(&tableText{name: name, columns: text.columns}, 20), nil)
		if check := checkTable(s, name); check != "OK" {
			t.Errorf("%s: after the server has written: %s", name, check)
		}
	}
}

// checkTable returns the result of CHECK TABLE: OK, or a description of the problem.
func checkTable(s *mysqld.Server, name string) string {
	check := s.Query("check table " + name + " extended")
	if last := check[len(check)-1]; string(last[3]) == "OK" {
		return "OK"
	}
	return fmt.Sprintf("%q", check)
}

// writeAgain copies a table with its rows, and then changes the rows of the copy. It returns the expected rows.
func writeAgain(t *testing.T, d *datadir.Dir, dir string, g *generator, name, create string) ([]string, error) {
	open := func(name string) (disk.OpenTable, error) {
		n, err := d.Find("corpus", name)
		if err != nil {
			return nil, err
		}
		table, err := d.Definition(n)
		if err != nil {
			return nil, err
		}
		return d.Open(table)
	}
	source, err := open(name)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	table := *source.Table()
	table.Name = "f" + name[1:]
	if err := d.Create(&table, nil); err != nil {
		return nil, err
	}
	compareHeaders(t, filepath.Join(dir, "corpus", "e"+name[1:]+".MYI"), filepath.Join(dir, "corpus", table.Name+".MYI"), create)
	target, err := open(table.Name)
	if err != nil {
		return nil, err
	}
	defer target.Close()
	tx, err := d.Begin(disk.TransactionOptions{})
	if err != nil {
		return nil, err
	}
	from, err := source.Scan(&disk.Scan{Index: -1})
	if err != nil {
		return nil, err
	}
	defer from.Close()
	var rows []*disk.Row
	for {
		row, err := from.Next()
		if err != nil {
			return nil, err
		}
		if row == nil {
			break
		}
		if err := tx.Insert(target, row.Values); err != nil {
			return nil, fmt.Errorf("row %d: %w", len(rows), err)
		}
		rows = append(rows, row.Clone(nil))
	}
	if err := changeSome(tx, target, g, rows); err != nil {
		return nil, err
	}
	if err := tx.Commit(); err != nil {
		return nil, err
	}
	return textsOf(target)
}

// changeSome deletes rows, updates rows with values from other rows, and reinserts some rows.
func changeSome(tx disk.Transaction, target disk.OpenTable, g *generator, rows []*disk.Row) error {
	c, err := tx.Scan(target, &disk.Scan{Index: -1}, disk.LockExclusive)
	if err != nil {
		return err
	}
	defer c.Close()
	for {
		row, err := c.Next()
		if err != nil || row == nil {
			return err
		}
		switch other := pick(g, rows...); {
		case g.chance(30):
			err = tx.Delete(target, row)
		case g.chance(40):
			values := slices.Clone(row.Clone(nil).Values)
			for i := range values {
				if g.chance(30) {
					values[i] = other.Values[i]
				}
			}
			err = tx.Update(target, row, values)
		case g.chance(30):
			err = tx.Insert(target, other.Values)
		}
		if err != nil && !errors.Is(err, disk.ErrDuplicate) {
			return err
		}
	}
}

func textsOf(r disk.OpenTable) (texts []string, err error) {
	c, err := r.Scan(&disk.Scan{Index: -1})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for {
		row, err := c.Next()
		if err != nil || row == nil {
			return texts, err
		}
		values := make([][]byte, len(row.Values))
		for i, v := range row.Values {
			if v != nil {
				values[i] = append([]byte{}, asText(&r.Table().Columns[i], v, row.Form)...)
			}
		}
		texts = append(texts, fmt.Sprintf("%q", values))
	}
}

// compareHeaders compares the index files of empty tables, except for timestamps and process IDs.
func compareHeaders(t *testing.T, server, ours, create string) {
	t.Helper()
	want, err := os.ReadFile(server)
	if err != nil {
		t.Fatal(err)
	}
	have, err := os.ReadFile(ours)
	if err != nil {
		t.Fatal(err)
	}
	base := int(want[12])<<8 | int(want[13])
	parts := int(want[14])<<8 | int(want[15])
	times := base - 4*parts - 8 - 3*8 - 8 - 4 // the version, and the fields after the key map
	var different []string
	for i := range min(len(have), len(want)) {
		if have[i] != want[i] && (i < 108 || i >= 124) && (i < times || i >= times+4) && (i < times+12 || i >= times+36) {
			different = append(different, fmt.Sprintf("%d: %#x, the server %#x", i, have[i], want[i]))
		}
	}
	if len(have) != len(want) || len(different) > 0 {
		t.Errorf("%s has %d bytes, and the server's %d (base %d): %s\n%s", ours, len(have), len(want), base, strings.Join(different[:min(len(different), 12)], "; "), create)
	}
}

// TestKeysThatMySQLMisplaces shows the reason for withoutBelowSpace. MySQL and `panda check` must call the table damaged,
// and panda must find all its rows after a repair.
func TestKeysThatMySQLMisplaces(t *testing.T) {
	testenv.LongOnly(t)
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("create database d; use d")
	for _, name := range []string{"checked", "t"} { // CHECK TABLE marks its table as crashed
		s.Must("create table %s (c char(20) collate latin7_general_ci not null, key (c)) engine=myisam", name)
		s.Must("insert into %s values (''), ('-'), ('a'), ('a-b'), ('b')", name)
	}
	if check := checkTable(s, "checked"); !strings.Contains(check, "Corrupt") {
		t.Errorf("MySQL's check: %s", check)
	}
	s.Must("drop table checked")
	s.Stop()
	d, err := datadir.Open(dir, datadir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	checker, err := d.NewChecker(func(int64) {})
	if err != nil {
		t.Fatal(err)
	}
	n, err := d.Find("d", "t")
	if err != nil {
		t.Fatal(err)
	}
	table, err := d.Definition(n)
	if err != nil {
		t.Fatal(err)
	}
	var found error
	checker.CheckTable(table, func(err error) { found = err })
	if err := d.Close(); err != nil || !strings.Contains(fmt.Sprint(found), "not in order") {
		t.Errorf("panda's check: %v, %v", found, err)
	}
	s = mysqld.StartPanda(t, dir)
	s.Must("check table d.t; repair table d.t use_frm")
	for _, text := range []string{"", "-", "a", "a-b", "b"} {
		if rows := s.Query("select c from d.t where c = '" + text + "'"); len(rows) != 1 {
			t.Errorf("%q: %d rows", text, len(rows))
		}
	}
	s.Stop()
	wantIntact(t, dir)
}
