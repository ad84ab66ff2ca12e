package slave_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
)

func TestChangeMasterKeepsTheBacklog(t *testing.T) {
	log, files := newMasterLog(20, 1000), diotest.New()
	n := withBacklog(t, files, generatedLog{masterLog: log})
	n.runTo(log.offsets[5+5*10])
	applied := n.position()
	n.run("STOP SLAVE")
	n.run("CHANGE MASTER TO MASTER_PASSWORD='new', RELAY_LOG_FILE='%s', RELAY_LOG_POS=%d", n.status("Relay_Log_File"), n.status("Relay_Log_Pos"))
	if n.position() != applied || n.status("Read_Master_Log_Pos") != log.end {
		t.Errorf("applied %d and received %d, want %d and %d", n.position(), n.status("Read_Master_Log_Pos"), applied, log.end)
	}
	if err := recoverAndCatchUp(t, files.Crash(diotest.Tears(1)[2]), log); err != nil {
		t.Errorf("after a crash: %v", err)
	}
	n.run("START SLAVE")
	if err := n.catchUp(); err != nil {
		t.Error(err)
	}
	n.run("STOP SLAVE; CHANGE MASTER TO MASTER_HOST='alias', MASTER_LOG_POS=%d", log.end)
	if file := n.status("Master_Log_File"); file != logName {
		t.Errorf("after a new host and offset, the file is %q", file)
	}
}

func TestJumpInTheRelayLogMovesTheAppliedPosition(t *testing.T) {
	log := newMasterLog(20, 1000)
	n := withBacklog(t, diotest.New(), generatedLog{masterLog: log})
	jumps := map[uint64]string{}
	for _, transactions := range []int{5, 15} {
		n.runTo(log.offsets[5+5*transactions])
		jumps[n.position()] = fmt.Sprintf("CHANGE MASTER TO RELAY_LOG_FILE='%s', RELAY_LOG_POS=%d", n.status("Relay_Log_File"), n.status("Relay_Log_Pos"))
	}
	n.run("STOP SLAVE")
	for _, want := range slices.Sorted(maps.Keys(jumps)) { // back, and then forward
		if result := n.run("%s", jumps[want]); n.position() != want || n.status("Relay_Master_Log_File") != logName || n.status("Read_Master_Log_Pos") != log.end {
			t.Errorf("%s: %s; the applied position is %s:%d, want %d", jumps[want], result, n.status("Relay_Master_Log_File"), n.position(), want)
		}
	}
}

func TestSkipCounterWithGTIDs(t *testing.T) {
	for _, c := range []struct{ before, want string }{
		{"SET GLOBAL sql_replica_skip_counter = 1", "2,3"},
		{"SET GLOBAL sql_replica_skip_counter = 4", "2,3"},
		{"SET GLOBAL sql_replica_skip_counter = 5", "3"},
		{"SET gtid_next = '" + sourceUUID + ":1'; BEGIN; COMMIT; SET gtid_next = AUTOMATIC; SET GLOBAL sql_replica_skip_counter = 1", "2,3"},
	} {
		log := &masterLog{end: 4, personality: personality.MySQL84, logSettings: []string{"enforce_gtid_consistency", "ON", "gtid_mode", "ON", "log_slave_updates", "ON"}}
		log.add(binlog.AppendFormat(nil, header, "5.5.9-log", 0))
		for i := 1; i <= 3; i++ { // each transaction has four events
			id, _ := gtid.ParseID(fmt.Sprint(sourceUUID, ":", i))
			log.add(binlog.AppendGTID(nil, header, &binlog.GTID{ID: id}))
			log.query("BEGIN")
			log.query("INSERT INTO t VALUES (%d)", i)
			log.add(binlog.AppendXID(nil, header, uint64(i)))
		}
		n := withBacklog(t, diotest.New(), generatedLog{masterLog: log})
		n.run("CREATE DATABASE d; CREATE TABLE d.t (i INT); STOP SLAVE; %s", c.before)
		n.runTo(log.end)
		if have := n.run("SELECT GROUP_CONCAT(i) FROM d.t"); have != c.want {
			t.Errorf("%s: rows %s, want %s; %v", c.before, have, c.want, n.status("Last_SQL_Error"))
		}
	}
}

// A client's transaction blocks each statement. None of them may be skipped or applied twice.
func TestStopWhileDDLWaitsForALock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := newMasterLog(1, 1000)
		log.logSettings = logSettings(personality.MySQL55, "2", "")
		log.query("CREATE TABLE t (a INT PRIMARY KEY) ENGINE=InnoDB")
		log.query("CREATE TABLE u (a INT) ENGINE=InnoDB")
		statements := []string{
			"ALTER TABLE t ADD b INT", "CREATE INDEX b ON t (b)", "TRUNCATE t", "CREATE DEFINER=root@localhost TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.a = 2",
			"DROP TRIGGER IF EXISTS g", "RENAME TABLE u TO v, t TO u, v TO t", "DROP TABLE IF EXISTS u, t",
		}
		ends := []uint64{log.end}
		for _, statement := range statements {
			log.query("%s", statement)
			ends = append(ends, log.end)
		}
		n := withBacklog(t, diotest.New(), generatedLog{masterLog: log})
		n.runTo(ends[0])
		definitions := func() string {
			return n.run(`SELECT CONCAT_WS(' ', GROUP_CONCAT(table_name, column_name, column_key), (SELECT COUNT(*) FROM information_schema.triggers))
				FROM information_schema.columns WHERE table_schema = 'd'`)
		}
		for i, statement := range statements {
			before, logged := definitions(), n.logged()
			n.run("BEGIN; SELECT * FROM d.t; START SLAVE SQL_THREAD")
			synctest.Wait()
			n.slave.Stop(bothThreads)
			n.run("COMMIT")
			if n.position() != ends[i] || n.status("Last_SQL_Error") != "" || definitions() != before || n.logged() != logged {
				t.Fatalf("%s: stopped at %d with %q and the definitions %s", statement, n.position(), n.status("Last_SQL_Error"), definitions())
			}
			if n.runTo(ends[i+1]); n.logged() == logged {
				t.Fatalf("%s was skipped", statement)
			}
		}
	})
}

func TestStopWhileIrreversibleGroupAwaitsAcknowledgement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := newMasterLog(1, 1000)
		log.logSettings = logSettings(personality.MySQL55, "2", "")
		start := log.end
		log.query("CREATE TABLE plain (a INT) ENGINE=MyISAM")
		created := log.end
		log.query("INSERT INTO plain VALUES (1)")
		n := withBacklog(t, diotest.New(), generatedLog{masterLog: log})
		n.runTo(start)
		n.run("SET GLOBAL rpl_semi_sync_master_timeout = 1000000, GLOBAL rpl_semi_sync_master_enabled = 1")
		for _, end := range []uint64{created, log.end} {
			n.run("START SLAVE SQL_THREAD")
			synctest.Wait()
			n.run("STOP SLAVE")
			if status := n.run("SHOW STATUS LIKE 'Rpl_semi_sync_master_status'"); n.position() != end || !strings.HasSuffix(status, "ON") { // OFF after the timeout
				t.Fatalf("stopped at %d instead of %d, with %s", n.position(), end, status)
			}
		}
	})
}
