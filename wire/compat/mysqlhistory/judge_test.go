package mysqlhistory

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A verdict is the result of comparing panda's play of a schedule with MySQL's. A play is one execution of a schedule.
// A play ends as soon as a step waits on only one of the servers. The remaining steps become a new schedule.
type verdict string

const (
	same verdict = "same"

	// Harmless differences.
	race          verdict = "two waiters race"
	otherVictim   verdict = "a different deadlock"
	extraDeadlock verdict = "only panda has a deadlock"
	extraWait     verdict = "panda waits longer"
	onlyRefused   verdict = "MySQL refuses what panda can do"
	weakLevel     verdict = "a weak isolation level exposes a blocked statement's progress"
	needlessWait  verdict = "MySQL waits needlessly"
	partialWork   verdict = "a blocked statement has made changes that cannot be rolled back"
	stuck         verdict = "locks of different kinds block each other"
	otherLocks    verdict = "NOWAIT or SKIP LOCKED shows a harmless difference in the locks"
	earlySnapshot verdict = "a trigger begins the snapshot before its statement waits"
	lateSnapshot  verdict = "only MySQL begins the snapshot in a subquery that no row needs"
	freshSubquery verdict = "only MySQL runs a locking SELECT's subquery before the wait"
	mysqlVaries   verdict = "MySQL varies"

	otherResult verdict = "A RESULT DIFFERS"
	otherTables verdict = "THE TABLES DIFFER"
	missingLock verdict = "A LOCK IS MISSING"
)

func (v verdict) fails() bool { return v == otherResult || v == otherTables || v == missingLock }

const (
	deadlock   = "error 1213"
	tableInUse = "error 1442" // also for a program that locks rows of a table which the calling statement uses
	noParent   = "error 1452"

	// MySQL 5.5.9 can report "Got error 134 from storage engine" for a healthy MyISAM table with a deleted row, if NOT IN
	// searches it for NULL.
	engineError = "error 1030"
)

// violations are the errors that end a statement at a row. If a statement has several, it is undefined which one is
// reported.
var violations = []string{"error 1062", tableInUse, "error 1451", noParent, "error 1557", "error 1644", "error 3819"}

func (o outcome) equals(other outcome) bool {
	return slices.EqualFunc(o[:], other[:], sameResult)
}

func sameResult(a, b string) bool {
	return a == b || slices.Contains(violations, a) && slices.Contains(violations, b)
}

// A play is the record of a schedule's execution on both servers.
type play struct {
	steps    schedule
	outcomes [2][]outcome
	tables   [2][]string
	killed   bool     // sessions deadlocked through locks of different kinds, which neither server detects
	compared int      // the number of steps up to the first difference
	rest     schedule // steps that restore the sessions' settings, followed by the steps that were not played
}

// count returns the number of steps after which a session of a server had the given result.
func (p *play) count(server int, result string) (n int) {
	for _, o := range p.outcomes[server] {
		if slices.Contains(o[:], result) {
			n++
		}
	}
	return n
}

// judge plays a schedule on both servers, up to the first difference. If an outcome is undefined in MySQL, the play
// ends as soon as no session waits, so that the undefined outcome cannot excuse a later difference.
func (c *comparison) judge(steps schedule) (verdict, *play) {
	p := &play{}
	c.stages.both(func(_ int, g *stage) { c.reset(g) })
	var want, have outcome
	excuse, played := same, 0
	for _, s := range slices.Concat(steps, commits, commits) {
		if played++; c.stages[0].busy[s.session] {
			continue
		}
		if excuse == same {
			excuse = p.openOutcome(c.stages[0], s)
		}
		if want, have = p.add(c.stages, s); !want.equals(have) || c.refusedMidway(p) || failedLater(want, have) || excuse != same && c.stages[0].busyCount() == 0 {
			break
		}
	}
	if p.compared = len(p.steps); played < len(steps) {
		p.rest = append(p.sessionSettings(), steps[played:]...)
	}
	v := same
	if !want.equals(have) {
		v = c.judgeDifference(p, want, have)
	} else if c.refusedMidway(p) {
		v = onlyRefused
	} else if c.finish(p); p.killed {
		v = stuck
	} else if !slices.Equal(p.tables[0], p.tables[1]) {
		v = otherTables
		if p.count(1, deadlock) > 0 && slices.Equal(c.withoutGeneratedIDs(p.tables[0]), c.withoutGeneratedIDs(p.tables[1])) {
			v = partialWork
		} else if c.onlyWeakWaiterDiffers(p) {
			v = weakLevel
		}
	}
	if c.finish(p); v.fails() && excuse != same {
		v = excuse
	}
	return v, p
}

// failedLater reports whether MySQL has refused a statement with tableInUse that panda has continued until another error.
// Panda may have used up more ids, so the play ends there, with the comparison of its tables.
func failedLater(want, have outcome) bool {
	return !slices.EqualFunc(want[:], have[:], func(w, h string) bool { return w != tableInUse || h == tableInUse })
}

// refusedMidway reports whether the last step has ended a non-atomic statement with tableInUse on MySQL. Panda may
// continue such a statement, and leave more changes even if it fails later with the same error.
func (c *comparison) refusedMidway(p *play) bool {
	last := len(p.steps) - 1
	for session, want := range p.outcomes[0][last] {
		if want != tableInUse {
			continue
		}
		begun := last
		for p.steps[begun].session != session {
			begun--
		}
		if strings.HasPrefix(p.steps[begun].text, "call") || c.schema.hasTableLocks() {
			return true
		}
	}
	return false
}

// sessionSettings returns steps that give each session its current isolation level, autocommit and open transaction.
func (p *play) sessionSettings() (steps schedule) {
	starts := transactionStarts(p.steps)
	for session := range sessionCount {
		level, begin := "", ""
		for i, s := range p.steps {
			switch {
			case s.session != session:
			case strings.HasPrefix(s.text, setLevel):
				level = s.text
			case s.text == "set autocommit = 0":
				begin = s.text
			case begin == "" && i >= starts[session]:
				begin = "begin"
			}
		}
		steps = append(steps, step{session, level}, step{session, begin})
	}
	return slices.DeleteFunc(steps, func(s step) bool { return s.text == "" })
}

// openOutcome returns the reason why the outcome of the next step is undefined in MySQL, or the verdict `same` if it is
// defined. Below REPEATABLE READ a session can read the changes of a statement that waits, and insert rows into a range
// that such a statement has already read.
func (p *play) openOutcome(g *stage, next step) verdict {
	switch waiter := slices.Index(g.busy[:], true); {
	case g.busyCount() > 1:
		return race
	case waiter < 0 || next.text == "commit" || next.text == "rollback":
	case p.isWeak(waiter) && locksItsReads(next.text), slices.Contains(p.steps, step{next.session, setLevel + levels[0]}):
		return weakLevel
	}
	return same
}

// isWeak reports whether a session may be below REPEATABLE READ.
func (p *play) isWeak(session int) bool {
	return slices.Contains(p.steps, step{session, setLevel + levels[0]}) || slices.Contains(p.steps, step{session, setLevel + levels[1]})
}

var commits = schedule{{0, "commit"}, {1, "commit"}, {2, "commit"}}

func (p *play) add(stages pair, s step) (want, have outcome) {
	p.steps = append(p.steps, s)
	stages.both(func(i int, g *stage) {
		var got outcome
		if !g.busy[s.session] {
			got = g.run(s)
		}
		p.outcomes[i] = append(p.outcomes[i], got)
	})
	return p.outcomes[0][len(p.steps)-1], p.outcomes[1][len(p.steps)-1]
}

func (c *comparison) reset(g *stage) {
	g.must(c.schema.load())
	for _, session := range g.sessions {
		if err := session.Each("set autocommit = 1, @x = null; set session transaction isolation level repeatable read", nil); err != nil {
			g.fail("%v", err)
		}
		if c.opensTablesEarly && g.mysql8 {
			g.openTables(session, c.schema.tables)
		}
	}
}

// finish ends all transactions and reads the tables, unless that has been done.
func (c *comparison) finish(p *play) {
	if p.tables[0] != nil {
		return
	}
	for range sessionCount { // each round ends a transaction, and the last one releases no waiter
		for _, s := range commits {
			p.add(c.stages, s)
		}
		if c.stages[0].busyCount()+c.stages[1].busyCount() == 0 {
			break
		}
	}
	var killed [2]bool
	c.stages.both(func(i int, g *stage) {
		killed[i] = g.commitAll()
		p.tables[i] = c.readTables(g)
	})
	p.killed = killed[0] || killed[1]
}

// commitAll commits the transaction of each session as soon as the session is idle.
func (g *stage) commitAll() (killed bool) {
	for {
		waiting := g.busy
		for _, s := range commits {
			if !g.busy[s.session] {
				g.run(s)
			}
		}
		first := slices.Index(waiting[:], true)
		if first < 0 {
			return killed
		}
		if waiting == g.busy {
			killed = true
			g.must("kill query " + g.ids[first])
			g.await(first)
		}
	}
}

func (c *comparison) readTables(g *stage) (all []string) {
	for _, t := range c.schema.tables {
		all = append(all, rowsText(g.Query("select * from "+t.name+" use index () order by 1, 2, 3, 4, 5"))+g.searchAll(t))
	}
	return all
}

// judgeDifference judges the first step whose outcomes differ.
func (c *comparison) judgeDifference(p *play, want, have outcome) verdict {
	if slices.Contains(want[:], deadlock) {
		return c.judgeOwnOrder(p, otherVictim)
	}
	if slices.Contains(have[:], deadlock) {
		return c.judgeOwnOrder(p, extraDeadlock)
	}
	session := 0
	for sameResult(want[session], have[session]) {
		session++
	}
	switch {
	case want[session] == tableInUse:
		return onlyRefused
	case want[session] == engineError && c.schema.hasTableLocks() && strings.Contains(p.steps[len(p.steps)-1].text, " not in "):
		return onlyRefused
	case waitPolicy.MatchString(p.steps[len(p.steps)-1].text) && session == p.steps[len(p.steps)-1].session:
		return c.judgeWaitPolicy(p, want[session], have[session])
	case have[session] == waits:
		return c.judgeOwnOrder(p, extraWait)
	case want[session] != waits && session != p.steps[len(p.steps)-1].session && p.isWeak(session):
		return c.judgeWaiter(p, session, want[session], have[session], weakLevel)
	case want[session] != waits && session != p.steps[len(p.steps)-1].session && nestedRead.MatchString(p.lastCompleted(session)):
		return c.judgeWaiter(p, session, want[session], have[session], freshSubquery)
	case want[session] != waits && c.onlyVictimsIDsDiffer(p, want[session], have[session]):
		return partialWork
	case want[session] != waits:
		return c.judgeOtherResult(p, session, have[session])
	case c.stages[0].busyCount() > 1:
		return race
	}
	return c.judgeMissingWait(p, session, have[session])
}

// judgeOwnOrder judges a play in which only panda has waited or deadlocked. Panda's tables must equal MySQL's.
// Alternatively, they may equal the result of running the statements without waits, in the order in which they
// completed. playSchedule compares that order with MySQL.
func (c *comparison) judgeOwnOrder(p *play, harmless verdict) verdict {
	raced := c.stages[1].busyCount() > 1
	if c.finish(p); p.killed {
		return stuck
	}
	if slices.Equal(p.tables[0], p.tables[1]) {
		return harmless
	}
	e := c.replay(c.stages[1], 0, p.completionOrder())
	if e == nil && p.count(0, deadlock) > p.count(1, deadlock) { // a statement that no longer waits for a deletion locks a wider gap, and can block others
		e = c.replay(c.stages[1], 0, commitOrder(p.completionOrder()))
	}
	switch {
	case e != nil && slices.Equal(c.withoutGeneratedIDs(e.tables), c.withoutGeneratedIDs(p.tables[1])):
		return harmless
	case raced:
		return race
	case c.leavesPartialWork(p):
		return partialWork
	}
	return otherTables
}

// judgeWaiter judges a statement that has a different result after a wait. MySQL may have read rows without locks before the
// wait, so panda may also answer as if the statement had begun after the commit. Below REPEATABLE READ, MySQL may wait in
// a trigger and panda at a later row. Panda's write has then skipped an uncommitted row, as if it had run first.
func (c *comparison) judgeWaiter(p *play, session int, want, have string, harmless verdict) verdict {
	completed := p.completionOrder()
	v := c.judgeOwnOrder(p, harmless)
	if e := c.replay(c.stages[0], session, completed); e != nil && sameResult(e.last, have) {
		return v
	}
	last := completed[len(completed)-1]
	if harmless == weakLevel && last.session == session && c.firesTrigger(last.text) && changesFewerRows(have, want) && completed[len(completed)-2].text == "commit" {
		late, early := c.replayBothOrders(slices.Delete(completed, len(completed)-2, len(completed)-1), session)
		if late != nil && early != nil && sameResult(early.last, have) && slices.Equal(early.tables, p.tables[1]) && slices.EqualFunc(early.others, late.others, sameResult) {
			return harmless
		}
	}
	return otherResult
}

// changesFewerRows reports whether a write has changed some rows, but fewer than another run of it.
func changesFewerRows(result, other string) bool {
	var rows, others int
	fmt.Sscanf(result, "ok %d", &rows)
	fmt.Sscanf(other, "ok %d", &others)
	return rows > 0 && rows < others
}

// lastCompleted returns the last statement of a session that has ended on panda.
func (p *play) lastCompleted(session int) (text string) {
	for _, s := range p.completionOrder() {
		if s.session == session {
			text = s.text
		}
	}
	return text
}

// onlyWeakWaiterDiffers is judgeWaiter for a statement that has the same result on both servers, but has changed other
// rows, as an UPDATE with LIMIT can.
func (c *comparison) onlyWeakWaiterDiffers(p *play) bool {
	waiter := -1
	for session := range sessionCount {
		if slices.ContainsFunc(p.outcomes[0], func(o outcome) bool { return o[session] == waits }) {
			if waiter = session; !p.isWeak(session) {
				return false
			}
		}
	}
	if waiter < 0 {
		return false
	}
	e := c.replay(c.stages[0], waiter, p.completionOrder())
	return e != nil && slices.Equal(e.tables, p.tables[1])
}

var wholeTableRead = regexp.MustCompile(`^select \* from v?t(\d) `)

// onlyVictimsIDsDiffer reports whether the last step has read a table whose rows differ only because an insert into it has
// used up other ids before it lost a deadlock. The final tables must not differ in anything else.
func (c *comparison) onlyVictimsIDsDiffer(p *play, want, have string) bool {
	m := wholeTableRead.FindStringSubmatch(p.steps[len(p.steps)-1].text)
	if m == nil || !strings.HasPrefix(want, "rows (") {
		return false
	}
	insert := regexp.MustCompile(`^(insert|insert ignore|replace) into v?t` + m[1])
	if !slices.ContainsFunc(p.steps, func(s step) bool {
		return insert.MatchString(s.text) && slices.ContainsFunc(p.runsOf(s), func(r run) bool { return r.result == deadlock })
	}) {
		return false
	}
	hidden := func(rows string) []string {
		return c.withoutGeneratedIDs(append(make([]string, number([]byte(m[1]))), rows))
	}
	c.finish(p)
	return slices.Equal(hidden(want), hidden(have)) && slices.Equal(c.withoutGeneratedIDs(p.tables[0]), c.withoutGeneratedIDs(p.tables[1]))
}

// inSubquery matches an IN subquery with one level of nested parentheses.
var inSubquery = regexp.MustCompile(`(\.\w+) in \(select ([^()]|\([^()]*\))*\)`)

// onlyNeedlessSubqueriesDiffer reports whether MySQL gives all of panda's outcomes and tables once a session's locking SELECTs
// that have found no row lose their IN subqueries. MySQL may run such a subquery first, which begins the snapshot.
func (c *comparison) onlyNeedlessSubqueriesDiffer(p *play, session int) bool {
	steps := slices.Clone(p.steps)
	for i, s := range steps {
		result := p.outcomes[1][i][session]
		if s.session == session && lockingEnd.MatchString(s.text) && (result == "rows " || strings.HasPrefix(result, "rows (0")) {
			steps[i].text = inSubquery.ReplaceAllString(s.text, "$1 is not null")
		}
	}
	if slices.Equal(steps, p.steps) {
		return false
	}
	again := c.playInstead(p, steps)
	return slices.EqualFunc(again.outcomes[0][:len(steps)], p.outcomes[1][:len(steps)], outcome.equals) && slices.Equal(again.tables[0], p.tables[1])
}

// playInstead ends a play, and plays another schedule, whose steps may wait.
func (c *comparison) playInstead(p *play, steps schedule) *play {
	c.finish(p)
	c.stages.both(func(_ int, g *stage) { c.reset(g) })
	again := &play{}
	for _, s := range steps {
		again.add(c.stages, s)
	}
	c.finish(again)
	return again
}

// judgeOtherResult excuses a plain read whose snapshot has begun at another time, for one of two reasons. The first is a
// needless subquery. The second is a write that has waited on both servers, in a table with a trigger for that write. MySQL
// also locks the row behind a range, so it can wait at an earlier row than panda, where the trigger's reads have begun the
// snapshot by then. MySQL must give panda's result if its snapshot begins at the same step.
func (c *comparison) judgeOtherResult(p *play, session int, have string) verdict {
	last := len(p.steps) - 1
	if p.steps[last].session != session || locksItsReads(p.steps[last].text) {
		return otherResult
	}
	if c.onlyNeedlessSubqueriesDiffer(p, session) {
		return lateSnapshot
	}
	for i := transactionStarts(p.steps)[session]; i < last; i++ {
		if s := p.steps[i]; s.session != session || p.outcomes[1][i][session] != waits || !c.firesTrigger(s.text) {
			continue
		}
		reads := step{session, "select count(*) from t0, t1, t2, t3"}
		if c.playInstead(p, slices.Concat(p.steps[:i], schedule{reads}, p.steps[i:last+1])).outcomes[0][last+1][session] == have {
			return earlySnapshot
		}
		break
	}
	return otherResult
}

var singleTableWrite = regexp.MustCompile(`^(update|delete) (?:from )?v?t(\d)`)

// firesTrigger reports whether a statement updates or deletes in a table that has a trigger for that event.
func (c *comparison) firesTrigger(statement string) bool {
	m := singleTableWrite.FindStringSubmatch(statement)
	return m != nil && slices.Contains(c.schema.tables[number([]byte(m[2]))].triggers, m[1])
}

var mayInsert = regexp.MustCompile(`^(insert|replace|call)`)

var rowWithID = regexp.MustCompile(`\((\d+)(,[^)]*)\)`)

// withoutGeneratedIDs hides the values that AUTO_INCREMENT may have made. A waiting statement or a deadlock victim
// allocates its values early.
func (c *comparison) withoutGeneratedIDs(tables []string) (hidden []string) {
	for i, text := range tables {
		var rows []string
		for _, m := range rowWithID.FindAllStringSubmatch(text, -1) {
			if c.schema.tables[i].autoIncrement && number([]byte(m[1])) > 10*initialRows {
				m[1] = ""
			}
			rows = append(rows, m[1]+m[2])
		}
		slices.Sort(rows)
		hidden = append(hidden, strings.Join(rows, " "))
	}
	return hidden
}

// leavesPartialWork reports whether a non-atomic statement has waited on panda or has deadlocked. A procedure
// commits each statement under autocommit, and the victim of a deadlock leaves its rows in a table without
// transactions.
func (c *comparison) leavesPartialWork(p *play) bool {
	mixed := c.schema.hasTableLocks()
	for i, s := range p.steps {
		got := p.outcomes[1][i]
		if mixed && slices.Contains(got[:], deadlock) {
			return true
		}
		if strings.HasPrefix(s.text, "call") && (got[s.session] == waits || got[s.session] == deadlock) && (mixed || transactionStarts(p.steps[:i+1])[s.session] > i) {
			return true
		}
	}
	return false
}

// judgeMissingWait judges a statement that waits only on MySQL. The wait was unnecessary in two cases. In the first,
// running the statement before the open transactions changes no result. In the second, the wait does not change the
// statement's own result, and the statement is not the reason why the order of the transactions matters.
func (c *comparison) judgeMissingWait(p *play, session int, have string) verdict {
	completed := p.completionOrder()
	want := waits
	for _, s := range commits {
		if s.session != session {
			if got, _ := p.add(c.stages, s); got[session] != "" {
				want = got[session]
			}
		}
	}
	if want == waits || want == deadlock {
		return c.judgeOwnOrder(p, otherVictim)
	}
	if want == tableInUse && !sameResult(want, have) { // MySQL refuses the statement in every order
		return onlyRefused
	}
	if c.finish(p); p.killed {
		return stuck
	}
	late, early := c.replayBothOrders(completed, session)
	sameLate := sameResult(want, have) && slices.Equal(p.tables[0], p.tables[1])
	switch {
	case late == nil || early == nil:
		if sameLate {
			return needlessWait
		}
	case sameResult(early.last, have) && slices.Equal(early.tables, p.tables[1]) && slices.EqualFunc(early.others, late.others, sameResult):
		return needlessWait
	case sameLate && (c.commute(late, early) || c.orderMattersAnyway(completed, p, session) || c.onlyPlainReadsDiffer(completed, session) || c.onlyWeakReadsDiffer(completed, p, session) || c.onlyFailedInsertsDiffer(completed, p, session)):
		return needlessWait
	case sameLate:
		last := len(completed) - 1
		for completed[last].session != session {
			last--
		}
		if late, early = c.replayBothOrders(slices.Delete(completed, last, last+1), session); !late.equals(early) {
			return needlessWait
		}
	}
	return missingLock
}

// commute reports whether two orders of the same transactions have the same effects, apart from generated ids. Those go
// to the statement that asks first, even for a row that it does not store, and no lock keeps them in commit order.
func (c *comparison) commute(late, early *effects) bool {
	return late != nil && early != nil && sameResult(late.last, early.last) && slices.EqualFunc(late.others, early.others, sameResult) &&
		slices.Equal(c.withoutGeneratedIDs(late.tables), c.withoutGeneratedIDs(early.tables))
}

// orderMattersAnyway reports whether the order of the open transactions can affect the results, whatever row locks they
// take. This is the case if some tables have no transactions, or if a session below REPEATABLE READ reads without locks.
// Such a session protects only the rows of its locking SELECTs, and not the gaps between them.
func (c *comparison) orderMattersAnyway(steps schedule, p *play, session int) bool {
	weak := slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return !p.isWeak(s.session) })
	selects := slices.DeleteFunc(slices.Clone(weak), func(s step) bool { return !strings.HasPrefix(s.text, "select") || !locksItsReads(s.text) })
	locksRows := len(selects) > 0
	if slices.ContainsFunc(selects, p.waitsForNothing) {
		locksRows = slices.ContainsFunc(selects, func(s step) bool { return s.session != session && !p.waitsForNothing(s) })
	}
	return c.schema.hasTableLocks() || slices.Contains(steps, step{session, setLevel + levels[0]}) ||
		len(weak) > 0 && (!locksRows || mayInsert.MatchString(steps[len(steps)-1].text))
}

// uniqueLookup matches a condition that may find one row by a constant key. Such a row stays locked in any case.
var uniqueLookup = regexp.MustCompile(`\b(id|u) = \d`)

// waitsForNothing reports whether every run of a SELECT has waited on MySQL, and then returned no rows. Below REPEATABLE
// READ, only MySQL keeps the lock of the row for which such a scan has waited.
func (p *play) waitsForNothing(query step) bool {
	return !uniqueLookup.MatchString(query.text) && !slices.ContainsFunc(p.runsOf(query), func(r run) bool { return !r.waited || r.result != waits && r.result != "rows " })
}

// A run is one execution of a statement on MySQL.
type run struct {
	waited bool
	result string
}

func (p *play) runsOf(statement step) (runs []run) {
	var running step
	for i, s := range p.steps {
		result := p.outcomes[0][i][statement.session]
		if result == "" {
			continue
		}
		resumes := len(runs) > 0 && running == statement && runs[len(runs)-1].result == waits
		if resumes {
			runs[len(runs)-1].result = result
		} else if s.session == statement.session {
			if running = s; s == statement {
				runs = append(runs, run{result == waits, result})
			}
		}
	}
	return runs
}

// generatingInsert and namingInsert match an insert with a row without and with an id, and capture its table.
var (
	generatingInsert = regexp.MustCompile(`^(?:insert|insert ignore|replace) into (t\d) .*(values \(|\), \(|select )null,`)
	namingInsert     = regexp.MustCompile(`^insert into (t\d) .*(values|\),) \(\d+,`)
)

// onlyFailedInsertsDiffer reports whether the order of the transactions matters only to INSERT IGNOREs of the other sessions
// that have failed for a missing parent row. Such a statement is rolled back, and is not logged. Other failed inserts count
// too if the session generates an id in their table, because it might have got an id that they name.
func (c *comparison) onlyFailedInsertsDiffer(steps schedule, p *play, session int) bool {
	var generates []string
	for _, s := range steps {
		if s.session == session {
			generates = generatingInsert.FindStringSubmatch(s.text)
		}
	}
	rest := slices.DeleteFunc(slices.Clone(steps), func(s step) bool {
		names := namingInsert.FindStringSubmatch(s.text)
		mayDiffer := strings.HasPrefix(s.text, "insert ignore") || generates != nil && names != nil && names[1] == generates[1]
		return s.session != session && mayDiffer && !slices.ContainsFunc(p.runsOf(s), func(r run) bool { return r.result != noParent })
	})
	return len(rest) < len(steps) && c.commute(c.replayBothOrders(rest, session))
}

// nestedRead matches a SELECT with a subquery, a derived table or a function. Its locking clause does not apply to those.
var nestedRead = regexp.MustCompile(`^select .*(\(select |\bf\d\()`)

// onlyPlainReadsDiffer reports whether the order of the transactions matters only to the nested reads of the other
// sessions' SELECTs, and MySQL takes no lock for those SELECTs that blocks the session.
func (c *comparison) onlyPlainReadsDiffer(steps schedule, session int) bool {
	var withOnlyReads, withoutReads schedule
	begins := transactionStarts(steps)
	for i, s := range steps {
		kept := s.session == session || i < begins[s.session] || s.text == "set autocommit = 0" || strings.HasPrefix(s.text, setLevel)
		if kept || nestedRead.MatchString(s.text) {
			withOnlyReads = append(withOnlyReads, s)
		}
		if kept || !nestedRead.MatchString(s.text) {
			withoutReads = append(withoutReads, s)
		}
	}
	late, early := c.replayBothOrders(withoutReads, session)
	return late.equals(early) && sameResult(late.last, early.last) && c.replay(c.stages[0], session, withOnlyReads) != nil
}

// copyingWrite matches the writes whose reads take no locks below REPEATABLE READ: INSERT … SELECT, REPLACE … SELECT, and a
// single-table UPDATE with a subquery.
var copyingWrite = regexp.MustCompile(`^(insert|replace)[^(]*\([^)]*\) (select|with) |^update \w+ a (\w+ index \(\w*\) )?set .*\(select `)

// callsCopyingWrite reports whether a statement calls a procedure whose only statement is a copyingWrite.
func (c *comparison) callsCopyingWrite(statement string) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(statement, "call "), "(")
	return slices.ContainsFunc(c.schema.definitions, func(d string) bool {
		parts := strings.Split(d, ";") // the declaration, the write, the result and END
		return strings.HasPrefix(d, "create procedure "+name+"(") && len(parts) == 4 && copyingWrite.MatchString(strings.TrimSpace(parts[1]))
	})
}

// onlyWeakReadsDiffer reports whether the order of the transactions matters only to such writes of the other sessions.
// Unlike orderMattersAnyway, it also applies if those sessions have locking SELECTs, whose results must not change.
func (c *comparison) onlyWeakReadsDiffer(steps schedule, p *play, session int) bool {
	var rest schedule
	begins := transactionStarts(steps)
	for i, s := range steps {
		if s.session == session || i < begins[s.session] || !p.isWeak(s.session) || !copyingWrite.MatchString(s.text) && !c.callsCopyingWrite(s.text) {
			rest = append(rest, s)
		}
	}
	return len(rest) < len(steps) && c.commute(c.replayBothOrders(rest, session))
}

// completionOrder returns the steps in the order in which they have ended on panda. The victim of a deadlock ends first,
// with a rollback in place of its statement.
func (p *play) completionOrder() (steps schedule) {
	var running [sessionCount]step
	for i, s := range p.steps {
		got := p.outcomes[1][i]
		if got[s.session] == "" { // the session was waiting
			continue
		}
		running[s.session] = s
		for session, result := range got {
			if result == deadlock {
				steps = append(steps, step{session, "rollback"})
			}
		}
		for n := range sessionCount {
			if session := (s.session + n) % sessionCount; got[session] != "" && got[session] != waits && got[session] != deadlock {
				steps = append(steps, running[session])
			}
		}
	}
	return steps
}

// commitOrder arranges steps so that the transactions run one after another, in the order in which they end.
func commitOrder(steps schedule) (serial schedule) {
	var open [sessionCount]schedule
	for i, s := range steps {
		if open[s.session] = append(open[s.session], s); transactionStarts(steps[:i+1])[s.session] > i {
			serial, open[s.session] = append(serial, open[s.session]...), nil
		}
	}
	return append(serial, slices.Concat(open[:]...)...)
}

// replayBothOrders replays a schedule twice. A session's last transaction runs once after the other sessions' open
// transactions, and once before them.
func (c *comparison) replayBothOrders(steps schedule, session int) (late, early *effects) {
	var before, open, own schedule
	begins := transactionStarts(steps)
	for i, s := range steps {
		switch {
		case s.session == session && (i >= begins[session] || i == len(steps)-1):
			own = append(own, s)
		case i < begins[s.session]:
			before = append(before, s)
		default:
			open = append(open, s)
		}
	}
	return c.replay(c.stages[0], session, before, open, own), c.replay(c.stages[0], session, before, own, open)
}

// transactionStarts returns, for each session, the position after the last step that has ended a transaction.
func transactionStarts(steps schedule) (starts [sessionCount]int) {
	var open, manual [sessionCount]bool
	for i, s := range steps {
		switch s.text {
		case "set autocommit = 0":
			manual[s.session] = true
		case "begin", "start transaction with consistent snapshot", "commit and chain":
			open[s.session], starts[s.session] = true, i+1
		case "commit", "rollback":
			open[s.session], starts[s.session] = false, i+1
		}
		if !open[s.session] && !manual[s.session] {
			starts[s.session] = i + 1
		}
	}
	return starts
}

// effects holds the results of a replay.
type effects struct {
	last   string   // the result of one session's last statement
	others []string // the results of the other sessions' locking statements
	tables []string
}

func (e *effects) equals(other *effects) bool {
	return e != nil && other != nil && slices.EqualFunc(e.others, other.others, sameResult) && slices.Equal(e.tables, other.tables)
}

// replay plays schedules on one server, and commits after each but the first. It returns nil if a statement waits.
func (c *comparison) replay(on *stage, session int, parts ...schedule) (done *effects) {
	e := &effects{}
	c.stages.both(func(_ int, g *stage) {
		if g != on {
			return
		}
		c.reset(g)
		defer g.commitAll()
		for i, part := range parts {
			for _, s := range part {
				result := g.run(s)[s.session]
				if result == waits {
					return
				}
				if s.session == session {
					e.last = result
				} else if i > 0 && locksItsReads(s.text) && !strings.HasPrefix(s.text, "call") { // a procedure also has plain reads
					e.others = append(e.others, effectOf(s.text, result))
				}
			}
			for _, s := range commits {
				if i > 0 && slices.ContainsFunc(part, func(in step) bool { return in.session == s.session }) {
					g.run(s)
				}
			}
		}
		g.commitAll()
		e.tables, done = c.readTables(g), e
	})
	return done
}

// effectOf returns the same text for the two ways in which INSERT IGNORE stores nothing: a duplicate key, and a missing
// parent row. MySQL keeps the key of such a failed insert locked only if it has met a deleted entry before the purge.
func effectOf(statement, result string) string {
	if strings.HasPrefix(statement, "insert ignore") && result == noParent {
		return "ok 0"
	}
	return result
}

var lockingEnd = regexp.MustCompile(`(for update|for share|share mode)( of \w+| nowait| skip locked)*$`)

func locksItsReads(statement string) bool {
	return !strings.HasPrefix(statement, "select") || lockingEnd.MatchString(statement)
}
