package mysqlcluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestFollowersKeepUpDuringLongAlter(t *testing.T) {
	c := Start(t, Options{})
	settled, leader := c.Status(), c.Leader(0)
	leader.Must("CREATE DATABASE d; USE d; CREATE TABLE beat SELECT 0 n; CREATE TABLE big (id INT PRIMARY KEY, v INT, pad CHAR(32)); INSERT big VALUES (1, 1, '')")
	const rows, rowsPerInsert = 1 << 19, 1 << 16
	for n := 1; n < rows; n += min(n, rowsPerInsert) {
		leader.Must("INSERT d.big SELECT id + %d, id, MD5(id + %[1]d) FROM d.big WHERE id <= %d", n, rowsPerInsert)
	}
	writer, definer, reader := leader.Connect(), leader.Connect(), connectReader(t, c.Others(leader)[0])
	for _, n := range c.Others(leader) {
		expectText(t, connectReader(t, n), "SELECT COUNT(*) FROM d.big", fmt.Sprint(rows))
	}
	mustRun(t, reader, "SET panda_stale_reads = 1")
	begin := func(statement string) chan error {
		outcome := make(chan error, 1)
		definer.Within(Patience)
		go func() { outcome <- definer.Each(statement, nil) }()
		return outcome
	}
	for _, statement := range []string{"ALTER TABLE d.big MODIFY v BIGINT", "ALTER TABLE d.big ADD KEY (pad)"} {
		var longest time.Duration
		began, outcome := time.Now(), begin(statement)
		for last := false; !last; { // the last heartbeat comes after the statement's log entry
			last = len(outcome) > 0
			want, written := mustRun(t, writer, "UPDATE d.beat SET n = n + 1; SELECT n FROM d.beat"), time.Now()
			testenv.Await(t, "the follower", func() bool { return mustRun(t, reader, "SELECT n FROM d.beat") == want })
			longest = max(longest, time.Since(written))
		}
		took := time.Since(began)
		if err := <-outcome; err != nil || testenv.Bench() && longest > took/2 {
			t.Errorf("%s: %v", statement, err)
		}
		t.Logf("%s took %v; the follower showed another table's changes within %v", statement, took, longest)
	}

	outcome := begin("ALTER TABLE d.big ADD w INT")
	testenv.Await(t, "the follower's copy", func() bool {
		return len(outcome) > 0 || mustRun(t, reader, "SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'preparing ALTER%'") != "0"
	})
	leader.Kill()
	killed := time.Now()
	c.Others(leader)[0].Must("UPDATE d.beat SET n = 0; DELETE FROM d.big WHERE id = 1")
	t.Logf("the failover took %v; the statement got %v", time.Since(killed), <-outcome)
	leader.Start()
	c.AwaitSettled()
	if err := c.CheckReplicas(c.Status()); err != nil || c.Status().Copies() > settled.Copies() {
		t.Errorf("%v; %d copies", err, c.Status().Copies())
	}
}
