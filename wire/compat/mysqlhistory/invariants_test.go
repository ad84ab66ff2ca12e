package mysqlhistory

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

var onMySQL = flag.Bool("mysql", false, "the histories run on MySQL instead of panda, to check their invariants")

// refusals are the errors that a random statement may have.
var refusals = []int{errDeadlock, errTimeout, 1032, 1062, 1093, 1305, 1442, 1451, 1452, 1644, 3572, 3819}

// TestRandomHistories runs the statements of the schedules from several clients at once. Whatever their order, keys
// stay unique, no row loses its parent, indexes agree with rows, and a slave gets the same tables.
func TestRandomHistories(t *testing.T) {
	t.Parallel()
	eachSite(t, func(t *testing.T, s site) { s.runRandomHistories(t, testenv.Scale(4, 300), false) })
}

func (s site) runRandomHistories(t *testing.T, schemas int, mysql8 bool) {
	for n := 0; n < schemas && !t.Failed(); n++ {
		if *onlySchema >= 0 && *onlySchema != n {
			continue
		}
		g := newGenerator(s.seed, uint64(1000+n))
		g.mixesEngines, g.mysql8 = n%4 == 3, mysql8
		g.newSchema()
		s.must(t, g.create()+"; "+g.load())
		settings := "set binlog_format = " + pick(g, "row", "mixed") + "; set session transaction isolation level " + levels[n/2%len(levels)]
		s.runClients(t, settings, func(c *client) {
			c.generator = newGenerator(s.seed, uint64(1000*n+c.number))
			c.schema, c.selectsCall, c.mysql8 = g.schema, true, mysql8
			c.runRandomStatements(settings, !g.mixesEngines)
		})
		for _, table := range g.tables {
			s.checkTable(t, table)
		}
		if t.Failed() {
			t.Logf("schema %d, %s\n%s", n, settings, strings.Join(g.definitions, ";\n"))
		}
	}
}

// runRandomStatements uses transactions only if all tables are transactional. Otherwise sessions could wait for each
// other through a row lock and a table lock, and only a timeout would end that deadlock.
func (c *client) runRandomStatements(settings string, transactions bool) {
	for range 60 {
		text := c.statement(c.tables)
		switch t := pick(c.generator, c.tables...); {
		case transactions && c.oneIn(4):
			text = c.control()
		case c.mysql8 && c.oneIn(20):
			c.try(resetConnection)
			text = settings
		case c.oneIn(8): // keeps the tables from emptying
			text = fmt.Sprintf("insert ignore into %s values (%s, %s, null, null, 1)", t.name, c.key(), c.key())
		case c.oneIn(10):
			text = fmt.Sprintf("delete from %s where id > 100", t.name)
		}
		if _, err := c.Ask(text); err != nil && !slices.Contains(refusals, errorCode(err)) {
			c.t.Errorf("%s: %v", text, err)
			break
		}
	}
	c.try("commit")
}

func (s site) checkTable(t *testing.T, table *table) {
	scan := table.name + " use index ()"
	all := "select * from %s order by 1, 2, 3, 4, 5"
	indexes := map[string]string{"k": "k", "id": "id"}
	if table.primaryKey {
		indexes["id"] = "primary"
		s.expectNoRows(t, "duplicate ids", "select id from "+scan+" group by id having count(*) > 1")
	}
	if table.unique {
		indexes["u"] = "u"
		s.expectNoRows(t, "duplicate keys", "select u from "+scan+" group by u having count(u) > 1")
	}
	if table.parent != nil {
		indexes["p"] = "p"
		s.expectNoRows(t, "orphans", fmt.Sprintf("select * from %s where p is not null and p not in (select id from %s)", table.name, table.parent.name))
	}
	for column, index := range indexes {
		through := fmt.Sprintf("%s force index (%s) where %s > -1 or %[3]s is null", table.name, index, column)
		if want, have := s.text(t, fmt.Sprintf(all, scan)), s.text(t, fmt.Sprintf(all, through)); want != have {
			t.Errorf("%s has %s, and its index %s has %s", table.name, want, index, have)
		}
	}
	s.checkExpressions(t, table)
	if checked := s.text(t, "check table "+table.name); !strings.HasSuffix(checked, "OK)") && table.engine != "MEMORY" {
		t.Error(checked)
	}
	s.checkSlave(t, fmt.Sprintf(all, "d."+scan))
}
