package mysqlfaults

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

//go:embed testdata/shop.sql
var shopSchema string

// commitDelayMax is the longest time that a transaction may take to commit after its connection has broken.
const commitDelayMax = time.Minute

// A shop is a database and the history of its transactions.
type shop struct {
	name string
	file string // for LOAD DATA

	mu          sync.Mutex
	lastStep    int
	objects     map[string][]int // the objects that forms may consume, by kind
	history     []*transaction
	journalRows int // acknowledged
}

func newShop(t *testing.T, name string) *shop {
	s := &shop{name: name, file: filepath.Join(t.TempDir(), "rows"), objects: map[string][]int{}}
	if err := os.WriteFile(s.file, []byte(loadedFile), 0o644); err != nil {
		t.Fatal(err)
	}
	return s
}

// create starts with an empty database, so it can be repeated after an error.
func (s *shop) create(conn *mysqld.Conn) error {
	return conn.Each(fmt.Sprintf("DROP DATABASE IF EXISTS %s; CREATE DATABASE %[1]s; USE %[1]s; %s", s.name, shopSchema), nil)
}

// newStep returns a use of a form. If the form needs an object and none exists, the step instead uses a form that
// creates such an object.
func (s *shop) newStep(random *rand.Rand, f *form) step {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastStep++
	v := variables{s: s.lastStep, m: 1 + random.IntN(99), a: random.IntN(accountCount - 1)}
	v.b = v.a + 1 + random.IntN(accountCount-1-v.a) // locking in ascending order avoids most deadlocks
	if objects := s.objects[f.takes]; len(objects) > 0 {
		v.o, s.objects[f.takes] = objects[len(objects)-1], objects[:len(objects)-1]
	} else if f.takes != "" {
		all := slices.Concat(rowForms, rareForms)
		f = all[slices.IndexFunc(all, func(maker *form) bool { return maker.makes == f.takes })]
	}
	return step{f, v}
}

// The method `record` adds a finished transaction to the history.
func (s *shop) record(x *transaction) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x.actions, x.cleanup = nil, nil
	if s.history = append(s.history, x); x.outcome != acknowledged {
		return
	}
	for _, st := range x.steps {
		if st.makes != "" {
			s.objects[st.makes] = append(s.objects[st.makes], st.s)
		}
	}
	for _, c := range x.effect() {
		if c.table == "journal" {
			s.journalRows += c.rows
		}
	}
}

// The type `facts` holds the contents of a shop, or the difference between two such contents. Zero amounts are omitted.
type facts map[fact]amount

func (f facts) add(sign int, changes ...change) {
	for _, c := range changes {
		a := amount{f[c.fact].rows + sign*c.rows, f[c.fact].sum + sign*c.sum}
		if f[c.fact] = a; a == (amount{}) {
			delete(f, c.fact)
		}
	}
}

// read returns the contents in one snapshot.
func (s *shop) read(conn *mysqld.Conn) (facts, error) {
	all := facts{}
	if err := conn.Each("USE "+s.name+"; START TRANSACTION WITH CONSISTENT SNAPSHOT", nil); err != nil {
		return nil, err
	}
	collect := func(table, query string, rows int) error {
		return conn.Each(strings.ReplaceAll(query, "@@", s.name), func(values [][]byte) error {
			key, keyErr := strconv.Atoi(string(values[0]))
			value, err := strconv.Atoi(string(values[1]))
			all.add(1, adds(table, key, rows, value))
			return cmp.Or(keyErr, err)
		})
	}
	for table, query := range factQueries {
		rows := 1
		if table == "accounts" { // they exist from the start
			rows = 0
		}
		if err := collect(table, query, rows); err != nil {
			return nil, err
		}
	}
	for f := range maps.Clone(all) {
		if f.table == "tables" {
			if err := collect(f.table, fmt.Sprintf("SELECT %d, COUNT(*) FROM @@.t%[1]d", f.key), 0); err != nil {
				return nil, err
			}
		}
	}
	return all, conn.Each("COMMIT", nil)
}

// ownEffect is a transaction's effect on everything but the accounts. The accounts are left out because all
// transactions change them.
func (x *transaction) ownEffect() facts {
	own := facts{}
	own.add(1, slices.DeleteFunc(x.effect(), func(c change) bool { return c.table == "accounts" })...)
	return own
}

// check compares the contents with the history, and describes each difference. No transaction may be running.
func (s *shop) check(contents facts) (findings []string) {
	excess := maps.Clone(contents)
	for _, x := range s.history {
		if x.outcome == acknowledged || x.outcome == found {
			excess.add(-1, x.effect()...)
		}
	}
	for _, x := range s.history {
		if x.outcome == unknown && x.explains(excess, 1) {
			x.outcome = found
			excess.add(-1, x.effect()...)
		} else if x.outcome == unknown && time.Since(x.ended) > commitDelayMax {
			x.outcome = absent
		}
	}
	for i := len(s.history) - 1; i >= 0 && len(excess) > 0; i-- { // go backwards, so that the transaction that consumed an object is examined before the one that created it
		if verdict := s.history[i].blame(excess); verdict != "" {
			findings = append(findings, fmt.Sprintf("%s: %s", verdict, s.history[i]))
		}
	}
	for f, a := range excess {
		findings = append(findings, fmt.Sprintf("unexplained: %+v is off by %+v", f, a))
	}
	return findings
}

// The predicate `explains` reports whether the excess contains the transaction's whole ownEffect, multiplied by sign.
func (x *transaction) explains(excess facts, sign int) bool {
	for f, a := range x.ownEffect() {
		if excess[f] != (amount{sign * a.rows, sign * a.sum}) {
			return false
		}
	}
	return true
}

// blame removes a transaction's part from the excess, and describes what has happened to the transaction. It returns ""
// if the excess contains no such part.
func (x *transaction) blame(excess facts) string {
	switch {
	case x.explains(excess, -1) && (x.outcome == acknowledged || x.outcome == found):
		excess.add(1, x.effect()...)
		return "lost"
	case x.explains(excess, 1):
		if excess.add(-1, x.effect()...); x.outcome == refused || x.outcome == absent {
			return "committed"
		}
		return "repeated"
	}
	var differences []string
	for f := range x.ownEffect() {
		if a, ok := excess[f]; ok {
			differences = append(differences, fmt.Sprintf("%+v is off by %+v", f, a))
			delete(excess, f)
		}
	}
	if differences == nil {
		return ""
	}
	return "partial, since " + strings.Join(differences, " and ")
}

// audit returns a finding if a reader sees half a transfer, or misses an acknowledged transaction.
func (s *shop) audit(conn *mysqld.Conn) (finding string, err error) {
	s.mu.Lock()
	least := s.journalRows
	s.mu.Unlock()
	text, err := mysqlcluster.Text(conn, fmt.Sprintf("SELECT SUM(n), (SELECT COUNT(*) FROM %s.journal) FROM %[1]s.accounts", s.name))
	if err != nil {
		return "", err
	}
	var total, rows int
	if _, err := fmt.Sscan(text, &total, &rows); err != nil || total != 0 || rows < least {
		return fmt.Sprintf("%s: a reader sees the total and the journal's rows as %q, after %d were acknowledged", s.name, text, least), nil
	}
	return "", nil
}
