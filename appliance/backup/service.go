package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/object"
)

const (
	requestTimeout = 10 * time.Second
	busyWaitMax    = 5 * time.Second
	// handoverWaitMax is how long an operation waits for a newly moved slot to open. If the slot stays closed, the
	// operation reports that later.
	handoverWaitMax = 15 * time.Second
	// stallTimeout ends an operation whose client stops reading, for example because its process is suspended.
	stallTimeout = 5 * time.Minute
)

var errRemoved = errors.New("the node has left its cluster, and has none of its keys; back up and archive the cluster on one of its members, or pass --only tables")

// ErrUnshared is wrapped by an error of Keyspace.LoadFunctions that does not fail the restore.
var ErrUnshared = errors.New("a node has not received the functions, and fetches them when it restarts or the cluster changes")

// A Service is a node's side of backups and restores. Its exported fields are set before its first use.
type Service struct {
	Release string
	Log     *slog.Logger
	Keys    *Keyspace   // nil: the process serves only MySQL
	Tables  TableSource // nil: MySQL is not served
	// TailLog is mysqld.Service.TailLog, or nil.
	TailLog func(shard int, settings string) (*mysqld.LogTail, error)
	Cluster *Cluster // nil: the node cannot join a cluster

	mu      sync.Mutex
	closed  bool
	cancels map[net.Conn]context.CancelFunc
	serving sync.WaitGroup
	busy    sync.Mutex // held by the one backup or restore that may run
}

// A TableSource is a mysqld.Server or a mysqld.Service.
type TableSource interface {
	Snapshot(ctx context.Context, shard int, allowStale bool, whileLocked func(), waiting func(cause string) error) (*mysqld.Snapshot, error)
	DataDir() string
	HasUserTables() bool
}

// A Keyspace is a node's keys.
type Keyspace struct {
	Store     *slab.Store
	Stream    *effects.Stream
	Objects   *object.Shared
	FetchTier func([]persist.TierFetch) // nil: no flash
	// ReadHistory is persist.Keyspace.ReadHistory, or nil if the keys have no log.
	ReadHistory func(persist.HistoryReader) (persist.History, error)
	// OnLoop calls f on the event loop that owns the store's first Handle, unless that loop has ended.
	OnLoop func(f func())
	// LogIsFull reports, on that loop, whether writes must wait.
	LogIsFull func() bool
	// Commit waits until all changes so far are in the log, if there is one, and on the replicas, if replies wait for them.
	Commit func(context.Context) error
	// Logins names the protocols whose clients must log in.
	Logins func() []string

	Databases     int // 0: Redis is not served, and the following fields are nil
	Functions     func() [][]byte
	LoadFunctions func(ctx context.Context, texts [][]byte) error // in a cluster, on all live nodes
	Users         func() []string                                 // the lines of an ACL file
	// Loads returns how often the node has begun to replace its keys with a master's dump, and whether the last time is
	// unfinished.
	Loads func() (begun uint64, isPartial bool)
	// IsReadOnly reports whether the node is a Redis replica that accepts only its master's changes.
	IsReadOnly func() bool
	// ServeBlocked serves, on the loop of OnLoop, the clients that wait for keys that now have data.
	ServeBlocked func()
}

// A Cluster is a node's view of its cluster.
type Cluster struct {
	Self  func() route.NodeID
	Table func() *route.Table // nil: the node has not joined a cluster
	// Ready reports whether the node may write to one of its slots. HasKeys is the same without the need for a lease.
	Ready, HasKeys func(slot uint16) bool
	Dial           func(context.Context, route.NodeID) (net.Conn, error)
	// Refresh waits until Table has everything that the voters had committed before the call. It needs a majority of them.
	Refresh func(context.Context) error

	Removed func() bool // the cluster goes on without this node, which has given up its keys

	OneOwner func() bool // one node owns all slots, and serves all of Redis's databases

	HasTables    func() bool                                                           // MySQL is enabled in the cluster
	ServesTables func() bool                                                           // this node serves the cluster's tables
	Holders      func(context.Context) (*topology.Layout, map[int]route.NodeID, error) // as sqlcluster.Node.Holders
	IsMoving     func(context.Context) (bool, error)                                   // as sqlcluster.Node.IsMoving
	LayoutPath   func() string                                                         // as sqlcluster.Node.LayoutPath
}

// Serve performs one operation and closes conn. The caller has authenticated the peer. A local peer is root or the
// node's own user, and any other peer is a member of the cluster.
func (s *Service) Serve(conn net.Conn, local bool) {
	defer conn.Close()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	if !s.enter(conn, cancel) {
		return
	}
	defer s.leave(conn)
	context.AfterFunc(ctx, func() { conn.Close() })
	in, out := newFrameReader(conn), deadlineWriter{conn}
	var q request
	conn.SetReadDeadline(time.Now().Add(requestTimeout))
	err := in.readMessage(&q)
	conn.SetReadDeadline(time.Time{})
	if err != nil {
		return // the peer does not speak this protocol
	}
	if err := s.perform(ctx, &q, local, in, out); err != nil {
		if q.Op != opKeyLog && q.Op != opBinlog { // the Archiver logs these failures itself, without duplicates
			s.Log.Warn("[backup] an operation failed", "operation", q.Op, "error", err)
		}
		writeFrame(out, frameError, []byte(err.Error())) // the client may be gone
	}
}

// Refuse sends a peer the reason for refusing it, and closes conn.
func Refuse(conn net.Conn, reason error) {
	conn.SetDeadline(time.Now().Add(requestTimeout))
	writeFrame(conn, frameError, []byte(reason.Error())) // the client may be gone
	conn.Close()
}

func (s *Service) perform(ctx context.Context, q *request, local bool, in *frameReader, out io.Writer) error {
	switch {
	case q.Version != protocolVersion:
		return fmt.Errorf("the node runs panda %s; use the same version for backups", s.Release)
	case q.Node != 0 && q.Node != s.self():
		if !local || s.Cluster == nil {
			return fmt.Errorf("this is not node %d", q.Node)
		}
		return s.relay(ctx, q, in, out)
	case q.Op == opDescribe:
		return writeMessage(out, s.describe(ctx, local))
	case q.Tables && q.Sharded != s.servesShards():
		return fmt.Errorf("the node's tables are not where this backup looks for them; try again, with panda %s", s.Release)
	case q.Tables && (!local && !q.Sharded || s.Tables == nil):
		return errors.New("the node's tables are not available here")
	case len(q.Slots) > 0 && s.Keys == nil:
		return errors.New("the node has no keys")
	case len(q.Slots) > 0 && q.Op != opRestore && s.isRemoved():
		return errRemoved
	case q.Op == opBinlog && q.Tables && s.TailLog != nil:
		return s.sendBinlog(ctx, q, in, out)
	case q.Op == opKeyLog && len(q.Slots) > 0:
		return (&sender{service: s, request: q, slots: newSlotSet(q.Slots), out: out}).follow(ctx, in)
	case !s.lockBusy():
		return errors.New("another backup or restore is running")
	}
	defer s.busy.Unlock()
	if err := s.CheckRestoredShards(); err != nil && q.Tables {
		return err
	}
	awaitHandover(ctx, func() bool { return s.checkOwned(q.Slots, q.Op == opRestore) != nil })
	s.Log.Info("[backup] starting an operation", "operation", q.Op, "slots", len(q.Slots), "tables", q.Tables)
	switch {
	case q.Op == opBackup:
		return (&sender{service: s, request: q, slots: newSlotSet(q.Slots), out: out}).run(ctx, in)
	case q.Op == opRestore && s.Keys != nil:
		return s.receive(ctx, q, in, out)
	}
	return errProtocol
}

// lockBusy locks s.busy, and reports whether it did. It waits briefly, because an operation whose client has just
// disconnected needs time to end.
func (s *Service) lockBusy() bool {
	for began := time.Now(); !s.busy.TryLock(); time.Sleep(drainEvery) {
		if time.Since(began) > busyWaitMax {
			return false
		}
	}
	return true
}

func (s *Service) enter(conn net.Conn, cancel context.CancelFunc) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	if s.cancels == nil {
		s.cancels = map[net.Conn]context.CancelFunc{}
	}
	s.cancels[conn] = cancel
	s.serving.Add(1)
	return true
}

func (s *Service) leave(conn net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cancels, conn)
	s.serving.Done()
}

// Close ends all operations. When it returns, the Service no longer uses the node. The receiver may be nil.
func (s *Service) Close() {
	if s == nil {
		return
	}
	s.mu.Lock()
	s.closed = true
	for _, cancel := range s.cancels {
		cancel()
	}
	s.mu.Unlock()
	s.serving.Wait()
}

type deadlineWriter struct{ conn net.Conn }

func (w deadlineWriter) Write(p []byte) (int, error) {
	w.conn.SetWriteDeadline(time.Now().Add(stallTimeout))
	return w.conn.Write(p)
}

func (s *Service) self() route.NodeID {
	if s.Cluster == nil {
		return 0
	}
	return s.Cluster.Self()
}

func (s *Service) table() *route.Table {
	if s.Cluster == nil {
		return nil
	}
	return s.Cluster.Table()
}

// awaitHandover waits while a condition lasts, for at most handoverWaitMax.
func awaitHandover(ctx context.Context, lasts func() bool) {
	for began := time.Now(); lasts() && time.Since(began) < handoverWaitMax && ctx.Err() == nil; {
		time.Sleep(drainEvery)
	}
}

var errNoLease = errors.New("the node has lost contact with the majority of its cluster")

// checkOwned fails unless the node has all the slots now. Only writing needs the lease, because refreshTable confirms
// what was read.
func (s *Service) checkOwned(slots []uint16, writes bool) error {
	t := s.table()
	if t == nil {
		if len(slots) == 0 || len(slots) == slab.Slots {
			return nil
		}
		return errors.New("the node has left the cluster")
	}
	for _, slot := range slots {
		if slot >= slab.Slots || t.Owner(slot) != s.self() || !s.Cluster.HasKeys(slot) {
			return fmt.Errorf("slot %d is changing its owner, or the node has started without a majority; try again when panda cluster status shows no moves, or pass --only tables", slot)
		}
		if writes && !s.Cluster.Ready(slot) {
			return errNoLease
		}
	}
	return nil
}

func (s *Service) isRemoved() bool { return s.Cluster != nil && s.Cluster.Removed() }

// checkSource is checkOwned for an operation that reads keys.
func (s *Service) checkSource(slots []uint16) error {
	err := s.checkOwned(slots, false)
	if s.isRemoved() { // read after the table, because the flag is set before the table is dropped
		return errRemoved
	}
	return err
}

// refreshTable reports whether the node's table is current. If not, other nodes may have taken over slots that the
// table does not show. `owner` is the node whose keys are being read, or 0 if the operation began outside a cluster.
func (s *Service) refreshTable(ctx context.Context, owner route.NodeID) bool {
	if s.table() == nil {
		return owner == 0 // a node that has left can ask nobody
	}
	return s.Cluster.Refresh(ctx) == nil
}

func (s *Service) servesShards() bool { return s.Cluster != nil && s.Cluster.ServesTables() }

// describeShards adds the locations of the cluster's tables to a description.
func (s *Service) describeShards(ctx context.Context, d *description) {
	layout, holders, err := s.Cluster.Holders(ctx)
	if d.Layout, d.Outside = layout, layout == nil && s.Cluster.HasTables(); err != nil {
		d.Unsure = err.Error()
	}
	if layout != nil {
		d.LayoutPath, _ = filepath.Abs(s.Cluster.LayoutPath()) // fails only if the process has no working directory
	}
	for _, shard := range slices.Sorted(maps.Keys(holders)) {
		d.Shards = append(d.Shards, ShardSource{shard, holders[shard]})
	}
}

func (s *Service) describe(ctx context.Context, local bool) *description {
	d := &description{Release: s.Release, Node: s.self()}
	if local && s.Cluster != nil {
		s.describeShards(ctx, d)
	}
	if s.Tables != nil {
		d.DataDir, d.UserTables = s.Tables.DataDir(), s.Tables.HasUserTables()
		d.Refuses = d.DataDir == "" && !s.servesShards()
	}
	k := s.Keys
	if k == nil {
		return d
	}
	d.Logins, d.Databases, d.NoRestore = k.Logins(), k.Databases, k.refusesRestore()
	d.Owners = make([]route.NodeID, slab.Slots)
	if t := s.table(); t != nil {
		for slot := range d.Owners {
			d.Owners[slot] = t.Owner(uint16(slot))
		}
		if !s.Cluster.OneOwner() {
			d.Databases = min(k.Databases, 1)
		}
	}
	stats := k.Store.Stats()
	d.Items, d.Bytes, d.LimitBytes, d.Empty = stats.Items, max(stats.Bytes, stats.UsedBytes-stats.IndexBytes), stats.LimitBytes, k.isEmpty()
	return d
}

func (k *Keyspace) loads() (begun uint64, isPartial bool) {
	if k.Loads == nil {
		return 0, false
	}
	return k.Loads()
}

// refusesRestore returns the reason why no keys may be restored into the node now, or "".
func (k *Keyspace) refusesRestore() string {
	if k.IsReadOnly != nil && k.IsReadOnly() {
		return "the node is a read-only Redis replica; restore into its master, or run REPLICAOF NO ONE first"
	}
	if _, isPartial := k.loads(); isPartial {
		return "a full synchronization with a Redis master has left the node's keys incomplete; run REPLICAOF NO ONE and FLUSHALL first"
	}
	return ""
}

func (k *Keyspace) functions() [][]byte {
	if k.Functions == nil {
		return nil
	}
	return k.Functions()
}

// users returns Redis's users, or nil if there is only the default one with all rights and no password.
func (k *Keyspace) users() []string {
	if k.Users == nil {
		return nil
	}
	lines := k.Users()
	if len(lines) == 1 && lines[0] == "user default on nopass ~* &* +@all" {
		return nil
	}
	return lines
}

func (k *Keyspace) isEmpty() bool { return len(k.functions()) == 0 && !k.hasKeys(nil) }

// hasKeys reports whether a key of the slots is visible to clients; nil means all slots. The item count does not show
// this, because it includes expired and flushed items.
func (k *Keyspace) hasKeys(slots *slotSet) (found bool) {
	databases := k.Store.Databases()
	for cursor, done := (slab.Cursor{Whole: true}), false; !done && !found; {
		done = k.Store.Walk(&cursor, time.Now().UnixMilli(), walkBuckets, func(it slab.Item) bool {
			if slots == nil || slots[slotOf(it.Stamp())] {
				_, found = clientDatabase(databases, it.DB())
			}
			return !found
		})
	}
	return found
}
