package slave_test

import (
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// loadData logs a transaction that loads a file into the table t, and returns the position after it.
func (m *masterLog) loadData(file string) uint64 {
	const verb, source = "LOAD DATA", " INFILE 'f' INTO"
	q := &binlog.Query{Schema: "d", Text: []byte(verb + source + " TABLE t CHARACTER SET latin1 (name)")}
	load := binlog.Load{FileID: 1, NameStart: uint32(len(verb)), NameEnd: uint32(len(verb + source))}
	m.query("BEGIN")
	m.add(binlog.AppendBeginLoad(nil, header, load.FileID, []byte(file)))
	m.add(binlog.AppendExecuteLoad(nil, header, q, load))
	m.add(binlog.AppendXID(nil, header, m.end))
	return m.end
}

// Release 1.0.0-rc1 skipped a byte order mark and logged it, whereas other masters load all that they log. The SQL
// thread must follow its master also when it starts after the master's format description.
func TestByteOrderMarkAfterRestart(t *testing.T) {
	const skipped, loaded = "61,61", "EFBBBF61,EFBBBF61"
	const rc1, current, mysql = "5.5.62-panda-log", "5.5.62-panda-log\x000123456789abcdef", "5.5.9-log"
	for version, want := range map[string]string{rc1: skipped, current: loaded, mysql: loaded} {
		log := &masterLog{end: 4}
		log.add(binlog.AppendFormat(nil, header, version, 0))
		log.query("CREATE DATABASE d")
		log.query("CREATE TABLE t (name TEXT CHARSET latin1) ENGINE=InnoDB")
		ends := []uint64{log.loadData("\ufeffa\n"), log.loadData("\ufeffa\n")}
		n := newNode(t, diotest.New(), log)
		n.run("CHANGE MASTER TO MASTER_HOST='master'")
		for _, end := range ends {
			n.run("START SLAVE UNTIL MASTER_LOG_FILE='%s', MASTER_LOG_POS=%d", logName, end)
			testenv.Await(t, "the UNTIL position", func() bool { return !n.slave.Running().SQL })
		}
		if have := n.run("SELECT GROUP_CONCAT(HEX(name)) FROM d.t"); have != want {
			t.Errorf("slave of %q: have %s, want %s", version, have, want)
		}
	}
}
