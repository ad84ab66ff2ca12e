package sql_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A question about one table gives the rows of a scan, but opens no other table.
func TestCatalogLooksUpOneTable(t *testing.T) {
	for _, h := range []*house{newHouse(t), newHouse84(t)} {
		g := h.guest("test")
		g.run("CREATE DATABASE other", "")
		for _, table := range []string{"test.t", "other.t", "test.`é.x`"} {
			g.run("CREATE TABLE "+table+" (id INT PRIMARY KEY)", "")
		}
		g.run("CREATE VIEW v AS SELECT id FROM t", "")
		for _, catalog := range []string{"TABLES", "COLUMNS", "KEY_COLUMN_USAGE", "VIEWS"} {
			for _, condition := range []string{"= 't'", "= 't' AND table_schema = 'other'", "= 'é.x'", "= 'v'", "= 'none'", "= 'VIEWS'", "= ''", "IN ('T', 'v')"} {
				query := "SELECT table_schema, table_name FROM information_schema." + catalog + " WHERE %s " + condition + " ORDER BY 1, 2"
				found, scanned := sqltest.Run(g.Session, fmt.Sprintf(query, "table_name")), sqltest.Run(g.Session, fmt.Sprintf(query, "CONCAT(table_name)"))
				if found != scanned || strings.Contains(found, "ERROR") {
					t.Errorf("%s:\n%s\nwant\n%s", query, found, scanned)
				}
			}
		}
		const joined = "SELECT COUNT(table_name) FROM (SELECT 1) x LEFT JOIN information_schema.views ON %s = 'V'"
		g.run(fmt.Sprintf(joined, "table_name"), sqltest.Run(g.Session, fmt.Sprintf(joined, "CONCAT(table_name)")))
		g.run("CREATE TABLE untouched (n INT) ENGINE=InnoDB", "")
		g.run("SELECT COUNT(*) FROM information_schema.tables WHERE table_name = 't'", "\n2\n")
		if open := sqltest.Run(g.Session, "SHOW OPEN TABLES"); strings.Contains(open, "untouched") || !strings.Contains(open, "é.x") {
			t.Error(open)
		}
	}
}

// DROP DATABASE does not wait for the readers of information_schema, which must skip what has vanished.
func TestCatalogWhileDatabaseIsDropped(t *testing.T) {
	testenv.LongOnly(t)
	for _, h := range []*house{newHouse(t), newHouse84(t)} {
		owner, reader := h.guest("test"), h.guest("test")
		var done atomic.Bool
		go func() {
			defer done.Store(true)
			for i := range 500 {
				owner.run("CREATE DATABASE e", "")
				if i%20 == 0 {
					owner.run("CREATE TABLE e.parent (id INT PRIMARY KEY) ENGINE=InnoDB", "")
					owner.run("CREATE TABLE e.child (id INT, FOREIGN KEY (id) REFERENCES e.parent (id)) ENGINE=InnoDB", "")
					owner.run("CREATE VIEW e.v AS SELECT id FROM e.parent", "")
					owner.run("CREATE TRIGGER e.g BEFORE INSERT ON e.parent FOR EACH ROW SET @a = 1", "")
				}
				owner.run("DROP DATABASE e", "")
			}
		}()
		for !done.Load() {
			for _, from := range []string{"SCHEMATA WHERE schema_name", "TABLES WHERE table_schema", "COLUMNS WHERE table_schema",
				"KEY_COLUMN_USAGE WHERE table_schema", "REFERENTIAL_CONSTRAINTS WHERE constraint_schema", "TRIGGERS WHERE trigger_schema"} {
				if have := sqltest.Run(reader.Session, "SELECT * FROM information_schema."+from+" = 'e'"); strings.Contains(have, "ERROR ") {
					t.Errorf("%s: %s", from, have)
				}
			}
		}
	}
}

func TestMonitorsHidePasswords(t *testing.T) {
	g := newHouse84(t).guest("test")
	g.run("CREATE TABLE t (a INT)", "")
	g.run("SET profiling = 1", "")
	g.run("BEGIN", "")
	g.run("INSERT INTO t VALUES (1)", "")
	const query = "SELECT trx_query FROM information_schema.INNODB_TRX WHERE trx_state <> 'SET PASSWORD = \"sesame\"'"
	g.run(query, "trx_state <> <secret>")
	g.run("SHOW PROFILES", "trx_state <> <secret>")
	g.run("SET PASSWORD FOR nobody = '"+strings.Repeat("sesame", 100)+"'", "ERROR") // longer than a profile's text
	if have := sqltest.Run(g.Session, "SHOW PROFILES"); strings.Contains(have, "sesame") || !strings.Contains(have, "nobody = <secret>") {
		t.Errorf("SHOW PROFILES:\n%s", have)
	}
}
