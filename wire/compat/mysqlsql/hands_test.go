package mysqlsql

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The variable `handed` lists tables in all the formats that both servers write.
var handed = []string{
	"(id int primary key, k int, v varchar(80) character set utf8, t text, key (k), unique (v)) engine=innodb row_format=compact",
	"(id int primary key, k int, v varchar(80), t text, key (k, v), unique (v)) engine=innodb row_format=redundant",
	"(id bigint unsigned, k decimal(9,2), v char(80), t longblob, primary key (id, k), unique (v), key (t(20))) engine=innodb row_format=dynamic",
	"(id int, k int, v varchar(80) character set latin2, t mediumtext, key (k), unique (v)) engine=innodb",
	"(id int primary key, k int, v varchar(80), t text, key (k), unique (v)) engine=myisam",
	"(id int primary key, k int, v char(80), t char(9), key (k), unique (v), key (t, k)) engine=myisam row_format=fixed",
	"(id int, k int, v varchar(80), t text, primary key (id), key (k), unique (v, id)) engine=innodb partition by hash (id) partitions 3",
}

// TestAlternatingWithMySQL lets panda and MySQL take turns on one data directory. A second directory, which only MySQL writes, gets
// the same statements. After each turn, both directories have the same rows, and CHECK TABLE finds no damage. Finally MariaDB
// upgrades the shared directory.
func TestAlternatingWithMySQL(t *testing.T) {
	t.Parallel()
	const clean = "--innodb-fast-shutdown=0" // a slow shutdown leaves no pending work that only the same server could finish
	dirs := [2]string{mysqld.NewDir(t), mysqld.NewDir(t)}
	options := []string{"--innodb-file-per-table", "--innodb-file-format=Barracuda", clean}
	r := rand.New(rand.NewPCG(testenv.Seed(t), 7))
	judge := mysqld.Start(t, dirs[0], options...)
	hands := 2 * testenv.Scale(2, 3) // MySQL has the last turn
	for hand := range hands {
		statements := work(r, hand)
		other := judge
		if hand%2 == 0 {
			other = mysqld.StartPanda(t, dirs[1])
		} else {
			other = mysqld.Start(t, dirs[1], options...)
			for i := range handed { // check the tables that panda has written
				if check := other.Query(fmt.Sprintf("check table h.t%d extended", i)); string(check[len(check)-1][3]) != "OK" {
					t.Errorf("hand %d: %q\n%s", hand, check, other.Log())
				}
			}
		}
		for _, statement := range statements {
			if want, have := ending(judge.Conn, statement), ending(other.Conn, statement); want != have {
				t.Fatalf("hand %d: %.200s: %s, want %s; %s", hand, statement, have, want, ending(other.Conn, "show warnings"))
			}
		}
		compareHanded(t, judge, other, hand)
		if log := other.Log(); strings.Contains(log, "InnoDB: Error") || strings.Contains(log, "orrupt") {
			t.Errorf("the log has\n%s", log)
		}
		other.Stop()
	}
	upgraded := t.TempDir()
	if err := os.CopyFS(upgraded, os.DirFS(dirs[1])); err != nil {
		t.Fatal(err)
	}
	maria := mysqld.StartMariaDB(t, upgraded)
	compareHanded(t, judge, maria, hands)
	for i := range handed {
		if check := maria.Query(fmt.Sprintf("check table h.t%d extended", i)); string(check[len(check)-1][3]) != "OK" {
			t.Errorf("MariaDB: %q", check)
		}
	}
}

// work returns the statements of one turn. The rows that an UPDATE or a DELETE affects do not depend on the order of
// the scan.
func work(r *rand.Rand, hand int) (statements []string) {
	add := func(format string, args ...any) { statements = append(statements, fmt.Sprintf(format, args...)) }
	if add("set names utf8, sql_mode=''"); hand == 0 {
		add("create database h")
		for i, table := range handed {
			add("create table h.t%d %s", i, table)
		}
	}
	for range 150 {
		i, id := r.IntN(len(handed)), r.IntN(400)
		switch r.IntN(6) {
		case 0:
			add("delete from h.t%d where id = %d", i, id)
		case 1:
			add("update h.t%d set k = k + 1, t = repeat('u%d', %d) where id between %d and %d", i, hand, r.IntN(3)*r.IntN(3000), id, id+9)
		case 2:
			add("update h.t%d set v = concat('%d-', id) where id = %d", i, r.IntN(900), id)
		default:
			rows := make([]string, 1+r.IntN(9))
			for j := range rows {
				rows[j] = fmt.Sprintf("(%d, %d, 'żółw %d', repeat('%c', %d))", r.IntN(400), r.IntN(50), r.IntN(5000), 'a'+r.IntN(26), r.IntN(4)*r.IntN(4000))
			}
			add("insert ignore into h.t%d (id, k, v, t) values %s", i, strings.Join(rows, ", "))
		}
	}
	for i := range 3 * min(hand, 1) {
		definition := [...]string{"add column w%d int default 5", "add key w%d (k)", "drop key k", "row_format=redundant", "row_format=dynamic", "engine=innodb", "engine=myisam", "rename h.x"}[r.IntN(8)]
		if strings.Contains(definition, "%d") {
			definition = fmt.Sprintf(definition, 3*hand+i)
		}
		at := r.IntN(len(handed))
		add("alter table h.t%d %s", at, definition)
		if definition == "rename h.x" {
			add("rename table h.x to h.t%d", at)
		}
	}
	if hand > 0 {
		add("truncate h.t%d", r.IntN(len(handed)))
	}
	return statements
}

// compareHanded compares all rows.
func compareHanded(t *testing.T, judge, other *mysqld.Server, hand int) {
	t.Helper()
	for i, table := range handed {
		second := "v"
		if strings.Contains(table, "partition") { // in a partitioned table, several rows may have the same value
			second = "v, id"
		}
		for _, by := range []string{"id, k, v", second} {
			query := fmt.Sprintf("select * from h.t%d order by %s", i, by)
			if want, have := ending(judge.Conn, query), ending(other.Conn, query); want != have {
				t.Errorf("turn %d, t%d by %s: %d bytes, want %d, or they differ", hand, i, by, len(have), len(want))
			}
		}
	}
}

// ending returns a statement's rows or its error code as text.
func ending(c *mysqld.Conn, statement string) string {
	rows, err := c.Rows(statement)
	if refused := (*mysqld.Error)(nil); errors.As(err, &refused) {
		return fmt.Sprint("error ", refused.Code)
	}
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("ok %s", rows)
}
