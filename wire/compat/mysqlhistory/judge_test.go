package mysqlhistory

import (
	"slices"
	"strings"
)

// A verdict says how panda's play of a schedule compares with MySQL's. Once they differ in a wait, the rest of the
// schedule is not played.
type verdict string

const (
	same verdict = "same"

	// Differences without harm.
	race          verdict = "two waiters race"
	otherVictim   verdict = "another deadlock"
	extraDeadlock verdict = "only panda has a deadlock"
	extraWait     verdict = "panda waits longer"
	onlyRefused   verdict = "MySQL refuses what panda can do"
	weakLevel     verdict = "a weak level shows how far a waiter has come"
	needlessWait  verdict = "MySQL waits needlessly"

	otherResult verdict = "A RESULT DIFFERS"
	otherTables verdict = "THE TABLES DIFFER"
	missingLock verdict = "A LOCK IS MISSING"
)

func (v verdict) fails() bool { return v == otherResult || v == otherTables || v == missingLock }

const (
	deadlock   = "error 1213"
	tableInUse = "error 1442" // also for a program that locks rows of a table which the calling statement uses
)

// violations are the errors that end a statement at a row. Which one is reported for a statement that has several is not defined.
var violations = []string{"error 1062", tableInUse, "error 1451", "error 1452", "error 1557", "error 1644"}

func (o outcome) equals(other outcome) bool {
	return slices.EqualFunc(o[:], other[:], sameResult)
}

func sameResult(a, b string) bool {
	return a == b || slices.Contains(violations, a) && slices.Contains(violations, b)
}

// A play is what has happened on both servers.
type play struct {
	steps    schedule
	outcomes [2][]outcome
	tables   [2][]string
	killed   bool // sessions waited for each other through locks of different kinds, which no server detects
}

func (p *play) waitCount() (n int) {
	for _, o := range p.outcomes[0] {
		if slices.Contains(o[:], waits) {
			n++
		}
	}
	return n
}

// judge plays a schedule on both servers, up to the first difference.
func (c *comparison) judge(steps schedule) (verdict, *play) {
	p := &play{}
	c.stages.both(func(_ int, g *stage) { c.reset(g) })
	v, excuse := same, same
	for _, s := range slices.Concat(steps, commits, commits) {
		if c.stages[0].busy[s.session] {
			continue
		}
		if excuse == same {
			excuse = p.openOutcome(c.stages[0], s)
		}
		if want, have := p.add(c.stages, s); !want.equals(have) {
			v = c.judgeDifference(p, want, have)
			break
		}
	}
	c.finish(p)
	if v == same && !p.killed && !slices.Equal(p.tables[0], p.tables[1]) {
		v = otherTables
	}
	if v.fails() && excuse != same {
		v = excuse
	}
	return v, p
}

// openOutcome says why MySQL does not define the outcome of the next step, or returns same if it does. Below REPEATABLE
// READ a session can read the changes of a statement that waits, and add rows where such a statement has read.
func (p *play) openOutcome(g *stage, next step) verdict {
	isWeak := func(session int) bool {
		return slices.Contains(p.steps, step{session, setLevel + levels[0]}) || slices.Contains(p.steps, step{session, setLevel + levels[1]})
	}
	switch waiter := slices.Index(g.busy[:], true); {
	case g.busyCount() > 1:
		return race
	case waiter < 0 || next.text == "commit" || next.text == "rollback":
	case isWeak(waiter) && locksItsReads(next.text), slices.Contains(p.steps, step{next.session, setLevel + levels[0]}):
		return weakLevel
	}
	return same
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
	}
}

// finish ends all transactions, and reads the tables unless that has been done.
func (c *comparison) finish(p *play) {
	var killed [2]bool
	c.stages.both(func(i int, g *stage) {
		if p.tables[i] == nil {
			killed[i] = g.commitAll()
			p.tables[i] = c.readTables(g)
		}
	})
	p.killed = p.killed || killed[0] || killed[1]
}

// commitAll commits the transaction of each session as soon as it is idle.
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
		all = append(all, rowsText(g.Query("select * from "+t.name+" use index () order by 1, 2, 3, 4, 5")))
	}
	return all
}

// judgeDifference judges the first step whose outcomes differ.
func (c *comparison) judgeDifference(p *play, want, have outcome) verdict {
	if slices.Contains(want[:], deadlock) {
		return otherVictim
	}
	if slices.Contains(have[:], deadlock) {
		return extraDeadlock
	}
	session := 0
	for sameResult(want[session], have[session]) {
		session++
	}
	switch {
	case want[session] == tableInUse:
		return onlyRefused
	case have[session] == waits:
		return c.judgeExtraWait(p, session)
	case want[session] != waits:
		return otherResult
	case c.stages[0].busyCount() > 1:
		return race
	}
	return c.judgeMissingWait(p, session, have[session])
}

// judgeExtraWait judges a statement that waits only on panda. The tables must become those that MySQL has, either
// without the wait or if the statement comes after the commits that it has waited for.
func (c *comparison) judgeExtraWait(p *play, session int) verdict {
	if c.stages[1].busyCount() > 1 {
		return race
	}
	for _, s := range commits {
		if s.session != session {
			p.add(c.stages, s)
		}
	}
	c.finish(p)
	if p.killed || slices.Equal(p.tables[0], p.tables[1]) || slices.ContainsFunc(p.outcomes[1], func(o outcome) bool { return o[session] == deadlock }) {
		return extraWait
	}
	if e := c.replay(session, p.completionOrder()); e != nil && !slices.Equal(e.tables, p.tables[1]) {
		return otherTables
	}
	return extraWait
}

// judgeMissingWait judges a statement that waits only on MySQL. The wait was needless if all is as if the statement had
// come before the open transactions. It was also needless if the statement has the same result after the wait, and is not
// the reason why the order of the transactions matters.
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
	if c.finish(p); want == waits || want == deadlock || p.killed {
		return otherVictim
	}
	if slices.ContainsFunc(p.outcomes[0], func(o outcome) bool { return slices.Contains(o[:], deadlock) }) { // its steps cannot be replayed
		return otherVictim
	}
	late, early := c.replayBothOrders(completed, session)
	sameLate := sameResult(want, have) && slices.Equal(p.tables[0], p.tables[1])
	switch {
	case late == nil || early == nil:
		if sameLate {
			return needlessWait
		}
	case sameResult(early.last, have) && slices.Equal(early.tables, p.tables[1]) && slices.Equal(early.others, late.others):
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

// completionOrder returns the steps in the order in which they have ended on panda.
func (p *play) completionOrder() (steps schedule) {
	var running [sessionCount]step
	for i, s := range p.steps {
		running[s.session] = s
		for n := range sessionCount {
			if session := (s.session + n) % sessionCount; p.outcomes[1][i][session] != "" && p.outcomes[1][i][session] != waits {
				steps = append(steps, running[session])
			}
		}
	}
	return steps
}

// replayBothOrders replays a schedule with a session's last transaction after, and before, those that the others have
// open.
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
	return c.replay(session, before, open, own), c.replay(session, before, own, open)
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

// effects are what a replay has done.
type effects struct {
	last   string   // the result of one session's last statement
	others []string // the results of the other sessions' statements that lock what they read
	tables []string
}

func (e *effects) equals(other *effects) bool {
	return e != nil && other != nil && slices.Equal(e.others, other.others) && slices.Equal(e.tables, other.tables)
}

// replay plays schedules on MySQL, and commits after each but the first. It returns nil if a statement waits.
func (c *comparison) replay(session int, parts ...schedule) (done *effects) {
	e := &effects{}
	c.stages.both(func(_ int, g *stage) {
		if !g.original {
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
				} else if i > 0 && locksItsReads(s.text) {
					e.others = append(e.others, result)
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

func locksItsReads(statement string) bool {
	return !strings.HasPrefix(statement, "select") || strings.HasSuffix(statement, "for update") || strings.HasSuffix(statement, "share mode")
}
