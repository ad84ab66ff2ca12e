package mysqlhistory

import (
	"slices"
	"strings"
	"testing"
)

// TestNeedlessWaits checks which of MySQL's waits the judge lets panda omit. The table t1 generates ids and has a unique
// key, and t2 is partitioned.
func TestNeedlessWaits(t *testing.T) {
	t.Parallel()
	s := &schema{
		tables: []*table{{name: "t0", engine: innoDB}, {name: "t1", number: 1, engine: innoDB, autoIncrement: true}, {name: "t2", number: 2, engine: innoDB}},
		definitions: []string{
			"create table t0 (id int primary key, k int, u int, p int, v int) engine=InnoDB",
			"create table t1 (id int primary key auto_increment, k int, u int unique, p int, v int) engine=InnoDB",
			"create table t2 (id int not null, k int, u int, p int, v int, key (id)) engine=InnoDB partition by hash (id div 10) partitions 2",
		},
	}
	c := &comparison{stages: startPair(t), schema: s}
	c.stages.both(func(_ int, g *stage) {
		g.must(s.create())
		g.connect("use d")
	})
	c.checkPlainReads(t)
	c.checkGeneratedIDs(t)
	c.checkWeakReads(t)
	c.checkFailedInserts(t)
	c.checkWrongResults(t)
}

// No excuse for a different result accepts an outcome that the test has falsified.
func (c *comparison) checkWrongResults(t *testing.T) {
	const (
		needless = "select v from t0 a where a.id = 15 and a.k in (select s.id from t1 s) for update"
		needed   = "select v from t0 a where a.id = 10 and a.v in (select s.id from t1 s) for update"
		insert   = "insert into t1 values (null, 1, null, null, 1)"
		read     = "select * from t1 order by 1"
	)
	played := func(steps ...step) *play { return c.playInstead(&play{tables: [2][]string{{}}}, steps) }
	for lock, want := range map[string]bool{needless: true, needed: false} {
		p := played(step{0, "begin"}, step{0, lock}, step{1, insert}, step{0, read})
		late := played(step{1, insert}, step{0, read}).outcomes[0][1][0]
		p.steps, p.outcomes[1][3][0] = p.steps[:4], late
		if have := c.onlyNeedlessSubqueriesDiffer(p, 0); have != want {
			t.Errorf("a late snapshot after %s: excused: %t", lock, have)
		}
	}
	for _, level := range []string{"read committed", "repeatable read"} {
		p := played(step{0, "begin"}, step{0, "update t0 set v = 7 where id = 10"}, step{1, setLevel + level}, step{1, "update t0 set v = v + 1 where id = 10"}, step{0, "commit"})
		if have := c.onlyWeakWaiterDiffers(p); have != (level == "read committed") {
			t.Errorf("a waiter at %s: excused: %t", level, have)
		}
		if p.tables[1][0] = strings.Replace(p.tables[1][0], ",8)", ",2)", 1); c.onlyWeakWaiterDiffers(p) {
			t.Errorf("a lost update at %s is excused", level)
		}
	}
	for _, harmless := range []verdict{weakLevel, freshSubquery} {
		p := played(step{0, "begin"}, step{0, "update t0 set v = 7 where id = 10"}, step{1, setLevel + "read committed"}, step{1, "select v from t0 where id = 10 for update"}, step{0, "commit"})
		p.steps = p.steps[:5]
		if fresh, stale := c.judgeWaiter(p, 1, "", "rows (7)", harmless), c.judgeWaiter(p, 1, "rows (7)", "rows (1)", harmless); fresh.fails() || !stale.fails() {
			t.Errorf("after a wait, the new value gives %q, and the old one %q", fresh, stale)
		}
	}
	for victim, want := range map[string]bool{insert: true, "delete from t1": false} {
		p := record(schedule{{0, victim}, {1, read}}, outcome{deadlock}, outcome{1: "rows (51,1)"})
		p.tables = [2][]string{{""}, {""}}
		if c.onlyVictimsIDsDiffer(p, "rows (51,1)", "rows (52,1)") != want || c.onlyVictimsIDsDiffer(p, "rows (51,1)", "rows (52,2)") {
			t.Errorf("the victim %s: want excused: %t, and never for another value", victim, want)
		}
	}
}

// A wait is needless if it protects only a subquery that MySQL, too, reads without locks.
func (c *comparison) checkPlainReads(t *testing.T) {
	for statement, want := range map[string]bool{
		"select (select s.v from t0 s where s.id = 40) from t0 where id = 10 for update":            true,
		"select (select s.v from t0 s where s.id = 40 for update) from t0 where id = 10 for update": false,
		"select v from t0 where id = 40 for update":                                                 false,
		"update t0 set v = 9 where id = 40":                                                         false,
	} {
		if have := c.onlyPlainReadsDiffer(schedule{{0, "begin"}, {0, statement}, {1, "delete from t0 where id = 40"}}, 1); have != want {
			t.Errorf("%s: excused: %t, want %t", statement, have, want)
		}
	}
}

// MySQL's REPLACE also locks the next entry of a unique index. An upsert of that entry does not depend on the REPLACE,
// although it uses up an id.
func (c *comparison) checkGeneratedIDs(t *testing.T) {
	upsert := func(u string) schedule {
		return schedule{{0, "begin"}, {0, "insert into t1 values (null, 30, 55, null, 8)"}, {0, "replace into t1 values (11, 50, 30, null, 1)"},
			{1, "insert into t1 values (null, 30, " + u + ", 40, 0) on duplicate key update v = v + 1"}}
	}
	if v, p := c.judge(upsert("40")); v != needlessWait {
		t.Errorf("the next key: %s\n%s", v, c.script(p))
	}
	if v, p := c.judge(upsert("30")); v != same || p.count(1, waits) == 0 {
		t.Errorf("the replaced key: %s\n%s", v, c.script(p))
	}
	if c.commute(c.replayBothOrders(upsert("30"), 1)) {
		t.Error("a missing wait for the replaced key would be excused")
	}
}

// At READ COMMITTED, neither server locks the rows that INSERT … SELECT reads. MySQL's DELETE waits only because it scans
// the partition, and meets the new row.
func (c *comparison) checkWeakReads(t *testing.T) {
	const (
		insert    = "insert into t2 (id, k, u, p, v) select id + 1, k, u, p, v from t2 force index (id) where id = 50"
		unrelated = "select v from t0 where id = 40 lock in share mode"
	)
	beforeDelete := func(level, write, read string) schedule {
		return schedule{{0, setLevel + level}, {0, "begin"}, {0, write}, {0, read}, {1, "delete from t2 where id in (50, 10)"}}
	}
	if v, p := c.judge(beforeDelete("read committed", insert, unrelated)); v != needlessWait {
		t.Errorf("%s\n%s", v, c.script(p))
	}
	for _, test := range []struct {
		level, write, read string
		excused            bool
	}{
		{"read committed", "update t0 a set v = (select v from t2 where id = 50) where id = 10", unrelated, true},
		{"read committed", "update t0 a straight_join t2 b set a.v = (select b.v) where b.id = 50", unrelated, false},
		{"read committed", "insert into t0 (id, v) values (1, (select v from t2 where id = 50))", unrelated, false},
		{"read committed", insert, "select v from t2 where id = 10 lock in share mode", false},
		{"repeatable read", insert, unrelated, false},
	} {
		steps := beforeDelete(test.level, test.write, test.read)
		if have := c.onlyWeakReadsDiffer(steps, &play{steps: steps}, 1); have != test.excused {
			t.Errorf("%v: excused: %t, want %t", steps, have, test.excused)
		}
	}
}

// record makes a play from MySQL's outcomes.
func record(steps schedule, outcomes ...outcome) *play {
	return &play{steps: steps, outcomes: [2][]outcome{outcomes, outcomes}}
}

// A key needs no lock for an INSERT IGNORE that was rolled back, but it needs one if the statement has stored a row.
func (c *comparison) checkFailedInserts(t *testing.T) {
	insert, update := step{0, "insert ignore into t1 values (60, 0, 60, 0, 0)"}, step{1, "update t1 set u = 60 where id = 10"}
	for _, test := range []struct {
		second  step
		results [2]string
		excused bool
	}{
		{step{0, "do 0"}, [2]string{noParent, "ok 0"}, true},
		{step{0, "do 0"}, [2]string{"ok 1", "ok 0"}, false},
		{insert, [2]string{noParent, "ok 1"}, false},
		{step{0, "update t1 set u = 60 where id = 20"}, [2]string{noParent, "ok 1"}, false},
	} {
		steps := schedule{{0, "begin"}, insert, test.second, update}
		p := record(steps, outcome{"ok 0"}, outcome{test.results[0]}, outcome{test.results[1]}, outcome{1: waits})
		if have := c.onlyFailedInsertsDiffer(steps, p, 1); have != test.excused {
			t.Errorf("%v with %q: excused: %t, want %t", steps, test.results, have, test.excused)
		}
	}
	for ids, excused := range map[[2]string]bool{{"51", "null"}: true, {"null", "null"}: false, {"51", "51"}: false} {
		steps := schedule{{0, "begin"}, {0, "insert into t1 values (" + ids[0] + ", 0, 60, 0, 0)"}, {1, "insert into t1 values (" + ids[1] + ", 0, 60, 0, 0)"}}
		if have := c.onlyFailedInsertsDiffer(steps, record(steps, outcome{"ok 0"}, outcome{noParent}, outcome{1: waits}), 1); have != excused {
			t.Errorf("%v: excused: %t, want %t", steps, have, excused)
		}
	}
}

func TestWaitsForNothing(t *testing.T) {
	scan, lookup, commit := step{0, "select v from t0 where v = 1 for update"}, step{0, "select v from t0 where id = 10 for update"}, step{1, "commit"}
	for name, test := range map[string]struct {
		*play
		want bool
	}{
		"no rows after a wait":  {record(schedule{scan, commit}, outcome{waits}, outcome{"rows ", "ok 0"}), true},
		"rows after a wait":     {record(schedule{scan, commit}, outcome{waits}, outcome{"rows (1)", "ok 0"}), false},
		"no wait":               {record(schedule{scan}, outcome{"rows "}), false},
		"a second run, no wait": {record(schedule{scan, commit, scan}, outcome{waits}, outcome{"rows ", "ok 0"}, outcome{"rows "}), false},
		"a unique key":          {record(schedule{lookup, commit}, outcome{waits}, outcome{"rows ", "ok 0"}), false},
	} {
		if have := test.waitsForNothing(test.steps[0]); have != test.want {
			t.Errorf("%s: %t, want %t", name, have, test.want)
		}
	}
}

// The serial order keeps every step, and puts a transaction where it has ended, not where it has begun.
func TestCommitOrder(t *testing.T) {
	steps := schedule{{0, "begin"}, {0, "do 1"}, {1, "begin"}, {1, "do 2"}, {2, "do 3"}, {1, "commit"}, {0, "do 4"}, {0, "rollback"}, {1, "begin"}, {1, "do 5"}}
	want := schedule{{0, "begin"}, {1, "begin"}, {2, "do 3"}, {1, "do 2"}, {1, "commit"}, {0, "do 1"}, {0, "do 4"}, {0, "rollback"}, {1, "begin"}, {1, "do 5"}}
	if have := commitOrder(steps); !slices.Equal(have, want) {
		t.Errorf("%v, want %v", have, want)
	}
}
