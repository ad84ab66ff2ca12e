package slave_test

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// The slave applies exactly the groups that begin before the UNTIL position.
func TestUntilNearTheStartOfAGroup(t *testing.T) {
	for _, checksums := range []bool{false, true} {
		log := &masterLog{end: 4}
		log.add(binlog.AppendNewerFormat(nil, header, "8.4.0", 0, checksums))
		log.checksums = checksums
		log.query("CREATE DATABASE d")
		log.query("CREATE TABLE t (a INT) ENGINE=InnoDB")
		var starts []uint64
		for i := range 3 {
			if i%2 == 1 { // the slave's own event is missing from the relay log
				log.add(binlog.AppendQuery(nil, binlog.Header{ServerID: 2}, &binlog.Query{Schema: "d", Text: []byte("DROP TABLE t")}))
			}
			starts = append(starts, log.end)
			log.query("INSERT t VALUES (1)")
		}
		for _, beyond := range []int{0, 1} {
			for i, start := range starts[:2] {
				n := newNode(t, diotest.New(), log)
				n.run("CHANGE MASTER TO MASTER_HOST='master'; START SLAVE UNTIL MASTER_LOG_FILE='%s', MASTER_LOG_POS=%d", logName, int(start)+beyond)
				testenv.Await(t, "the UNTIL position", func() bool { return !n.slave.Running().SQL })
				if have := n.run("SELECT COUNT(*) FROM d.t"); have != fmt.Sprint(i+beyond) {
					t.Errorf("checksums: %t; %d bytes into group %d: %s rows", checksums, beyond, i, have)
				}
			}
		}
	}
}
