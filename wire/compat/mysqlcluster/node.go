package mysqlcluster

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The ports of every node.
const (
	Port     = 3306
	ReadPort = 3316

	clusterPort  = 21211
	adminPort    = 8088
	memcachePort = 11211
)

// logTailSize is how much of each node's log a failed test prints.
const logTailSize = 6000

// A Node is one `panda serve` process. Dial and Running are safe for concurrent use.
type Node struct {
	Number int    // the number of its host
	Dir    string // holds "own" (the data directory from before the cluster) and "cluster"
	Binary string // the executable that the next Start runs
	Disk   *Disk  // nil without Options.Disks

	t       testing.TB
	cluster *Cluster
	cmd     *exec.Cmd
	exited  chan struct{}
	running atomic.Bool
}

// Add prepares another node on a host of its own, and does not start it.
func (c *Cluster) Add() *Node {
	c.t.Helper()
	dir, err := os.MkdirTemp("", "node-") // a socket's path has at most 107 bytes
	if err != nil {
		c.t.Fatal(err)
	}
	n := &Node{Number: len(c.Nodes) + 1, Dir: dir, Binary: cmp.Or(c.options.Binary, testenv.Binary(c.t)), t: c.t, cluster: c}
	c.AddHost(n.Number)
	c.Nodes = append(c.Nodes, n)
	c.t.Cleanup(func() {
		n.Kill()
		if n.Disk != nil {
			n.Disk.unmount()
		}
		if log := n.Log(); c.t.Failed() {
			c.t.Logf("node %d:\n%s", n.Number, log[max(0, len(log)-logTailSize):])
		}
		os.RemoveAll(dir)
	})
	if c.options.Disks {
		n.Disk = newDisk(c.t, filepath.Join(dir, "disk"), filepath.Join(dir, "cluster"))
	}
	return n
}

// Address returns the node's address with a port, such as Port or ReadPort.
func (n *Node) Address(port int) string {
	return cmp.Or(n.cluster.ports[[2]int{n.Number, port}], net.JoinHostPort(n.cluster.IP(n.Number), strconv.Itoa(port)))
}

// localAddress is like Address, for a port that only the node's own host can reach.
func (n *Node) localAddress(port int) string {
	return cmp.Or(n.cluster.ports[[2]int{n.Number, port}], fmt.Sprint("127.0.0.1:", port))
}

// Socket returns the path of a Unix socket that is equivalent to Port.
func (n *Node) Socket() string { return filepath.Join(n.Dir, "socket") }

// Start starts the process, and waits until it accepts cluster commands.
func (n *Node) Start() {
	n.t.Helper()
	args := []string{
		"serve", "--listen", n.localAddress(memcachePort), "--redis-listen", "", "--admin", n.localAddress(adminPort),
		"--mysql-datadir", filepath.Join(n.Dir, "own"), "--mysql-listen", n.Address(Port),
		"--cluster-listen", n.Address(clusterPort), "--cluster-dir", filepath.Join(n.Dir, "cluster"), "--set", fmt.Sprint("cluster.host=host", n.Number),
	}
	if !strings.HasSuffix(n.Binary, "0.3.0") { // that release has no socket and no read port
		args = append(args, "--mysql-socket", n.Socket(), "--mysql-read-listen", n.Address(ReadPort))
	}
	if more := n.cluster.options.Args; more != nil {
		args = append(args, more(n.Number)...)
	}
	log, err := os.OpenFile(filepath.Join(n.Dir, "log"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		n.t.Fatal(err)
	}
	defer log.Close()
	cmd, exited := n.cluster.Command(n.Number, n.Binary, args...), make(chan struct{})
	cmd.Stdout, cmd.Stderr = log, log
	if more := n.cluster.options.Env; more != nil {
		cmd.Env = append(os.Environ(), more(n.Number)...)
	}
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.cmd, n.exited = cmd, exited
	n.running.Store(true)
	go func() {
		if err := cmd.Wait(); n.running.Swap(false) {
			n.t.Errorf("node %d ended by itself: %v", n.Number, err)
		}
		close(exited)
	}()
	testenv.Await(n.t, fmt.Sprintf("node %d to start", n.Number), func() bool {
		if !n.Running() {
			n.t.FailNow()
		}
		text, _ := n.TryOrder("status", "--json")
		return strings.HasPrefix(text, "{")
	})
}

// Running reports whether the process exists and is not paused.
func (n *Node) Running() bool { return n.running.Load() }

// Pid returns the id of the process.
func (n *Node) Pid() int { return n.cmd.Process.Pid }

func (n *Node) signal(s syscall.Signal, running bool) {
	if n.cmd != nil {
		n.running.Store(running)
		_ = n.cmd.Process.Signal(s) // fails if the process has ended
	}
}

// Kill ends the given nodes at the same moment, with SIGKILL.
func Kill(nodes ...*Node) { end(syscall.SIGKILL, nodes...) }

func end(s syscall.Signal, nodes ...*Node) {
	for _, n := range nodes {
		n.signal(s, false)
	}
	for _, n := range nodes {
		if n.cmd != nil {
			<-n.exited
			n.cmd = nil
		}
	}
}

// Kill ends the process with SIGKILL, if there is one.
func (n *Node) Kill() { Kill(n) }

// Stop stops the process cleanly, as an operator would.
func (n *Node) Stop() { end(syscall.SIGTERM, n) }

// Pause stops the process with SIGSTOP, until Resume. It returns when the process has stopped.
func (n *Node) Pause() {
	n.t.Helper()
	if n.running.Swap(false) {
		testenv.Pause(n.t, n.cmd.Process)
	}
}

// Resume ends a Pause.
func (n *Node) Resume() { n.signal(syscall.SIGCONT, true) }

// ShardsDir returns the folder of the node's replicas. Removing it while the node is stopped simulates a wiped disk.
func (n *Node) ShardsDir() string { return filepath.Join(n.Dir, "cluster", "mysql") }

// Log returns the output of all of the node's processes.
func (n *Node) Log() string {
	text, _ := os.ReadFile(filepath.Join(n.Dir, "log")) // empty before the first start
	return string(text)
}

var foundDifference = regexp.MustCompile(`\b[1-9]\d* (are different|difference)|damaged tables on|found to differ`)

// TryOrder runs `panda cluster` with the given arguments on the node's host, and returns the command's standard output.
// It repeats a `slots --check` that a restarted node has refused, unless that check has already repaired something.
func (n *Node) TryOrder(args ...string) (out string, err error) {
	n.t.Helper()
	testenv.Await(n.t, "the voters to register a restarted node", func() bool {
		out, err = n.runOrder(args)
		return err == nil || !strings.Contains(err.Error(), "not yet decided which copies are current") || foundDifference.MatchString(err.Error())
	})
	return out, err
}

func (n *Node) runOrder(args []string) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd := n.cluster.Command(n.Number, n.Binary, append([]string{"cluster", "--at", n.localAddress(adminPort)}, args...)...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Start()
	if err == nil {
		defer time.AfterFunc(Patience, func() { cmd.Process.Kill() }).Stop()
		err = cmd.Wait()
	}
	out := stdout.Bytes()
	if err != nil {
		err = fmt.Errorf("node %d: panda cluster %s: %w: %s%s", n.Number, strings.Join(args, " "), err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// Order is like TryOrder, for a command that must succeed.
func (n *Node) Order(args ...string) string {
	n.t.Helper()
	out, err := n.TryOrder(args...)
	if err != nil {
		n.t.Fatal(err)
	}
	return out
}

// Dial logs in as root, at Port or ReadPort.
func (n *Node) Dial(port int) (*mysqld.Conn, error) { return mysqld.DialTCP(n.Address(port), "root") }

// Connect returns a connection through the node's Socket, as soon as the node accepts connections. The connection is
// closed when the test ends.
func (n *Node) Connect() (conn *mysqld.Conn) {
	n.t.Helper()
	testenv.Await(n.t, fmt.Sprintf("a login at node %d", n.Number), func() bool {
		conn, _ = mysqld.Dial(n.Socket(), "root")
		return conn != nil
	})
	n.t.Cleanup(func() { conn.Close() })
	return conn
}

// Query runs statements that must not fail, on a new connection, and returns their rows as text: values are separated
// by a space, and rows by a newline.
func (n *Node) Query(format string, args ...any) string {
	n.t.Helper()
	conn := n.Connect()
	defer conn.Close()
	conn.Within(Patience)
	text, err := Text(conn, fmt.Sprintf(format, args...))
	if err != nil {
		n.t.Fatalf("node %d: %.200s: %v", n.Number, fmt.Sprintf(format, args...), err)
	}
	return text
}

// Must is Query without a result.
func (n *Node) Must(format string, args ...any) {
	n.t.Helper()
	n.Query(format, args...)
}

// Text runs statements, and returns their rows as Node.Query does.
func Text(conn *mysqld.Conn, statements string) (string, error) {
	var lines []string
	err := conn.Each(statements, func(values [][]byte) error {
		lines = append(lines, string(bytes.Join(values, []byte(" "))))
		return nil
	})
	return strings.Join(lines, "\n"), err
}
