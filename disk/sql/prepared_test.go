package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// TestLongerParameter checks that a re-executed UNION does not truncate a longer parameter.
func TestLongerParameter(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	p, err := s.Prepare([]byte("SELECT ? UNION ALL SELECT 'b'"))
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"a", "much longer"} {
		out := &answer{}
		if err := p.Execute([]values.Value{values.OfString([]byte(text))}, out); err != nil || strings.Join(out.rows, ";") != text+";b" {
			t.Errorf("%s: %q, %v", text, out.rows, err)
		}
	}
}

// TestRecreatedFunction checks that a prepared statement calls the current definition of a re-created function.
func TestRecreatedFunction(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	var p *sql.Prepared
	for _, n := range []string{"1", "2"} {
		sqltest.Run(s, "DROP FUNCTION IF EXISTS f")
		sqltest.Run(s, "CREATE FUNCTION f() RETURNS INT RETURN "+n)
		if p == nil {
			if p, err = s.Prepare([]byte("SELECT f()")); err != nil {
				t.Fatal(err)
			}
		}
		out := &answer{}
		if err := p.Execute(nil, out); err != nil || strings.Join(out.rows, ";") != n {
			t.Errorf("have %q, want %s: %v", out.rows, n, err)
		}
	}
}

// TestSchemaOfPrograms checks that prepared statements, functions and triggers run in their own database, regardless of
// the current one.
func TestSchemaOfPrograms(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE DATABASE other", "")
	for _, schema := range []string{"test", "other"} {
		g.run("CREATE TABLE "+schema+".t (a VARCHAR(20)) ENGINE=InnoDB", "")
		g.run("CREATE TABLE "+schema+".log (a VARCHAR(20)) ENGINE=InnoDB", "")
	}
	g.run("CREATE FUNCTION f() RETURNS VARCHAR(99) RETURN CONCAT(DATABASE(), (SELECT COUNT(*) FROM t))", "")
	g.run("CREATE TRIGGER r AFTER INSERT ON t FOR EACH ROW INSERT INTO log VALUES (DATABASE())", "")
	g.run("PREPARE i FROM 'INSERT INTO t VALUES (DATABASE())'", "")
	p, err := g.Prepare([]byte("UPDATE t SET a=CONCAT(a, 1)"))
	if err != nil {
		t.Fatal(err)
	}
	g.run("USE other", "")
	g.run("EXECUTE i", "1 affected")
	for range 3 {
		if err := p.Execute(nil, &answer{}); err != nil {
			t.Fatal(err)
		}
	}
	g.run("INSERT INTO test.t VALUES ('x')", "1 affected")
	g.run("SELECT DATABASE(), test.f(), DATABASE()", "other|test2|other")
	g.run("SELECT GROUP_CONCAT(a ORDER BY a) FROM test.t", "test111,x")
	g.run("SELECT GROUP_CONCAT(a) FROM test.log", "test,test")
	g.run("SELECT (SELECT COUNT(*) FROM t)+(SELECT COUNT(*) FROM log)", "\n0\n")
}

// Each statement runs with several parameters in turn, so a cached plan must not depend on the previous parameter.
func TestParameterTypes(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	if got := sqltest.Run(s, `SET NAMES utf8; CREATE TEMPORARY TABLE t (id INT, day DATE, at DATETIME, name VARCHAR(9) CHARSET latin1);
		INSERT INTO t VALUES (1, '2020-02-29', '2020-02-29 00:00:00', 'a'), (2, '2020-03-01', '2020-03-01 10:20:30', '?')`); strings.Contains(strings.ToLower(got), "error") {
		t.Fatal(got)
	}
	text := func(s string) values.Value { return values.OfString([]byte(s)) }
	decimal := func(s string) values.Value {
		d, _, _ := values.ParseDecimal([]byte(s))
		return values.OfDecimal(&d)
	}
	day := values.OfDate(&values.Temporal{Year: 2020, Month: 2, Day: 29})
	at := values.OfDateTime(&values.Temporal{Year: 2020, Month: 3, Day: 1, Hour: 10, Minute: 20, Second: 30})
	check := func(statement, want string, parameters ...values.Value) {
		t.Helper()
		p, err := s.Prepare([]byte(statement))
		if err != nil {
			t.Fatal(err)
		}
		out := &answer{}
		for _, v := range parameters {
			if err := p.Execute([]values.Value{v}, out); err != nil {
				out.rows = append(out.rows, "error")
			}
		}
		if got := strings.Join(out.rows, ";"); got != want {
			t.Errorf("%s: %s, want %s", statement, got, want)
		}
	}
	check("SELECT id FROM t WHERE at = ?", "1;2", day, at)
	check("SELECT id FROM t WHERE day >= ?", "1;2", day, at)
	check("SELECT CONCAT(? + INTERVAL 1 DAY)", "2020-03-01;2020-03-02 10:20:30", day, at)
	check("SELECT CONCAT(id * ?) FROM t WHERE id = 1", "1.5;1.125", decimal("1.5"), decimal("1.125"))
	check("SELECT MAX(?) FROM t GROUP BY id > 0", "a;longer", text("a"), text("longer"))
	check("SELECT id FROM t WHERE name = ?", "1;error", text("A"), text("中"))
	check("SELECT ? = 'a'", "1;0", text("A"), text("A").WithCharset(collation.Binary))
}

// TestYearMergedWithTinyint checks that the result's type holds a year. The binary protocol sends only the bytes of
// that type, and a UNION stores its values with that type.
func TestYearMergedWithTinyint(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (y YEAR, n TINYINT, u TINYINT UNSIGNED) SELECT 2020 y, -1 n, 1 u", "")
	for _, item := range []string{"GREATEST(y, n)", "IF(u, y, n)", "COALESCE(y, u)", "CASE WHEN n > 0 THEN n ELSE y END"} {
		p, err := g.Prepare([]byte("SELECT " + item + " FROM t"))
		if err != nil {
			t.Fatal(err)
		}
		if have := p.Columns()[0].Type.Column; have != disk.TypeShort {
			t.Errorf("%s has the type %v, want SMALLINT", item, have)
		}
	}
	g.run("SELECT n FROM t UNION SELECT y FROM t", "\n-1\n2020\n")
	for _, negative := range []string{"n", "-1", "-1e0"} {
		g.run("SELECT y FROM t UNION SELECT "+negative+" FROM t", "\n2020\n-1\n")
	}
	g.run("SELECT y FROM t UNION SELECT ~0", "\n2020\n18446744073709551615\n")
	g.run("CREATE TABLE c SELECT IFNULL(y, n), IFNULL(y, u) FROM t", "")
	g.run("SELECT * FROM c", "\n2020|2020\n")
}

// The C client refuses a result that has more columns than the statement announced.
func TestPreparedShowAnnouncesItsColumns(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	for _, statement := range []string{"SHOW SLAVE STATUS", "SHOW REPLICA STATUS", "SHOW REPLICAS", "SHOW BINARY LOG STATUS"} {
		p, err := s.Prepare([]byte(statement))
		if err != nil {
			t.Fatal(err)
		}
		out := &columnCounter{}
		if err := p.Execute(nil, out); err != nil || out.count != len(p.Columns()) {
			t.Errorf("%s announces %d columns and returns %d: %v", statement, len(p.Columns()), out.count, err)
		}
	}
}

func TestPreparedStringsKeepTheirBytesAfterSetNames(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{"'é'": "C3A9", "'語'": "E8AA9E", "CONCAT('é', _utf8'é')": "C3A9C3A9"} {
		sqltest.Run(s, "SET NAMES utf8")
		p, err := s.Prepare([]byte("SELECT HEX(" + text + ")"))
		if err != nil {
			t.Fatal(err)
		}
		for _, names := range []string{"utf8", "latin1", "utf8"} {
			sqltest.Run(s, "SET NAMES "+names)
			have := &answer{}
			if err := p.Execute(nil, have); err != nil || strings.Join(have.rows, "") != want {
				t.Errorf("%s in %s: %q, %v", text, names, have.rows, err)
			}
		}
	}
}
