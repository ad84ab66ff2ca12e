package mysqlcluster

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A replica's MyISAM table has a wrong value. REPAIR TABLE would keep the wrong value, so a copy replaces the replica
// instead.
func TestDamagedMyISAMTableIsCopied(t *testing.T) {
	testenv.LongOnly(t)
	const query = "SELECT v FROM mysql.notes"
	c := Start(t, Options{Loopback: true})
	leader := c.Leader(0)
	leader.Must("CREATE TABLE mysql.notes (v CHAR(9)) ENGINE=MyISAM; INSERT INTO mysql.notes VALUES ('needle')")
	checkReplicasEqual(t, c, query)
	leader.Must("FLUSH TABLES")
	file := only(t, leader, "shard-0-*/data/mysql/notes.MYD")
	data, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, bytes.ReplaceAll(data, []byte("needle"), []byte("noodle")), 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	if answer := leader.Query("REPAIR TABLE mysql.notes"); !strings.Contains(answer, "slots --check") {
		t.Errorf("REPAIR TABLE answers %q", answer)
	}
	if _, err := leader.TryOrder("slots", "--check"); err == nil {
		t.Error("the check finds nothing")
	}
	testenv.Await(t, "the copy", func() bool {
		data, _ := os.ReadFile(file)
		return bytes.Contains(data, []byte("needle"))
	})
	c.AwaitSettled()
	checkReplicasEqual(t, c, query)
	expect(t, leader, query, "needle")
}
