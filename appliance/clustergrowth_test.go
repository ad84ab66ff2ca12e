package appliance

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// writers are clients that change their own keys through some nodes, and read them back. Every acknowledged write must
// be present.
type writers struct {
	t       *testing.T
	loses   bool // writes may be lost: errors are only counted, and nothing is read back
	running sync.WaitGroup
	stop    chan struct{}

	mu      sync.Mutex
	took    []time.Duration
	longest time.Duration
	failed  time.Time // the time of the last error
	errors  int
}

const keysOfWriter = 200

func startWriters(t *testing.T, addresses ...string) *writers {
	w := &writers{t: t, stop: make(chan struct{})}
	w.start(addresses)
	t.Cleanup(func() { w.end() }) // a writer must not report to a test that has ended
	return w
}

func (w *writers) start(addresses []string) {
	for i, address := range addresses {
		w.running.Go(func() { w.write(i, address) })
	}
}

func (w *writers) write(writer int, address string) {
	v := &talker{writers: w, address: address}
	defer v.leave()
	rng := rand.New(rand.NewPCG(uint64(writer), 7))
	var last [keysOfWriter]int
	check := func(key int) bool {
		if last[key] == 0 || w.loses {
			return true
		}
		value := fmt.Sprint(last[key])
		return v.ask(fmt.Sprintf("get w%d.%d\r\n", writer, key), fmt.Sprintf("VALUE w%d.%d 0 %d\r\n%s\r\nEND\r\n", writer, key, len(value), value))
	}
	for n := 1; ; n++ {
		select {
		case <-w.stop:
			for key := range last {
				check(key)
			}
			return
		default:
		}
		key, value := rng.IntN(keysOfWriter), fmt.Sprint(n)
		if (!check(key) || !v.ask(fmt.Sprintf("set w%d.%d 0 0 %d\r\n%s\r\n", writer, key, len(value), value), "STORED\r\n")) && !w.loses {
			return
		}
		last[key] = n
	}
}

// A talker is a writer's connection.
type talker struct {
	*writers
	address string
	net.Conn
}

func (v *talker) leave() {
	if v.Conn != nil {
		v.Conn.Close()
		v.Conn = nil
	}
}

// ask sends a request, and reports whether the reply is the expected one.
func (v *talker) ask(request, want string) bool {
	from, got := time.Now(), make([]byte, len(want))
	var err error
	if v.Conn == nil {
		v.Conn, err = net.DialTimeout("tcp", v.address, patience)
	}
	if err == nil {
		v.SetDeadline(from.Add(patience))
		_, err = io.WriteString(v, request)
	}
	if err == nil {
		_, err = io.ReadFull(v, got)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	took := time.Since(from)
	v.took, v.longest = append(v.took, took), max(v.longest, took)
	if err == nil && string(got) == want {
		return true
	}
	v.failed, v.errors = time.Now(), v.errors+1
	if !v.loses {
		if err == nil { // more of the reply follows
			v.SetDeadline(time.Now().Add(time.Second))
			rest := make([]byte, 100)
			n, _ := v.Read(rest)
			got = append(got, rest[:n]...)
		}
		v.t.Errorf("%q got the reply %q after %v, want %q: %v", request, got, took, want, err)
	}
	v.leave()
	return false
}

// end makes the writers verify all their keys, and reports how long their requests took.
func (w *writers) end() string {
	select {
	case <-w.stop:
	default:
		close(w.stop)
	}
	w.running.Wait()
	return w.spread()
}

// spread describes the latencies of the requests since the previous call.
func (w *writers) spread() string {
	w.mu.Lock()
	took := w.took
	w.took = nil
	w.mu.Unlock()
	slices.Sort(took)
	n := len(took)
	if n == 0 {
		return "no requests"
	}
	return fmt.Sprintf("%d requests: median %v, 99th percentile %v, maximum %v", n, took[n/2], took[n-1-n/100], took[n-1])
}

// startPymemcache starts a pymemcache client process for each of the given nodes. The returned function stops the
// processes, and checks that they saw no errors.
func startPymemcache(t *testing.T, addresses ...string) (end func()) {
	t.Helper()
	python := filepath.Join(testenv.Root(t), ".cache", "peers", "python", "bin", "python") // Python warns about a path with ".."
	if _, err := os.Stat(python); err != nil {
		t.Logf("without pymemcache: %v", err)
		return func() {}
	}
	var clients []*exec.Cmd
	var inputs []io.Closer
	outputs := make([]bytes.Buffer, len(addresses))
	for i, address := range addresses {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			t.Fatal(err)
		}
		c := exec.CommandContext(t.Context(), python, filepath.Join("testdata", "pymemcache_load.py"), host, port, fmt.Sprint("python", i))
		c.Stdout, c.Stderr = &outputs[i], &outputs[i]
		input, err := c.StdinPipe()
		if err == nil {
			err = c.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		clients, inputs = append(clients, c), append(inputs, input)
	}
	return func() {
		for i, c := range clients {
			inputs[i].Close()
			err := c.Wait()
			requests := strings.TrimSpace(outputs[i].String())
			if n, _ := strconv.Atoi(requests); err != nil || n == 0 {
				t.Errorf("pymemcache at node %d: %v: %s", i+1, err, requests)
			} else {
				t.Logf("pymemcache at node %d: %d requests, and no error", i+1, n)
			}
		}
	}
}

// TestGrowthUnderLoad checks that clients get no errors when a node joins or leaves. It also measures their latency
// meanwhile.
func TestGrowthUnderLoad(t *testing.T) {
	testenv.Slow(t)
	items := testenv.Scale(20_000, 2_000_000)
	nodes := launchCluster(t, "--memory", "1GB")
	storeItems(t, nodes[0], items)
	untilEqual(t, nodes[0])
	w := startWriters(t, nodes[0].clients, nodes[1].clients, nodes[2].clients, nodes[0].clients)
	endPymemcache := startPymemcache(t, nodes[0].clients, nodes[1].clients, nodes[2].clients)
	<-time.After(2 * time.Second) // of load
	t.Log("before: ", w.spread())
	fourth := launchNode(t, "d", "--memory", "1GB")
	for _, step := range []struct {
		name string
		do   func()
		n    int
	}{
		{"a node joins", func() { fourth.order(t, "join", nodes[0].nodes, nodes[0].order(t, "token")) }, 4},
		{"a node leaves", func() { fourth.order(t, "leave") }, 3},
	} {
		from := time.Now()
		step.do()
		for whole := false; !whole; <-time.After(100 * time.Millisecond) {
			s := nodes[0].standing(t)
			whole = s.Missing == 0 && len(s.Nodes) == step.n && nodes[0].living(t) == step.n
		}
		t.Logf("%s: it took %v; %s", step.name, time.Since(from), w.spread())
		for i, n := range append(nodes, fourth) {
			s := n.standing(t)
			t.Logf("node %d: longest pause %.0f ms, copied %d, lost %d", i+1, s.PauseMS, s.Copied, s.Lost)
		}
	}
	t.Log("after: ", w.end())
	endPymemcache()
	for i, n := range append(nodes, fourth) {
		for line := range strings.Lines(n.stderr.String()) {
			if strings.Contains(line, "slots") && !strings.Contains(line, "has a copy") {
				t.Logf("node %d: %s", i+1, line)
			}
		}
	}
}

// storeItems stores items of 100 bytes.
func storeItems(t *testing.T, n *clusterProcess, items int) {
	t.Helper()
	c := n.dial(t)
	c.SetDeadline(time.Now().Add(10 * patience))
	go func() {
		out, value := bufio.NewWriterSize(c, 64<<10), strings.Repeat("x", 100)
		for i := range items {
			noreply := " noreply"
			if i%1000 == 999 || i == items-1 {
				noreply = ""
			}
			fmt.Fprintf(out, "set item%d 0 0 100%s\r\n%s\r\n", i, noreply, value)
		}
		out.Flush()
	}()
	in := bufio.NewReader(c)
	for range (items + 999) / 1000 {
		if line, err := in.ReadString('\n'); line != "STORED\r\n" {
			t.Fatalf("%q %v", line, err)
		}
	}
}

// TestReturnUnderLoad measures the clients' latency while a returning node catches up.
func TestReturnUnderLoad(t *testing.T) {
	testenv.BenchOnly(t)
	items := testenv.Scale(20_000, 1_000_000)
	nodes := launchCluster(t, "--memory", "1GB")
	load := func() *writers {
		w := startWriters(t, nodes[0].clients, nodes[1].clients, nodes[0].clients, nodes[1].clients)
		<-time.After(3 * time.Second) // of load
		return w
	}
	t.Log("before: ", load().end())
	nodes[2].pause(t)
	testenv.Await(t, "the other nodes to take over the dead node's slots", func() bool { return nodes[0].standing(t).Nodes[2].Owned == 0 })
	storeItems(t, nodes[0], items)
	w := load()
	t.Log("without the node: ", w.spread())
	if err := nodes[2].Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	from := time.Now()
	untilWhole(t, nodes[0], 3)
	t.Logf("the node caught up in %v: %s", time.Since(from), w.spread())
	<-time.After(3 * time.Second) // of load
	t.Log("after: ", w.end())
	untilEqual(t, nodes[0])
	for i, n := range nodes {
		for line := range strings.Lines(n.stderr.String()) {
			if strings.Contains(line, "slots") {
				t.Logf("node %d: %s", i+1, line)
			}
		}
	}
}
