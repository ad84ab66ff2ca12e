package mysqlfiles

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// MariaDB and panda append to the same ARCHIVE files in turn, and each reads what the other wrote. mysqld 5.5.9 comes
// without the engine.
func TestArchive(t *testing.T) {
	testenv.Slow(t)
	const columns = `(id int auto_increment primary key, c char(10), b binary(4), u char(100) charset utf8, w char(3) charset ucs2,
		v varchar(300), x mediumblob, f bit(11), e enum('a','b'), s set('a','b'), d decimal(12,3), at datetime, r double)`
	const insert = `insert into a.%s values (null, 'ab ', 'x', 'ü', 'é', repeat('v', 280), repeat(md5(7), 9000), 1025, 'b', 'a,b', -1.5, '2011-02-03 04:05:06', 1e30),
		(null, null, null, null, null, null, null, null, null, null, null, null, null), (null, '', '', '', '', '', '', 0, 'a', '', 0, 0, 0)`
	dir := mysqld.NewDir(t)
	turn := func(s *mysqld.Server, tables ...string) {
		t.Helper()
		s.Must("set names utf8")
		for _, name := range append(tables, "model") {
			s.Must(insert, name)
		}
		for _, name := range tables {
			for _, query := range []string{"select * from a.T order by id", "select count(*) from a.T", "select id from a.T where id = 2", "select id, c from a.T where id > 2 order by id desc"} {
				if got, want := s.Query(strings.Replace(query, "T", name, 1)), s.Query(strings.Replace(query, "T", "model", 1)); !reflect.DeepEqual(got, want) {
					t.Fatalf("%s of %s:\n%.40q\nwant\n%.40q", query, name, got, want)
				}
			}
			if status := s.Query("check table a." + name); string(status[len(status)-1][3]) != "OK" {
				t.Errorf("%s: %q", name, status)
			}
		}
	}
	theirDir := t.TempDir()
	startMariaDB := func() *mysqld.Server {
		return mysqld.StartMariaDB(t, theirDir, "--plugin-dir="+filepath.Join(mysqld.Home(t, "mariadb"), "usr/lib/mysql/plugin"), "--plugin-load=ha_archive",
			"--skip-innodb", "--default-storage-engine=myisam", "--mysql56-temporal-format=OFF", "--sql-mode=", "--character-set-server=latin1")
	}
	create := func(s *mysqld.Server, tables ...string) {
		s.Must("set names utf8; create database a")
		s.Must("create table a.model %s engine=myisam", columns)
		for _, name := range tables {
			s.Must("create table a.%s %s engine=archive", name, columns)
		}
	}
	copyFiles := func(from, to string, names ...string) {
		for _, name := range names {
			data, err := os.ReadFile(filepath.Join(from, "a", name))
			if err == nil {
				err = os.WriteFile(filepath.Join(to, "a", name), data, 0o660)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	s := startMariaDB()
	create(s, "theirs", "ours")
	turn(s, "theirs")
	s.Stop()

	s = mysqld.StartPanda(t, dir)
	create(s, "theirs")
	s.Must(insert, "model")
	s.Must("flush tables")
	copyFiles(theirDir, dir, "theirs.ARZ")
	s.Must("create table a.ours %s engine=archive", columns)
	s.Must("insert into a.ours select * from a.theirs")
	turn(s, "theirs", "ours")
	conn, err := s.As("root")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for statement, code := range map[string]string{
		"delete from a.ours": "1031", "update a.ours set c = 'x'": "1031", "truncate a.ours": "1031", "insert into a.ours (id) values (1)": "1022",
		"create table a.x (a int, key (a)) engine=archive": "1005",
	} {
		if _, err := conn.Rows(statement); err == nil || !strings.Contains(err.Error(), code) {
			t.Errorf("%s: %v, want error %s", statement, err, code)
		}
	}
	s.Must("alter table a.ours comment 'copied', modify r double default 1")
	turn(s, "theirs", "ours")
	s.Kill()

	s = mysqld.StartPanda(t, dir)
	turn(s, "theirs", "ours")
	s.Stop()

	copyFiles(dir, theirDir, "theirs.ARZ", "ours.ARZ")
	s = startMariaDB()
	for range 3 {
		s.Must(insert, "model")
	}
	turn(s, "theirs", "ours")
	s.Stop()
}
