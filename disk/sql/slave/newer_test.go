package slave_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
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
