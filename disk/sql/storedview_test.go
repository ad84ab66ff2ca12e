package sql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestViewsOfEarlierReleases opens definitions that CREATE VIEW used to accept.
func TestViewsOfEarlierReleases(t *testing.T) {
	dir := sqltest.New()
	run := func(text string) string {
		server, err := sql.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		s, err := server.Connect(&sql.Client{ID: 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Schema: "test", Collation: 33, MultiStatements: true}, func() {})
		if err != nil {
			t.Fatal(err)
		}
		return sqltest.Run(s, text)
	}
	run("CREATE VIEW n AS SELECT 7 AS a, 2 AS b; CREATE VIEW m AS SELECT a, b FROM n; CREATE VIEW stored AS SELECT a FROM m")
	name, err := dir.Find("test", "stored")
	if err != nil {
		t.Fatal(err)
	}
	v, _ := dir.View(name)
	for _, query := range []string{
		"select `m`.`a` AS `a` from `test`.`m` having (`m`.`b` > 1)",
		"select `m`.`a` AS `a` from `test`.`m` group by `m`.`a` having (select (`m`.`b` > 1))",
	} {
		v.Query = query
		if have := run("SELECT a * 11 FROM stored"); !strings.HasSuffix(strings.TrimSpace(have), "77") {
			t.Errorf("%s: %s", query, have)
		}
	}
	name, _ = dir.Find("test", "m")
	below, _ := dir.View(name)
	below.Query, v.Query = "select 1 AS `a`,7 AS ` a`", "select `m`.` a` AS `a` from `test`.`m`"
	for _, text := range []string{
		"SELECT a * 11 FROM stored",
		"CREATE VIEW x AS SELECT 7 AS ` a`; CREATE VIEW y AS SELECT x.` a` AS a FROM x; SELECT a * 11 FROM y", // the same views, as a dump defines them
	} {
		if have := run(text); !strings.HasSuffix(strings.TrimSpace(have), "77") {
			t.Errorf("%s: %s", text, have)
		}
	}
}

// TestViewKeepsOperands checks parts of a view's text that MySQL loses.
func TestViewKeepsOperands(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (id INT) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES (1)", "")
	for _, item := range []string{"5 * (id IN (SELECT id FROM t))", "(id >= ALL (SELECT id FROM t)) + 4", "4 + ((id IN (SELECT id FROM t)) BETWEEN 1 AND 2)",
		"4 + ('a_' LIKE 'a|_' ESCAPE CHAR(124))", "4 + ((2 IN (SELECT 2)) IN (SELECT 1))", "4 + (1 LIKE (2 IN (SELECT 2)))",
		"4 + (1 BETWEEN (2 IN (SELECT 2)) AND (2 > ALL (SELECT 1)))", "5 * (id IN ((SELECT id FROM t)))", "5 * (NOT id NOT IN (SELECT id FROM t))",
		"4 + ((id IN (SELECT id FROM t)) + INTERVAL 1 DAY IS NULL)", "4 + ((id IN (SELECT id FROM t)) COLLATE latin1_bin)",
		"4 + ((id > ANY (SELECT 0)) MEMBER OF ('[1, true]'))", "4 + (TRUE MEMBER OF ('[true]'))",
		"4 + (COLLATION((-id) COLLATE latin1_bin) = 'latin1_bin')", "5 + LENGTH(x'') + LENGTH(b'')",
		"(SELECT id+4 FROM t ORDER BY `id+4`)", "(SELECT id+4 FROM t HAVING `id+4` > 0)"} {
		g.run("CREATE OR REPLACE VIEW v AS SELECT "+item+" n FROM t", "")
		g.run("SELECT n FROM v", "n\n5")
	}
}

// TestLockNestedViews would need 2^40 steps if LOCK TABLES followed each path to the table.
func TestLockNestedViews(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE v0 (a INT) SELECT 77 a", "")
	for i := range 40 {
		g.run(fmt.Sprintf("CREATE VIEW v%d AS SELECT a FROM v%d", i+1, i), "")
	}
	g.run("LOCK TABLES v40 READ, v20 READ", "")
	g.run("SELECT a FROM v40", "77")
	g.run("LOCK TABLES v40 READ, v20 WRITE", "")
	g.run("UPDATE v20 SET a = 78", "")
	g.run("SELECT a FROM v40", "78")
	g.run("UNLOCK TABLES", "")
}

func TestWriteToRecursiveView(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, statement := range []string{"CREATE TABLE t (a INT)", "CREATE VIEW v AS SELECT a FROM t", "CREATE VIEW w AS SELECT a FROM v", "DROP TABLE t", "RENAME TABLE w TO t"} {
		g.run(statement, "")
	}
	for _, statement := range []string{"UPDATE v SET a = 1", "INSERT INTO v VALUES (1)", "DELETE FROM v"} {
		g.run(statement, "contains view recursion")
	}
}
