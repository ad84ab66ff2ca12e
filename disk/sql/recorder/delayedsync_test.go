package recorder_test

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A delayedCase is DDL that follows an unsynced commit, or makes one. The table a has two durable rows, and the InnoDB
// table b is empty.
type delayedCase struct {
	options string // of a
	steps   []string
}

const (
	moveToB  = "INSERT b SELECT * FROM a"
	unlogged = "SET sql_log_bin = 0;" // DDL then saves no intent
	myISAM   = "ENGINE=MyISAM"
	innoDB   = "ENGINE=InnoDB"
	inRanges = " PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (2), PARTITION p1 VALUES LESS THAN (9))"
)

func TestDDLWithDelayedSync(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []delayedCase{
		{innoDB, []string{moveToB, "TRUNCATE a"}},
		{innoDB, []string{"CREATE TABLE c " + innoDB + " SELECT * FROM a"}},
		{myISAM, []string{unlogged + moveToB, "DROP TABLE a"}},
		{myISAM, []string{unlogged + moveToB, "TRUNCATE a"}},
		{myISAM, []string{unlogged + moveToB, "ALTER TABLE a DROP v"}},
		{myISAM, []string{"ALTER TABLE a " + innoDB}},
		{innoDB, []string{"ALTER TABLE a " + byHash}},
		{innoDB + " " + byHash, []string{"ALTER TABLE a MODIFY k BIGINT"}},
	} {
		t.Run(c.steps[len(c.steps)-1], func(t *testing.T) { c.check(t, diotest.New(), "1") })
	}
	t.Run("in place", func(t *testing.T) { // recovery could not apply the undo records with the new definition
		delayedCase{innoDB, []string{unlogged + "BEGIN; UPDATE a SET k = 7;" + spill + "COMMIT", "ALTER TABLE a CHANGE k v INT, CHANGE v k INT"}}.check(t, newerFolder(t), "1")
	})
}

func TestEveryDDLWithDelayedSync(t *testing.T) {
	testenv.LongOnly(t)
	for _, options := range []string{innoDB, myISAM, innoDB + inRanges, myISAM + inRanges} {
		statements := []string{"DROP TABLE a", "TRUNCATE a", "RENAME TABLE a TO c", "RENAME TABLE a TO c, b TO a", "OPTIMIZE TABLE a",
			"ALTER TABLE a DROP v", "ALTER TABLE a ADD KEY (v)", "ALTER TABLE a DROP KEY k", "ALTER TABLE a CHANGE v w INT",
			"ALTER TABLE a " + innoDB, "ALTER TABLE a " + myISAM, "CREATE TABLE c " + innoDB + " SELECT * FROM a", "FLUSH LOGS"}
		if strings.HasSuffix(options, inRanges) {
			statements = append(statements, "ALTER TABLE a DROP PARTITION p0", "ALTER TABLE a TRUNCATE PARTITION p0", "ALTER TABLE a REMOVE PARTITIONING",
				"ALTER TABLE a ADD PARTITION (PARTITION p2 VALUES LESS THAN (20))", "ALTER TABLE a REORGANIZE PARTITION p0, p1 INTO (PARTITION p VALUES LESS THAN (9))")
		}
		for _, statement := range statements {
			c := delayedCase{options, []string{moveToB, statement}}
			t.Run(options+"/"+statement, func(t *testing.T) {
				c.check(t, diotest.New(), "0")
				// Without an intent, two statements are not atomic, and a rename, which loses no rows, need not wait for commits.
				if !strings.HasPrefix(statement, "CREATE") && !strings.HasPrefix(statement, "RENAME") && (statement != "TRUNCATE a" || options != myISAM+inRanges) {
					delayedCase{options, []string{unlogged + moveToB, statement}}.check(t, diotest.New(), "0")
				}
				if strings.HasPrefix(options, innoDB) && !strings.Contains(statement, myISAM) {
					c.check(t, newerFolder(t), "1")
				}
			})
		}
	}
}

// check fails the power after each sync outside InnoDB's shared files, and after the last step. Recovery may lose the last
// steps, but not one before a step that it keeps. A synced binary log must match the tables.
func (c delayedCase) check(t *testing.T, folder *diotest.FS, syncBinlog string) {
	s := start(t, folder, "sync_binlog", syncBinlog)
	defer s.close()
	session := connect(t, s.Server, "test")
	defer session.Close()
	must(t, session, createFiller+"CREATE TABLE a (id INT PRIMARY KEY, k INT, v INT, KEY (k)) "+c.options+"; INSERT a VALUES (1, 2, 3), (4, 5, 6);"+
		"CREATE TABLE b (id INT, k INT, v INT) ENGINE=InnoDB;"+syncRedo+"; FLUSH TABLES; SET GLOBAL innodb_flush_log_at_trx_commit = 2") // the first DROP syncs the stamp
	lost, states := diotest.Tears(1)[0], []string{content(t, s.Server)}
	var crashed []*diotest.FS
	var mu sync.Mutex // a timer also syncs
	var isChanged bool
	folder.Before(func(e diotest.Event) error {
		mu.Lock()
		defer mu.Unlock()
		if isChanged {
			crashed = append(crashed, folder.Crash(lost))
		}
		isChanged = e.Call == "syncfolder" || e.Call == "sync" && !strings.HasPrefix(e.Name, "ib")
		return nil
	})
	for _, step := range c.steps {
		must(t, session, step)
		states = append(states, content(t, s.Server))
	}
	folder.Before(nil)
	mu.Lock()
	defer mu.Unlock()
	var settings []string
	if s.BinaryLog().IsNewer() { // simulated files have no times, so all logs would expire
		settings = []string{"binlog_expire_logs_seconds", "0"}
	}
	for i, folder := range append(crashed, folder.Crash(lost)) {
		recovered, err := open(folder, settings...)
		if err != nil {
			t.Fatalf("failure %d: %v", i, err)
		}
		have := content(t, recovered.Server)
		if !slices.Contains(states, have) {
			t.Errorf("failure %d leaves:\n%s", i, have)
		}
		if syncBinlog == "1" && !recovered.BinaryLog().IsNewer() && !strings.HasPrefix(c.steps[0], unlogged) {
			recovered.expectReplayable(t)
		}
		recovered.close()
	}
}
