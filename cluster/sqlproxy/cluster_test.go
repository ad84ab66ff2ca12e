package sqlproxy

import (
	"context"
	stdsql "database/sql"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/wire/mysql"
)

// A testCluster has three nodes with real fronts and protocol servers. Consensus is left out: the replicas of a shard
// are one sql.Server, and the test says which node leads it. The database tenant_N… is in shard N.
type testCluster struct {
	t      *testing.T
	fronts [4]*Front // by node
	ports  [4]string

	mu         sync.Mutex
	shards     map[int]*testShard
	pipes      map[route.NodeID][]net.Conn // keyed by the node that accepted the connections
	hidesTerms bool
	losesClose atomic.Bool                     // a node does not learn that another has closed its stream
	hasMoved   atomic.Bool                     // the database "moving" is in shard 1, and no longer in the home shard
	onConnect  atomic.Pointer[func(id uint64)] // called on the leader
	afterRun   func(text string)               // called on the leader, before the front has the reply
}

type testShard struct {
	cluster *testCluster
	dir     *datadir.Dir
	server  *sql.Server
	leader  route.NodeID
	term    uint64
	hangUps map[*testSession]func()
	behind  route.NodeID // its replica never catches up
	lags    bool         // the shard applies the shared state only at a ReadBarrier
	pending []byte       // the shared state that it has not applied
}

var nodes = []route.NodeID{1, 2, 3}

func startCluster(t *testing.T, leaderWait time.Duration) *testCluster {
	driver.SetLogger(&driver.NopLogger{})
	c := &testCluster{t: t, shards: map[int]*testShard{}, pipes: map[route.NodeID][]net.Conn{}}
	folder := t.TempDir()
	t.Cleanup(func() {
		for _, s := range c.shards {
			s.server.Close()
			s.dir.Close()
		}
	})
	if err := c.bootstrap(folder, sql.HomeShard); err != nil {
		t.Fatal(err)
	}
	var servers []*mysql.Server
	for _, node := range nodes {
		c.fronts[node] = New(Config{Self: node, Directory: &testDirectory{c, node, folder}, Log: slog.Default(), Stop: func() {}, leaderWait: leaderWait,
			Dial: func(_ context.Context, to route.NodeID, service string) (net.Conn, error) {
				near, far := net.Pipe()
				c.mu.Lock()
				defer c.mu.Unlock()
				c.pipes[to] = append(c.pipes[to], far)
				go c.fronts[to].Serve(node, service, far)
				return faultyConn{near, c}, nil
			}})
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server := mysql.NewServer(c.fronts[node].Protocol(false))
		if c.ports[node], servers = l.Addr().String(), append(servers, server); server.Listen(l) != nil {
			t.Fatal("cannot listen")
		}
	}
	c.join(sql.HomeShard)
	t.Cleanup(func() {
		for _, server := range servers {
			server.Close()
		}
		for _, node := range nodes {
			c.fronts[node].Close()
		}
	})
	return c
}

// A faultyConn is the dialing end of a stream.
type faultyConn struct {
	net.Conn
	cluster *testCluster
}

func (c faultyConn) Close() error {
	if c.cluster.losesClose.Load() {
		return c.SetDeadline(time.Unix(1, 0))
	}
	return c.Conn.Close()
}

func (c *testCluster) bootstrap(folder string, shard int) error {
	folder = fmt.Sprint(folder, "/", shard)
	if err := os.Mkdir(folder, 0o700); err != nil {
		return err
	}
	dir, err := datadir.Open(folder, datadir.Options{Write: true, PoolBytes: 8 << 20, LogFiles: 2, LogFileBytes: 1 << 20})
	if err != nil {
		return err
	}
	server, err := sql.Open(dir)
	if err == nil {
		err = errors.Join(server.Variables().Configure("innodb_flush_log_at_trx_commit", "0"), server.Variables().Configure("datadir", folder), server.OpenAccounts(true))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shards[shard] = &testShard{cluster: c, dir: dir, server: server, leader: nodes[shard%len(nodes)], term: 1, hangUps: map[*testSession]func(){}}
	return err
}

func (c *testCluster) join(shard int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shards[shard].server.JoinCluster(c.fronts[1].Cluster(), shard, 1)
}

// elect ends the sessions of a shard, as a replica does when it steps down, and sets the next leader, which may be 0.
func (c *testCluster) elect(shard int, leader route.NodeID) {
	c.mu.Lock()
	s := c.shards[shard]
	s.leader, s.term = leader, s.term+1
	for _, hangUp := range s.hangUps {
		hangUp()
	}
	c.mu.Unlock()
	for _, node := range nodes {
		c.fronts[node].Changed()
	}
}

// cut breaks the streams to a node, as if it had died.
func (c *testCluster) cut(node route.NodeID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, pipe := range c.pipes[node] {
		pipe.Close()
	}
	c.pipes[node] = nil
}

// cutAfter breaks the streams to a node once that node has run a statement, but before the reply is sent.
func (c *testCluster) cutAfter(node route.NodeID, statement string) {
	var once sync.Once
	c.mu.Lock()
	defer c.mu.Unlock()
	c.afterRun = func(text string) {
		if text == statement {
			once.Do(func() { c.cut(node) })
		}
	}
}

type testDirectory struct {
	*testCluster
	self   route.NodeID
	folder string
}

func (d *testDirectory) Spreads() bool                 { return true }
func (d *testDirectory) Nodes() []route.NodeID         { return nodes }
func (d *testDirectory) Replicas(int) []route.NodeID   { return nodes }
func (d *testDirectory) Missing(int) []string          { return []string{"n9"} }
func (d *testDirectory) Refresh(context.Context) error { return nil }

func (d *testDirectory) Bootstrap(_ context.Context, shard int) error {
	if slices.Contains(d.Shards(), shard) {
		return nil
	}
	if err := d.bootstrap(d.folder, shard); err != nil {
		return err
	}
	d.join(shard)
	return nil
}

func (d *testDirectory) ShardOf(database string) (shard int, spread bool) {
	if database == "moving" && d != nil && d.hasMoved.Load() {
		return 1, true
	}
	if rest, ok := strings.CutPrefix(database, "tenant_"); ok && rest != "" {
		return int(rest[0] - '0'), true
	}
	return sql.HomeShard, false
}

func (d *testDirectory) Placement() sql.Placement { return testPlacement{} }

type testPlacement struct{}

func (testPlacement) HasPatterns() bool                 { return true }
func (p testPlacement) Destination(database string) int { return p.ShardOf(database) }

func (testPlacement) ShardOf(database string) int {
	shard, _ := (*testDirectory)(nil).ShardOf(database)
	return shard
}

func (d *testDirectory) Shards() (all []int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for shard := range d.shards {
		all = append(all, shard)
	}
	slices.Sort(all)
	return all
}

func (d *testDirectory) Leader(shard int) (route.NodeID, uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hidesTerms {
		return d.shards[shard].leader, 0
	}
	return d.shards[shard].leader, d.shards[shard].term
}

func (d *testDirectory) Local(shard int) Replica {
	d.mu.Lock()
	defer d.mu.Unlock()
	return testReplica{d.shards[shard], d.self}
}

type testReplica struct {
	*testShard
	self route.NodeID
}

func (r testReplica) Engine() Engine { return testEngine{r.server, r.testShard} }

func (r testReplica) ReadBarrier(context.Context) error {
	r.cluster.mu.Lock()
	defer r.cluster.mu.Unlock()
	if r.leader == 0 || r.behind == r.self {
		return context.DeadlineExceeded
	}
	if state := r.pending; state != nil {
		r.pending = nil
		return r.server.ApplyShared(state)
	}
	return nil
}

func (r testReplica) Share(_ uint64, state []byte) error {
	r.cluster.mu.Lock()
	defer r.cluster.mu.Unlock()
	if r.lags {
		r.pending = state
		return nil
	}
	return r.server.ApplyShared(state)
}

func (r testReplica) Confirm(context.Context) (uint64, error) {
	r.cluster.mu.Lock()
	defer r.cluster.mu.Unlock()
	if r.leader != r.self {
		return 0, sql.ErrNotLeader
	}
	return r.term, nil
}

type testEngine struct {
	*sql.Server
	shard *testShard
}

func (e testEngine) SQL() *sql.Server               { return e.Server }
func (e testEngine) Aborted(string, string, error)  {}
func (e testEngine) LoggedIn(s mysql.Session) error { return s.(*testSession).RunInitConnect() }

func (e testEngine) Greet(host, ip string, _ int) (mysql.Greeting, error) {
	return mysql.Greeting{Version: sql.Version, Collation: 8, Timeout: time.Minute}, e.Admits(host, ip)
}

func (e testEngine) Connect(c *sql.Client, hangUp func()) (mysql.Session, error) {
	if call := e.shard.cluster.onConnect.Load(); call != nil {
		(*call)(c.ID)
	}
	inner, err := e.Server.Connect(c, hangUp)
	if err != nil {
		return nil, err
	}
	s := &testSession{inner, e.shard}
	e.shard.cluster.mu.Lock()
	defer e.shard.cluster.mu.Unlock()
	e.shard.hangUps[s] = hangUp
	return s, nil
}

type testSession struct {
	*sql.Session
	shard *testShard
}

func (s *testSession) Shutdown() error { return nil }

func (s *testSession) Settings() mysql.Settings {
	v := s.Variables()
	return mysql.Settings{Packet: v.Limits.MaxAllowedPacket, Results: v.Results, Status: s.Flags(), Released: s.Released()}
}

func (s *testSession) Prepare(text []byte) (mysql.Statement, error) {
	p, err := s.Session.Prepare(text)
	if err != nil {
		return nil, err
	}
	return p, nil
}

func (s *testSession) Run(text []byte, out results.Output) error {
	err := s.Session.Run(text, out)
	s.shard.cluster.mu.Lock()
	after := s.shard.cluster.afterRun
	s.shard.cluster.mu.Unlock()
	if after != nil {
		after(string(text))
	}
	return err
}

func (s *testSession) Close() {
	s.shard.cluster.mu.Lock()
	delete(s.shard.hangUps, s)
	s.shard.cluster.mu.Unlock()
	s.Session.Close()
}

// A client is one connection, which the driver never replaces.
type client struct {
	t *testing.T
	*stdsql.Conn
}

func (c *testCluster) dial(t *testing.T, node route.NodeID, login, database string) (*client, error) {
	db, err := stdsql.Open("mysql", fmt.Sprintf("%s@tcp(%s)/%s?multiStatements=true", login, c.ports[node], database))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	conn, err := db.Conn(t.Context())
	if err == nil {
		t.Cleanup(func() { conn.Close() })
	}
	return &client{t, conn}, err
}

func (c *testCluster) connect(t *testing.T, node route.NodeID, login, database string) *client {
	t.Helper()
	conn, err := c.dial(t, node, login, database)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// format prints rows as "1,a 2,b", results with " | " between them, an error as its number, and a broken connection as "closed".
func format(rows *stdsql.Rows, err error) string {
	var all []string
	for more := err == nil; more; more = err == nil && rows.NextResultSet() {
		names, _ := rows.Columns()
		var lines []string
		for rows.Next() {
			cells, texts := make([]any, len(names)), make([]string, len(names))
			for i := range cells {
				cells[i] = &stdsql.NullString{}
			}
			err = rows.Scan(cells...)
			for i := range cells {
				if texts[i] = cells[i].(*stdsql.NullString).String; !cells[i].(*stdsql.NullString).Valid {
					texts[i] = "NULL"
				}
			}
			lines = append(lines, strings.Join(texts, ","))
		}
		if len(names) > 0 {
			all = append(all, strings.Join(lines, " "))
		}
	}
	if err == nil {
		err = errors.Join(rows.Err(), rows.Close())
	}
	if e, ok := errors.AsType[*driver.MySQLError](err); ok {
		all = append(all, fmt.Sprint("error ", e.Number))
	} else if err != nil {
		all = append(all, "closed")
	}
	return strings.Join(all, " | ")
}

func (c *client) query(text string) string {
	return format(c.QueryContext(context.Background(), text))
}

// expect runs a script of lines "statements" or "statements -> result".
func (c *client) expect(script string) {
	c.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(script)) {
		text, want, _ := strings.Cut(strings.TrimSpace(line), " -> ")
		if got := c.query(text); got != want {
			c.t.Errorf("%s\n  got  %s\n  want %s", text, got, want)
		}
	}
}

// await repeats a query until it gives a result.
func (c *client) await(text, want string) {
	c.t.Helper()
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for deadline := time.Now().Add(time.Minute); c.query(text) != want; <-ticker.C {
		if time.Now().After(deadline) {
			c.t.Fatalf("%s never returned %s", text, want)
		}
	}
}

func (c *client) prepare(text string) *stdsql.Stmt {
	c.t.Helper()
	p, err := c.PrepareContext(context.Background(), text)
	if err != nil {
		c.t.Fatal(err)
	}
	return p
}

func (c *client) expectPrepared(p *stdsql.Stmt, want string, parameters ...any) {
	c.t.Helper()
	if got := format(p.Query(parameters...)); got != want {
		c.t.Errorf("a prepared statement returned %s, want %s", got, want)
	}
}
