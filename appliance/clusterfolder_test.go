package appliance

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestClusterIsStoppedAndStarted checks that a cluster with data folders keeps all keys, whichever node stored them.
func TestClusterIsStoppedAndStarted(t *testing.T) {
	testenv.Slow(t)
	var nodes []*Node
	for _, host := range []string{"host0", "host1"} {
		nodes = append(nodes, startMember(t, host, "cluster.level", "quorum", "persist.mode", "log", "persist.folder", t.TempDir()))
	}
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes[1:] {
		joinTo(t, n, nodes[0])
	}
	untilAgreed(t, nodes)
	get, want := setKeys(t, nodes[0])
	testenv.Await(t, "copies", func() bool { return items(nodes...) == 2*500 })
	for _, n := range nodes {
		end(t, n)
	}
	for i, n := range nodes {
		again, err := New(t.Context(), n.config, slog.New(slog.DiscardHandler), nil)
		if err == nil {
			err = again.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { end(t, again) })
		nodes[i] = again
	}
	untilAgreed(t, nodes)
	exchange(t, dial(t, nodes[1].Addrs()[0]), get, want)
}

// silence imitates a host without power: other nodes get no sign that its process is gone. The returned function ends
// the silence.
func (p *clusterProcess) silence(t *testing.T) (end func()) {
	t.Helper()
	host, port, err := net.SplitHostPort(p.nodes)
	if err != nil {
		t.Fatal(err)
	}
	loops, _ := strconv.Atoi(port)
	var held []io.Closer
	for _, port := range []int{loops, loops + 1} {
		l, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err != nil {
			t.Fatal(err)
		}
		held = append(held, l)
	}
	end = sync.OnceFunc(func() {
		for _, l := range held {
			l.Close()
		}
	})
	t.Cleanup(end)
	return end
}

// launchKept starts three nodes with data folders, and stores a value.
func launchKept(t *testing.T, level string) (nodes []*clusterProcess) {
	t.Helper()
	for _, host := range []string{"a", "b", "c"} {
		nodes = append(nodes, launchNode(t, host, "--set", "cluster.level="+level, "--set", "persist.fsync=always", "--data", t.TempDir()))
	}
	nodes[0].order(t, "init")
	for _, n := range nodes[1:] {
		n.order(t, "join", nodes[0].nodes, nodes[0].order(t, "token"))
	}
	untilWhole(t, nodes[0], 3)
	storeKeys(t, nodes[0], "x")
	return nodes
}

// TestClusterAfterAPowerFailure cuts the power of all hosts at once, and restores it one host at a time. Every
// acknowledged write must survive, whichever node had its copy.
func TestClusterAfterAPowerFailure(t *testing.T) {
	nodes := launchKept(t, "quorum")
	nodes[2].Process.Signal(syscall.SIGTERM) // restart the node, so that it receives its slots by replication
	nodes[2].exit(t)
	nodes[2].again(t)
	untilWhole(t, nodes[0], 3)
	ends := powerFails(t, nodes)
	for i, n := range nodes {
		ends[i]()
		n.again(t)
		testenv.Await(t, "the third node to be declared dead", func() bool { return i != 1 || n.standing(t).Waiting > 0 })
	}
	untilWhole(t, nodes[0], 3)
	wantKeys(t, nodes[1], "x")
}

// TestHostLostAfterPowerFailure checks a power failure after which one host does not return. Once the operator removes that
// node, the other nodes must have the removed node's keys.
func TestHostLostAfterPowerFailure(t *testing.T) {
	testenv.Slow(t)
	nodes := launchKept(t, "one")
	storeKeys(t, nodes[0], "y")
	untilEqual(t, nodes[0])
	ends := powerFails(t, nodes)
	for i, n := range nodes[:2] {
		ends[i]()
		n.again(t)
	}
	testenv.Await(t, "a majority", func() bool { return nodes[0].living(t) == 2 })
	nodes[0].order(t, "leave", "3")
	untilWhole(t, nodes[0], 2)
	wantKeys(t, nodes[1], "y")
}

// A node that has lost keys must not overwrite their replicas after a power failure. It is started twice, because its
// directory looks intact after the first start.
func TestIncompleteFolderYieldsToReplicas(t *testing.T) {
	testenv.Slow(t)
	for _, isDamaged := range []bool{true, false} {
		nodes := launchKept(t, "quorum")
		ends, n := powerFails(t, nodes), nodes[0]
		n.loseKeys(t, "*.log", isDamaged)
		ends[0]()
		n.again(t)
		n.Process.Kill()
		<-n.ended
		for i, n := range nodes {
			ends[i]()
			n.again(t)
		}
		untilEqual(t, nodes[1])
		wantKeys(t, nodes[1], "x")
	}
}

// loseKeys damages or removes the files of a stopped node that match a pattern. A damaged node starts with --salvage.
func (p *clusterProcess) loseKeys(t *testing.T, pattern string, isDamaged bool) {
	t.Helper()
	folder := p.Args[len(p.Args)-1]
	files, _ := filepath.Glob(filepath.Join(folder, pattern))
	if isDamaged {
		p.Args = append(p.Args, "--salvage")
	} else {
		files = append(files, filepath.Join(folder, keyspaceFile))
	}
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err == nil && isDamaged {
			err = os.WriteFile(name, bytes.ReplaceAll(b, []byte("key1"), []byte("lost")), 0o600)
		} else if err == nil {
			err = os.Remove(name)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

const powerKeys = 300

func storeKeys(t *testing.T, n *clusterProcess, value string) {
	t.Helper()
	var text strings.Builder
	for i := range powerKeys {
		fmt.Fprintf(&text, "set key%d 0 0 1\r\n%s\r\n", i, value)
	}
	exchange(t, n.dial(t), text.String(), strings.Repeat("STORED\r\n", powerKeys))
}

// powerFails kills all nodes at once. Their hosts stay silent until the returned functions are called.
func powerFails(t *testing.T, nodes []*clusterProcess) (ends []func()) {
	t.Helper()
	for _, n := range nodes {
		n.Process.Kill()
	}
	for _, n := range nodes {
		<-n.ended
		ends = append(ends, n.silence(t))
	}
	return ends
}

// again restarts a node.
func (p *clusterProcess) again(t *testing.T) {
	t.Helper()
	p.running = launchProgram(t, exec.Command(p.Path, p.Args[1:]...))
	p.said(t, "started")
}

// wantKeys reports the keys that do not have the values that were stored.
func wantKeys(t *testing.T, n *clusterProcess, value string) {
	t.Helper()
	c := n.dial(t)
	r := bufio.NewReader(c)
	missing, old := 0, 0
	for i := range powerKeys {
		fmt.Fprintf(c, "mg key%d v\r\n", i)
		c.SetDeadline(time.Now().Add(patience))
		line, err := r.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		if line != "VA 1\r\n" {
			missing++
		} else if line, _ = r.ReadString('\n'); line != value+"\r\n" {
			old++
		}
	}
	if missing+old > 0 {
		t.Errorf("of %d keys, %d are missing and %d are stale", powerKeys, missing, old)
	}
}
