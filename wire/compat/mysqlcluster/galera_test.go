package mysqlcluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// galeraSettings make Galera keep the table in memory and sync every commit on every node. Unlike a shard, Galera
// writes no binary log here.
var galeraSettings = []string{"--innodb-buffer-pool-size=128M", "--innodb-flush-log-at-trx-commit=1", "--wsrep-slave-threads=4"}

func middle(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// A galeraNode is a MariaDB with Galera on a host of a Network.
type galeraNode struct {
	cmd  *exec.Cmd
	conn *mysqld.Conn
}

func startGaleraNode(t *testing.T, network *Network, host int, dir string, more ...string) galeraNode {
	home := filepath.Join(mysqld.Home(t, "mariadb"), "usr")
	cmd := network.Command(host, filepath.Join(home, "sbin", "mariadbd"), slices.Concat([]string{
		"--no-defaults", "--user=root", "--datadir=" + dir, "--socket=socket", "--log-error=log.err", "--skip-grant-tables", "--skip-name-resolve",
		"--lc-messages-dir=" + filepath.Join(home, "share", "mysql"), "--binlog-format=ROW", "--innodb-autoinc-lock-mode=2", "--wsrep-on",
		"--wsrep-provider=" + filepath.Join(mysqld.Home(t, "galera"), "usr", "lib", "libgalera_smm.so"), "--wsrep-node-address=" + network.IP(host),
		fmt.Sprintf("--wsrep-cluster-address=gcomm://%s,%s,%s", network.IP(1), network.IP(2), network.IP(3)), "--wsrep-sst-method=copied",
	}, galeraSettings, more)...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		if log, _ := os.ReadFile(filepath.Join(dir, "log.err")); t.Failed() {
			t.Logf("Galera's node %d:\n%s", host, log[max(0, len(log)-logTailSize/3):])
		}
	})
	var conn *mysqld.Conn
	testenv.Await(t, "MariaDB to start", func() bool {
		conn, _ = mysqld.DialTCP(fmt.Sprint(network.IP(host), ":", Port), "root")
		return conn != nil
	})
	t.Cleanup(func() { conn.Close() })
	return galeraNode{cmd, conn}
}

// copiedTransfer is a state transfer script for Galera. It assumes that the files have already been copied. Galera
// sends the remaining changes.
const copiedTransfer = `#!/bin/sh
case "$*" in
*joiner*) echo "ready 127.0.0.1:4444"; echo "%[1]s" ;;
*) echo continue; echo "done %[1]s" ;;
esac
`

// galeraPosition returns the last transaction of a stopped node.
func galeraPosition(t *testing.T, dir string) string {
	state, err := os.ReadFile(filepath.Join(dir, "grastate.dat"))
	found := regexp.MustCompile(`uuid:\s+(\S+)\s+seqno:\s+(\d+)`).FindSubmatch(state)
	if found == nil {
		t.Fatalf("grastate.dat: %q: %v", state, err)
	}
	return fmt.Sprintf("%s:%s", found[1], found[2])
}

// startGalera starts three nodes from copies of one data directory.
func startGalera(t *testing.T) (network *Network, nodes []galeraNode) {
	network, dirs := NewNetwork(t), []string{t.TempDir(), t.TempDir(), t.TempDir()}
	for host := range dirs {
		network.AddHost(host + 1)
	}
	if err := os.Mkdir(filepath.Join(dirs[0], "mysql"), 0o700); err != nil {
		t.Fatal(err)
	}
	first := startGaleraNode(t, network, 1, dirs[0], "--wsrep-new-cluster")
	first.cmd.Process.Signal(syscall.SIGTERM)
	if err := first.cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	scripts := t.TempDir()
	t.Setenv("PATH", scripts+":"+os.Getenv("PATH"))
	if err := os.WriteFile(filepath.Join(scripts, "wsrep_sst_copied"), fmt.Appendf(nil, copiedTransfer, galeraPosition(t, dirs[0])), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, dir := range dirs[1:] {
		if out, err := exec.Command("cp", "-a", "--sparse=always", dirs[0]+"/.", dir).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	nodes = append(nodes, startGaleraNode(t, network, 1, dirs[0], "--wsrep-new-cluster"))
	nodes = append(nodes, startGaleraNode(t, network, 2, dirs[1]), startGaleraNode(t, network, 3, dirs[2]))
	testenv.Await(t, "Galera's nodes to be synced", func() bool {
		return !slices.ContainsFunc(nodes, func(n galeraNode) bool {
			state, _ := Text(n.conn, "SHOW STATUS WHERE Variable_name IN ('wsrep_cluster_size', 'wsrep_local_state_comment')")
			return !strings.Contains(state, "size 3") || !strings.Contains(state, "Synced")
		})
	})
	return network, nodes
}

func runSysbench(t *testing.T, ip string, arguments ...string) {
	common := []string{"oltp_write_only", "--db-driver=mysql", "--mysql-host=" + ip, "--mysql-user=root", "--mysql-db=sbtest",
		"--table-size=100000", "--rand-type=uniform", "--time=0"}
	if out, err := exec.Command("sysbench", append(common, arguments...)...).CombinedOutput(); err != nil {
		t.Fatalf("sysbench: %v\n%s", err, out)
	}
}

// spentByEach returns the CPU time that each process uses while the given function runs.
func spentByEach(t *testing.T, pids []int, do func()) (spent []time.Duration) {
	if len(pids) == 0 {
		do()
		return nil
	}
	first := mysqld.Spent(t, pids[0], func() { spent = spentByEach(t, pids[1:], do) })
	return slices.Insert(spent, 0, first)
}

// A contender is a cluster under sysbench.
type contender struct {
	name    string
	ip      string // the address that the clients connect to
	pids    []int
	readers []*mysqld.Conn // one per node; a read waits until its node has applied every commit
}

// measure returns the processor time of a transaction, summed over the nodes.
func (c contender) measure(t *testing.T, events int) (total time.Duration) {
	var took time.Duration
	spent := spentByEach(t, c.pids, func() {
		start := time.Now()
		runSysbench(t, c.ip, "--threads=16", fmt.Sprint("--events=", events), "run")
		took = time.Since(start)
		for _, conn := range c.readers {
			if err := conn.Each("SELECT k FROM sbtest.sbtest1 WHERE id = 1", nil); err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
		}
	})
	for i := range spent {
		spent[i] /= time.Duration(events)
		total += spent[i]
	}
	t.Logf("%-8s %v = %v a transaction, %.0f a second", c.name, total, spent, float64(events)/took.Seconds())
	return total
}

// TestBesideGalera compares the processor time of sysbench's write-only transaction, with 16 clients on one node.
// Neither cluster encrypts the traffic between its nodes.
func TestBesideGalera(t *testing.T) {
	testenv.BenchOnly(t)
	needSysbench(t)
	network, nodes := startGalera(t)
	theirs := contender{name: "Galera", ip: network.IP(1)}
	for _, n := range nodes {
		theirs.pids, theirs.readers = append(theirs.pids, n.cmd.Process.Pid), append(theirs.readers, n.conn)
		if err := n.conn.Each("CREATE DATABASE IF NOT EXISTS sbtest; SET wsrep_sync_wait = 1", nil); err != nil {
			t.Fatal(err)
		}
	}
	c := Start(t, Options{Args: func(int) []string { return []string{"--set", "cluster.tls=off"} }})
	leader := c.Leader(0)
	leader.Must("CREATE DATABASE sbtest")
	ours := contender{name: "leader", ip: c.IP(leader.Number)}
	for _, n := range c.Nodes {
		conn, err := n.Dial(ReadPort)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		ours.pids, ours.readers = append(ours.pids, n.Pid()), append(ours.readers, conn)
	}
	relayed := ours
	relayed.name, relayed.ip = "follower", c.IP(c.Others(leader)[0].Number)
	events := testenv.Scale(0, 20_000)
	for _, side := range []contender{ours, theirs} {
		runSysbench(t, side.ip, "prepare")
		side.measure(t, events/4) // warms the caches
	}
	var direct, indirect []float64
	for range 5 {
		a, b, r := ours.measure(t, events), theirs.measure(t, events), relayed.measure(t, events)
		direct, indirect = append(direct, a.Seconds()/b.Seconds()), append(indirect, r.Seconds()/b.Seconds())
	}
	t.Logf("time relative to Galera: through the leader %.2f (rounds %.2f), through a follower %.2f (rounds %.2f)", middle(direct), direct, middle(indirect), indirect)
	if middle(direct) > 0.7 {
		t.Error("wanted at most 0.7 through the leader")
	}
	if middle(indirect) > 0.9 {
		t.Error("wanted at most 0.9 through a follower")
	}
}
