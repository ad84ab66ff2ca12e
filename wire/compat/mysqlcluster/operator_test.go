package mysqlcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// The function `refuses` checks that a command fails with the given text.
func refuses(t *testing.T, n *Node, text string, args ...string) {
	t.Helper()
	if _, err := n.TryOrder(args...); err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("panda cluster %v: %v; want %q", args, err, text)
	}
}

// runPanda runs a command other than `panda cluster` on a node's host.
func runPanda(t *testing.T, n *Node, args ...string) string {
	t.Helper()
	out, err := n.cluster.Command(n.Number, n.Binary, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("panda %v: %v: %s", args, err, out)
	}
	return string(out)
}

func expect(t *testing.T, n *Node, query, want string) {
	t.Helper()
	if got := n.Query("%s", query); got != want {
		t.Fatalf("node %d: %s gives %q, want %q", n.Number, query, got, want)
	}
}

const createOwn = "CREATE DATABASE own; CREATE TABLE own.t (v INT PRIMARY KEY) ENGINE=%s; INSERT own.t VALUES (%d)"

func TestUpgradeFromOwnTables(t *testing.T) {
	c := New(t, Options{Args: func(int) []string { return []string{"--mysql-listen", "127.0.0.1"} }})
	old := BuildRelease(t, "0.3.0")
	startOld := func(engine string) *Node {
		n := c.Add()
		n.Binary = old
		if err := os.Mkdir(filepath.Join(n.Dir, "own"), 0o700); err != nil {
			t.Fatal(err)
		}
		n.Start()
		testenv.Await(t, "a table of the node's own", func() bool {
			return c.Command(n.Number, testenv.Binary(t), "sql", "127.0.0.1", "-e", fmt.Sprintf(createOwn, engine, n.Number)).Run() == nil
		})
		return n
	}
	for i := range 3 {
		if n := startOld("MyISAM"); i == 0 {
			n.Order("init")
		} else {
			c.Join(n)
		}
	}
	first, last := c.Nodes[0], c.Nodes[2]
	for _, n := range c.Nodes {
		if n == last {
			refuses(t, first, "ALTER TABLE `own`.`t` ENGINE=InnoDB", "enable-mysql")
			first.Must("ALTER TABLE own.t ENGINE=InnoDB")
			refuses(t, first, "--trust 2,3", "enable-mysql")
			refuses(t, first, "upgrade all nodes", "enable-mysql", "--trust", "2,3")
		}
		n.Stop()
		n.Binary = testenv.Binary(t)
		n.Start()
		expect(t, n, "SELECT v FROM own.t", fmt.Sprint(n.Number))
	}
	token := first.Order("token")
	testenv.Await(t, "all nodes to be seen", func() bool {
		_, err := first.TryOrder("enable-mysql", "--trust", "2,3")
		return err == nil
	})
	first.Must("UPDATE own.t SET v = 10")
	expect(t, last, "SELECT v FROM own.t", "3")
	for _, n := range c.Nodes[1:] {
		n.Order("enable-mysql")
		expect(t, n, "SELECT v FROM own.t", "10")
	}
	c.AwaitSettled()

	late := startOld("InnoDB")
	refuses(t, late, "upgrade it first", "join", first.Address(clusterPort), first.Order("token"))
	late.Stop()
	late.Binary = testenv.Binary(t)
	late.Start()
	refuses(t, late, "token is not valid", "join", first.Address(clusterPort), token)
	c.Join(late)
	expect(t, late, "SELECT v FROM own.t", "4")

	late.Order("enable-mysql")
	first.Order("leave", "--wait")
	expect(t, late, "SELECT v FROM own.t", "10")
	first.Stop()
	if err := os.Remove(filepath.Join(first.Dir, "cluster", "mysql.json")); err != nil {
		t.Fatal(err)
	}
	first.Start()
	expect(t, first, "SELECT v FROM own.t", "1")
}

func TestOnlyTheOwnerAdmitsNodes(t *testing.T) {
	c := New(t, Options{})
	n := c.Add()
	n.Start()
	n.Connect()
	program, err := os.ReadFile(n.Binary)
	shared := filepath.Join("/run", "panda") // another user can execute the binary here
	if err != nil || os.WriteFile(shared, program, 0o755) != nil {
		t.Fatal("the binary cannot be copied", err)
	}
	defer os.Remove(shared)
	asOther := func(args ...string) (string, error) {
		words := append([]string{"--reuid=65534", "--regid=65534", "--clear-groups", shared, "cluster", "--at", n.localAddress(adminPort)}, args...)
		out, err := c.Command(n.Number, "setpriv", words...).CombinedOutput()
		return string(out), err
	}
	mustRefuse := func(args ...string) {
		t.Helper()
		if out, err := asOther(args...); err == nil || !strings.Contains(out, "you are user 65534") {
			t.Errorf("%v as another user: %v: %s", args, err, out)
		}
	}
	mustRefuse("init", "--mysql")
	n.Order("init")
	mustRefuse("enable-mysql")
	if out, err := asOther("token"); err != nil {
		t.Fatalf("without MySQL, a token is refused: %s", out)
	}
	n.Order("enable-mysql")
	for _, order := range []string{"token", "leave", "keys", "spread x", "recover-mysql --force"} {
		mustRefuse(strings.Fields(order)...)
	}
	if out, err := asOther("status"); err != nil || !strings.Contains(out, "MySQL:") {
		t.Errorf("the status is refused: %s", out)
	}
}

// withTenants starts a cluster with one row in the home shard and one in each of two spread shards.
func withTenants(t *testing.T, o Options) *Cluster {
	c := Start(t, o)
	first := c.Nodes[0]
	first.Must(createOwn, "InnoDB", 1)
	first.Order("spread", `tenant\_%`, "--shards", "2")
	eachTenant(t, c.Nodes, 8, 1, createTenant)
	refuses(t, first, "cannot change", "spread", "x%", "--shards", "3")
	if s, _, _ := awaitBalance(t, c); len(s.MySQL.Shards) != 3 {
		t.Fatalf("%d shards", len(s.MySQL.Shards))
	}
	return c
}

// expectTenants checks that the rows inserted by withTenants exist, and that each shard accepts writes.
func expectTenants(t *testing.T, n *Node) {
	t.Helper()
	persist(t, n, "REPLACE own.t SELECT * FROM own.t")
	expect(t, n, "SELECT v FROM own.t", "1")
	for i := range 8 {
		persist(t, n, fmt.Sprintf("REPLACE tenant_%d.t VALUES (2)", i))
		expect(t, n, fmt.Sprintf("SELECT SUM(id) FROM tenant_%d.t", i), "3")
	}
}

func TestBackupHoldsAllShards(t *testing.T) {
	c := withTenants(t, Options{Nodes: 4})
	if out := c.Nodes[0].Order("slots", "--check"); strings.Count(out+"\n", " 0 differences\n") != 3 {
		t.Errorf("the check says:\n%s", out)
	}
	var backup string
	for _, n := range c.Nodes { // one of them has no replica of the home shard
		backup = filepath.Join(t.TempDir(), "backup")
		if out := runPanda(t, n, "backup", backup, "--pid", fmt.Sprint(n.Pid())); !strings.Contains(out, "2 besides the home shard") {
			t.Errorf("node %d: %s", n.Number, out)
		}
	}
	Kill(c.Nodes...)

	folder := filepath.Join(t.TempDir(), "restored")
	next := New(t, Options{Args: func(int) []string { return []string{"--mysql-datadir", filepath.Join(folder, "mysql")} }})
	n := next.Add()
	runPanda(t, n, "restore", backup, "--data", folder, "--only", "tables")
	n.Start()
	n.Order("init", "--mysql")
	expectTenants(t, n)
}

func TestLeaveByForce(t *testing.T) {
	c := withTenants(t, Options{})
	survivor := c.Nodes[2]
	refuses(t, survivor, "without --force", "leave", "--force")
	Kill(c.Nodes[0], c.Nodes[1])
	testenv.Await(t, "leave --force", func() bool {
		_, err := survivor.TryOrder("leave", "--force")
		return err == nil
	})
	survivor.Order("init", "--mysql")
	expectTenants(t, survivor)

	c.Nodes[0].Start() // a member of the former cluster finds no majority in the new one
	if conn, err := c.Nodes[0].Dial(Port); err == nil {
		if _, err := Text(conn, "INSERT own.t VALUES (5)"); err == nil {
			t.Error("a node of the former cluster accepts a write")
		}
		conn.Close()
	}
	c.Nodes[0].Order("leave", "--force")
	c.Nodes[0].Order("join", "--wait", survivor.Address(clusterPort), survivor.Order("token"))
	expectTenants(t, c.Nodes[0])
}

func TestRecoveryAfterTwoLostDisks(t *testing.T) {
	c := withTenants(t, Options{})
	refuses(t, c.Nodes[0], "no shard has lost", "recover-mysql", "--force")
	Kill(c.Nodes[0], c.Nodes[1])
	for _, n := range c.Nodes[:2] {
		if err := os.RemoveAll(n.ShardsDir()); err != nil {
			t.Fatal(err)
		}
		n.Start()
	}
	testenv.Await(t, "a plan of recovery", func() bool {
		_, err := c.Nodes[0].TryOrder("recover-mysql")
		return err != nil && strings.Count(err.Error(), "continues from node 3") == 3
	})
	c.Nodes[0].Order("recover-mysql", "--force")
	c.AwaitSettled()
	expectTenants(t, c.Nodes[1])
}

func TestRecoveryFromBeforeAMove(t *testing.T) {
	c := Start(t, Options{})
	n, others := c.Nodes[0], c.Nodes[1:]
	n.Must("CREATE DATABASE shop; CREATE TABLE shop.t SELECT 7 a")
	others[0].Order("spread", "first", "--shards", "1")
	others[0].Must("CREATE DATABASE first")
	c.AwaitSettled()
	n.Order("slots", "--check") // waits until the node has applied everything
	n.Stop()
	others[0].Order("spread", "shop")
	Kill(others...)
	n.Start()
	for _, other := range others {
		if err := os.RemoveAll(other.ShardsDir()); err != nil {
			t.Fatal(err)
		}
		other.Start()
	}
	testenv.Await(t, "a plan of recovery", func() bool {
		_, err := n.TryOrder("recover-mysql")
		return err != nil && strings.Count(err.Error(), "continues from node 1") == 2
	})
	n.Order("recover-mysql", "--force")
	expect(t, n, "SELECT a FROM shop.t", "7")
	n.Order("spread", "shop")
	expect(t, n, "SELECT a FROM shop.t", "7")
}

func TestStoppingLeaderHandsOver(t *testing.T) {
	c := Start(t, Options{})
	leader := c.Leader(0)
	bank := NewBank(t, leader, "bank")
	bank.AddTeller(c.Others(leader)[0], 10*time.Millisecond)
	testenv.Await(t, "transfers", func() bool { return bank.Transfers() > 20 })
	leader.Stop()
	leader.Start()
	c.AwaitSettled()
	report := bank.Check(c.Nodes...)
	if t.Logf("%+v", report); len(report.Errors) > 0 && testenv.Bench() {
		t.Error("a client saw errors")
	}
	testenv.Within(t, "the longest pause", report.LongestPause, time.Second)
}

func TestBinaryUpgradeKeepsThePorts(t *testing.T) {
	c := Start(t, Options{})
	leader := c.Leader(0)
	bank := NewBank(t, leader, "bank")
	bank.AddTeller(c.Others(leader)[0], 10*time.Millisecond)
	bank.AddTeller(leader, 10*time.Millisecond)
	testenv.Await(t, "transfers", func() bool { return bank.Transfers() > 20 })
	leader.running.Store(false) // its process ends
	out := runPanda(t, leader, "upgrade", "--pid", fmt.Sprint(leader.Pid()))
	var successor int
	_, rest, _ := strings.Cut(leader.Log(), " as process ")
	if _, err := fmt.Sscanf(rest, "%d", &successor); err != nil {
		t.Fatalf("no successor: %s", out)
	}
	defer syscall.Kill(successor, syscall.SIGKILL)
	for _, port := range []int{Port, ReadPort} {
		conn, err := leader.Dial(port)
		if err != nil {
			t.Fatalf("port %d: %v", port, err)
		}
		conn.Close()
	}
	expect(t, leader, "SELECT COUNT(*) FROM bank.accounts", "100")
	c.AwaitSettled()
	t.Logf("%+v", bank.Check(c.Nodes...))
}

// fetch returns the header and body of a page of a node's admin port.
func fetch(t *testing.T, n *Node, path string) string {
	t.Helper()
	const script = `exec 3<>/dev/tcp/127.0.0.1/8088 && printf 'GET %s HTTP/1.0\r\n\r\n' "$1" >&3 && cat <&3`
	out, err := n.cluster.Command(n.Number, "bash", "-c", script, "bash", path).Output()
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return string(out)
}

func TestDrainReplaceAndWhatOperatorsSee(t *testing.T) {
	c := withTenants(t, Options{Nodes: 4})
	first, drained, dead := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	sees := func(what, want string, read func() string) {
		t.Helper()
		testenv.Await(t, fmt.Sprintf("%q in %s", want, what), func() bool { return strings.Contains(read(), want) })
	}
	drained.Order("drain", "--wait")
	if _, replicas, _ := awaitBalance(t, c); replicas[drained.Number] > 0 {
		t.Errorf("a drained node has %d replicas", replicas[drained.Number])
	}
	expectTenants(t, drained)
	sees("the metrics of a node without replicas", "\npanda_mysql_shards 3\n", func() string { return fetch(t, drained, "/metrics") })
	sees("its health", "200 OK", func() string { return fetch(t, drained, "/cluster/mysql/health") })
	sees("the metrics", `panda_mysql_shard_healthy{shard="2"} 1`, func() string { return fetch(t, first, "/metrics") })
	sees("the metrics", "\nmysql_global_status_uptime ", func() string { return fetch(t, first, "/metrics") })

	hints := func() string {
		text, _ := first.TryOrder("hints") // the command fails until gossip has marked the node as dead
		return text
	}
	dead.Kill()
	persist(t, first, "UPDATE own.t SET v = 5; UPDATE own.t SET v = 1")
	sees("the hints", "MySQL shard", hints)
	sees("the status", "node 3 is away", func() string { return first.Order("status") })
	t.Logf("\n%s\n%s", first.Order("status"), hints())
	heir := c.Add()
	heir.Start()
	heir.Order("replace", "--wait", "3", first.Address(clusterPort), first.Order("token"))
	if _, replicas, _ := awaitBalance(t, c); replicas[5] != 3 {
		t.Errorf("after the replacement, the nodes have %v", replicas)
	}
	expectTenants(t, heir)

	c.Isolate(heir)
	sees("the health of an isolated node", "503", func() string { return fetch(t, heir, "/cluster/mysql/health")[:20] })
	sees("its status", `"leaderless":[0,1,2]`, func() string { return strings.Join(strings.Fields(fetch(t, heir, "/status")), "") })
}

func TestShardIsCreatedWhileANodeIsDown(t *testing.T) {
	c := Start(t, Options{})
	first, dead := c.Nodes[0], c.Nodes[1] // the dead node would have been the next leader
	first.Order("spread", `tenant\_%`, "--shards", "2")
	dead.Kill()
	eachTenant(t, []*Node{first}, 8, 1, createTenant)
	dead.Start()
	c.AwaitSettled()
	// The leader reports the third voter before the followers know that the change is committed. Until then, they need the
	// votes of both earlier voters. A commit tells them.
	persist(t, first, "REPLACE tenant_0.t VALUES (2)")
	first.Kill()
	persist(t, dead, "REPLACE tenant_0.t VALUES (3)")
	expect(t, dead, "SELECT SUM(id) FROM tenant_0.t", "6")
}

// TestMakeCluster follows the instructions that `make cluster` prints.
func TestMakeCluster(t *testing.T) {
	c := New(t, Options{})
	c.AddHost(1)
	log := filepath.Join(t.TempDir(), "log")
	script := c.Command(1, "sh", "-c", `exec sh "$@" >`+log+` 2>&1`, "sh", filepath.Join(testenv.Root(t), "cluster/try.sh"), testenv.Binary(t), "11211", "21211", "", "3306")
	if err := script.Start(); err != nil {
		t.Fatal(err)
	}
	defer script.Wait()
	defer script.Process.Signal(syscall.SIGTERM)
	var leader int
	testenv.Await(t, "the script's text", func() bool {
		text, _ := os.ReadFile(log)
		_, rest, _ := strings.Cut(string(text), "kill -9")
		_, err := fmt.Sscan(rest, &leader)
		return err == nil
	})
	query := func(port, statements string) string {
		out, err := c.Command(1, testenv.Binary(t), "sql", "127.0.0.1:"+port, "-e", statements).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", statements, err, out)
		}
		return string(out)
	}
	query("3306", "CREATE DATABASE shop; CREATE TABLE shop.t (n INT); INSERT shop.t VALUES (4711)")
	syscall.Kill(leader, syscall.SIGKILL)
	for _, port := range []string{"3307", "3308", "3317"} {
		if out := query(port, "SELECT * FROM shop.t"); !strings.Contains(out, "4711") {
			t.Errorf("port %s: %s", port, out)
		}
	}
}
