package slave_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A statement's log has only its first AUTO_INCREMENT value. The others come from the slave's counters, which a rollback
// does not reset. The slave rolls a batch back when it meets a MyISAM table, or a row that workers cannot find.
func TestRepeatedBatchKeepsGeneratedIDs(t *testing.T) {
	const (
		order  = "INSERT orders VALUES (NULL);"
		plain  = "INSERT plain VALUES (1);"
		insert = "INSERT keyed VALUES (2);"
		missed = "SET sql_log_bin = 0; INSERT keyed VALUES (1); SET sql_log_bin = 1, binlog_format = ROW; DELETE FROM keyed;"
		state  = "SELECT GROUP_CONCAT(id, '=', of_order ORDER BY id) FROM d.audit"
	)
	backlog := strings.Repeat("x", 20<<10)
	for name, script := range map[string]string{
		"later group":   order + order + plain + order,
		"same group":    insert + "BEGIN;" + order + plain + "COMMIT;" + order,
		"later workers": order + missed,
	} {
		t.Run(name, func(t *testing.T) {
			log := &masterLog{end: 4, logSettings: logSettings(personality.MySQL55, "1", "")}
			master := newNode(t, diotest.New(), log)
			if result := sqltest.Run(master.session, `SET binlog_format = STATEMENT; CREATE DATABASE d; USE d;
				CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY); CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY, of_order INT);
				CREATE TABLE keyed (id INT PRIMARY KEY); CREATE TABLE plain (a INT) ENGINE=MyISAM;
				CREATE TRIGGER audits AFTER INSERT ON orders FOR EACH ROW INSERT audit VALUES (NULL, NEW.id);`+
				script+"SET binlog_format = STATEMENT; INSERT keyed VALUES (LENGTH('"+backlog+"'))"); strings.Contains(result, "ERROR") {
				t.Fatal(result)
			}
			master.eachLogged(func(_ binlog.Header, event []byte) { log.add(slices.Clone(event)) })
			log.logSettings = append(logSettings(personality.MySQL55, "2", ""), "slave_exec_mode", "IDEMPOTENT", "slave_parallel_workers", "4")
			n := withBacklog(t, diotest.New(), generatedLog{masterLog: log})
			expectSame(t, "the error", n.finish(), "")
			expectSame(t, "the rows", n.run(state), master.run(state))
		})
	}
}

// A master that finds the position by GTIDs sends the whole group again after a lost connection.
func TestResentGroupIsNotAppliedTwice(t *testing.T) {
	for _, engine := range []string{"MyISAM", "MEMORY"} {
		t.Run(engine, func(t *testing.T) {
			log := newMasterLog(0, 1)
			log.query("CREATE TABLE plain (a INT) ENGINE=%s", engine)
			start := len(log.events)
			log.add(binlog.AppendGTID(nil, header, &binlog.GTID{}))
			log.query("BEGIN")
			log.query("INSERT INTO plain VALUES (1)")
			cut := slices.Clone(log.events[start:])
			log.query("COMMIT")
			for _, offset := range []uint64{4, log.offsets[start]} {
				cut = append(cut, binlog.AppendRotate(nil, binlog.Header{ServerID: 1, Flags: binlog.FlagArtificial}, logName, offset))
			}
			log.events = slices.Insert(log.events, start, cut...)
			log.offsets = slices.Insert(log.offsets, start, slices.Repeat(log.offsets[start:start+1], len(cut))...)
			n := withBacklog(t, diotest.New(), generatedLog{masterLog: log})
			n.run("START SLAVE")
			testenv.Await(t, "the slave's end", func() bool { return !n.slave.Running().SQL || n.position() == log.end })
			expectSame(t, "the rows and the error", fmt.Sprintln(n.run("SELECT COUNT(*) FROM d.plain"), n.status("Last_SQL_Errno")), "1 1593\n")
		})
	}
}

func TestRepeatedBatchesAreNotSynced(t *testing.T) {
	const groups = 200
	log := &masterLog{end: 4, logSettings: logSettings(personality.MySQL55, "1", "")}
	master := newNode(t, diotest.New(), log)
	if result := sqltest.Run(master.session, `SET binlog_format = STATEMENT; CREATE DATABASE d; USE d; CREATE TABLE other (a TEXT);
		CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY); CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY);
		CREATE TRIGGER audits AFTER INSERT ON orders FOR EACH ROW INSERT audit VALUES ();`+
		strings.Repeat("INSERT other VALUES (''); INSERT orders VALUES ();", groups)+
		"INSERT other VALUES ('"+strings.Repeat("x", 20<<10)+"')"); strings.Contains(result, "ERROR") {
		t.Fatal(result)
	}
	master.eachLogged(func(_ binlog.Header, event []byte) { log.add(slices.Clone(event)) })
	log.logSettings = nil // with a binary log, each commit is synced
	files := diotest.New()
	n := withBacklog(t, files, generatedLog{masterLog: log})
	var syncs atomic.Int64
	files.Before(func(e diotest.Event) error {
		if e.Call == "sync" && strings.HasPrefix(e.Name, "ib_logfile") {
			syncs.Add(1)
		}
		return nil
	})
	expectSame(t, "the error", n.finish(), "")
	if got := syncs.Load(); got > groups/2 {
		t.Errorf("the redo log was synced %d times", got)
	}
}

// triggeredLog returns a row-based log whose last statement changes d.orders, and d.audit through a trigger.
// The log creates neither table.
func triggeredLog(t *testing.T, insert string) (*masterLog, *node) {
	log := &masterLog{end: 4, logSettings: logSettings(personality.MySQL55, "1", "")}
	master := newNode(t, diotest.New(), log)
	if result := sqltest.Run(master.session, `SET binlog_format = ROW, sql_log_bin = 0; CREATE DATABASE d; USE d;
		CREATE TABLE orders (a INT PRIMARY KEY, b MEDIUMTEXT) ENGINE=MyISAM; CREATE TABLE audit (a INT) ENGINE=MyISAM;
		CREATE TRIGGER audits AFTER INSERT ON orders FOR EACH ROW INSERT audit SELECT NEW.a FROM DUAL WHERE NEW.b IS NULL;
		SET sql_log_bin = 1;`+insert); strings.Contains(result, "ERROR") {
		t.Fatal(result)
	}
	master.eachLogged(func(_ binlog.Header, event []byte) { log.add(slices.Clone(event)) })
	log.logSettings = logSettings(personality.MySQL55, "2", "")
	return log, master
}

const (
	createOrders   = "CREATE DATABASE d; CREATE TABLE d.orders (a INT PRIMARY KEY, b MEDIUMTEXT) ENGINE="
	createAudit    = "CREATE TABLE d.audit (a INT) ENGINE=MyISAM"
	triggeredState = "SELECT GROUP_CONCAT(a) FROM (SELECT a FROM d.orders UNION ALL SELECT a FROM d.audit) x"
)

// An operator creates the missing table and restarts the slave, which then repeats the whole statement.
func TestMissingTableStopsAStatementBeforeItsFirstRow(t *testing.T) {
	var large string // more than one batch of rows, none of which fires the trigger's INSERT
	for i := range 17 {
		large += fmt.Sprintf("(%d, REPEAT('x', 1 << 20)), ", i+2)
	}
	for name, rows := range map[string]string{"one batch": "", "several batches": large} {
		t.Run(name, func(t *testing.T) {
			log, master := triggeredLog(t, "INSERT orders VALUES "+rows+"(1, NULL)")
			n := newNode(t, diotest.New(), log)
			n.run(createOrders + "MyISAM; CHANGE MASTER TO MASTER_HOST='master'")
			if failure := n.finish(); !strings.Contains(failure, "'d.audit' doesn't exist") {
				t.Fatalf("the slave ends with %q", failure)
			}
			n.run(createAudit)
			expectSame(t, "the error", n.finish(), "")
			expectSame(t, "the rows", n.run(triggeredState), master.run(triggeredState))
		})
	}
}

func TestLockConflictBeforeAMyISAMTableIsRetried(t *testing.T) {
	log, master := triggeredLog(t, "INSERT orders VALUES (1, NULL)")
	n := newNode(t, diotest.New(), log)
	n.run(createOrders + "InnoDB;" + createAudit + "; CHANGE MASTER TO MASTER_HOST='master'")
	n.run("SET GLOBAL innodb_lock_wait_timeout = 1; BEGIN; SELECT * FROM d.orders FOR UPDATE; START SLAVE")
	testenv.Await(t, "a retry or an error", func() bool { return n.slave.Counters().Retries > 0 || !n.slave.Running().SQL })
	expectSame(t, "the error", n.status("Last_SQL_Error").(string), "")
	n.run("COMMIT")
	expectSame(t, "the error", n.finish(), "")
	expectSame(t, "the rows", n.run(triggeredState), master.run(triggeredState))
}

// The operator repeats the statement, as the error advises.
func TestStatementInDoubtIsRefusedBeforeItsFirstRow(t *testing.T) {
	log, master := triggeredLog(t, "INSERT orders VALUES (1, NULL)")
	files := diotest.New()
	n := newNode(t, files, log)
	n.run(createOrders + "MyISAM;" + createAudit + "; CHANGE MASTER TO MASTER_HOST='master'")
	var crashed atomic.Pointer[diotest.FS]
	files.Before(func(e diotest.Event) error {
		if e.Call == "write" && strings.HasSuffix(e.Name, "orders.MYD") && e.Size > 0 && crashed.Load() == nil {
			crashed.Store(files.Crash(diotest.Tears(1)[2])) // as after kill -9
		}
		return nil
	})
	n.finish()
	n = newNode(t, crashed.Load(), log)
	if failure := n.finish(); !strings.Contains(failure, "d.audit, which has no primary key") {
		t.Fatalf("the slave ends with %q", failure)
	}
	expectSame(t, "the error", n.finish(), "")
	expectSame(t, "the rows", n.run(triggeredState), master.run(triggeredState))
}
