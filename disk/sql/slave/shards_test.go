package slave_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/internal/testenv"
)

// soleVoter is the consensus of a shard that has one replica.
type soleVoter struct {
	sql.Consensus // supplies the methods that only followers call
	index         atomic.Uint64
}

func (v *soleVoter) Propose(uint64, []byte) (uint64, error) { return v.index.Add(1), nil }
func (*soleVoter) Published(uint64)                         {}
func (*soleVoter) Leased(uint64) bool                       { return true }
func (*soleVoter) Confirm(context.Context, uint64) error    { return nil }
func (*soleVoter) ReadIndex(context.Context) error          { return nil }
func (*soleVoter) Resign()                                  {}
func (*soleVoter) HandOver()                                {}
func (*soleVoter) IsLastUsable() bool                       { return true }
func (*soleVoter) AllReadResults() bool                     { return true }
func (*soleVoter) Followers() sql.Followers                 { return noFollowers{} }

type noFollowers struct{}

func (noFollowers) Send([]byte)                                      {}
func (noFollowers) Await(_, _ time.Duration, _ <-chan struct{}) bool { return false }
func (noFollowers) Close()                                           {}

// twoShards is a home shard with a slave, and shard 1. Shard 1 has the database d, and is the destination of the
// database "moving".
type twoShards struct {
	sql.Cluster
	home, target *shard
	moved        atomic.Bool

	// The field `around` intercepts the calls from the home shard to a Receiver.
	around func(p sql.Purpose, d *sql.Delivery, r *sql.Receiver) (*sql.Receipt, error)
	// beforeOpen may delay a link.
	beforeOpen func(context.Context, sql.Purpose)
}

func (c *twoShards) Placement() sql.Placement { return c }
func (c *twoShards) HasPatterns() bool        { return true }
func (c *twoShards) Shards(string) []int      { return []int{0, 1} }

func (c *twoShards) ShardOf(database string) int {
	if database == "moving" && !c.moved.Load() {
		return sql.HomeShard
	}
	return c.Destination(database)
}

func (c *twoShards) Destination(database string) int {
	if database == "d" || database == "moving" {
		return 1
	}
	return sql.HomeShard
}

func (c *twoShards) OpenLink(ctx context.Context, _ int, p sql.Purpose) (sql.Link, error) {
	if c.beforeOpen(ctx, p); ctx.Err() != nil {
		return nil, sql.ErrLinkLost
	}
	r, err := c.target.server.OpenReceiver(p)
	return &link{cluster: c, purpose: p, receiver: r}, err
}

// A link closes without notifying its Receiver, as in a network partition.
type link struct {
	cluster  *twoShards
	purpose  sql.Purpose
	receiver *sql.Receiver
	lost     bool
}

func (l *link) Close() {}

func (l *link) Send(d *sql.Delivery) (receipt *sql.Receipt, err error) {
	if l.lost {
		return nil, sql.ErrLinkLost
	}
	receipt, err = l.cluster.around(l.purpose, d, l.receiver)
	l.lost = errors.Is(err, sql.ErrLinkLost)
	return receipt, err
}

// A shard in these tests has a single replica.
type shard struct {
	node
	path    string
	voter   soleVoter
	term    uint64
	replica *sql.Replica
}

func (n *shard) open(c *twoShards, number int) {
	t, path, log := n.t, n.path, n.log
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	folder, err := dio.Folder(path)
	check(err)
	n.dir, err = datadir.Open(path, datadir.Options{Write: true, Replica: true, PoolBytes: 4 << 20, LogFiles: 2, LogFileBytes: 1 << 20})
	check(err)
	n.server, err = sql.Open(n.dir)
	check(err)
	n.server.JoinCluster(c, number, 1)
	check(errors.Join(n.server.OpenAccounts(true), n.server.Variables().Configure("server_id", "2")))
	n.slave = n.server.OpenSlave(slave.Options{
		Folder: func(string) (dio.FS, error) { return folder, nil }, MasterInfo: "master.info", RelayInfo: "relay-log.info", DefaultRelayLog: "relay",
		Dial: func(ctx context.Context, _ slave.Master) (slave.Conn, error) {
			return &masterConn{log: log, ctx: ctx}, nil
		},
		Log: slog.New(slog.DiscardHandler),
	})
	n.replica, err = n.server.OpenReplica(sql.ReplicaOptions{Folder: folder, Consensus: &n.voter, Adopt: "bin", Warn: func(text string) { t.Log(text) }})
	check(err)
	n.term++
	check(n.replica.Lead(n.term))
}

func (n *shard) close() {
	n.replica.StepDown()
	n.replica.Close()
	n.slave.Close()
	n.server.Close()
	n.dir.Close()
}

// ask runs statements in a new session, since a session ends with its leader's term.
func (n *node) ask(statements string) string {
	n.t.Helper()
	var err error
	if n.session, err = n.server.Connect(&sql.Client{ID: n.server.NextID(), AllPrivileges: true, MultiStatements: true}, nil); err != nil {
		n.t.Fatal(err)
	}
	defer n.session.Close()
	return n.run("%s", statements)
}

// startTwoShards returns shards whose master has run some statements and then a transaction. The slave is not started.
func startTwoShards(t *testing.T, before, transaction []string) *twoShards {
	log := &masterLog{end: 4}
	log.add(binlog.AppendFormat(nil, header, "5.5.9-log", 0))
	log.query("CREATE DATABASE d")
	for _, group := range [][]string{before, {"BEGIN"}, transaction, {"COMMIT"}} {
		for _, statement := range group {
			log.query("%s", statement)
		}
	}
	c := &twoShards{beforeOpen: func(context.Context, sql.Purpose) {}}
	c.target, c.home = &shard{node: node{t: t, log: log}, path: t.TempDir()}, &shard{node: node{t: t, log: log}, path: t.TempDir()}
	c.target.open(c, 1)
	t.Cleanup(c.target.close)
	c.home.open(c, sql.HomeShard)
	t.Cleanup(c.home.close)
	return c
}

const startSlave = "CHANGE MASTER TO MASTER_HOST = 'master'; START SLAVE"

// failOver gives the home shard a new leader, which has only the stored state.
func (c *twoShards) failOver() {
	c.home.close()
	c.home.open(c, sql.HomeShard)
}

func (c *twoShards) awaitEnd() {
	c.home.t.Helper()
	if events, ok := c.home.slave.WaitFor(disk.LogPosition{File: logName, Offset: c.home.log.end}, hangLimit, nil); !ok || events < 0 {
		c.home.t.Fatal("the slave has stopped: ", c.home.status("Last_SQL_Error"))
	}
}

// isLastCommit reports whether a delivery of the slave commits the last statement of the master's log.
func (c *twoShards) isLastCommit(d *sql.Delivery) bool {
	offsets := c.home.log.offsets
	return d.Query == nil && d.Position.Offset == offsets[len(offsets)-1]
}

// In this test the slave's commit in shard 1 is delayed, and the transaction's part in the home shard is rolled back.
// The commit arrives after a move has already asked for the position of shard 1. That shard must still apply the change
// to the moving database.
func TestMoveDoesNotMissDelayedCommit(t *testing.T) {
	for _, name := range []string{"same leader", "next leader"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startTwoShards(t, []string{"CREATE TABLE t (n INT)", "CREATE DATABASE moving", "CREATE TABLE moving.t (n INT)"},
				[]string{"INSERT t VALUES (1)", "INSERT moving.t VALUES (2)", "INSERT t VALUES (3)"})
			var delayed atomic.Pointer[func()]
			resumed := make(chan struct{})
			resume, asked := sync.OnceFunc(func() { close(resumed) }), 0
			c.beforeOpen = func(ctx context.Context, p sql.Purpose) {
				if p == sql.ForSlave && delayed.Load() != nil {
					select {
					case <-resumed:
					case <-ctx.Done():
					}
				}
			}
			c.around = func(p sql.Purpose, d *sql.Delivery, r *sql.Receiver) (*sql.Receipt, error) {
				if p == sql.ForSlave && c.isLastCommit(d) && delayed.CompareAndSwap(nil, new(func() { r.Send(d) })) {
					return nil, sql.ErrLinkLost
				}
				receipt, err := r.Send(d)
				if d.Counters != nil { // this delivery is the move's switchover
					if asked++; asked == 1 {
						(*delayed.Load())()
					} else {
						resume()
					}
				}
				return receipt, err
			}
			c.home.ask(startSlave)
			testenv.Await(c.home.t, "the slave to roll back", func() bool { return c.home.slave.Counters().Retries > 0 })
			if name == "next leader" {
				c.failOver()
			}
			m, err := c.home.replica.Mover(t.Context())
			if err == nil {
				err = m.Update(func(all *sql.Moves) { all.States["moving"] = sql.MoveWaiting })
			}
			if err == nil {
				err = m.Move(t.Context(), "moving")
			}
			if err != nil {
				t.Fatal(err)
			}
			c.moved.Store(true)
			resume()
			c.awaitEnd()
			if got := c.target.ask("SELECT CONCAT_WS(' ', (SELECT SUM(n) FROM d.t), (SELECT SUM(n) FROM moving.t))"); got != "4 2" {
				t.Errorf("the sums are %q", got)
			}
		})
	}
}

// The home shard's leader fails between a change of a MEMORY table and its commit.
func TestMemoryTableIsChangedOnce(t *testing.T) {
	tables := []string{"CREATE TABLE t (n INT)", "CREATE TABLE m (n INT) ENGINE=MEMORY", "INSERT t VALUES (0)", "INSERT m VALUES (0)"}
	for name, transaction := range map[string][]string{
		"apart":    {"UPDATE t SET n = n + 1", "UPDATE m SET n = n + 1"},
		"together": {"UPDATE t, m SET t.n = t.n + 1, m.n = m.n + 1"},
	} {
		t.Run(name, func(t *testing.T) {
			c := startTwoShards(t, tables, transaction)
			var lost atomic.Bool
			c.around = func(_ sql.Purpose, d *sql.Delivery, r *sql.Receiver) (*sql.Receipt, error) {
				if c.isLastCommit(d) && !lost.Swap(true) {
					return nil, sql.ErrLinkLost
				}
				return r.Send(d)
			}
			c.home.ask(startSlave)
			stopped := func() bool { return lost.Load() && !c.home.slave.Running().SQL }
			testenv.Await(c.home.t, "the slave to stop", stopped)
			c.failOver() // the new leader starts the slave
			if name == "together" {
				c.wantStoppedThroughFailovers("Check the table")
				c.wantTables("0 1")
				c.home.ask("START SLAVE")
			}
			c.awaitEnd()
			c.wantTables(map[string]string{"apart": "1 1", "together": "1 2"}[name])
		})
	}
}

// A statement fails after it has changed a MEMORY table.
func TestFailedChangeOfMemoryTableWaitsForOperator(t *testing.T) {
	c := startTwoShards(t, []string{"CREATE TABLE t SELECT 0 n", "CREATE TABLE m (n INT, u INT UNIQUE) ENGINE=MEMORY", "INSERT m VALUES (0, 1)"},
		[]string{"INSERT m VALUES (1, NULL), (0, 1)"})
	c.around = func(_ sql.Purpose, d *sql.Delivery, r *sql.Receiver) (*sql.Receipt, error) { return r.Send(d) }
	c.home.ask(startSlave)
	c.wantStoppedThroughFailovers("Duplicate entry")
	c.wantTables("0 1")
	c.target.ask("DELETE FROM d.m")
	c.home.ask("START SLAVE")
	c.awaitEnd()
	c.wantTables("0 1")
}

func (c *twoShards) wantStoppedThroughFailovers(reason string) {
	c.home.t.Helper()
	for failovers := range 3 {
		if failovers > 0 {
			c.failOver()
		}
		testenv.Await(c.home.t, "the slave to stop", func() bool { return !c.home.slave.Running().SQL })
		if got := fmt.Sprint(c.home.status("Last_SQL_Error")); !strings.Contains(got, reason) {
			c.home.t.Fatalf("after %d failovers: %s", failovers, got)
		}
	}
}

func (c *twoShards) wantTables(want string) {
	c.home.t.Helper()
	if got := c.target.ask("SELECT CONCAT_WS(' ', (SELECT n FROM d.t), (SELECT SUM(n) FROM d.m))"); got != want {
		c.home.t.Errorf("the tables have %q, want %q", got, want)
	}
}

// The link to shard 1 breaks after that shard has run DDL, before or after the commit of the same group.
func TestSlaveContinuesAfterDDLInAnotherShard(t *testing.T) {
	for name, groups := range map[string]struct{ before, transaction []string }{
		"alone":     {[]string{"CREATE TABLE m SELECT 1 n", "CREATE TABLE t SELECT 0 n", "CREATE TABLE c SELECT 1 n", "RENAME TABLE t TO x, c TO t, x TO c"}, nil},
		"with rows": {[]string{"CREATE TABLE t SELECT 1 n"}, []string{"CREATE TABLE m (n INT)", "INSERT m VALUES (1)"}}, // as in a log of rows
	} {
		for _, arrives := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", the commit arrives: ", arrives), func(t *testing.T) {
				c := startTwoShards(t, groups.before, groups.transaction)
				var lost sync.Map // the positions whose commit was interrupted
				c.around = func(_ sql.Purpose, d *sql.Delivery, r *sql.Receiver) (*sql.Receipt, error) {
					if d.Query != nil || d.Position.Offset == 0 {
						return r.Send(d)
					}
					if _, again := lost.LoadOrStore(d.Position, true); again {
						return r.Send(d)
					}
					if arrives {
						r.Send(d)
					}
					return nil, sql.ErrLinkLost
				}
				c.home.ask(startSlave)
				c.awaitEnd()
				c.wantTables("1 1")
				if retries := c.home.slave.Counters().Retries; retries < uint64(len(groups.before)) {
					t.Errorf("the slave has repeated only %d groups", retries)
				}
			})
		}
	}
}

// A group with DDL is repeated only after a lost link, and only if the DDL has not committed earlier rows of the group.
func TestSlaveDoesNotRepeatDoubtfulDDL(t *testing.T) {
	for name, c := range map[string]struct {
		transaction []string
		failure     error
	}{
		"a lock error":        {[]string{"CREATE TABLE t (n INT)"}, disk.ErrDeadlock},
		"rows before the DDL": {[]string{"INSERT moving.t VALUES (1)", "CREATE TABLE t (n INT)"}, sql.ErrLinkLost},
	} {
		t.Run(name, func(t *testing.T) {
			shards := startTwoShards(t, []string{"CREATE DATABASE moving", "CREATE TABLE moving.t (n INT)"}, c.transaction)
			var failed atomic.Bool
			shards.around = func(_ sql.Purpose, d *sql.Delivery, r *sql.Receiver) (*sql.Receipt, error) {
				receipt, err := r.Send(d)
				if shards.isLastCommit(d) && !failed.Swap(true) {
					return nil, c.failure
				}
				return receipt, err
			}
			shards.home.ask(startSlave)
			testenv.Await(t, "the slave to stop or to retry", func() bool {
				return failed.Load() && !shards.home.slave.Running().SQL || shards.home.slave.Counters().Retries > 0
			})
			if shards.home.slave.Counters().Retries > 0 {
				t.Error("the slave has repeated the group")
			}
		})
	}
}

// payload logs statements as one transaction in the form of binlog_transaction_compression, with the method "none".
func (m *masterLog) payload(statements ...string) {
	var body []byte
	for _, text := range slices.Concat([]string{"BEGIN"}, statements, []string{"COMMIT"}) {
		body = binlog.AppendQuery(body, header, &binlog.Query{Schema: "d", Text: []byte(text)})
	}
	const twoBytes = 252 // the prefix of a packed integer
	method, size := []byte{2, 3, twoBytes, 255, 0}, []byte{1, 3, twoBytes, byte(len(body)), byte(len(body) >> 8)}
	event := slices.Concat(body[:binlog.HeaderSize], method, size, []byte{0}, body)
	event[4] = byte(binlog.PayloadEvent)
	binlog.SetSize(event)
	m.add(binlog.AppendGTID(nil, header, &binlog.GTID{}))
	m.add(event)
}

// loseFirstReplies makes the first reply to each delivery fail, after the shard has executed the delivery.
func (c *twoShards) loseFirstReplies() {
	var seen sync.Map
	c.around = func(_ sql.Purpose, d *sql.Delivery, r *sql.Receiver) (*sql.Receipt, error) {
		receipt, err := r.Send(d)
		if _, again := seen.LoadOrStore(fmt.Sprint(d.Position, d.Action, d.Part), true); !again {
			return nil, sql.ErrLinkLost
		}
		return receipt, err
	}
}

// All statements of a compressed or XA transaction reach a shard with one position. The shard applies each of them once.
func TestStatementsThatShareAPosition(t *testing.T) {
	first, second := "UPDATE m SET n = n + 1", "UPDATE t SET n = n + 1"
	for name, write := range map[string]func(*masterLog){
		"compressed":           func(m *masterLog) { m.payload(first, second) },
		"compressed, twice":    func(m *masterLog) { m.payload("UPDATE m SET n = n + 3", "UPDATE m SET n = n - 2", second) },
		"after an empty table": func(m *masterLog) { m.payload("CREATE TABLE c (n INT) START TRANSACTION"); m.payload(second, first) },
		"XA": func(m *masterLog) {
			for _, text := range []string{"XA START X'61',X'',1", first, second, "XA END X'61',X'',1"} {
				m.query("%s", text)
			}
			prepare := append(binlog.AppendXID(nil, header, 1), make([]byte, 5)...) // the first byte means ONE PHASE
			prepare[4] = byte(binlog.XAPrepareEvent)
			binlog.SetSize(prepare)
			m.add(prepare)
		},
	} {
		for _, engine := range []string{"InnoDB", "MEMORY"} {
			t.Run(name+", "+engine, func(t *testing.T) {
				c := startTwoShards(t, []string{"CREATE TABLE t SELECT 0 n", "CREATE TABLE m (n INT) ENGINE=" + engine, "INSERT m VALUES (0)"}, nil)
				write(c.home.log)
				c.loseFirstReplies()
				c.home.ask(startSlave)
				for range 10 { // a group that has changed a MEMORY table is repeated only by the operator
					if events, ok := c.home.slave.WaitFor(disk.LogPosition{File: logName, Offset: c.home.log.end}, hangLimit, nil); ok && events >= 0 {
						break
					}
					testenv.Await(t, "the slave to stop", func() bool { return !c.home.slave.Running().SQL })
					c.home.ask("START SLAVE")
				}
				c.awaitEnd()
				c.wantTables("1 1")
			})
		}
	}
}

// DDL would make the shard store the position of a compressed transaction before all of its rows have arrived.
func TestDDLWithinCompressedTransactionIsRefused(t *testing.T) {
	for name, statements := range map[string][]string{
		"in the shard":      {"CREATE TABLE created (n INT)", "INSERT created VALUES (1)"},
		"in the home shard": {"UPDATE t SET n = n + 1", "CREATE TABLE moving.created (n INT)", "UPDATE m SET n = n + 1"},
	} {
		t.Run(name, func(t *testing.T) {
			c := startTwoShards(t, []string{"CREATE DATABASE moving", "CREATE TABLE t SELECT 0 n", "CREATE TABLE m SELECT 0 n"}, nil)
			c.home.log.payload(statements...)
			c.loseFirstReplies()
			c.home.ask(startSlave)
			if events, ok := c.home.slave.WaitFor(disk.LogPosition{File: logName, Offset: c.home.log.end}, hangLimit, nil); ok && events >= 0 {
				t.Fatal("the slave has passed the transaction")
			}
			c.wantStoppedThroughFailovers("DDL within a compressed transaction")
			c.wantTables("0 0")
			if got := c.target.ask("SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'd'"); got != "2" {
				t.Errorf("the shard has %s tables", got)
			}
		})
	}
}

// MariaDB 11.4 logs CREATE TABLE … SELECT as one group whose inner events have no position.
func TestGroupWithoutInnerPositions(t *testing.T) {
	c := startTwoShards(t, []string{"CREATE TABLE t SELECT 1 n"}, nil)
	log := c.home.log
	begin := append(binlog.AppendXID(nil, header, 1), 0, 0, 0, 0, 0) // sequence number, domain, flags
	begin[4] = byte(binlog.MariaGTIDEvent)
	binlog.SetSize(begin)
	log.add(begin)
	for _, text := range []string{"CREATE TABLE m (n INT)", "INSERT m VALUES (1)"} {
		log.queryWithStatus(text)
		binlog.SetEnd(log.events[len(log.events)-1], 0)
	}
	log.add(binlog.AppendXID(nil, header, 1))
	c.loseFirstReplies()
	c.home.ask(startSlave)
	c.awaitEnd()
	c.wantTables("1 1")
}
