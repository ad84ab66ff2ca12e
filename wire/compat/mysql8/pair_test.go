package mysql8

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const differencesMax = 10 // a test stops after this many

const statementTimeout = 2 * time.Minute

// A pair is panda and MySQL 8.4, each with a current database named app, and a seeded source of random numbers.
type pair struct {
	*rand.Rand
	t                               *testing.T
	panda, mysql                    *mysqld.Server
	statements, failed, differences int
}

func newPair(t *testing.T) *pair {
	testenv.LongOnly(t)
	const noSync = "--innodb-flush-log-at-trx-commit=0"
	p := &pair{Rand: rand.New(rand.NewPCG(testenv.Seed(t), 0)), t: t}
	p.mysql = mysqld.StartMySQL84(t, t.TempDir(), "--skip-log-bin", noSync)
	p.panda = mysqld.StartPanda(t, t.TempDir(), "--panda-mysql-version=8.4", "--skip-log-bin", noSync)
	p.must("SET NAMES utf8mb4; CREATE DATABASE app; USE app")
	t.Cleanup(func() {
		t.Logf("compared %d statements, of which MySQL refused %d", p.statements, p.failed)
		if p.failed*2 >= p.statements {
			t.Error("the generator made too few valid statements")
		}
	})
	return p
}

func (p *pair) pick(choices ...string) string { return choices[p.IntN(len(choices))] }

// must runs statements that must succeed on both servers.
func (p *pair) must(statements string) {
	p.t.Helper()
	p.mustOn(p.mysql, statements)
	p.mustOn(p.panda, statements)
}

// mustOn runs statements that must succeed on one server.
func (p *pair) mustOn(s *mysqld.Server, statements string) {
	p.t.Helper()
	s.Within(statementTimeout)
	s.Must("%s", statements)
}

// exec runs a statement once on each server, compares the answers, and returns MySQL's. Rows may come in any order.
func (p *pair) exec(statement string) string { return p.compare(statement, false) }

func (p *pair) compare(statement string, ordered bool) string {
	want := p.answer(p.mysql, statement, ordered)
	if p.statements++; isError(want) {
		p.failed++
	}
	p.check("directly", statement, p.answer(p.panda, statement, ordered), want)
	return want
}

// query compares a query on all of panda's execution paths. Its columns must have different names, as a view requires.
func (p *pair) query(query string, ordered bool) {
	before := p.differences
	want := p.compare(query, ordered)
	if p.differences > before || isError(want) {
		return
	}
	p.check("cached", query, p.answer(p.panda, query, ordered), want)
	p.mustOn(p.panda, "SET panda_optimizer = OFF")
	p.check("without the optimizer", query, p.answer(p.panda, query, ordered), want)
	p.mustOn(p.panda, fmt.Sprintf("SET panda_optimizer = ON, @query = _utf8mb4 X'%x'; PREPARE prepared FROM @query", query))
	for range 2 {
		p.check("prepared", query, p.answer(p.panda, "EXECUTE prepared", ordered), want)
	}
	// A view may change the types of the columns, so MySQL runs it too.
	p.must("CREATE OR REPLACE VIEW compared AS " + query)
	const fromView = "SELECT * FROM compared"
	if got := p.answer(p.panda, fromView, false); got != p.answer(p.mysql, query, false) {
		p.check("through a view", query, got, p.answer(p.mysql, fromView, false))
	}
}

func (p *pair) check(path, statement, got, want string) {
	if got == want {
		return
	}
	p.t.Errorf("%s\npanda, %s:\n%.1000s\nMySQL:\n%.1000s", statement, path, got, want)
	if p.differences++; p.differences == differencesMax {
		p.t.FailNow()
	}
}

func isError(answer string) bool { return strings.HasPrefix(answer, "error ") }

// answer returns a server's error code, affected rows or result rows as text.
func (p *pair) answer(s *mysqld.Server, statement string, ordered bool) string {
	s.Within(statementTimeout)
	a, err := s.Ask(statement)
	var refused *mysqld.Error
	switch {
	case errors.As(err, &refused):
		return fmt.Sprintf("error %d", refused.Code)
	case err != nil:
		p.t.Fatalf("%s: %v\n%s", statement, err, s.Log())
	case a.Columns == nil:
		return fmt.Sprintf("%d affected", a.Affected)
	}
	lines := make([]string, len(a.Rows))
	for i, row := range a.Rows {
		for _, value := range row {
			if value == nil {
				lines[i] += "NULL "
			} else {
				lines[i] += fmt.Sprintf("%q ", value)
			}
		}
	}
	if !ordered {
		slices.Sort(lines)
	}
	return strings.Join(lines, "\n")
}
