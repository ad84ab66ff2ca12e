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

// An operator creates the missing table and restarts the slave, which then repeats the whole statement.
func TestMissingTableStopsAStatementBeforeItsFirstRow(t *testing.T) {
	const audit = "CREATE TABLE d.audit (a INT) ENGINE=MyISAM;"
	log := &masterLog{end: 4, logSettings: logSettings(personality.MySQL55, "1", "")}
	master := newNode(t, diotest.New(), log)
	if result := sqltest.Run(master.session, `SET binlog_format = ROW; CREATE DATABASE d; USE d; CREATE TABLE orders (a INT) ENGINE=MyISAM;
		SET sql_log_bin = 0; `+audit+` CREATE TRIGGER audits AFTER INSERT ON orders FOR EACH ROW INSERT audit VALUES (NEW.a);
		SET sql_log_bin = 1; INSERT orders VALUES (1), (2)`); strings.Contains(result, "ERROR") {
		t.Fatal(result)
	}
	master.eachLogged(func(_ binlog.Header, event []byte) { log.add(slices.Clone(event)) })
	log.logSettings = logSettings(personality.MySQL55, "2", "")
	n := withBacklog(t, diotest.New(), generatedLog{masterLog: log})
	if failure := n.finish(); !strings.Contains(failure, "'d.audit' doesn't exist") {
		t.Fatalf("the slave ends with %q", failure)
	}
	n.run(audit)
	expectSame(t, "the error", n.finish(), "")
	const state = "SELECT GROUP_CONCAT(a) FROM (SELECT a FROM d.orders UNION ALL SELECT a FROM d.audit) x"
	expectSame(t, "the rows", n.run(state), master.run(state))
}
