package sql_test

import (
	"math"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// TestDerivedParameterTypes executes statements repeatedly, so that a plan that was cached for another value would show.
func TestDerivedParameterTypes(t *testing.T) {
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	dir, err := datadir.Open(t.TempDir(), datadir.Options{Write: true, Personality: personality.MySQL84})
	must(err)
	defer dir.Close()
	server, err := sql.Open(dir)
	must(err)
	defer server.Close()
	s, err := server.Connect(&sql.Client{ID: 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: 255}, func() {})
	must(err)
	defer s.Close()
	check := func(statement, want string, parameters ...values.Value) {
		p, err := s.Prepare([]byte(statement))
		must(err)
		var have []string
		for _, v := range parameters {
			out := &answer{}
			must(p.Execute([]values.Value{v}, out))
			have = append(have, out.rows...)
		}
		if strings.Join(have, " ") != want {
			t.Errorf("%s: have %q, want %s", statement, have, want)
		}
	}
	p, err := s.Prepare([]byte("SELECT (1 + ?) / ?, 1.5 * ?, CONCAT(?), 1 = ?, ~0 - ?, YEAR(NOW()) / ? LIMIT ?, ?"))
	if must(err); string(p.ParameterTypes()) != "\x08\x08\x00\x00\x08\x88\x00\x08\x08" {
		t.Errorf("the parameters have the types %v", p.ParameterTypes())
	}
	text := func(s string) values.Value { return values.OfString([]byte(s)) }
	check("SELECT 9007199254740992 + ? - 9007199254740992", "1 3 0 0.5 -0.25 1", text("1"), text("3"), text("x"), text("0.5"), text("-0.25"), text("1"))
	check("SELECT * FROM (SELECT CAST(? AS UNSIGNED) - d FROM JSON_TABLE('2.5', '$' COLUMNS (d DECIMAL(2,1) UNSIGNED PATH '$')) j) x", "-1.5", text("1"))
	blob := func(s string) values.Value { return text(s).WithCharset(collation.Binary) }
	check("SELECT HEX(_binary x'1234' & ?)", "0204 0 0204 1030", text("\x0f\x0f"), values.OfInt(7), blob("\x0f\x0f"), text("12"))
	check("SELECT 7 & ~?", "3 6", text("4"), values.OfInt(1)) // MySQL gives 0 for the string
	check("SELECT UPPER(?)", "É", blob("é"))
	check("SELECT ? = 'é'", "1 0", blob("É"), blob("x"))
	check("SELECT JSON_VALID(? COLLATE utf8mb4_bin)", "1", blob("{}"))
	at := func(micros int) values.Value {
		return values.OfDateTime(&values.Temporal{Year: 2031, Month: 3, Day: 4, Micros: micros})
	}
	check("SELECT CONCAT(?)", "2031-03-04 00:00:00.000000", at(0))
	p, err = s.Prepare([]byte("CREATE DATABASE d"))
	must(err)
	must(p.Execute(nil, &answer{}))
	check("CREATE TABLE d.bound (s TEXT, j JSON) SELECT ? s", "", text(""))
	check("UPDATE d.bound SET s = ?", "", at(250))
	check("UPDATE d.bound SET j = JSON_ARRAY(1, ?)", "", values.OfDouble(math.MaxFloat64))
	p, err = s.Prepare([]byte("DELETE FROM d.bound WHERE LENGTH(s) <> ?"))
	must(err)
	if err := p.Execute([]values.Value{values.OfDouble(math.NaN())}, &answer{}); err == nil || !strings.Contains(err.Error(), "out of range") {
		t.Errorf("a DELETE with NaN ended with %v", err)
	}
	check("CREATE TABLE d.edges (v DOUBLE) SELECT ? v", "", values.OfDouble(1))
	check("SELECT COUNT(*) FROM d.edges WHERE v < ?", "1 0", values.OfDouble(math.Inf(1)), values.OfDouble(math.Inf(-1)))
	check("INSERT IGNORE INTO d.edges VALUES (?)", "", values.OfDouble(math.Inf(1)), values.OfDouble(math.NaN()))
	check("SELECT CONCAT(COUNT(*), '/', SUM(v = ?), '/', COUNT(v)) FROM d.edges", "3/1/2", values.OfDouble(math.MaxFloat64))
	check("SELECT CONCAT(s, ?, j->'$[0]') FROM d.bound", "2031-03-04 00:00:00/1", text("/"))
	check("CREATE TABLE d.floats (v FLOAT PRIMARY KEY) SELECT ? v", "", text("0.1"))
	for _, list := range []string{"MIN(v)", "MAX(v)", "LEAST(MIN(v), MAX(v))"} { // MySQL rounds the bound for some of these
		check("SELECT "+list+" IS NULL FROM d.floats WHERE v > ?", "0", values.OfDouble(0.1))
	}
	check("SELECT ? BETWEEN TIME '0:00' AND TIME '1:00'", "1", at(250))
	check("SELECT MICROSECOND(? + INTERVAL 1 HOUR)", "0 250", at(0), at(250))
	check("SELECT ? > TIMESTAMP '2031-03-04 00:00:00'", "0 1", at(0), at(250))
}
