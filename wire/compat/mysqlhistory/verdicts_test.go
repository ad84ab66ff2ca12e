package mysqlhistory

import "testing"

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
