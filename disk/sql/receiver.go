package sql

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// A Purpose says what a Receiver is used for. The values are sent between nodes.
type Purpose uint8

// The purposes of receivers.
const (
	ForMoves Purpose = iota
	ForSlave
	ForLocks // one receiver per session of the read port; each other purpose has only one per shard
)

// A deliveryAction is the operation that a Delivery requests. The values are sent between nodes.
type deliveryAction uint8

const (
	deliverStart      deliveryAction = iota // drop any existing copy of the database
	deliverDefinition                       // store Definition
	deliverChanges                          // apply Changes to the InnoDB tables
	deliverSum                              // compute the checksum of Table
	deliverComplete                         // the copy is complete
	deliverRest                             // apply MemoryLimits, Changes (MEMORY tables only), Counters and Events; may be repeated

	deliverResume   // return the stored position; Position gives the series, and Connection identifies the slave thread
	deliverRows     // apply Rows
	deliverQuery    // run Query, with File and Position
	deliverCommit   // commit, and store Position
	deliverRollback // roll back the transaction
	deliverRestart  // drop the temporary tables

	deliverLock       // try to acquire Lock for Connection
	deliverUnlock     // release all locks of Connection
	deliverHolder     // return the holder of Lock
	deliverUnlockOnce // undo one acquisition of Lock
	deliverAwait      // Connection waits for Lock
)

// A Delivery is a request to a Receiver. It is encoded with gob.
type Delivery struct {
	Action   deliveryAction
	Database string

	Definition   *movedDefinition
	Changes      []Change
	Table        string
	MemoryLimits map[string]uint64 // size limits of all MEMORY tables
	Counters     map[string]uint64 // the next AUTO_INCREMENT values, by table
	Events       []string          // statements that store all events
	EventsHeld   time.Time         // when the home shard put those events on hold

	Term uint64 // of the home shard's leader, for deliverRest and deliverResume

	Rows     []*applier.ForwardedRows
	Query    *applier.Statement
	File     []byte           // of LOAD DATA
	Position disk.LogPosition // after the event, in its series
	Part     int              // numbers the deliveries of one event: a compressed or XA transaction has several
	Merged   bool             // earlier groups are not committed yet

	Lock       string
	Connection uint64
}

// A Receipt is the result of a Delivery.
type Receipt struct {
	Sum          string
	Position     disk.LogPosition // of the last forwarded event that is committed
	Irreversible bool             // a rollback does not undo the delivery
	Grants       []string         // statements that the home shard must run on the grant tables
	Held         bool             // the named lock was acquired, or has a Holder
	Holder       uint64
	Deadlock     bool
}

// A Receiver is a session on a shard's leader that works for another server. It is safe for concurrent use.
type Receiver struct {
	purpose Purpose
	ctx     context.Context
	cancel  context.CancelFunc
	term    atomic.Uint64 // term of the slave thread that the Receiver works for
	run     slaveRun      // the current run of that thread
	kept    keptDeliveries

	mu      sync.Mutex
	session *replicator // nil once it is closed
}

// receivers holds the newest Receiver of each Purpose.
type receivers struct {
	mu     sync.Mutex
	newest [ForLocks]atomic.Pointer[Receiver] // changed under mu

	// These fields outlive the slave's Receiver; they last until the leader term ends.
	connections *replicatedConnections
	kept        keptDeliveries
	leaderTerm  *leaderTerm

	committing sync.Mutex // held during deliverCommit, which may outlast its link
}

// OpenReceiver returns a new Receiver. If it is for moves or for the slave, the previous Receiver with that purpose is
// closed first.
func (s *Server) OpenReceiver(p Purpose) (next *Receiver, err error) {
	r := s.replica
	switch {
	case r == nil || p > ForLocks:
		return nil, errno.New(errno.UnknownComError)
	case p == ForLocks:
		return newReceiver(p, r.connectForLocks)
	}
	r.receivers.mu.Lock()
	defer r.receivers.mu.Unlock()
	if previous := r.receivers.newest[p].Load(); previous != nil {
		previous.Close()
	}
	if p == ForMoves {
		next, err = newReceiver(p, r.connectMover)
	} else {
		if next, err = newReceiver(p, r.connectForSlave); err == nil {
			next.kept = r.receivers.kept
		}
	}
	r.receivers.newest[p].Store(next)
	return next, err
}

func newReceiver(p Purpose, connect func(hangUp func()) (*replicator, error)) (_ *Receiver, err error) {
	r := &Receiver{purpose: p}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.session, err = connect(func() { go r.Close() }); err != nil {
		return nil, err
	}
	return r, nil
}

// Close interrupts the running delivery, and waits until the Receiver can make no further changes.
func (r *Receiver) Close() {
	r.cancel()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.session != nil {
		r.session.Close()
		r.session = nil
	}
}

// Send implements Link.
func (r *Receiver) Send(d *Delivery) (receipt *Receipt, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.session
	if s == nil || r.ctx.Err() != nil {
		return nil, ErrLinkLost
	}
	defer interruptWhenDone(r.ctx, s.session)()
	receipt = &Receipt{}
	switch r.purpose {
	case ForMoves:
		err = r.receiveMove(d, receipt)
	case ForSlave:
		err = r.receiveOnce(d, receipt)
	default:
		err = s.receiveLockCall(d, receipt)
	}
	switch {
	case err == nil:
		return receipt, nil
	case r.ctx.Err() != nil || s.session.replica.isOver():
		return nil, ErrLinkLost
	}
	return receipt, toMySQLError(err)
}

// interruptWhenDone interrupts a session repeatedly, from when ctx is done until the returned function is called. A
// single interrupt could fall between two statements and be lost.
func interruptWhenDone(ctx context.Context, s *Session) (stop func()) {
	stopped := make(chan struct{})
	unbind := context.AfterFunc(ctx, func() {
		for {
			s.Interrupt()
			select {
			case <-stopped:
				return
			case <-time.After(sessionPollInterval):
			}
		}
	})
	return func() {
		unbind()
		close(stopped)
	}
}

func (r *Receiver) receiveMove(d *Delivery, receipt *Receipt) (err error) {
	s := r.session
	if s.session.server.ownsDatabase(d.Database) {
		return fmt.Errorf("shard %d already serves the database %s", s.session.server.shard, d.Database)
	}
	switch d.Action {
	case deliverStart:
		if err := s.session.setArriving(d.Database, true); err != nil {
			return err
		}
		s.session.schema = ""
		return s.dropDatabase(d.Database)
	case deliverDefinition:
		return s.define(d.Database, d.Definition)
	case deliverChanges:
		return s.applyMoved(d, false)
	case deliverSum:
		return s.session.runAsStatement([]byte("comparing "+d.Database+"."+d.Table), func() error {
			defer s.session.txn.Rollback()
			source, err := s.session.Find(d.Database, d.Table)
			if err = firstError(err, s.session.txn.Begin(true)); err == nil {
				receipt.Sum, err = s.session.sumRows(r.ctx, source)
			}
			return err
		})
	case deliverComplete:
		return s.session.setArriving(d.Database, false)
	case deliverRest:
		receipt.Position, err = s.settledPosition(d.Term)
		return firstError(err, s.receiveRest(d))
	}
	return errno.New(errno.UnknownComError)
}

func whereDatabase(name string) string { return fmt.Sprintf(" WHERE db = _utf8 x'%x'", name) }

func (r *replicator) receiveRest(d *Delivery) error {
	for name := range d.MemoryLimits {
		source, err := r.session.server.tables.Open(d.Database, name)
		if err == nil && source.Rows.Count() > 0 { // DELETE would fire triggers
			err = r.session.Run([]byte("TRUNCATE TABLE "+frm.QuoteIdentifier(d.Database)+"."+frm.QuoteIdentifier(name)), results.Discard{})
		}
		if err != nil {
			return err
		}
	}
	r.setMemoryLimits(d, false)
	defer r.setMemoryLimits(d, true)
	if err := r.applyMoved(d, true); err != nil {
		return err
	}
	return r.session.runAsStatement(definitionText, func() error {
		for name, next := range d.Counters {
			if err := r.session.acquireMDL(d.Database, name, name, mdl.SharedRead); err != nil {
				return err
			}
			source, err := r.session.server.tables.Open(d.Database, name)
			if err != nil {
				return err
			}
			if counter, ok := source.Rows.(disk.AutoIncrementer); ok {
				counter.AdvancePast(next - 1)
			}
		}
		return r.replaceEvents(d)
	})
}

// setMemoryLimits gives the MEMORY tables the size limits that they had in the home shard, or removes the limits.
func (r *replicator) setMemoryLimits(d *Delivery, limited bool) {
	for name, limit := range d.MemoryLimits {
		if !limited {
			limit = math.MaxInt64
		}
		if source, err := r.session.server.tables.Open(d.Database, name); err == nil {
			if m, ok := source.Rows.(*memory.Table); ok {
				m.SetLimit(limit)
			}
		}
	}
}

// replaceEvents stores the events' last execution times, and drops the events that have expired during the copy.
func (r *replicator) replaceEvents(d *Delivery) error {
	s := r.session.server
	if len(d.Events) == 0 && len(s.eventRows(d.Database)) == 0 {
		return nil
	}
	return r.session.locks.changeCatalog(programsLock, func() error {
		return s.replicateSystemWrites(func() (err error) {
			for _, e := range s.events.List() {
				if e.Schema == d.Database {
					err = errors.Join(err, s.events.DropEvent(s, e))
				}
			}
			for _, row := range d.Events {
				err = errors.Join(err, s.StoreEvent(row))
			}
			return errors.Join(err, s.loadEventsWhere(whereDatabase(d.Database), d.EventsHeld.Add(-time.Second))) // the scheduler may have been late
		})
	})
}

// applyMoved commits a delivery's changes to d.Database. If inMemory is set, it applies only the
// changes of MEMORY tables; otherwise only those of the other tables.
func (r *replicator) applyMoved(d *Delivery, inMemory bool) error {
	rows := applier.NewRowApplier(movedRowHost{r.rowHost, d.Database, inMemory}, applier.RowOptions{Variables: defaultSettings()})
	return r.session.runAsStatement(rowEventText, func() (err error) {
		r.session.txn.Begin(false) // Begin can fail only if it takes a snapshot
		for i := 0; i < len(d.Changes) && err == nil; i++ {
			err = rows.ApplyAll(d.Changes[i].Events, d.Changes[i].Cascades)
		}
		if err != nil {
			r.session.txn.Rollback()
			return err
		}
		return r.session.txn.Commit()
	})
}

// movedRowHost applies rows as a follower does. It does not run foreign key cascades, because the changes already
// include them.
type movedRowHost struct {
	rowHost
	database string
	inMemory bool
}

func (h movedRowHost) RunRows(header binlog.Header, flags uint16, do func() error) error {
	return h.rowHost.RunRows(header, flags|binlog.RowsNoForeignKeyChecks, do)
}

func (h movedRowHost) OpenForRows(schema, name string) (*planner.Source, error) {
	if schema != h.database {
		return nil, applier.ErrSkipTable
	}
	source, err := h.rowHost.OpenForRows(schema, name)
	if err == nil && isMemoryTable(source.Table) != h.inMemory {
		return nil, applier.ErrSkipTable
	}
	return source, err
}
