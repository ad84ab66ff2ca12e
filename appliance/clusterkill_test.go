package appliance

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// clusterProcess is a node that a test can kill.
type clusterProcess struct {
	*running
	clients string // address of memcache
	nodes   string // the address of its link port, for other nodes
	admin   string
}

func launchNode(t *testing.T, host string, args ...string) *clusterProcess {
	t.Helper()
	p := &clusterProcess{clients: ports.Address(t), nodes: ports.Address(t), admin: ports.Address(t)}
	p.running = launchProgram(t, exec.Command(program(t, "panda"), append([]string{"serve", "--listen", p.clients, "--redis-listen", "",
		"--admin", p.admin, "--cluster-listen", p.nodes, "--cluster-dir", t.TempDir(), "--set", "cluster.host=" + host}, args...)...))
	p.said(t, "started")
	return p
}

// order runs panda cluster for the node, and returns what it prints.
func (p *clusterProcess) order(t *testing.T, args ...string) string {
	t.Helper()
	code, printed := runProgram(t, exec.Command(program(t, "panda"), append([]string{"cluster", "--at", p.admin}, args...)...))
	if code != 0 {
		t.Fatalf("panda cluster %v: %s", args, printed)
	}
	return strings.TrimSpace(printed)
}

func (p *clusterProcess) pause(t *testing.T) {
	t.Helper()
	testenv.Pause(t, p.Process)
}

// launchCluster starts three nodes, and waits until each key is on two of them.
func launchCluster(t *testing.T, args ...string) []*clusterProcess {
	t.Helper()
	nodes := launchThree(t, "2", args...)
	untilCopied(t, nodes[2])
	return nodes
}

// launchThree starts a cluster of three nodes with the given number of copies of each key.
func launchThree(t *testing.T, copies string, args ...string) []*clusterProcess {
	t.Helper()
	nodes := []*clusterProcess{launchNode(t, "a", args...), launchNode(t, "b", args...), launchNode(t, "c", args...)}
	nodes[0].order(t, "init", "--copies", copies)
	for _, n := range nodes[1:] {
		n.order(t, "join", nodes[0].nodes, nodes[0].order(t, "token"))
	}
	return nodes
}

// untilCopied waits until three nodes have all their copies and are the voters. A leaving node remains a voter for a
// moment. If that node were dead, one more failure would leave the cluster without a majority.
func untilCopied(t *testing.T, n *clusterProcess) {
	t.Helper()
	testenv.Await(t, "two copies of each key and three stable voters", func() bool {
		status := n.order(t, "status", "--json")
		return strings.Count(status, `"replicas": 109`) == 3 && strings.Count(status, `"voter": true`) == 3 && // 2 × 16,384 / 3
			!strings.Contains(status, `"phase": "leaving"`)
	})
}

// TestQuorumLosesNothing checks that every acknowledged write survives when the key's owner is killed.
func TestQuorumLosesNothing(t *testing.T) {
	testenv.Slow(t)
	nodes := launchCluster(t, "--set", "cluster.level=quorum")
	address, err := net.ResolveTCPAddr("tcp", nodes[2].clients)
	if err != nil {
		t.Fatal(err)
	}
	c := dial(t, address)
	r := bufio.NewReader(c)
	const keys = 3000
	var stored []int
	for i := range keys {
		if i == keys/3 {
			go nodes[1].Process.Kill() // while the writes continue
		}
		fmt.Fprintf(c, "set key%d 0 0 4\r\n%04d\r\n", i, i)
		c.SetDeadline(time.Now().Add(patience))
		line, err := r.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		if line == "STORED\r\n" {
			stored = append(stored, i)
		}
	}
	lost := 0
	for _, i := range stored {
		fmt.Fprintf(c, "mg key%d v\r\n", i)
		line, _ := r.ReadString('\n')
		if line != "VA 4\r\n" {
			lost++
			continue
		}
		if value, _ := r.ReadString('\n'); value != fmt.Sprintf("%04d\r\n", i) {
			lost++
		}
	}
	if lost > 0 || len(stored) < keys-10 {
		t.Errorf("%d of %d keys were stored, and %d of those are lost", len(stored), keys, lost)
	}
}

// TestKilledOwners kills a node, which may be the leader. Clients of another node must wait only briefly, get no error,
// and lose only the very last changes.
func TestKilledOwners(t *testing.T) {
	nodes := launchCluster(t)
	const keys = 1000
	var set, get, want strings.Builder
	for i := range keys {
		fmt.Fprintf(&set, "set key%d 0 0 4\r\n%04d\r\n", i, i)
		fmt.Fprintf(&get, "get key%d\r\n", i)
		fmt.Fprintf(&want, "VALUE key%d 0 4\r\n%04d\r\nEND\r\n", i, i)
	}
	address, err := net.ResolveTCPAddr("tcp", nodes[2].clients)
	if err != nil {
		t.Fatal(err)
	}
	c := dial(t, address)
	exchange(t, c, set.String(), strings.Repeat("STORED\r\n", keys))
	for _, victim := range []int{1, 0} {
		untilCopied(t, nodes[2])
		untilEqual(t, nodes[2])
		from := time.Now()
		nodes[victim].Process.Kill()
		c.SetDeadline(time.Now().Add(patience))
		io.WriteString(c, get.String())
		got := make([]byte, want.Len())
		if n, err := io.ReadFull(c, got); string(got) != want.String() {
			lines := strings.Split(string(got[:n]), "\r\n")
			misses, other := 0, []string{}
			for i, line := range lines {
				switch {
				case line == "END" && (i == 0 || lines[i-1] == "END"):
					misses++
				case strings.Contains(line, "ERROR"):
					other = append(other, line)
				}
			}
			t.Fatalf("after node %d was killed, %d of %d keys are missing, and there were %d errors: %.200q (%v)", victim, misses, keys, len(other), other, err)
		}
		testenv.Within(t, fmt.Sprint("failover from node ", victim), time.Since(from), 4*time.Second)
		exchange(t, c, set.String(), strings.Repeat("STORED\r\n", keys))
		if victim == 1 {
			nodes[1] = launchNode(t, "b")
			nodes[1].order(t, "join", nodes[2].nodes, nodes[2].order(t, "token"))
			nodes[2].order(t, "leave", "2")
		}
	}
}

// TestLostRack kills a whole rack of a cluster in which each rack has a voter and a copy of every key. Every write
// acknowledged at level quorum must be readable within six seconds.
func TestLostRack(t *testing.T) {
	if !testenv.Bench() {
		testenv.LongOnly(t)
	}
	var nodes []*clusterProcess
	for i := range 6 {
		nodes = append(nodes, launchNode(t, fmt.Sprint("host", i), "--set", "cluster.level=quorum", "--set", fmt.Sprint("cluster.rack=", i%3)))
	}
	nodes[0].order(t, "init", "--copies", "3")
	for _, n := range nodes[1:] {
		n.order(t, "join", nodes[0].nodes, nodes[0].order(t, "token"))
	}
	untilWhole(t, nodes[0], 6)
	testenv.Await(t, "a voter in each rack", func() bool {
		racks := map[string]bool{}
		for _, n := range nodes[0].standing(t).Nodes {
			if n.Voter {
				racks[n.Rack] = true
			}
		}
		return len(racks) == 3
	})
	const keys = 2000
	c := nodes[1].dial(t)
	r := bufio.NewReader(c)
	var stored []int
	killed := make(chan time.Time, 1)
	for i := range keys {
		if i == keys/2 {
			go func() {
				for _, n := range []*clusterProcess{nodes[0], nodes[3]} { // the first node is the voters' leader
					n.Process.Kill()
				}
				killed <- time.Now()
			}()
		}
		fmt.Fprintf(c, "set key%d 0 0 4\r\n%04d\r\n", i, i)
		line, err := r.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		if line == "STORED\r\n" {
			stored = append(stored, i)
		}
		if i > keys/2 && len(killed) > 0 {
			break // stop right after the kill
		}
	}
	from := <-killed
	var get, want strings.Builder
	for _, i := range stored {
		fmt.Fprintf(&get, "get key%d\r\n", i)
		fmt.Fprintf(&want, "VALUE key%d 0 4\r\n%04d\r\nEND\r\n", i, i)
	}
	exchange(t, nodes[2].dial(t), get.String(), want.String())
	testenv.Within(t, "failover from a rack", time.Since(from), 6*time.Second)
}

// TestUpgradeInACluster checks that no client notices an upgrade, whether the client uses the upgraded node or another.
func TestUpgradeInACluster(t *testing.T) {
	needUpgrades(t)
	nodes := []*clusterProcess{launchNode(t, "a"), launchNode(t, "b")}
	nodes[0].order(t, "init")
	nodes[1].order(t, "join", nodes[0].nodes, nodes[0].order(t, "token"))
	untilWhole(t, nodes[0], 2)
	var set, get, want strings.Builder
	const keys = 300
	for i := range keys {
		fmt.Fprintf(&set, "set key%d 0 0 4\r\n%04d\r\n", i, i)
		fmt.Fprintf(&get, "get key%d\r\n", i)
		fmt.Fprintf(&want, "VALUE key%d 0 4\r\n%04d\r\nEND\r\n", i, i)
	}
	c := nodes[0].dial(t)
	exchange(t, c, set.String(), strings.Repeat("STORED\r\n", keys))
	whileVisited(t, [][2]string{{"tcp", nodes[1].clients}}, func() {
		upgradeTo(t, nodes[1].Process.Pid)
		exchange(t, c, get.String(), want.String())
		untilWhole(t, nodes[0], 2)
	})
	c = nodes[1].dial(t)
	testenv.Await(t, "all keys through the new process", func() bool { // the node gets its slots back meanwhile
		io.WriteString(c, get.String()+"mn\r\n")
		var got strings.Builder
		for b := make([]byte, 4096); !strings.HasSuffix(got.String(), "MN\r\n"); {
			n, err := c.Read(b)
			if err != nil {
				t.Fatal(err)
			}
			got.Write(b[:n])
		}
		return got.String() == want.String()+"MN\r\n"
	})
}

// TestFailoverIsShort checks that clients of another node wait or see errors for at most two seconds after a kill, and
// at most six seconds after a stall. They must not notice a clean shutdown.
func TestFailoverIsShort(t *testing.T) {
	testenv.BenchOnly(t)
	deaths := testenv.Scale(1, 10)
	for _, kind := range []struct {
		signal syscall.Signal
		most   time.Duration
	}{{syscall.SIGKILL, 2 * time.Second}, {syscall.SIGSTOP, 6 * time.Second}, {syscall.SIGTERM, 0}} {
		t.Run(kind.signal.String(), func(t *testing.T) {
			nodes := launchCluster(t)
			var slowest time.Duration
			for n := range deaths {
				victim := nodes[n%2]
				w := &writers{t: t, loses: kind.most > 0, stop: make(chan struct{})}
				w.start(slices.Repeat([]string{nodes[2].clients}, 8))
				<-time.After(500 * time.Millisecond) // of load
				from := time.Now()
				victim.Process.Signal(kind.signal)
				<-time.After(kind.most + 2*time.Second) // others take over
				t.Logf("failure %d, of node %d: %s; the last of %d errors came after %v", n+1, n%2+1, w.end(), w.errors, max(0, w.failed.Sub(from)))
				took := max(w.longest, w.failed.Sub(from))
				if slowest = max(slowest, took); kind.most > 0 && took > kind.most {
					t.Errorf("clients were affected for %v", took)
				}
				if kind.signal == syscall.SIGSTOP {
					victim.Process.Signal(syscall.SIGCONT)
				} else {
					again := exec.Command(victim.Args[0], victim.Args[1:]...)
					victim.exit(t)
					victim.running = launchProgram(t, again)
					victim.said(t, "started")
				}
				untilWhole(t, nodes[2], 3)
				untilCopied(t, nodes[2])
			}
			t.Logf("the slowest of %d: %v", deaths, slowest)
		})
	}
}

// TestKeyChangesWhileAway rotates the gossip key while a node is down. The node must then use its certificate to
// get the new key.
func TestKeyChangesWhileAway(t *testing.T) {
	testenv.Slow(t)
	nodes := launchCluster(t, "--set", "cluster.tls=on")
	nodes[2].Process.Kill()
	nodes[2].exit(t)
	testenv.Await(t, "the node to be declared dead", func() bool { return nodes[0].living(t) == 2 })
	nodes[0].order(t, "keys")
	nodes[2].again(t)
	untilWhole(t, nodes[0], 3)
	untilWhole(t, nodes[2], 3)
}
