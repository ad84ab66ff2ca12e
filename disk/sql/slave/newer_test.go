package slave_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// queryWithStatus adds a statement with further status variables.
func (m *masterLog) queryWithStatus(text string, status ...byte) {
	const sizeOffset = binlog.HeaderSize + 11
	event := binlog.AppendQuery(nil, header, &binlog.Query{Schema: "d", Text: []byte(text), ExplicitTimestamps: true})
	event = slices.Insert(event, sizeOffset+2, status...)
	event[sizeOffset] += byte(len(status))
	binlog.SetSize(event)
	m.add(event)
}

func (m *masterLog) query55(text string) { m.queryWithStatus(text) }
func (m *masterLog) query57(text string) { m.queryWithStatus(text, 12, 1, 'd', 0) }

func (m *masterLog) queryMariaDB(text string) {
	gtid := append(binlog.AppendXID(nil, header, 1), 0, 0, 0, 0, 1) // sequence number, domain, standalone
	gtid[4] = byte(binlog.MariaGTIDEvent)
	binlog.SetSize(gtid)
	m.add(gtid)
	m.queryWithStatus(text)
}

// queryInPhases logs a statement that was first rolled back and then committed under binlog_alter_two_phase.
func (m *masterLog) queryInPhases(text string) {
	for _, end := range []byte{8, 4} {
		m.queryWithStatus(text, 130, 2)
		m.queryWithStatus(text, slices.Concat([]byte{129}, make([]byte, 8), []byte{130, end}, make([]byte, 8))...)
	}
}

func TestAlterOfNewerMaster(t *testing.T) {
	const stops, stamp, late = "", "ADD b TIMESTAMP NOT NULL DEFAULT NOW()", "'2020-01-01 10:00:00.7'"
	old, mysql, maria := (*masterLog).query55, (*masterLog).query57, (*masterLog).queryMariaDB
	cases := []struct {
		master                     func(*masterLog, string)
		column, value, alter, want string
	}{
		{old, "INT", "1", stamp, "UNIX_TIMESTAMP(b) = 0"},
		{mysql, "INT", "1", stamp, "UNIX_TIMESTAMP(b) = 1300000000"},
		{maria, "INT", "1", stamp + " PRIMARY KEY, MODIFY a BIGINT", "UNIX_TIMESTAMP(b) = 1300000000"},
		{mysql, "INT", "1", "ADD b TIMESTAMP NULL", "b IS NULL"},
		{mysql, "DATE", "'2020-01-02'", "MODIFY a INT", stops},
		{mysql, "DATE", "NULL", "MODIFY a INT", "a IS NULL"},
		{mysql, "DATE", "'2020-01-02'", "MODIFY a DECIMAL(8)", "a = 20200102"},
		{mysql, "INT", "1", "/*!50600 ADD b CHAR(9) DEFAULT '/*!50600' */ /*M! , DROP b */", "b = '/*!50600'"},
		{maria, "INT", "1", "/*M! ADD b INT */ /*M!100100 DEFAULT 2 */ /*!100100 , ADD c INT */ /*!50600 DEFAULT 3 */ /*M 999999 x */", "b + c = 5"},
		{maria, "DATETIME(6)", late, "MODIFY a BIGINT(20)", stops},
		{maria, "INT", "1", "ADD /*M!100002 IF NOT EXISTS */ b TEXT /*M!100301 COMPRESSED*/", "b IS NULL"},
		{maria, "INT", "1", "/*M!100300 WAIT 5 */ ADD b INT /*!50600 , ALGORITHM=INPLACE, LOCK=NONE */", "b IS NULL"},
		{maria, "TIME", "'10:11:12'", "MODIFY a DATETIME", stops},
		{mysql, "DATETIME(6)", late, "MODIFY a DATETIME", "SECOND(a) = 1"},
		{maria, "DATETIME(6)", late, "MODIFY a DATETIME", stops},
		{maria, "DATETIME(6)", late, "MODIFY a DATETIME(1)", "MICROSECOND(a) = 700000"},
		{mysql, "CHAR(30)", late, "MODIFY a DATETIME", stops},
		{maria, "CHAR(30)", late, "MODIFY a DATETIME", "SECOND(a) = 0"},
		{maria, "TIMESTAMP NULL", "NULL", "MODIFY a TIMESTAMP NOT NULL", stops},
		{maria, "INT", "1", "ADD b INT REFERENCES p (a) ON DELETE CASCADE", stops},
		{mysql, "INT", "1", "ADD b INT REFERENCES p (a) ON DELETE CASCADE", "b IS NULL"},
		{(*masterLog).queryInPhases, "INT", "1", "ADD b INT", "b IS NULL"},
	}
	log := newMasterLog(1, 1000)
	var ends []uint64
	for i, c := range cases {
		log.query("CREATE TABLE t%d (a %s) ENGINE=InnoDB", i, c.column)
		log.query("INSERT INTO t%d VALUES (%s)", i, c.value)
		c.master(log, fmt.Sprintf("ALTER TABLE t%d %s", i, c.alter))
		ends = append(ends, log.end)
	}
	n := newNode(t, diotest.New(), log)
	n.start()
	reaches := func(end uint64) bool {
		n.slave.WaitFor(disk.LogPosition{File: logName, Offset: end}, hangLimit, nil)
		return n.status("Exec_Master_Log_Pos").(uint64) >= end
	}
	for i, c := range cases {
		if reaches(ends[i]) == (c.want == stops) {
			t.Fatalf("case %d, %s: the slave's error is %q", i, c.alter, n.status("Last_SQL_Error"))
		}
		if c.want != stops {
			if got := n.run("SELECT %s FROM d.t%d", c.want, i); got != "1" {
				t.Errorf("case %d, %s: %s gives %s", i, c.alter, c.want, got)
			}
			continue
		}
		if n.run("START SLAVE"); reaches(ends[i]) || !strings.Contains(n.status("Last_SQL_Error").(string), "support") {
			t.Fatalf("case %d, %s: after a second start the error is %q", i, c.alter, n.status("Last_SQL_Error"))
		}
		n.run("SET GLOBAL sql_slave_skip_counter = 1; START SLAVE")
	}
}

// finish runs the slave to the end of the log. If an error stops the slave earlier, finish returns that error.
func (n *node) finish() string {
	n.run("START SLAVE")
	for { // a test that recovers a copy at each sync may need more than hangLimit in all
		before := n.position()
		if events, running := n.slave.WaitFor(disk.LogPosition{File: logName, Offset: n.log.end}, hangLimit, nil); !running || events >= 0 {
			return n.status("Last_SQL_Error").(string)
		}
		if n.position() == before {
			n.t.Fatal("the slave hangs at ", before)
		}
	}
}

func TestNewerMasterWithSpecialTables(t *testing.T) {
	const (
		stamp = " b TIMESTAMP NULL DEFAULT NOW()"
		row   = "; INSERT t (a) VALUES (20200102)"
		keyed = "CREATE TABLE t (a DATETIME PRIMARY KEY) PARTITION BY KEY "
	)
	for _, c := range []struct{ script, refusal, want string }{
		{keyed + "(a) PARTITIONS 2" + row + "; ALTER TABLE t TRUNCATE PARTITION p0", "KEY partition", "COUNT(*) = 1"},
		{keyed + "() PARTITIONS 2" + row + "; ALTER TABLE t TRUNCATE PARTITION p1", "KEY partition", "COUNT(*) = 1"},
		{keyed + "(a) PARTITIONS 2" + row + "; ALTER TABLE t TRUNCATE PARTITION ALL; ALTER TABLE t TRUNCATE PARTITION p0", "", "COUNT(*) = 0"},
		{"CREATE TABLE t (a INT REFERENCES p (a) ON DELETE CASCADE) ENGINE=MyISAM" + row + "; CREATE TABLE m (a INT) ENGINE=MERGE UNION=(t);" +
			"ALTER TABLE m ADD" + stamp + "; ALTER TABLE t ADD" + stamp, "", "YEAR(b) = 2011"},
		{"CREATE TABLE t (" + stamp + "); INSERT t VALUES (20200102), (NULL); CREATE TEMPORARY TABLE t (a INT); ALTER TABLE t ADD" + stamp, "", "SUM(YEAR(b)) = 2020"},
		{"CREATE TABLE t (a DATE)" + row + "; CREATE TEMPORARY TABLE t (a INT); ALTER TABLE t MODIFY a BIGINT", "", "YEAR(a) = 2020"},
	} {
		log := newMasterLog(1, 1000)
		for text := range strings.SplitSeq(c.script, ";") {
			log.queryMariaDB(text)
		}
		n := newNode(t, diotest.New(), log)
		n.run("CHANGE MASTER TO MASTER_HOST='master'")
		if got := n.finish(); (got == "") != (c.refusal == "") || !strings.Contains(got, c.refusal) || n.run("SELECT %s FROM d.t", c.want) != "1" {
			t.Errorf("%s: the error is %q, and the last row is %s", c.script, got, n.run("SELECT * FROM d.t"))
		}
	}
}

// A slave that is killed during ALTER TABLE, or before it has filled the new column, resumes by itself.
func TestCrashDuringAlterOfNewerMaster(t *testing.T) {
	log, files := newMasterLog(3, 1000), diotest.New()
	log.query("CREATE TABLE plain (a INT) ENGINE=MyISAM")
	n := newNode(t, files, log)
	n.start()
	n.finish()
	n.run("STOP SLAVE")
	log.query57("ALTER TABLE plain MODIFY a BIGINT")
	log.query57("ALTER TABLE items ADD b TIMESTAMP NOT NULL DEFAULT NOW()")
	var mu sync.Mutex
	var crashes []*diotest.FS
	files.Before(func(e diotest.Event) error {
		if e.Call == "rename" || e.Call == "sync" {
			mu.Lock()
			defer mu.Unlock()
			crashes = append(crashes, files.Crash(diotest.Tears(1)[2]))
		}
		return nil
	})
	n.finish()
	files.Before(nil)
	mu.Lock()
	defer mu.Unlock()
	for i := 0; i < len(crashes); i += testenv.Scale(3, 1) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			n := newNode(t, crashes[i], log)
			if failure, filled := n.finish(), n.run("SELECT SUM(UNIX_TIMESTAMP(b) = 1300000000) FROM d.items"); failure != "" || filled != "3" {
				t.Errorf("%s rows have the time, and the error is %q", filled, failure)
			}
		})
	}
}
