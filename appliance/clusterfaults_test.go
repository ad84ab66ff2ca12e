package appliance

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/internal/testenv"
)

// These tests check the histories of clients while nodes are killed, paused and partitioned. Each node has its own
// network namespace. Clients reach it through a Unix socket, even when no other node can reach it.

const insideNetwork = "PANDA_INSIDE_NETWORK"

// errIllegal means that the checker has found a violation. It is not used for a timeout of the checker or the cluster.
var errIllegal = fmt.Errorf("a history is %s", porcupine.Illegal)

// inNetwork runs a test in its own network namespace, in which the test may create further namespaces.
func inNetwork(t *testing.T, name, panda string) error {
	if out, err := exec.Command("unshare", "-n", "-m", "ip", "link", "add", "br0", "type", "bridge").CombinedOutput(); err != nil {
		t.Skipf("network namespaces for the nodes require root: %v: %.100s", err, out)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command("unshare", "-n", "-m", "--kill-child", self, "-test.run", "^"+name+"$", "-test.v", "-test.timeout", "0")
	c.Env = append(os.Environ(), insideNetwork+"=1", "PANDA_TEST_BINARY="+panda)
	out, err := c.CombinedOutput()
	if t.Logf("%s", out); err != nil && strings.Contains(string(out), errIllegal.Error()) {
		return errIllegal
	}
	return err
}

// islands is a cluster of three nodes that can be cut off from each other.
type islands struct {
	t       *testing.T
	dir     string
	panda   string
	folders bool // the nodes have data folders, and may all lose power at once
	nodes   [3]*exec.Cmd
	logs    [3]*os.File
	hurry   atomic.Bool // clients do not pause between requests
	pinned  atomic.Bool // each client uses one key, so that an isolated owner's clients do not wait for other nodes
	first   int         // the first key of the history
}

const keysOfHistory = 12

func (l *islands) socket(i int) string { return filepath.Join(l.dir, fmt.Sprint("socket", i)) }

func command(t *testing.T, words ...string) string {
	t.Helper()
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v: %s", words, err, out)
	}
	return strings.TrimSpace(string(out))
}

func makeIslands(t *testing.T, panda string) *islands {
	l := &islands{t: t, dir: t.TempDir(), panda: panda}
	script := `mount -t tmpfs none /run && mkdir /run/netns && ip link set lo up && ip link add br0 type bridge && ip link set br0 up && for i in 0 1 2; do
		ip netns add n$i && ip link add v$i type veth peer name eth0 netns n$i && ip link set v$i master br0 up && ip -n n$i link set lo up &&
		ip -n n$i addr add 10.77.0.1$i/24 dev eth0 && ip -n n$i link set eth0 up || exit 1; done`
	if _, err := os.Stat("/run/netns/n0"); err != nil {
		command(t, "sh", "-c", script)
	}
	for i := range l.nodes {
		log, err := os.Create(filepath.Join(l.dir, fmt.Sprint("log", i)))
		if err != nil {
			t.Fatal(err)
		}
		l.logs[i] = log
		l.start(i)
	}
	t.Cleanup(func() {
		for i := range l.nodes {
			l.kill(i)
			if t.Failed() {
				text, _ := os.ReadFile(l.logs[i].Name())
				t.Logf("node %d:\n%s", i+1, text)
			}
			l.logs[i].Close()
		}
	})
	l.order(0, "init", "--copies", "3")
	for i := 1; i < 3; i++ {
		l.order(i, "join", "10.77.0.10:21211", l.order(0, "token"))
	}
	if !l.whole(0) {
		t.Fatal("the cluster does not recover")
	}
	return l
}

func (l *islands) start(i int) {
	address := fmt.Sprint("10.77.0.1", i)
	os.Remove(l.socket(i))
	args := []string{"netns", "exec", fmt.Sprint("n", i), l.panda, "serve", "--listen", address + ":11211", "--unix-socket", l.socket(i), "--redis-listen", "",
		"--admin", "127.0.0.1:8088", "--cluster-listen", address + ":21211", "--cluster-dir", filepath.Join(l.dir, fmt.Sprint("node", i)),
		"--set", fmt.Sprint("cluster.host=", i), "--set", "cluster.level=quorum", "--set", "cluster.tls=off"}
	if l.folders {
		args = append(args, "--data", filepath.Join(l.dir, fmt.Sprint("data", i)), "--set", "persist.fsync=always")
	}
	c := exec.Command("ip", args...)
	c.Stdout, c.Stderr = l.logs[i], l.logs[i]
	if err := c.Start(); err != nil {
		l.t.Fatal(err)
	}
	l.nodes[i] = c
	testenv.Await(l.t, "the node to start serving", func() bool {
		conn, err := net.Dial("unix", l.socket(i))
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
}

func (l *islands) kill(i int) {
	l.nodes[i].Process.Kill()
	l.nodes[i].Wait()
}

// isolateAndKill kills a node whose last changes have not reached its replicas. After a plain kill, the kernel would
// still deliver those changes.
func (l *islands) isolateAndKill(i int) {
	l.pinned.Store(true)
	defer l.pinned.Store(false)
	<-time.After(time.Second) // let the load run
	command(l.t, "ip", "link", "set", fmt.Sprint("v", i), "down")
	<-time.After(time.Second) // the isolated node's lease is still valid
	l.kill(i)
	<-time.After(7 * time.Second) // the other nodes take over its slots
	command(l.t, "ip", "link", "set", fmt.Sprint("v", i), "up")
	if l.start(i); !l.rest() {
		l.t.Error("the isolated node does not come back")
	}
}

func (l *islands) restartInTurn() {
	for i := range l.nodes {
		l.kill(i)
		l.start(i)
		if !l.rest() {
			l.t.Fatal("the cluster does not recover")
		}
	}
}

func (l *islands) order(i int, args ...string) string {
	l.t.Helper()
	return command(l.t, append([]string{"ip", "netns", "exec", fmt.Sprint("n", i), l.panda, "cluster", "--at", "127.0.0.1:8088"}, args...)...)
}

// The method `whole` waits until one node reports that all nodes are alive and have all their copies.
func (l *islands) whole(asked int) bool {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for from := time.Now(); time.Since(from) < patience; <-tick.C {
		var s member.Status
		if json.Unmarshal([]byte(l.order(asked, "status", "--json")), &s) != nil {
			continue
		}
		living := 0
		for _, m := range s.Nodes {
			if m.Alive && m.Phase == "serving" && m.Replicas > 0 {
				living++
			}
		}
		if living == 3 && s.Missing == 0 {
			return true
		}
	}
	return false
}

// fault injects a temporary fault into a node, and returns a description of the fault.
func (l *islands) fault(rng *rand.Rand) string {
	i, lasts := rng.IntN(3), time.Duration(200+rng.IntN(7000))*time.Millisecond
	kind := rng.IntN(4)
	if l.folders && rng.IntN(2) == 0 {
		kind = 4
	}
	if kind == 3 && !l.rest() {
		l.t.Error("the cluster does not stay healthy")
	}
	what, from := "", time.Now()
	l.hurry.Store(true)                 // so that many requests are in flight
	<-time.After(50 * time.Millisecond) // let the clients run at full speed
	time.AfterFunc(300*time.Millisecond, func() { l.hurry.Store(false) })
	switch kind {
	case 4:
		what = "and all others lost their power"
		for i := range l.nodes {
			l.nodes[i].Process.Kill()
		}
		for i := range l.nodes {
			l.nodes[i].Wait()
		}
		for next := range l.nodes {
			l.start((i + next) % 3)
			<-time.After(lasts / 10) // power returns to one node at a time
		}
	case 3:
		next := (i + 1) % 3
		what = fmt.Sprintf("killed, node %d after it,", next+1)
		l.kill(i)
		<-time.After(lasts / 4)
		l.kill(next)
		l.start(i) // two voters are up again, which is a majority
		<-time.After(lasts / 4)
		l.start(next)
	case 0:
		what = "killed"
		l.kill(i)
		<-time.After(lasts / 2)
		l.start(i)
	case 1:
		what = "stopped"
		l.nodes[i].Process.Signal(syscall.SIGSTOP)
		<-time.After(lasts)
		l.nodes[i].Process.Signal(syscall.SIGCONT)
	case 2:
		what, lasts = "cut off", lasts*5/4 // the other nodes take over its slots within 6.5 s
		command(l.t, "ip", "link", "set", fmt.Sprint("v", i), "down")
		<-time.After(lasts)
		command(l.t, "ip", "link", "set", fmt.Sprint("v", i), "up")
	}
	what = fmt.Sprintf("node %d %s for %v at %s", i+1, what, lasts, clock(from))
	if !l.whole((i + 1) % 3) {
		l.t.Errorf("%s: the node does not come back", what)
	}
	return what
}

// The method `rest` waits until all nodes have recovered from earlier faults. After that, two nodes may die as long as
// one replica remains.
func (l *islands) rest() bool {
	<-time.After(3 * time.Second) // a node that was cut off may still be declared dead
	return l.whole(0) && l.whole(1) && l.whole(2)
}

// The method `client` sends requests to a node at a moderate pace until `stop` is signaled, and returns their history.
func (l *islands) client(node, id int, stop <-chan struct{}) (history []porcupine.Operation) {
	rng := rand.New(rand.NewPCG(uint64(id), 5))
	var c net.Conn
	var in *bufio.Reader
	known := map[int]seen{} // for each key, the value that this client last read, for use in cas
	for n := 1; ; n++ {
		rest := time.Duration(rng.IntN(10)) * time.Millisecond
		if l.hurry.Load() && c != nil {
			rest = 0
		}
		select {
		case <-stop:
			return history
		case <-time.After(rest):
		}
		if c == nil {
			var err error
			if c, err = net.Dial("unix", l.socket(node)); err != nil {
				c = nil
				continue
			}
			in = bufio.NewReader(c)
		}
		r := request{key: l.first + rng.IntN(keysOfHistory), verb: []string{"set", "add", "gets", "gets", "gets", "delete", "incr", "incr", "cas", "cas"}[rng.IntN(10)], value: id*1_000_000 + n}
		if l.pinned.Load() {
			r.key = l.first + id%100%keysOfHistory
		}
		if r.verb == "cas" {
			if r.seen = known[r.key]; r.seen.token == "" {
				continue
			}
		}
		c.SetDeadline(time.Now().Add(10 * time.Second))
		call := time.Now().UnixNano()
		ok := r.ask(c, in)
		back := time.Now().UnixNano()
		if r.reply == "" {
			back = math.MaxInt64
		}
		if r.verb == "gets" {
			known[r.key] = r.seen
		}
		if r.reply != "" || r.verb != "gets" {
			history = append(history, porcupine.Operation{ClientId: id, Input: r, Call: call, Return: back})
		}
		if !ok {
			c.Close()
			c = nil
		}
		if r.reply == "" {
			id += 100
		}
	}
}

// history runs clients on all nodes during a sequence of faults, and checks what the clients saw.
func (l *islands) history(seed uint64, lasts time.Duration) porcupine.CheckResult {
	rng := rand.New(rand.NewPCG(seed, 1))
	stop := make(chan struct{})
	var clients sync.WaitGroup
	var mu sync.Mutex
	var history []porcupine.Operation
	l.first += keysOfHistory // a request from an earlier history may still take effect if its outcome is unknown
	for i := range 12 {
		clients.Go(func() {
			h := l.client(i%3, i+1, stop)
			mu.Lock()
			history = append(history, h...)
			mu.Unlock()
		})
	}
	// This fault comes first, because the checker is slow to prove a violation that follows many unknown outcomes.
	isolated := rng.IntN(3)
	faults := []string{fmt.Sprintf("node %d cut off and killed at %s", isolated+1, clock(time.Now()))}
	l.isolateAndKill(isolated)
	for from := time.Now(); time.Since(from) < lasts; {
		<-time.After(time.Duration(rng.IntN(1000)) * time.Millisecond) // let the load run
		faults = append(faults, l.fault(rng))
	}
	close(stop)
	clients.Wait()
	unknown := 0
	for _, o := range history {
		if o.Input.(request).reply == "" {
			unknown++
		}
	}
	result := porcupine.CheckOperationsTimeout(register, history, 10*patience) // checking a key with many unknown outcomes takes minutes
	l.t.Logf("seed %d: %d requests, %d with an unknown outcome, are %s; %s", seed, len(history), unknown, result, strings.Join(faults, ", "))
	if result != porcupine.Ok {
		l.keep(seed, faults, history)
	}
	return result
}

// TestHistoriesUnderFaults checks that, with three replicas at level quorum, each key behaves as on a single node. In
// every second history, the nodes keep logs.
func TestHistoriesUnderFaults(t *testing.T) {
	testenv.LongOnly(t)
	if os.Getenv(insideNetwork) == "" {
		if err := inNetwork(t, t.Name(), program(t, "panda")); err != nil {
			t.Error(err)
		}
		return
	}
	l := makeIslands(t, testenv.Binary(t))
	seed, each := testenv.Seed(t), 13*time.Second // plus the last fault, which takes up to 9 s
	if testenv.Long() {
		each = time.Minute
	}
	for i := range testenv.Scale(1, 6) {
		if l.folders = i%2 == 1; l.folders {
			l.restartInTurn() // a node gets its data folder only when it starts
		}
		if result := l.history(seed+uint64(i), each); result != porcupine.Ok {
			t.Fatalf("a history is %s", result)
		}
	}
}

// TestPlantedBugsAreFound checks that the same histories detect bugs that are planted in the program.
func TestPlantedBugsAreFound(t *testing.T) {
	testenv.LongOnly(t)
	for _, m := range []struct{ name, file, right, wrong string }{
		{"replies wait for no replica", "cluster/replica/quorum.go", "(f.failed && f.mayCountAsInSync() || f.acked < n)", "false && n > 0"},
		{"an owner needs no lease", "cluster/member/lease.go", "time.Since(n.started) < time.Duration(n.lease.Load())", "true"},
		{"some changes are not sent", "cluster/replica/follower.go", "if f.failed {\n\t\treturn\n\t}\n\tif b := f.building", "if f.failed || record[len(record)-1]%16 == 1 {\n\t\treturn\n\t}\n\tif b := f.building"},
	} {
		t.Run(m.name, func(t *testing.T) {
			if err := inNetwork(t, "TestHistoriesUnderFaults", buildWith(t, m.file, m.right, m.wrong)); err != errIllegal {
				t.Errorf("no history revealed the planted bug; the run ended with %v", err)
			}
		})
	}
}

// buildWith builds the program with a text replaced in one of its source files.
func buildWith(t *testing.T, file, right, wrong string) string {
	t.Helper()
	file, err := filepath.Abs(filepath.Join("..", file))
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(file)
	if err != nil || strings.Count(string(text), right) != 1 {
		t.Fatalf("%s does not contain %q exactly once (%v)", file, right, err)
	}
	dir := t.TempDir()
	changed, overlay, panda := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "panda")
	list, _ := json.Marshal(map[string]any{"Replace": map[string]string{file: changed}})
	if err := os.WriteFile(changed, []byte(strings.Replace(string(text), right, wrong, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(overlay, list, 0o600); err != nil {
		t.Fatal(err)
	}
	command(t, "go", "build", "-overlay", overlay, "-o", panda, "./cmd/panda")
	return panda
}
