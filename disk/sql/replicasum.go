package sql

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/fnv"
	"sync"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

// sumsKept is how many sums a follower keeps until the leader asks for them.
const sumsKept = 16

// sumLockWait is how long a comparison waits for a table that DDL or LOCK TABLES holds.
const sumLockWait = 2 * time.Minute

// SumUnreadable is the sum of a table whose files are damaged.
const SumUnreadable = "unreadable"

// A sumRequest asks each replica for the checksum of a table as of the log entry that carries the request.
type sumRequest struct {
	ID            uint64
	Schema, Table string
}

// tableSums holds a follower's recent sums.
type tableSums struct {
	mu      sync.Mutex
	recent  []*tableSum
	running sync.WaitGroup
}

type tableSum struct {
	id   uint64
	done chan struct{}
	text string
	err  error
}

// ComparedTables lists the tables and views that must be equal on all replicas.
func (r *Replica) ComparedTables() (names []datadir.Name, err error) {
	all, err := r.dir.Tables("")
	for _, n := range all {
		if isCompared(n.Schema, n.Table) {
			names = append(names, n)
		}
	}
	return names, err
}

// isCompared returns false for mysql.event, in which the last execution times may differ between replicas.
func isCompared(schema, table string) bool { return schema != mysqlSchema || table != "event" }

// SumTable makes all replicas compute a checksum of a table's definition and rows at the same log index. It returns the
// leader's checksum, and the ID to pass to AwaitSum on the followers.
func (r *Replica) SumTable(ctx context.Context, schema, table string) (id uint64, sum string, err error) {
	q := &sumRequest{ID: newMarkID(), Schema: schema, Table: table}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sum, err = r.sumTable(ctx, &Client{ID: r.server.NextID(), User: "system user", AllPrivileges: true}, cancel, q, func(takeView func()) error {
		return r.announce(&replicaNote{Sum: q}, takeView)
	}, func() {})
	return q.ID, sum, err
}

// sumAsFollower starts computing a sum, and returns as soon as later entries can no longer affect it.
func (r *Replica) sumAsFollower(q *sumRequest) {
	sum, fixed := &tableSum{id: q.ID, done: make(chan struct{})}, make(chan struct{})
	r.sums.mu.Lock()
	r.sums.recent = append(r.sums.recent[max(len(r.sums.recent)-sumsKept+1, 0):], sum)
	r.sums.mu.Unlock()
	r.sums.running.Go(func() {
		defer close(sum.done)
		ctx, cancel := context.WithCancel(r.closing)
		defer cancel()
		sum.text, sum.err = r.sumTable(ctx, &Client{ID: r.server.NextID(), User: "system user", AllPrivileges: true, internal: true}, cancel, q,
			func(takeView func()) error {
				takeView()
				return nil
			}, func() { close(fixed) })
	})
	select {
	case <-fixed:
	case <-sum.done:
	}
}

// AwaitSum returns a follower's sum. The follower must have applied the request.
func (r *Replica) AwaitSum(ctx context.Context, id uint64) (string, error) {
	r.sums.mu.Lock()
	recent := r.sums.recent
	r.sums.mu.Unlock()
	for _, sum := range recent {
		if sum.id != id {
			continue
		}
		select {
		case <-sum.done:
			return sum.text, sum.err
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	return "", errors.New("the replica has not computed the table's checksum")
}

// sumTable locks a table and computes its checksum. The callback atIndex must call takeView at the point in the log
// that the checksum is to reflect. sumTable calls the callback `fixed` as soon as the table may be changed again.
func (r *Replica) sumTable(ctx context.Context, c *Client, hangUp func(), q *sumRequest, atIndex func(takeView func()) error, fixed func()) (sum string, err error) {
	s, err := r.server.Connect(c, hangUp)
	if err != nil {
		return "", err
	}
	defer s.Close()
	defer context.AfterFunc(ctx, s.Interrupt)()
	s.variables.Isolation, s.variables.TableLockWait = uint8(disk.RepeatableRead), sumLockWait
	err = s.runAsStatement([]byte("comparing "+q.Schema+"."+q.Table), func() error {
		var held []string
		defer s.locks.manager.Release(&s.locks.owner, &held)
		source, err := s.lockForSum(q, r.dir, &held)
		damaged := isUnreadable(err)
		if err != nil && !damaged {
			return err
		}
		var viewErr error
		if err = firstError(atIndex(func() { viewErr = s.txn.Begin(true) }), viewErr); err != nil {
			return err
		}
		if damaged {
			sum = SumUnreadable
			return nil
		}
		sum = s.server.tableDigest(q.Schema, q.Table)
		if source == nil || source.View != nil || !isReplicatedTable(source) {
			return nil
		}
		if source.Table.Transactional() {
			fixed()
		}
		rows, err := s.sumRows(ctx, source)
		if sum += rows; isUnreadable(err) {
			sum, err = SumUnreadable, nil
		}
		return err
	})
	return sum, err
}

func (s *Server) tableDigest(schema, name string) string {
	return s.digest(&binlog.ObjectState{Kind: objectTable, Schema: schema, Name: name})
}

func isUnreadable(err error) bool { return tablecache.IsDamage(err) || errors.Is(err, syscall.EIO) }

// IsDamage reports whether a server failed to load a system table because the table's files are damaged. A statement
// maps most such engine errors to errno.UnknownError.
func IsDamage(err error) bool {
	e, ok := errors.AsType[*errno.Error](err)
	return disk.IOErrno(err) == 0 && (tablecache.IsDamage(err) || ok && e.Code == errno.UnknownError)
}

// lockForSum locks a table's definition, and also its rows if the engine has no read views. It returns nil if there is
// no such table.
func (s *Session) lockForSum(q *sumRequest, dir *datadir.Dir, held *[]string) (*planner.Source, error) {
	if q.Schema == mysqlSchema && s.replica != nil { // a leader changes the catalogs before it proposes the change
		for _, name := range []string{programsLock, accountsLock} {
			if err := s.locks.manager.Acquire(&s.locks.owner, name, mdl.Exclusive, held); err != nil {
				return nil, err
			}
		}
	}
	if err := s.locks.acquire(q.Schema+"."+q.Table, mdl.SharedRead); err != nil {
		return nil, err
	}
	source, err := s.server.tables.Open(q.Schema, q.Table)
	if errno.IsNoSuchTable(err) {
		return nil, dir.CheckDefined(q.Schema, q.Table)
	}
	if err == nil {
		err = checkFilesOf(dir, source)
	}
	if err == nil && source.View == nil {
		err = s.locks.lockNonTransactional(source)
	}
	return source, err
}

// A rowSum is a row count and an order-independent checksum of the rows.
type rowSum struct {
	count, total uint64
	hash         hash.Hash
	image        []byte
}

func (s *rowSum) String() string { return fmt.Sprintf(" %d %x", s.count, s.total) }

func (s *rowSum) add(source *planner.Source, row *disk.Row) {
	s.count, s.total = s.count+1, s.total+s.termOf(source, row)
}

func (s *rowSum) remove(source *planner.Source, row *disk.Row) {
	s.count, s.total = s.count-1, s.total-s.termOf(source, row)
}

func (s *rowSum) termOf(source *planner.Source, row *disk.Row) uint64 {
	s.image = binlog.AppendRow(s.image[:0], source.Table, source.Rows.Form(), row.Values)
	s.hash.Reset()
	s.hash.Write(s.image)
	s.image = s.hash.Sum(s.image[:0])
	return binary.BigEndian.Uint64(s.image) * (binary.BigEndian.Uint64(s.image[8:]) | 1)
}

// sumRows returns a table's rowSum as text.
func (s *Session) sumRows(ctx context.Context, source *planner.Source) (string, error) {
	sum, err := s.scanSum(ctx, source)
	return sum.String(), err
}

// scanSum returns a sum, which is incomplete after an error.
func (s *Session) scanSum(ctx context.Context, source *planner.Source) (*rowSum, error) {
	sum := &rowSum{hash: fnv.New128a()}
	c, err := s.txn.Scan(source.Rows, &disk.Scan{Index: -1}, disk.LockNone)
	if err != nil {
		return sum, err
	}
	defer c.Close()
	for {
		row, err := c.Next()
		if err = firstError(err, ctx.Err()); row == nil || err != nil {
			return sum, err
		}
		if sum.add(source, row); isClosed(s.evalSession.Killed) {
			return sum, disk.ErrKilled
		}
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
