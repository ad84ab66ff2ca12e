package mysqlfiles

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestSakila compares the files of MySQL's example database with the SQL statements that create it. MySQL 5.0 and
// 5.5.35 wrote the files, which are in the repository of innodb_ruby (spec/data/sakila). The statements must be those of
// the same version of the database, in which both members of the staff have a password.
func TestSakila(t *testing.T) {
	home := os.Getenv("PANDA_SAKILA")
	if home == "" {
		t.Skip("PANDA_SAKILA must name a folder with innodb_ruby's spec/data/sakila, and sakila-data.sql")
	}
	data, err := os.ReadFile(filepath.Join(home, "sakila-data.sql"))
	if err != nil {
		t.Fatal(err)
	}
	statements := strings.ReplaceAll(string(data), "\r\n", "\n")
	compared := 0
	for _, version := range []string{"5.0", "compact", "redundant"} {
		d, err := datadir.Open(filepath.Join(home, "spec", "data", "sakila", version), datadir.Options{Force: true})
		if err != nil {
			t.Fatal(err)
		}
		s := mysqld.Start(t, mysqld.NewDir(t))
		s.Must("create database sakila default charset utf8; use sakila; set names utf8, sql_mode='', foreign_key_checks=0")
		names, err := d.Tables("sakila")
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range names {
			table, err := d.Definition(n)
			if err != nil {
				t.Fatal(err)
			}
			rows, err := d.Open(table)
			if err != nil {
				t.Logf("%s: %s is not there", version, n)
				continue
			}
			s.Must("%s", frm.AppendCreate(nil, table, nil))
			loadSakila(s, statements, n.Table)
			compareSakila(t, rows, s.Query("select * from "+n.Table+" order by 1, 2"))
			compared++
			rows.Close()
		}
		d.Close()
		s.Stop()
	}
	if compared < 30 {
		t.Errorf("only %d tables were compared", compared)
	}
}

// loadSakila runs the statements that fill a table.
func loadSakila(s *mysqld.Server, data, table string) {
	begin := regexp.MustCompile("\nINSERT INTO `?" + table + "`? ")
	for {
		at := begin.FindStringIndex(data)
		if at == nil {
			return
		}
		data = data[at[0]+1:]
		end := strings.Index(data, ";\n")
		s.Must("%s", data[:end])
		data = data[end:]
	}
}

// compareSakila compares all columns except those that depend on the time zone in which the data was loaded.
func compareSakila(t *testing.T, rows disk.OpenTable, want [][][]byte) {
	t.Helper()
	table := rows.Table()
	cursor, err := rows.Scan(&disk.Scan{Index: table.Index("PRIMARY")})
	if err != nil {
		t.Fatal(err)
	}
	defer cursor.Close()
	for i := 0; ; i++ {
		row, err := cursor.Next()
		if err != nil {
			t.Fatalf("%s: row %d: %v", table, i, err)
		}
		if row == nil || i == len(want) {
			if row != nil || i != len(want) {
				t.Errorf("%s: %d rows, want %d", table, i, len(want))
			}
			return
		}
		for j := range table.Columns {
			c := &table.Columns[j]
			if c.Type == disk.TypeTimestamp || c.Type == disk.TypeTimestamp2 {
				continue
			}
			var have []byte
			if row.Values[j] != nil {
				have = asText(c, row.Values[j], row.Form)
			}
			if (have == nil) != (want[i][j] == nil) && row.Values[j] == nil || !bytes.Equal(have, want[i][j]) {
				t.Fatalf("%s: row %d, %s: have %.100q, want %.100q", table, i, c.Name, have, want[i][j])
			}
		}
	}
}

// TestForeignDefinitions reads the .frm files in MariaDB's test suite, which come from many server versions.
func TestForeignDefinitions(t *testing.T) {
	testenv.LongOnly(t)
	home := mysqld.Home(t, "mariadb-test-data")
	read, versions := 0, map[uint32]bool{}
	err := filepath.WalkDir(home, func(path string, d os.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".frm" {
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if bytes.HasPrefix(data, []byte("TYPE=")) {
			return nil
		}
		table, err := frm.Parse(data)
		switch {
		case strings.HasSuffix(path, "/frm/t1.frm"), d.Name() == "vcol_autoinc.frm": // MariaDB's virtual columns are not in the row
			if err == nil {
				t.Errorf("%s is accepted", path)
			}
		case err == nil:
			frm.AppendCreate(nil, table, nil)
			read++
			versions[table.Version/100] = true
		case strings.Contains(path, "type_uuid"): // a type of MariaDB's own
		default:
			t.Errorf("%s: %v", path, err)
		}
		return nil
	})
	if err != nil || read < 70 {
		t.Errorf("%d definitions were read (%v)", read, err)
	}
	t.Logf("%d definitions, of servers %v", read, versions)
}
