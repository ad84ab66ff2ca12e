package mysqlcluster

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const failovers = 5

// failOver stops the leader in one of three ways, and restarts it once the workload has made progress under a new
// leader.
func failOver(t *testing.T, c *Cluster, round int, progress func() int) {
	t.Helper()
	leader := c.Leader(0)
	end, back := leader.Kill, leader.Start
	switch round % 4 {
	case 1:
		end = leader.Stop
	case 3:
		end, back = leader.Pause, leader.Resume
	}
	end()
	c.Leader(0)
	before := progress()
	testenv.Await(t, "progress under the new leader", func() bool { return progress() > before+20 })
	back()
	c.AwaitSettled()
}

func serverText(t *testing.T, s *mysqld.Server, statements string) string {
	t.Helper()
	s.Within(Patience)
	text, err := Text(s.Conn, statements)
	if err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
	return text
}

// checkSlaveRuns fails the test if one of a slave's threads has stopped.
func checkSlaveRuns(t *testing.T, conn *mysqld.Conn) {
	t.Helper()
	if status, err := Text(conn, "SHOW SLAVE STATUS"); err == nil && !strings.Contains(status, " Yes Yes ") && !strings.Contains(status, " Connecting Yes ") {
		t.Fatalf("the slave has stopped: %s", status)
	}
}

func TestRealSlaveFollowsThroughFailovers(t *testing.T) {
	c := Start(t, Options{})
	_, port, _ := net.SplitHostPort(c.Balance("127.0.0.1:0", c.Nodes...))
	slave := mysqld.Start(t, mysqld.NewDir(t), "--server-id=77", "--slave-net-timeout=3", "--innodb-flush-log-at-trx-commit=0")
	start := strings.Fields(c.Leader(0).Query("SHOW MASTER STATUS"))
	slave.Must("CHANGE MASTER TO master_host = '127.0.0.1', master_port = %s, master_user = 'root', master_connect_retry = 1, master_log_file = '%s', master_log_pos = %s", port, start[0], start[1])
	slave.Must("START SLAVE")
	bank := NewBank(t, c.Leader(0), "bank")
	c.Leader(0).Must("SET GLOBAL max_binlog_size = 65536")
	for _, n := range c.Nodes {
		bank.AddTeller(n, 20*time.Millisecond)
	}
	for round := range failovers {
		c.Leader(0).Must("CREATE TABLE bank.t%d SELECT * FROM bank.accounts; ALTER TABLE bank.ledger ADD c%[1]d INT DEFAULT %[1]d", round)
		failOver(t, c, round, bank.Transfers)
		checkSlaveRuns(t, slave.Conn)
	}
	t.Logf("%+v", bank.Check(c.Nodes...))
	leader := c.Leader(0)
	end := strings.Fields(leader.Query("SHOW MASTER STATUS"))
	if got := serverText(t, slave, fmt.Sprintf("SELECT MASTER_POS_WAIT('%s', %s, 170) >= 0", end[0], end[1])); got != "1" {
		t.Fatalf("the slave does not reach %v: %s", end, serverText(t, slave, "SHOW SLAVE STATUS"))
	}
	const everything = "SELECT * FROM bank.accounts; SELECT * FROM bank.ledger ORDER BY id; SELECT * FROM bank.t4 ORDER BY id; SHOW TABLES FROM bank"
	if serverText(t, slave, everything) != leader.Query(everything) {
		t.Error("the slave differs from the cluster")
	}
	files := strings.Split(leader.Query("SHOW MASTER LOGS"), "\n")
	for _, line := range files {
		name := strings.Fields(line)[0]
		for _, n := range c.Others(leader) {
			if !bytes.Equal(readOfHome(t, n, name), readOfHome(t, leader, name)) {
				t.Errorf("node %d's %s differs from the leader's", n.Number, name)
			}
		}
	}
	t.Logf("%d identical files of the binary log", len(files))
}

// readOfHome returns a file of a node's replica of the home shard.
func readOfHome(t *testing.T, n *Node, name string) []byte {
	t.Helper()
	found, _ := filepath.Glob(filepath.Join(n.ShardsDir(), "shard-0*", "data", name))
	if len(found) != 1 {
		t.Fatalf("node %d has %s %d times", n.Number, name, len(found))
	}
	data, err := os.ReadFile(found[0])
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestClusterFollowsRealMasterThroughFailovers(t *testing.T) {
	c := Start(t, Options{})
	const testHost = 254
	master := mysqld.Start(t, mysqld.NewDir(t), "--skip-networking=0", "--bind-address="+c.IP(testHost), fmt.Sprint("--port=", Port), "--skip-name-resolve",
		"--server-id=77", "--log-bin=old", "--max-binlog-size=65536", "--innodb-flush-log-at-trx-commit=0")
	master.Must("CREATE DATABASE d")
	master.Must("CREATE TABLE d.counter (id INT PRIMARY KEY, n INT)")
	master.Must("CREATE TABLE d.trail (n INT, what CHAR(36)) ENGINE=MyISAM") // no key, so that a row that is applied twice stays visible
	master.Must("INSERT d.counter VALUES (1, 0)")
	c.Follower().Must("CHANGE MASTER TO master_host = '%s', master_user = 'root', master_connect_retry = 1; START SLAVE", c.IP(testHost))

	writer, err := master.As("root")
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	var stop atomic.Bool
	written := make(chan error, 1)
	go func() {
		var err error
		for i := 0; !stop.Load() && err == nil; i++ {
			Rest(10 * time.Millisecond)
			writer.Within(Patience)
			text := fmt.Sprintf("SET binlog_format = %s; UPDATE d.counter SET n = n + 1; INSERT d.trail (n, what) VALUES (%d, RAND())", []string{"ROW", "STATEMENT"}[i%2], i)
			if i%10 == 0 { // statements that cannot be repeated
				text += "; CREATE TABLE d.a SELECT * FROM d.counter; CREATE TABLE d.b LIKE d.a; RENAME TABLE d.a TO d.c, d.b TO d.a; ALTER TABLE d.c ADD KEY (n); DROP TABLE d.a, d.c"
			}
			err = writer.Each(text, nil)
		}
		written <- err
	}()
	counted := func() (n int) {
		conn := c.Leader(0).Connect()
		defer conn.Close()
		checkSlaveRuns(t, conn)
		text, _ := Text(conn, "SELECT n FROM d.counter") // the table may not be there yet
		fmt.Sscan(text, &n)
		return n
	}
	for round := range failovers {
		failOver(t, c, round, counted)
	}
	if stop.Store(true); <-written != nil {
		t.Fatal("the master has refused a statement")
	}
	const everything = "SELECT (SELECT n FROM d.counter), COUNT(*), SUM(CRC32(CONCAT(n, what))) FROM d.trail"
	want := serverText(t, master, everything)
	testenv.Await(t, "the cluster to reach the master's end", func() bool { return fmt.Sprint(counted()) == strings.Fields(want)[0] })
	end := strings.Fields(serverText(t, master, "SHOW MASTER STATUS"))
	c.Leader(0).Must("DO MASTER_POS_WAIT('%s', %s, 170)", end[0], end[1])
	if got := c.Leader(0).Query(everything); got != want {
		t.Errorf("the cluster has %s, and the master %s", got, want)
	}
	checkReplicasEqual(t, c, everything)

	c.Follower().Must("STOP SLAVE")
	c.Leader(0).Kill()
	if status := c.Leader(0).Query("SHOW SLAVE STATUS"); !strings.Contains(status, " No No ") || !strings.Contains(status, end[0]+" No No") || !strings.Contains(status, " "+end[1]+" ") {
		t.Errorf("the next leader is not a stopped slave at %v: %s", end, status)
	}
}

// The test copies a gigabyte, or a tenth of that with PANDA_TEST_SCALE=0.1.
func TestWipedNodeIsCopiedUnderLoad(t *testing.T) {
	c := Start(t, Options{})
	wiped, leader := c.Follower(), c.Leader(0)
	wiped.Kill()
	if err := os.RemoveAll(wiped.ShardsDir()); err != nil {
		t.Fatal(err)
	}
	leader.Must("CREATE DATABASE big; CREATE TABLE big.t (id INT AUTO_INCREMENT PRIMARY KEY, text VARCHAR(4000)); CREATE TABLE big.n (n INT); INSERT big.n VALUES (0)%s", strings.Repeat(", (0)", 999))
	const megabytesPerStatement = 4
	megabytes := testenv.Scale(0, 1024)
	for range megabytes / megabytesPerStatement {
		leader.Must("INSERT big.t (text) SELECT REPEAT(MD5(RAND()), 125) FROM big.n")
	}
	leader.Must("RESET MASTER") // otherwise the copy would be twice as large
	bank := NewBank(t, leader, "bank")
	for range 4 {
		bank.AddTeller(leader, 5*time.Millisecond)
	}
	testenv.Await(t, "a transfer", func() bool { return bank.Transfers() > 0 })
	start := time.Now()
	wiped.Start()
	testenv.Await(t, "the wiped node to answer", func() bool {
		conn, err := wiped.Dial(ReadPort)
		if err != nil {
			return false
		}
		defer conn.Close()
		_, err = os.Stat(wiped.ShardsDir())
		return err == nil && strings.Contains(wiped.Log(), "installed a copy") && conn.Each("SELECT 1 FROM big.t LIMIT 1", nil) == nil
	})
	c.AwaitSettled()
	took, report := time.Since(start), bank.Check(c.Nodes...)
	t.Logf("%d MB in %v; %+v", megabytes, took, report)
	checkReplicasEqual(t, c, "SELECT COUNT(*), SUM(CRC32(text)) FROM big.t")
	if testenv.Bench() && (report.LongestPause > time.Second || len(report.Errors) > 0) {
		t.Error("no commit should fail, or wait for more than a second")
	}
}

// TestLeadersCost compares a leader with a standalone server that syncs its binary log, under sysbench's write-only
// transaction.
func TestLeadersCost(t *testing.T) {
	testenv.BenchOnly(t)
	needSysbench(t)
	c := Start(t, Options{Args: func(int) []string { return []string{"--set", "cluster.tls=off"} }})
	const testHost = 254
	single := mysqld.StartPanda(t, t.TempDir(), "--skip-networking=0", "--bind-address="+c.IP(testHost), fmt.Sprint("--port=", Port), "--skip-name-resolve",
		"--log-bin=log", "--server-id=1", "--binlog-format=ROW", "--sync-binlog=1")
	single.Must("GRANT ALL ON *.* TO root@'%%'")
	single.Must("CREATE DATABASE sbtest")
	leader := c.Leader(0)
	leader.Must("CREATE DATABASE sbtest")
	ours := contender{name: "leader", ip: c.IP(leader.Number), pids: []int{leader.Pid()}}
	alone := contender{name: "single", ip: c.IP(testHost), pids: []int{single.Pid()}}
	events := testenv.Scale(0, 20_000)
	for _, side := range []contender{ours, alone} {
		runSysbench(t, side.ip, "prepare")
		side.measure(t, events/4) // warms the caches
	}
	var ratios []float64
	for range 3 {
		ratios = append(ratios, ours.measure(t, events).Seconds()/alone.measure(t, events).Seconds())
	}
	if t.Logf("the leader takes %.2f of a single server's time (rounds %.2f)", middle(ratios), ratios); middle(ratios) > 1.5 {
		t.Error("wanted at most 1.5")
	}
}

func needSysbench(t *testing.T) {
	if _, err := exec.LookPath("sysbench"); err != nil {
		t.Skip("sysbench is not on PATH")
	}
}

// A real MySQL server opens a stopped replica. Whatever it changes there has bypassed the log, so the replica is
// replaced by a copy.
func TestReplicaOpenedByRealServerIsRecopied(t *testing.T) {
	c := Start(t, Options{})
	n := c.Follower()
	c.Leader(0).Must("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY); INSERT d.t VALUES (1)")
	const everything = "SELECT * FROM d.t; SELECT * FROM mysql.time_zone_name"
	checkReplicasEqual(t, c, everything)
	n.Stop()
	dirs, _ := filepath.Glob(filepath.Join(n.ShardsDir(), "shard-0*", "data"))
	if len(dirs) != 1 {
		t.Fatalf("the replicas are %q", dirs)
	}
	if out, err := exec.Command(n.Binary, "sql", dirs[0], "-e", "INSERT d.t VALUES (2)").CombinedOutput(); err == nil || !strings.Contains(string(out), "replica in a cluster") {
		t.Errorf("panda sql changes a replica: %v: %s", err, out)
	}
	original := mysqld.Start(t, dirs[0])
	if got := serverText(t, original, "INSERT mysql.time_zone_name VALUES ('bypassed', 1); SELECT * FROM d.t"); got != "1" {
		t.Errorf("MySQL finds %q", got)
	}
	original.Stop()
	n.Start()
	testenv.Await(t, "a copy", func() bool { return strings.Contains(n.Log(), "another server has used the directory") })
	c.AwaitSettled()
	checkReplicasEqual(t, c, everything)
}
