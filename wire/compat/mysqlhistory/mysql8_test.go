package mysqlhistory

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var schemaCount = flag.Int("schemas", 40, "the number of schemas in the tests of MySQL 8.4")

var quickly84 = []string{"--innodb-flush-log-at-trx-commit=0", "--sync-binlog=0", "--event-scheduler=OFF", "--innodb-lock-wait-timeout=600", "--log-bin-trust-function-creators"}

func startPanda84(t *testing.T, options ...string) *mysqld.Server {
	return mysqld.StartPanda(t, t.TempDir(), slices.Concat(quickly84, options, []string{"--panda-mysql-version=8.4"})...)
}

func startMySQL84(t *testing.T, options ...string) *mysqld.Server {
	return mysqld.StartMySQL84(t, t.TempDir(), slices.Concat(quickly84, options, []string{"--innodb-autoinc-lock-mode=1", "--innodb-log-writer-threads=OFF", "--innodb-stats-persistent=OFF"})...)
}

func startPair84(t *testing.T) pair {
	stages := newPair(t, startMySQL84(t, "--skip-log-bin"), startPanda84(t, "--skip-log-bin"))
	stages[0].mysql8 = true
	return stages
}

func TestSchedulesOfMySQL8(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	c, seed := &comparison{stages: startPair84(t), verdicts: map[verdict]int{}}, testenv.PinnedSeed(t, 38303875)
	for n := 0; n < *schemaCount && c.failures < failuresMax; n++ {
		if g := newGenerator(seed, uint64(n)); *onlySchema < 0 || *onlySchema == n {
			g.mysql8 = true
			c.playSchema(t, g, n, false)
		}
	}
	t.Logf("%d steps, %d with a wait; plays: %v", c.steps, c.waits, c.verdicts)
}

// openTables fills a session's table cache. If a rejected row had the next AUTO_INCREMENT value as its explicit id,
// MySQL 8.4 skips that value as soon as it opens another instance of the table.
func (g *stage) openTables(session *mysqld.Conn, tables []*table) {
	const instances = 30 // more than a statement and its programs use
	for _, t := range tables {
		from := t.name
		for i := range instances - 1 {
			from += fmt.Sprintf(", %s a%d", t.name, i)
		}
		if err := session.Each("select 1 from "+from+" where false", nil); err != nil {
			g.fail("%v", err)
		}
	}
}

func TestRandomHistoriesOfMySQL8(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	eachSiteOf(t, startPanda84, func(t *testing.T, s site) { s.runRandomHistories(t, *schemaCount, true) })
}

const (
	forbiddenValue = "9" // of the column v
	wordsOfRow     = "concat_ws(' ', concat('key', k), concat('value', v))"
)

// addExpressions returns a CHECK constraint and generated columns for a table. The columns are invisible, so that all
// statements work as on the other tables. g is unique, cascades change h, and w has a FULLTEXT index.
func (g *generator) addExpressions(t *table) (text string) {
	if t.generated = t.takesForeignKeys() && g.oneIn(2); t.generated {
		text = ", check (v <> " + forbiddenValue + "), g int as (u div 10) " + pick(g, "stored", "virtual") + " invisible unique, h int as (p * 2) invisible, e int default (1 + 1) invisible"
		if !g.compared { // MySQL refuses or crashes at a cascade that changes such a key
			text += ", key functional ((v + k) desc)"
		}
	}
	if t.fulltext = t.takesForeignKeys() && g.oneIn(map[bool]int{false: 2, true: 12}[g.compared]); t.fulltext { // MySQL truncates it slowly
		text += ", w varchar(40) as (" + wordsOfRow + ") stored invisible, fulltext (w)"
	}
	return text
}

func (g *generator) search(alias string) string {
	return fmt.Sprintf("match (%s.w) against ('%skey%s %svalue%d*' in boolean mode)", alias, pick(g, "", "+"), g.key(), pick(g, "", "-"), g.IntN(8))
}

// searchAll returns what a table's FULLTEXT index finds after a play. The steps themselves do not search, because MySQL's
// index has neither a transaction's own changes nor its snapshot.
func (g *stage) searchAll(t *table) string {
	if !t.fulltext {
		return ""
	}
	return rowsText(g.Query("select id, w from " + t.name + " where match (w) against ('key10 key25 value3 value6') order by 1, 2"))
}

func (s site) checkExpressions(t *testing.T, table *table) {
	if table.generated {
		s.expectNoRows(t, "wrong generated values", "select * from "+table.name+" where not (g <=> u div 10 and h <=> p * 2) or v = "+forbiddenValue)
		s.expectNoRows(t, "duplicate generated keys", "select g from "+table.name+" use index () group by g having count(g) > 1")
		s.expectNoRows(t, "a wrong functional key", fmt.Sprintf("select 1 where (select count(*) from %s force index (functional) where v + k > 20) <> (select count(*) from %[1]s use index () where v + k > 20)", table.name))
		s.checkSlave(t, "select id, g, h, e from d."+table.name+" order by 1, 2, 3")
	}
	if table.fulltext { // CHECK TABLE compares the index with w
		s.expectNoRows(t, "wrong words", "select * from "+table.name+" where w <> "+wordsOfRow)
		s.checkSlave(t, "select id, w from d."+table.name+" where match (w) against ('key10 value3') order by 1, 2")
	}
}

// queryWithoutWait returns a query with NOWAIT or SKIP LOCKED, such as that of a job queue.
func (g *generator) queryWithoutWait(t *table, in scope) string {
	if t.engine != innoDB {
		return g.query(in)
	}
	hint, condition := g.access(t, "a", in)
	order := "1, 2, 3, 4, 5"
	if strings.Contains(hint, "primary") && !t.partitioned {
		order = pick(g, "id", "id limit 1", "id desc limit 2")
	}
	return fmt.Sprintf("select %s from %s a %s where %s order by %s%s%s%s", columnList, t.name, hint, condition, order,
		g.lockingClause(1), pick(g, "", " of a"), pick(g, " nowait", " skip locked", " skip locked"))
}

func (g *generator) partlyLockedJoin(t *table, in scope) string {
	hint, condition := g.access(t, "a", in)
	return fmt.Sprintf("select a.id, a.v, b.id, b.v from %s a %s%s where %s order by 1, 2, 3, 4 %s", t.name, hint, g.joinTo(pick(g, in.readable...)), condition,
		pick(g, "for update of a", "for update of b", "for share of b", "for share of a for update of b"))
}

func (g *generator) writeWithCTE(t *table, in scope) string {
	with := fmt.Sprintf("with a as (select %s from %s order by 1, 2, 3, 4, 5 limit 1) ", columnList, g.rowsOf(pick(g, in.readable...), "d", scope{readable: in.readable, depth: 2}))
	if g.oneIn(3) {
		with = strings.Replace(with, "with a", "with recursive picked", 1) + ", a as (" + pick(g,
			"select id, k, p, sum(v) over () v from picked",
			"select id, k, p, l.v from picked, lateral (select picked.v + 1 v) l",
			"select id, k, p, j.v from picked, json_table(json_array(picked.v), '$[*]' columns (v int path '$')) j",
			"select id, k, p, v from picked union select id, k, p, v from a") + ") "
	}
	if !g.mayChangeInJoin(t, in) || g.compared && (len(t.triggers) > 0 || t.parent == t) || g.oneIn(3) { // these would reveal the order of the rows
		return g.insert(t, with+"select a.id % 60 + 5, a.k, null, a.p, a.v from a")
	}
	return with + pick(g, "update a"+g.joinTo(t)+" set b.v = (b.v + a.v) % 50", "delete b from a"+g.joinTo(t))
}

// waitPolicy matches a queryWithoutWait, and captures the query without its policy, the table and the lock.
var waitPolicy = regexp.MustCompile(`^(select .*? from (t\d) .*( for \w+)(?: of a)?) (?:nowait|skip locked)$`)

// judgeWaitPolicy judges a last step whose result shows which rows are locked. It plays the schedule again with statements
// that wait for those rows. If the servers then agree, the policy itself is at fault.
func (c *comparison) judgeWaitPolicy(p *play, want, have string) verdict {
	steps := slices.Clone(p.steps)
	if c.finish(p); want == waits || have == waits {
		return otherResult
	}
	last := &steps[len(steps)-1]
	m := waitPolicy.FindStringSubmatch(last.text)
	probes := []string{m[1]}
	for _, row := range rowWithID.FindAllStringSubmatch(want+have, -1) {
		if strings.Count(want, row[0]) != strings.Count(have, row[0]) {
			probes = append(probes, "select v from "+m[2]+" where id = "+row[1]+m[3])
		}
	}
	result := otherResult
	for _, last.text = range probes {
		if v, _ := c.judge(steps); v.fails() {
			return v
		} else if v != same {
			result = otherLocks
		}
	}
	return result
}
