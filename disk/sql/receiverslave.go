package sql

import (
	"bytes"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// connectForSlave opens the session that applies the events forwarded by the home shard's slave thread. The temporary
// tables of the master's connections outlive this session; they last until the leader term ends. The caller holds
// receivers.mu.
func (r *Replica) connectForSlave(hangUp func()) (*replicator, error) {
	all := &r.receivers
	if t := r.leaderTerm.Load(); all.leaderTerm != t || all.connections == nil {
		all.connections, all.kept, all.leaderTerm = &replicatedConnections{}, keptDeliveries{}, t
	}
	state := func() string { return "Waiting for the slave SQL thread of the home shard" }
	s, err := r.server.connectReplicator(&replicator{connections: all.connections, state: state, servesHome: true}, false, hangUp)
	if err != nil {
		return nil, err
	}
	if err := s.Attach(nil); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// keptDeliveries records the deliveries that have changed MEMORY tables since the last commit. A rollback cannot undo
// such changes.
// The slave thread sends those deliveries again after a failure. Like the rows of MEMORY tables, the records are
// discarded when the leader term ends.
type keptDeliveries map[deliveryKey]keptDelivery

type deliveryKey struct {
	action   deliveryAction
	position disk.LogPosition
	part     int
}

type keptDelivery struct {
	err      error    // the result to return if the delivery is sent again
	settled  bool     // the tables match the master's, where the statement also ended with err
	reported slaveRun // the last run that received err
}

// A slaveRun identifies one run of the slave thread. A new leader starts the thread automatically, so any further run
// in the same term comes from the operator's START SLAVE.
type slaveRun struct{ Term, Connection uint64 }

func (run slaveRun) restarts(earlier slaveRun) bool {
	return run.Term == earlier.Term && run != earlier
}

var errMemoryInDoubt = errno.New(errno.SlaveFatalError, "a failure has interrupted a change of a MEMORY table in another shard. Check the table, "+
	"then repeat the change with START SLAVE, or first skip it with SET GLOBAL sql_slave_skip_counter = 1")

// receiveOnce executes a delivery from the forwarder, unless some of its changes were already applied. The slave stops
// at a partly applied delivery, and only the operator can make it repeat that delivery.
func (r *Receiver) receiveOnce(d *Delivery, receipt *Receipt) error {
	if d.Action == deliverResume {
		r.term.Store(d.Term)
		r.run = slaveRun{d.Term, d.Connection}
	}
	key := deliveryKey{d.Action, d.Position, d.Part}
	if kept, ok := r.kept[key]; ok && !d.Merged {
		if kept.settled || !r.run.restarts(kept.reported) {
			receipt.Irreversible, kept.reported = true, r.run
			r.kept[key] = kept
			return kept.err
		}
		delete(r.kept, key)
	}
	writes := r.session.session.txn.DiskWrites()
	err := r.session.receiveForwarded(d, receipt)
	complete := err == nil || d.Query != nil && toMySQLError(err).Code == errno.Code(d.Query.ErrorCode)
	switch {
	case d.Action == deliverCommit && err == nil:
		clear(r.kept)
	case !receipt.Irreversible:
	case complete && r.session.session.txn.DiskWrites() == writes:
		r.kept[key] = keptDelivery{err: err, settled: true}
	case complete || r.ctx.Err() != nil: // either a rollback would undo only the InnoDB part, or the delivery was interrupted
		r.kept[key] = keptDelivery{err: errMemoryInDoubt}
	default:
		r.kept[key] = keptDelivery{err: err, reported: r.run}
	}
	return err
}

func (r *replicator) receiveForwarded(d *Delivery, receipt *Receipt) (err error) {
	r.beforeIrreversible = func() error {
		if d.Merged { // the slave thread retries the groups one by one
			return disk.ErrDeadlock
		}
		receipt.Irreversible = true
		return nil
	}
	switch d.Action {
	case deliverResume:
		if receipt.Position, err = r.session.server.forwardedPosition(); err == nil && !strings.HasPrefix(receipt.Position.File, d.Position.File) {
			r.DropTemporaryTables() // the tables belong to another series
		}
	case deliverRows:
		r.beginUnlessActive()
		for i := 0; i < len(d.Rows) && err == nil; i++ {
			r.SetTimeZone(d.Rows[i].TimeZone) // as in the home shard, an unknown zone is no error
			err = d.Rows[i].Apply(r, applier.RowOptions{Variables: r.session.server.variables, FoldNames: r.session.server.options.FoldNames})
		}
	case deliverQuery:
		err = r.runForwarded(d)
		receipt.Grants, r.forwardedGrants = r.forwardedGrants, nil
	case deliverCommit:
		r.session.server.replica.receivers.committing.Lock()
		defer r.session.server.replica.receivers.committing.Unlock()
		r.beginUnlessActive()
		clear(r.schemaCollations) // a database may be moved into this shard
		err = r.Commit(&disk.SourcePosition{LogPosition: d.Position}, false)
	case deliverRollback:
		r.Rollback()
	case deliverRestart:
		r.DropTemporaryTables()
	default:
		err = errno.New(errno.UnknownComError)
	}
	return err
}

// forwardedPosition returns the position of the last forwarded event that the shard has committed. In the home shard it
// is the slave's position.
func (s *Server) forwardedPosition() (disk.LogPosition, error) {
	_, stored, err := s.tables.Dir.Commits().StoredPositions()
	return stored.LogPosition, err
}

// settledPosition returns forwardedPosition to the home shard's leader of the given term. It first waits for any
// running commit, which may have lost its link. It also fences off commits from earlier leaders that are still in
// flight.
func (r *replicator) settledPosition(term uint64) (disk.LogPosition, error) {
	all := &r.session.server.replica.receivers
	if slave := all.newest[ForSlave].Load(); slave != nil && slave.term.Load() < term {
		slave.Close()
	}
	all.committing.Lock()
	defer all.committing.Unlock()
	return r.session.server.forwardedPosition()
}

func (r *replicator) beginUnlessActive() {
	if !r.session.txn.Active() {
		r.session.txn.Begin(false) // Begin can fail only if it takes a snapshot
	}
}

func (r *replicator) runForwarded(d *Delivery) error {
	q := *d.Query
	q.LoadFile, q.End = bytes.NewReader(d.File), &disk.SourcePosition{LogPosition: d.Position} // DDL stores the end position
	r.beginUnlessActive()
	return applier.RunForwarded(r, &q)
}
