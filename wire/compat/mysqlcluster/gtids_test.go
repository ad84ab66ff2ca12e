package mysqlcluster

import (
	"bytes"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestMySQL84FollowsGTIDsThroughFailovers(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true, Args: func(int) []string { return []string{"--mysql-version", "8.4"} }})
	_, port, _ := net.SplitHostPort(c.Balance("127.0.0.1:0", c.Nodes...))
	const purge = "SET GLOBAL gtid_purged = 'ffffffff-ffff-ffff-ffff-ffffffffffff:1-9'"
	c.Follower().Must(`SET GLOBAL enforce_gtid_consistency = ON, gtid_mode = OFF_PERMISSIVE; SET GLOBAL gtid_mode = ON_PERMISSIVE;
		SET GLOBAL gtid_mode = ON, max_binlog_size = 65536; CREATE DATABASE gone; DROP DATABASE gone; RESET BINARY LOGS AND GTIDS; ` + purge)
	replica := mysqld.StartMySQL84(t, t.TempDir(), "--server-id=77", "--replica-net-timeout=3", "--innodb-flush-log-at-trx-commit=0", "--sync-binlog=0",
		"--gtid-mode=ON", "--enforce-gtid-consistency")
	replica.Must(purge+`; CHANGE REPLICATION SOURCE TO source_host = '127.0.0.1', source_port = %s, source_user = 'root', source_connect_retry = 1,
		source_retry_count = 1000, source_auto_position = 1; START REPLICA`, port)
	bank, before := NewBank(t, c.Leader(0), "bank"), c.AwaitSettled()
	c.Follower().Must(`USE bank; SET time_zone = '+09:00'; CREATE TABLE p (id INT PRIMARY KEY, at TIMESTAMP, KEY ((DATE(at))));
		CREATE TABLE k (p INT, s CHAR(5), at DATETIME, KEY ((UPPER(s))), FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE ON UPDATE CASCADE);
		INSERT INTO p VALUES (1, '2020-01-01 01:00'), (2, NULL); INSERT INTO k VALUES (1, 'a', NOW()), (2, 'b', NOW());
		SET gtid_next = 'ffffffff-ffff-ffff-ffff-ffffffffffff:10'; UPDATE p SET id = 3 WHERE id = 1; SET gtid_next = AUTOMATIC;
		DELETE FROM p WHERE id = 2; UPDATE k SET s = 'c'`)
	if err := c.CheckReplicas(before); err != nil {
		t.Error(err)
	}
	for _, n := range c.Nodes {
		bank.AddTeller(n, 50*time.Millisecond)
	}
	for round := range 4 {
		c.Leader(0).Must("CREATE TABLE bank.t%d SELECT * FROM bank.accounts; ALTER TABLE bank.ledger ADD c%[1]d INT DEFAULT %[1]d", round)
		failOver(t, c, round, bank.Transfers)
	}
	t.Logf("%+v", bank.Check(c.Nodes...))
	leader := c.Leader(0)
	executed := leader.Query("SELECT @@gtid_executed")
	if strings.Count(executed, ":") != 2 {
		t.Errorf("the GTIDs have gaps or further sources: %s", executed)
	}
	if serverText(t, replica, fmt.Sprintf("SELECT WAIT_FOR_EXECUTED_GTID_SET('%s', 60)", executed)) != "0" {
		t.Fatalf("the replica does not reach %s: %s", executed, replica.Log())
	}
	const everything = `SELECT @@gtid_executed, @@gtid_purged; SELECT * FROM bank.accounts; SELECT * FROM bank.ledger ORDER BY id;
		SELECT * FROM bank.t3 ORDER BY id; SELECT * FROM bank.p, bank.k`
	want := serverText(t, replica, everything)
	for _, n := range c.Nodes {
		conn, err := n.Dial(ReadPort)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if got, err := Text(conn, everything); got != want {
			t.Errorf("node %d: %v\n%.500s\nthe replica:\n%.500s", n.Number, err, got, want)
		}
		for line := range strings.Lines(leader.Query("SHOW BINARY LOGS")) {
			if name := strings.Fields(line)[0]; !bytes.Equal(readOfHome(t, n, name), readOfHome(t, leader, name)) {
				t.Errorf("node %d's %s differs from the leader's", n.Number, name)
			}
		}
	}
}
