package sqlproxy

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// In each case, a client of node 3 has changed the row of d.t from 0 to 1 in an open transaction. The observer is on the
// leader, node 1.
func TestEndsOfSessions(t *testing.T) {
	t.Parallel()
	c := startCluster(t, time.Minute)
	c.connect(t, 1, "root", "").expect("CREATE DATABASE d; CREATE TABLE d.t (v INT); INSERT INTO d.t VALUES (0)")
	for _, test := range []struct {
		name string
		run  func(t *testing.T, c *testCluster, holder, observer *client)
	}{
		{"live sessions", testProbesEndNoLiveSession},
		{"wrong node", testOnlyTheFrontAnswersForItsSessions},
		{"abandoned link", testProbeClosesAnAbandonedLink},
		{"lost close", testLostCloseLeavesNoSession},
		{"client leaves", testWaitsEndWithTheirClient},
		{"late open", testLateOpenIsRefused},
		{"late interrupt", testLateInterruptIsIgnored},
		{"front without serials", testFrontWithoutSerials},
		{"lost interrupt", testLostInterruptIsRepeated},
		{"kill during open", testKillDuringOpen},
		{"kill of an orphan", testKillFindsAnOrphan},
		{"kill of an idle orphan", testKilledIdleSessionRepeatsNothing},
		{"interrupt at shutdown", testInterruptAtShutdownIsRepeated},
		{"restart", testRestartedFrontLeavesNoSession}, // last, because node 3 then has no port
	} {
		t.Run(test.name, func(t *testing.T) {
			holder, observer := c.connect(t, 3, "root", ""), c.connect(t, 1, "root", "")
			observer.expect("SET innodb_lock_wait_timeout = 20; UPDATE d.t SET v = 0")
			holder.expect("BEGIN; UPDATE d.t SET v = 1")
			test.run(t, c, holder, observer)
		})
	}
}

const expectRolledBack = "SELECT v FROM d.t FOR UPDATE -> 0"

// begin starts a query, and returns when the observer sees it in the given state.
func (c *client) begin(ctx context.Context, text string, observer *client, state string) <-chan string {
	id, result := c.query("SELECT CONNECTION_ID()"), make(chan string, 1)
	go func() { result <- format(c.QueryContext(ctx, text)) }()
	observer.await("SELECT state FROM information_schema.processlist WHERE id = "+id, state)
	return result
}

func (f *Front) closeStreams() { f.peers.closeUsed(func(route.NodeID, watched) bool { return true }) }

func testRestartedFrontLeavesNoSession(t *testing.T, c *testCluster, holder, observer *client) {
	holder.begin(t.Context(), "DO SLEEP(600)", observer, "User sleep")
	old := c.fronts[3]
	c.mu.Lock()
	c.fronts[3] = New(old.config)
	c.mu.Unlock()
	old.Close()
	observer.expect(expectRolledBack)
}

func testLostCloseLeavesNoSession(t *testing.T, c *testCluster, _, observer *client) {
	c.losesClose.Store(true)
	c.fronts[3].closeStreams()
	c.losesClose.Store(false)
	c.fronts[1].probe(3)
	observer.expect(expectRolledBack)
}

func testProbeClosesAnAbandonedLink(t *testing.T, c *testCluster, _, _ *client) {
	link := func(opened serial) *stream {
		conn, _ := net.Pipe()
		s := newStream(conn, 3)
		t.Cleanup(c.fronts[1].registerLink(s, opened))
		return s
	}
	inUse := serial(c.fronts[3].lastSerial.Load())
	live, abandoned, unnumbered := link(inUse), link(inUse+1), link(0)
	if err := c.fronts[1].probe(3); err != nil || live.closed.Load() || !abandoned.closed.Load() || unnumbered.closed.Load() {
		t.Errorf("closed: live %v, abandoned %v, without a serial %v (%v)", live.closed.Load(), abandoned.closed.Load(), unnumbered.closed.Load(), err)
	}
}

// Sessions open and close on pooled streams while the probes are under way.
func testProbesEndNoLiveSession(t *testing.T, c *testCluster, holder, observer *client) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stop:
				return
			default:
				c.fronts[1].probe(3)
			}
		}
	}()
	for range 30 {
		conn := c.connect(t, 3, "root", "")
		conn.expect("SELECT GET_LOCK(CONNECTION_ID(), 0) -> 1\nSELECT RELEASE_LOCK(CONNECTION_ID()) -> 1\nCOMMIT RELEASE")
	}
	close(stop)
	<-stopped
	holder.expect("COMMIT")
	observer.expect("SELECT v FROM d.t -> 1")
}

func testOnlyTheFrontAnswersForItsSessions(t *testing.T, c *testCluster, _, _ *client) {
	for node, want := range map[route.NodeID]int{2: 0, 3: 1} {
		a, err := c.fronts[1].call(t.Context(), node, &call{Op: callPing, Shard: noShard, Node: 3, Serials: []serial{1}})
		if err != nil || len(a.Closed) != want {
			t.Errorf("node %d answers %+v, %v", node, a, err)
		}
	}
}

func testWaitsEndWithTheirClient(t *testing.T, c *testCluster, holder, observer *client) {
	observer.expect("SELECT GET_LOCK('x', 0) -> 1")
	staying := c.connect(t, 3, "root", "").begin(t.Context(), "SELECT GET_LOCK('x', 600)", observer, "User lock")
	ctx, disconnect := context.WithCancel(t.Context())
	holder.begin(ctx, "DO GET_LOCK('x', 600); COMMIT", observer, "User lock")
	c.connect(t, 1, "root", "").begin(ctx, "DO GET_LOCK('x', 600); INSERT INTO d.t VALUES (9)", observer, "User lock")
	c.connect(t, 3, "root", "").begin(ctx, "DO SLEEP(600)", observer, "User sleep")
	disconnect()
	c.fronts[1].probe(3)
	observer.await("SELECT GROUP_CONCAT(info) FROM information_schema.processlist WHERE state LIKE 'User%'", "SELECT GET_LOCK('x', 600)")
	observer.expect(expectRolledBack + "\nDO RELEASE_LOCK('x')")
	if got := <-staying; got != "1" {
		t.Errorf("the client that stayed got %s", got)
	}
}

// sessionOf returns the session of a client of node 3.
func (c *testCluster) sessionOf(conn *client) *session {
	id, _ := strconv.ParseUint(conn.query("SELECT CONNECTION_ID()"), 10, 64)
	f := c.fronts[3]
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.sessions[id]
}

// sendOpen sends a callOpen with a given serial from node 3 to node 1.
func (c *testCluster) sendOpen(t *testing.T, client sql.Client, n serial) (*stream, error) {
	conn, _ := c.fronts[3].config.Dial(t.Context(), 1, Service)
	s, a := newStream(conn, 1), &answer{}
	t.Cleanup(s.close)
	if err := errors.Join(s.sendObject(frameCall, &call{Op: callOpen, Client: client, Serial: n}), s.receiveObject(frameAnswer, a)); err != nil {
		t.Fatal(err)
	}
	return s, a.err()
}

func testLateOpenIsRefused(t *testing.T, c *testCluster, holder, _ *client) {
	s := c.sessionOf(holder)
	if _, err := c.sendOpen(t, s.client, s.link.Load().serial-1); err != errUnavailable {
		t.Errorf("the late open got %v", err)
	}
	holder.expect("COMMIT")
}

func testLateInterruptIsIgnored(t *testing.T, c *testCluster, holder, observer *client) {
	observer.expect("SELECT GET_LOCK('x', 0) -> 1")
	a := c.sessionOf(holder).link.Load()
	earlierRequest := a.requests.Load()
	earlierSession := &remote{front: c.fronts[3], stream: &stream{node: 1}, key: a.link.(*remote).key, serial: a.serial - 1}
	result := holder.begin(t.Context(), "SELECT GET_LOCK('x', 600); SELECT 2", observer, "User lock")
	if err := errors.Join(a.interruptRequest(earlierRequest), earlierSession.interruptRequest(a.requests.Load())); err != nil {
		t.Error(err)
	}
	observer.expect("DO RELEASE_LOCK('x')")
	if got := <-result; got != "1 | 2" {
		t.Errorf("the later statement got %s", got)
	}
}

// openUnnumbered opens a session as node 3 would under 1.0.0-rc1. The Front of node 3 does not know the session.
func (c *testCluster) openUnnumbered(t *testing.T) *remote {
	const id = 3*idsPerNode + 1
	s, err := c.sendOpen(t, sql.Client{ID: id, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost"}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return &remote{front: c.fronts[3], stream: s, key: hostedKey{sql.HomeShard, id}}
}

// beginSleep returns once the session sleeps. The channel receives the outcome.
func (l *remote) beginSleep(observer *client) <-chan outcome {
	result := make(chan outcome, 1)
	go func() {
		result <- l.do(&request{op: opRun, text: []byte("DO SLEEP(6000)")}, &relay{session: &session{}, out: results.Discard{}}).outcome
	}()
	observer.await(fmt.Sprint("SELECT state FROM information_schema.processlist WHERE id = ", l.key.id), "User sleep")
	return result
}

func testFrontWithoutSerials(t *testing.T, c *testCluster, _, observer *client) {
	c.openUnnumbered(t)
	l := c.openUnnumbered(t) // replaces the first
	result := l.beginSleep(observer)
	if err := errors.Join(c.fronts[1].probe(3), l.interruptRequest(0)); err != nil || <-result != done {
		t.Errorf("the probe has ended the session (%v)", err)
	}
}

// A lossyLink loses its first interrupt.
type lossyLink struct {
	link
	hasLost atomic.Bool
}

func (l *lossyLink) interruptRequest(n uint64) error {
	if !l.hasLost.Swap(true) {
		return errUnavailable
	}
	return l.link.interruptRequest(n)
}

func testLostInterruptIsRepeated(t *testing.T, c *testCluster, holder, observer *client) {
	s := c.sessionOf(holder)
	a := s.link.Load()
	lossy := &attachment{link: &lossyLink{link: a.link}, node: a.node, term: a.term, serial: a.serial, statements: a.statements}
	lossy.requests.Store(a.requests.Load())
	s.link.Store(lossy)
	result := holder.begin(t.Context(), "SELECT SLEEP(20)", observer, "User sleep")
	observer.expect(fmt.Sprint("KILL QUERY ", s.client.ID))
	if got := <-result; got != "1" {
		t.Errorf("the killed SLEEP returned %s", got)
	}
	holder.expect("COMMIT")
}

func testKillDuringOpen(t *testing.T, c *testCluster, holder, observer *client) {
	holder.expect("ROLLBACK")
	victim := c.sessionOf(holder).client.ID
	kill := func(id uint64) {
		if id == victim {
			c.fronts[3].kill(sql.Kill{ID: id, Query: true, Super: true})
		}
	}
	c.onConnect.Store(&kill)
	defer c.onConnect.Store(nil)
	c.elect(sql.HomeShard, 1)
	holder.expect("UPDATE d.t SET v = 2 -> error 1317\nSELECT v FROM d.t -> 0")
}

func testInterruptAtShutdownIsRepeated(t *testing.T, c *testCluster, holder, observer *client) {
	result := holder.begin(t.Context(), "SELECT SLEEP(20)", observer, "User sleep")
	c.fronts[3].stopping.Store(true) // as if the interrupt of Front.Interrupt had overtaken the request
	defer c.fronts[3].stopping.Store(false)
	if got := <-result; got != "1" {
		t.Errorf("SLEEP returned %s", got)
	}
}

func testKilledIdleSessionRepeatsNothing(t *testing.T, c *testCluster, _, _ *client) {
	id, hosted := c.openUnnumbered(t).key.id, c.fronts[1].allHosted()
	if err := c.fronts[1].killHosted(sql.Kill{ID: id, Super: true}); err != nil {
		t.Fatal(err)
	}
	for _, h := range hosted {
		if h.key.id == id && h.do(&request{op: opRun, text: []byte("DO 1")}, nil).outcome != unknown {
			t.Error("the front may repeat the command in a new session")
		}
	}
}

func testKillFindsAnOrphan(t *testing.T, c *testCluster, _, observer *client) {
	orphan, killer := c.openUnnumbered(t), &hosted{front: c.fronts[2]}
	result := orphan.beginSleep(observer)
	if e, _ := killer.Kill(sql.Kill{ID: orphan.key.id, AccountUser: "ann"}).(*errno.Error); e == nil || e.Code != errno.KillDeniedError {
		t.Errorf("another user's KILL: %v", e)
	}
	if err := killer.Kill(sql.Kill{ID: orphan.key.id, Super: true}); err != nil || <-result != unknown {
		t.Errorf("KILL has not ended the session (%v)", err)
	}
}
