package sqlshard

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// A cluster is one shard on simulated disks and a simulated network, in virtual time.
type cluster struct {
	t     *testing.T
	nodes []*node
	first consensus.ID

	hasOlderNode atomic.Bool       // some node cannot apply entries with results
	join         func(*sql.Server) // if set, connects each server to other shards

	mu    sync.Mutex
	conns map[net.Conn][2]*node

	errors errorLog
}

// An errorLog keeps the lines that the nodes log as errors.
type errorLog struct {
	mu    sync.Mutex
	lines []byte

	differences atomic.Int32 // counts the warnings about a row that differed from the leader's
}

func (l *errorLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if bytes.Contains(line, []byte("differed from the leader's")) {
		l.differences.Add(1)
	}
	if bytes.Contains(line, []byte(" level=ERROR ")) {
		l.lines = append(l.lines, line...)
	}
	return len(line), nil
}

// haltReasons returns the logged errors, which say why replicas have halted.
func (c *cluster) haltReasons() string {
	c.errors.mu.Lock()
	defer c.errors.mu.Unlock()
	return strings.ReplaceAll(strings.TrimSpace(string(c.errors.lines)), "\n", "; ")
}

type node struct {
	*Shard    // nil while the node is stopped; guarded by the cluster's mu
	id        route.NodeID
	data, log *diotest.FS
	host      *consensus.Host
	isolated  bool
	deaf      bool                       // the node ignores requests to prepare DDL
	replaced  atomic.Pointer[diotest.FS] // the directory that the last repair has set aside
	room      int64                      // space for a copy; 0: no limit

	withholdsCopies, ignoresRepairs atomic.Bool

	alters atomic.Int32                  // number of times that the node has done the work of ALTER TABLE as a follower
	held   atomic.Pointer[chan struct{}] // if set, that work ends only when this channel is closed
}

var smallDirectory = datadir.Options{Write: true, LogFiles: 2, LogFileBytes: 1 << 20}

// simulate runs a test with a cluster of n nodes whose shard has settled.
func simulate(t *testing.T, n int, test func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) { test(newCluster(t, n, diotest.New())) })
}

// simulateOlder is like simulate, for a cluster whose entries have the format of release 1.0.0-rc1.
func simulateOlder(t *testing.T, n int, test func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{}
		c.hasOlderNode.Store(true)
		test(c.found(t, n, diotest.New()))
	})
}

// simulateBoth runs a test with each format of entries.
func simulateBoth(t *testing.T, n int, test func(c *cluster)) {
	t.Run("results", func(t *testing.T) { simulate(t, n, test) })
	t.Run("statements", func(t *testing.T) { simulateOlder(t, n, test) })
}

func newCluster(t *testing.T, size int, adopted *diotest.FS) *cluster {
	return (&cluster{}).found(t, size, adopted)
}

func (c *cluster) found(t *testing.T, size int, adopted *diotest.FS) *cluster {
	c.t, c.conns = t, map[net.Conn][2]*node{}
	for i := range size {
		c.nodes = append(c.nodes, &node{id: route.NodeID(i + 1), data: diotest.New(), log: diotest.New()})
	}
	c.nodes[0].data = adopted
	var err error
	c.first, err = consensus.Identify(c.nodes[0].log, 1)
	c.check(err)
	t.Cleanup(func() {
		for _, n := range c.nodes {
			c.stop(n)
		}
	})
	for _, n := range c.nodes {
		c.start(n)
	}
	c.await("all replicas vote", func() bool { return c.leader().Group().Status().Settled })
	return c
}

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) await(what string, done func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !done(); elapse(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			for _, n := range c.running() {
				c.t.Logf("node %d: %+v", n.id, n.Group().Status())
			}
			c.t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func assemble(dir *datadir.Dir) (*sql.Server, func(), error) {
	s, err := sql.Open(dir)
	if err == nil {
		err = errors.Join(s.OpenAccounts(true), s.Variables().Configure("expire_logs_days", "0")) // simulated files have no dates
	}
	return s, nil, err
}

func (c *cluster) assemble(dir *datadir.Dir) (*sql.Server, func(), error) {
	s, closeServer, err := assemble(dir)
	if err == nil && c.join != nil {
		c.join(s)
	}
	return s, closeServer, err
}

func (c *cluster) start(n *node) *Shard {
	log := slog.New(slog.NewTextHandler(io.MultiWriter(c.t.Output(), &c.errors), nil)).With("node", n.id)
	dial := func(_ context.Context, to route.NodeID, service string) (net.Conn, error) {
		return c.dial(n, c.nodes[to-1], service)
	}
	host := consensus.NewHost(consensus.HostConfig{Self: n.id, Dial: dial, Log: log})
	s, err := Open(Options{Storage: &simulatedStorage{node: n}, LogFS: n.log, Host: host, Group: 1, Self: n.id, First: c.first, Dial: dial, Directory: smallDirectory, Assemble: c.assemble, Log: log,
		AllReadResults: func() bool { return !c.hasOlderNode.Load() }, altered: n.noteAltered})
	c.check(err)
	c.mu.Lock()
	n.Shard, n.host = s, host
	c.mu.Unlock()
	var all []route.NodeID
	for _, n := range c.nodes {
		all = append(all, n.id)
	}
	s.Group().SetTarget(all)
	return s
}

func (c *cluster) dial(from, to *node, service string) (net.Conn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if from.isolated || to.isolated || to.Shard == nil || service == consensus.ServiceCopy && to.withholdsCopies.Load() {
		return nil, errors.New("unreachable")
	}
	near, far := net.Pipe()
	c.conns[near] = [2]*node{from, to}
	if s := to.Shard; service == ServiceCompare {
		go ServeComparison(filteredConn{far, to}, func(consensus.GroupID) *Shard { return s })
	} else if service == ServiceAhead && (to.deaf || c.hasOlderNode.Load()) {
		far.Close()
	} else if service == ServiceAhead {
		go ServeAhead(far, func(consensus.GroupID) *Shard { return s })
	} else {
		go to.host.Serve(from.id, service, far)
	}
	return near, nil
}

// A filteredConn drops the requests that its node ignores.
type filteredConn struct {
	net.Conn
	to *node
}

func (f filteredConn) Read(p []byte) (int, error) {
	n, err := f.Conn.Read(p)
	if f.to.ignoresRepairs.Load() && bytes.Contains(p[:n], []byte(`"Sources"`)) {
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

func (c *cluster) isolate(n *node, isolated bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.isolated = isolated
	for conn, ends := range c.conns {
		if isolated && slices.Contains(ends[:], n) {
			conn.Close()
			delete(c.conns, conn)
		}
	}
}

func (c *cluster) stop(n *node) {
	c.mu.Lock()
	s := n.Shard
	n.Shard = nil
	c.mu.Unlock()
	if s != nil {
		c.isolate(n, true)
		s.Close() // the error is ignored, because the node's disks may have failed
		n.host.Close()
		c.isolate(n, false)
	}
}

// crash stops nodes as a power failure does.
func (c *cluster) crash(tear diotest.Tear, nodes ...*node) {
	c.kill(nodes...)
	for _, n := range nodes {
		n.data, n.log = n.data.Crash(tear), n.log.Crash(tear)
	}
}

// kill stops nodes, and leaves their last changes unsynced.
func (c *cluster) kill(nodes ...*node) {
	for _, n := range nodes {
		c.isolate(n, true)
		n.data.StopAt(1)
		n.log.StopAt(1)
	}
	for _, n := range nodes {
		c.stop(n)
		n.data, n.log = n.data.Kill(), n.log.Kill()
	}
}

var losesAll = diotest.Tears(1)[0]

func (c *cluster) running() (all []*node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.nodes {
		if n.Shard != nil && !n.isolated {
			all = append(all, n)
		}
	}
	return all
}

func (c *cluster) leader() (leader *node) {
	c.t.Helper()
	c.await("a replica leads", func() bool {
		for _, n := range c.running() {
			if _, err := n.Confirm(context.Background()); err == nil {
				leader = n
			}
		}
		return leader != nil
	})
	return leader
}

func (c *cluster) followers() []*node {
	leader := c.leader()
	return slices.DeleteFunc(c.running(), func(n *node) bool { return n == leader })
}

// transfer makes a node the leader.
func (c *cluster) transfer(to *node) {
	c.await("the leadership is transferred", func() bool {
		c.leader().Group().Transfer(context.Background(), to.id) // the node may not have caught up yet
		return c.leader() == to
	})
}

// A client is a session that closes itself when the server hangs up, as the protocol's code does.
type client struct {
	c *cluster

	mu      sync.Mutex
	session *sql.Session
	hungUp  bool
	holding bool // the client does not close itself
}

func (c *cluster) connect(n *node, readOnly bool) *client {
	c.t.Helper()
	c.await("the replica has a directory", func() bool { return n.Server() != nil })
	k, err := c.tryConnect(n.Server(), readOnly)
	c.check(err)
	return k
}

func (c *cluster) tryConnect(s *sql.Server, readOnly bool) (*client, error) {
	k := &client{c: c}
	k.mu.Lock()
	defer k.mu.Unlock()
	var err error
	k.session, err = s.Connect(&sql.Client{ID: s.NextID(), User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost",
		MultiStatements: true, ReadOnly: readOnly}, func() { go k.hangUp() })
	return k, err
}

func (k *client) hangUp() {
	k.mu.Lock()
	k.hungUp = true
	holding := k.holding
	k.mu.Unlock()
	if !holding {
		k.close()
	}
}

func (k *client) close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.session != nil {
		k.session.Close()
		k.session = nil
	}
}

var errHungUp = errors.New("the server has hung up")

// try returns the last result as lines of values.
func (k *client) try(text string) (string, error) {
	k.mu.Lock()
	session, holding := k.session, k.holding
	k.holding = true
	k.mu.Unlock()
	if session == nil {
		return "", errHungUp
	}
	var out results.Collector
	err := session.Run([]byte(text), &out)
	k.mu.Lock()
	k.holding = holding
	closes := k.hungUp && !holding
	k.mu.Unlock()
	if closes {
		k.close()
	}
	var lines []string
	for _, row := range out.Rows {
		var cells []string
		for i := range row {
			cells = append(cells, string(row[i].Text(nil)))
		}
		lines = append(lines, strings.Join(cells, " "))
	}
	return strings.Join(lines, "\n"), err
}

func (k *client) run(text string) string {
	k.c.t.Helper()
	got, err := k.try(text)
	if err != nil {
		k.c.t.Fatalf("%.300s: %v", text, err)
	}
	return got
}

func (k *client) want(text, want string) {
	k.c.t.Helper()
	if got := k.run(text); got != want {
		k.c.t.Errorf("%s:\ngot  %q\nwant %q", text, got, want)
	}
}

func (k *client) refuses(text string, code errno.Code) {
	k.c.t.Helper()
	_, err := k.try(text)
	if e, ok := errors.AsType[*errno.Error](err); !ok || e.Code != code {
		k.c.t.Errorf("%s: got %v, want error %d", text, err, code)
	}
}

// run runs statements in a new session of the leader.
func (c *cluster) run(text string) string {
	c.t.Helper()
	k := c.connect(c.leader(), false)
	defer k.close()
	return k.run(text)
}

// read runs a query in a new read-only session, once the node can answer.
func (c *cluster) read(n *node, text string) string {
	c.t.Helper()
	c.await(fmt.Sprintf("node %d catches up", n.id), func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		return n.ReadBarrier(ctx) == nil && n.Server() != nil
	})
	k := c.connect(n, true)
	defer k.close()
	return k.run(text)
}

func (c *cluster) wantEverywhere(text, want string) {
	c.t.Helper()
	for _, n := range c.running() {
		if got := c.read(n, text); got != want {
			c.t.Errorf("node %d: %s:\ngot  %q\nwant %q", n.id, text, got, want)
		}
	}
}

// copies returns how many copies the nodes have installed since they were started.
func (c *cluster) copies() (n int) {
	for _, node := range c.running() {
		n += node.Group().Status().Copies
	}
	return n
}

// wantEqual checks that all replicas have the same tables and the same binary log files.
func (c *cluster) wantEqual() {
	c.t.Helper()
	leader := c.leader()
	if c.errors.differences.Load() > 0 {
		c.t.Error("a follower's row differed from the leader's")
	}
	c.wantEverywhere("SHOW MASTER LOGS", c.read(leader, "SHOW MASTER LOGS"))
	if got, err := leader.Compare(context.Background()); err != nil || got.Differing != nil || len(got.Silent) > len(c.nodes)-len(c.running()) {
		c.t.Fatalf("comparison: %+v, %v", got, err)
	}
	for line := range strings.Lines(c.read(leader, "SHOW MASTER LOGS")) {
		name := strings.Fields(line)[0]
		for _, n := range c.followers() {
			if !bytes.Equal(c.readFile(n.data, name), c.readFile(leader.data, name)) {
				c.t.Errorf("node %d: %s differs from the leader's", n.id, name)
			}
		}
	}
}

// wantEqualFiles checks that all replicas have the same definition files, and InnoDB files of the same format.
func (c *cluster) wantEqualFiles() {
	c.t.Helper()
	list := func(n *node) map[string]string {
		c.read(n, "DO 1")
		found := map[string]string{}
		folders, err := n.data.List(".")
		c.check(err)
		for _, folder := range folders {
			files, _ := n.data.List(folder.Name()) // List fails for a plain file
			for _, f := range files {
				const spaceFlagsAt = 54
				switch name := folder.Name() + "/" + f.Name(); path.Ext(name) {
				case ".frm", ".par", ".TRG", ".TRN", ".opt":
					if !strings.HasSuffix(name, ".crc.opt") { // each replica computes the checksums of its own MyISAM files
						found[name] = string(c.readFile(n.data, name))
					}
				case ".ibd":
					found[name] = string(c.readFile(n.data, name)[spaceFlagsAt:][:4])
				}
			}
		}
		return found
	}
	want := list(c.leader())
	for _, n := range c.followers() {
		got := list(n)
		for name := range want {
			if got[name] != want[name] {
				c.t.Errorf("node %d: %s differs from the leader's", n.id, name)
			}
		}
		if len(got) != len(want) {
			c.t.Errorf("node %d has %d files, and the leader has %d", n.id, len(got), len(want))
		}
	}
}

// runScript runs each line, and checks that the followers apply it. A line that begins with ! must fail, possibly after
// doing part of its work.
func (c *cluster) runScript(k *client, script string) {
	c.t.Helper()
	seeded := c.copies()
	for line := range strings.Lines(strings.TrimSpace(script)) {
		if text, fails := strings.CutPrefix(line, "!"); fails {
			if _, err := k.try(text); err == nil {
				c.t.Errorf("%s succeeds", text)
			}
		} else if line[0] != '#' {
			k.run(line)
		}
		elapse(1234 * time.Microsecond) // so that a follower that used its own clock would produce different values
		for _, n := range c.followers() {
			if c.read(n, "DO 1"); c.copies() != seeded {
				c.t.Fatalf("a follower could not apply %s: %s", line, c.haltReasons())
			}
		}
	}
}

func (c *cluster) readFile(folder dio.FS, name string) []byte {
	f, err := folder.Open(name, dio.ReadOnly)
	c.check(err)
	defer f.Close()
	size, err := f.Size()
	c.check(err)
	data, err := io.ReadAll(io.NewSectionReader(f, 0, size))
	c.check(err)
	return data
}

// elapse lets the simulation run for a while.
func elapse(d time.Duration) {
	<-time.After(d) // the time is virtual
}
