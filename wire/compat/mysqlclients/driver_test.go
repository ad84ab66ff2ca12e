package mysqlclients

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	_ "github.com/go-sql-driver/mysql"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// columnsOfAllTypes defines the columns whose metadata TestGo compares.
const columnsOfAllTypes = `id int unsigned not null auto_increment primary key, a tinyint, b smallint unsigned, c mediumint not null, d bigint unsigned, e float, f double not null, g decimal(10,3),
	h char(5), i varchar(10) not null, j text, k blob, l varbinary(5), m date, n datetime not null, o timestamp, p time, q year, r enum('a','b'), s set('x','y'), t bit(9), u longtext, v tinyint(1)`

// TestGo compares the column metadata that Go's driver reports, for text queries and for prepared statements.
func TestGo(t *testing.T) {
	original := mysqld.Start(t, mysqld.NewDir(t))
	compare(t, described(t, original.Socket()), described(t, start(t)))
}

func described(t *testing.T, socket string) (lines []string) {
	db, err := sql.Open("mysql", "root@unix("+socket+")/?parseTime=true&charset=utf8&clientFoundRows=true&multiStatements=true")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	db.SetMaxOpenConns(1)
	say := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	run := func(statement string, args ...any) {
		result, err := db.Exec(statement, args...)
		if err != nil {
			say("%s: %v", statement, err)
			return
		}
		id, _ := result.LastInsertId()
		count, _ := result.RowsAffected()
		say("%s: %d %d", statement, id, count)
	}
	run("create database go character set utf8; use go; create table t (" + columnsOfAllTypes + ")")
	run("insert into t (a, b, c, d, f, g, i, j, k, n, o, p, q, r, s, t) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
		-1, 2, 3, uint64(1<<63), 0.5, "1.250", "ż", "text", []byte{0, 255}, "2001-02-03 04:05:06", "2001-02-03 04:05:06", "-30:00:01", 1999, "b", "x,y", []byte{1, 1})
	run("update t set a = -1")
	run("insert into t (id) values (?)", 1)
	for _, query := range []string{
		"select * from t", "select count(*), sum(a), avg(g), max(n), group_concat(i), min(k), a+1.5, concat(i, a), now() > 0, null, 'x', 1.5, 1e0 from t",
		"select coalesce(a, 'x') c, if(1, b, d) i, cast(n as date) d, n + interval 1 day j, hex(i) h, date_format(n, '%Y') y from t union select null, 1, null, null, 'ab', 2",
		"show full columns from t", "show create table t", "select nosuch from t", "explain select * from t where id = 1",
	} {
		for _, args := range [][]any{nil, {1}} {
			if args != nil {
				if !strings.HasSuffix(query, "from t") {
					continue
				}
				query += " where id = ?"
			}
			rows, err := db.Query(query, args...)
			if err != nil {
				say("%s: %v", query, err)
				continue
			}
			lines = append(lines, describe(t, query, rows)...)
		}
	}
	run("drop database go")
	return lines
}

func describe(t *testing.T, query string, rows *sql.Rows) (lines []string) {
	defer rows.Close()
	types, err := rows.ColumnTypes()
	if err != nil {
		t.Fatal(err)
	}
	row := make([]any, len(types))
	for i, c := range types {
		length, hasLength := c.Length()
		precision, scale, exact := c.DecimalSize()
		nullable, known := c.Nullable()
		lines = append(lines, fmt.Sprintf("%.60s: %s %s %v length %d %v size %d %d %v nullable %v %v", query, c.Name(), c.DatabaseTypeName(), c.ScanType(), length, hasLength, precision, scale, exact, nullable, known))
		row[i] = new(any)
	}
	for rows.Next() {
		if err := rows.Scan(row...); err != nil {
			t.Fatal(err)
		}
		var b strings.Builder
		for _, v := range row {
			fmt.Fprintf(&b, "%T %v|", *v.(*any), *v.(*any))
		}
		lines = append(lines, b.String())
	}
	return append(lines, fmt.Sprint(rows.Err()))
}
