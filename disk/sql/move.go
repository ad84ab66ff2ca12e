package sql

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// The leader of the home shard moves a database to another shard. The home shard's log decides which shard owns the
// database:
//
//	state      the database is served by     after a crash of any node
//	waiting    the home shard                the next attempt drops what the target has, and copies again
//	switched   the target                    the leader updates the topology, and the home shard drops its copy
//	moved      the target                    nothing remains to be done
//
// Only the entry that stores "switched" commits a move. That entry is proposed only when the mover holds exclusive locks
// on the whole database and the target has committed every change. The locking, the target's commits and the proposal must
// all happen in one leader term. The target shows the database only after the topology has been updated, which happens
// after that entry. The record is permanent, so that a replica with an outdated topology never assumes that it owns the
// database.
//
// The target's own record says "arriving" until its copy is complete. Only a forced recovery can assign the database to
// the target in that state, and the target then refuses to serve it.

// sharedMovesFile is the shared file that stores the Moves as JSON.
const sharedMovesFile = "moves"

// A MoveState is the progress of a database's move. The values are stored on disk.
type MoveState string

// The states of a move. The state is empty if a database has no move.
const (
	MoveWaiting  MoveState = "waiting"
	MoveSwitched MoveState = "switched"
	MoveDone     MoveState = "moved"
	MoveFailed   MoveState = "failed"   // the database stays in the home shard
	MoveArriving MoveState = "arriving" // used only in the target shard
)

// HasLeft reports whether the home shard must no longer serve the database.
func (s MoveState) HasLeft() bool { return s == MoveSwitched || s == MoveDone }

// Moves is a shard's record of the databases that are moving out of it or into it.
type Moves struct {
	States  map[string]MoveState `json:"states"`
	Reasons map[string]string    `json:"reasons,omitempty"` // why a move has failed
}

// In returns the databases whose moves are in the given state, sorted by name.
func (m *Moves) In(state MoveState) (databases []string) {
	for name, s := range m.States {
		if s == state {
			databases = append(databases, name)
		}
	}
	slices.Sort(databases)
	return databases
}

// serverMoves is a server's state for database moves.
type serverMoves struct {
	changing sync.Mutex
	stored   atomic.Pointer[Moves]
	current  atomic.Pointer[departure] // the move that this leader is making

	unconfirmed atomic.Pointer[disk.LogPosition] // position of the slave's latest commit that may still be in flight to another shard
}

func (m *serverMoves) state(database string) MoveState {
	if stored := m.stored.Load(); stored != nil {
		return stored.States[database]
	}
	return ""
}

func (m *serverMoves) load(content []byte) error {
	stored := &Moves{}
	if err := json.Unmarshal(content, stored); err != nil {
		return err
	}
	m.stored.Store(stored)
	return nil
}

// Moves returns the record of moves, as last applied by this replica. The caller must not change it.
func (s *Server) Moves() *Moves {
	if stored := s.moves.stored.Load(); stored != nil {
		return stored
	}
	return &Moves{}
}

// Slaves returns how many slaves read the binary log. These slaves receive no changes for a database that has moved.
func (s *Server) Slaves() int { return s.master.Slaves() }

// errDatabaseMoved ends a transaction whose database has left the shard.
var errDatabaseMoved = clusterError(errno.LockDeadlock, "The database has moved to another shard; try restarting transaction")

// checkNotMoved is called after the session has acquired a lock within a database. The gate normally stops clients
// earlier; this check covers events, and statements that began before the move.
func (s *Session) checkNotMoved(database string) error {
	if s.noteUse(database); !s.server.moves.state(database).HasLeft() || s.seesAllDatabases() {
		return nil
	}
	return errDatabaseMoved
}

// checkWhole refuses all use of a partial copy, except for dropping it.
func (s *Server) checkWhole(database string, statement ast.Statement) error {
	if _, drops := statement.(*ast.DropSchema); drops || s.moves.state(database) != MoveArriving {
		return nil
	}
	return clusterError(errno.GetErrmsg, "This replica has only a part of the database "+database+", because its move did not finish. "+
		"After a recovery, repeat `panda cluster spread`; if this error remains, run DROP DATABASE and restore it from a backup")
}

// dropPartialCopy executes DROP DATABASE for a partial copy, which may not have a folder yet, and frees its name.
func (s *Session) dropPartialCopy(database string, out Output) error {
	held := &heldEnd{Output: out}
	err := s.lockAndRun(&ast.DropSchema{Name: database, IfExists: true}, nil, held)
	if err == nil {
		err = s.setArriving(database, false)
	}
	if err != nil {
		return err
	}
	return held.release()
}

func (s *Session) setArriving(database string, arriving bool) error {
	m := &Mover{s.server.replica, s.replica.leaderTerm}
	if m.leaderTerm == nil {
		return ErrNotLeader
	}
	return m.Update(func(all *Moves) {
		if delete(all.States, database); arriving {
			all.States[database] = MoveArriving
		}
	})
}

// gateKey names the lock called the gate. A session takes the gate when it first uses a moving database, and holds it
// until the session is free to leave the shard. The mover takes the gate before any other lock, so it waits for whole
// transactions and cannot deadlock with them.
func gateKey(database string) string { return "move of " + database }

// passGate waits while the mover switches the session's current database, or a database that the statement names.
func (s *Session) passGate(names *statementNames) error {
	d := s.server.moves.current.Load()
	if d == nil || s.schema != d.database && !slices.Contains(names.databases, d.database) {
		return nil
	}
	return s.passGateOf(d.database)
}

func (s *Session) passGateOf(database string) error {
	d := s.server.moves.current.Load()
	if d == nil || d.database != database || slices.Contains(s.locks.gates, d.gate) {
		return nil
	}
	return s.locks.manager.Acquire(&s.locks.owner, d.gate, mdl.SharedRead, &s.locks.gates)
}

// holdsEvents reports whether the events of a database must not start on this server now.
func (s *Server) holdsEvents(database string) bool {
	if r := s.replica; r != nil && (r.isDraining() || r.Term() == 0) { // the next leader runs them
		return true
	}
	if s.variables.Text("super_read_only") == "ON" { // the scheduler is stopping
		return true
	}
	d := s.moves.current.Load()
	return d != nil && d.database == database && d.switching.Load() || !s.ownsDatabase(database) || s.moves.state(database) == MoveArriving
}

// A Mover moves databases out of the home shard, for one term of its leader.
type Mover struct {
	replica    *Replica
	leaderTerm *leaderTerm
}

// Mover returns a Mover. It fails with ErrNotLeader unless the replica is the leader and holds the lease.
func (r *Replica) Mover(ctx context.Context) (*Mover, error) {
	m := &Mover{r, r.leaderTerm.Load()}
	if m.leaderTerm == nil {
		return nil, ErrNotLeader
	}
	return m, m.confirm(ctx)
}

func (m *Mover) confirm(ctx context.Context) error {
	if m.leaderTerm.over.Load() || m.replica.consensus.Confirm(ctx, m.leaderTerm.term) != nil {
		return ErrNotLeader
	}
	return nil
}

// Update changes the record of moves through the replicated log.
func (m *Mover) Update(change func(*Moves)) error {
	all := &m.replica.server.moves
	all.changing.Lock()
	defer all.changing.Unlock()
	next, before := &Moves{States: map[string]MoveState{}, Reasons: map[string]string{}}, m.replica.server.Moves()
	maps.Copy(next.States, before.States)
	maps.Copy(next.Reasons, before.Reasons)
	change(next)
	maps.DeleteFunc(next.Reasons, func(name, _ string) bool { return next.States[name] != MoveFailed })
	content, _ := json.Marshal(next) // these types always encode
	if err := m.replica.log.WriteShared(m.leaderTerm.term, sharedMovesFile, content); err != nil {
		return errors.Join(ErrNotLeader, err)
	}
	all.stored.Store(next)
	return nil
}

// connectMover opens a session that may use any database in the directory. hangUp is called to end the session when the
// leader term ends.
func (r *Replica) connectMover(hangUp func()) (*replicator, error) {
	s, err := r.server.connectReplicator(&replicator{connections: &replicatedConnections{}, servesHome: true}, false, hangUp)
	if err != nil {
		return nil, err
	}
	if err := s.session.Run([]byte("SET NAMES utf8, sql_mode = '', time_zone = '+00:00', foreign_key_checks = 0, tx_isolation = 'REPEATABLE-READ'"), results.Discard{}); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// withSession calls the callback `do` with a session and a context, both of which end with the Mover's leader term.
func (m *Mover) withSession(ctx context.Context, do func(context.Context, *replicator) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	s, err := m.replica.connectMover(func() { cancel(ErrNotLeader) })
	if err != nil {
		return err
	}
	defer s.Close()
	if s.session.replica.leaderTerm != m.leaderTerm {
		return ErrNotLeader
	}
	defer interruptWhenDone(ctx, s.session)()
	if err = do(ctx, s); err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// clearTarget opens a link to the target shard of a waiting database, and drops any data that earlier attempts have left
// there.
//
// Opening the link closes the receiver of any earlier mover, and the lease is confirmed only afterwards. So a deposed
// mover either detects that it is deposed, or has its receiver closed before its successor sends anything.
func (m *Mover) clearTarget(ctx context.Context, database string) (Link, error) {
	s := m.replica.server
	shard := s.placement().Destination(database)
	link, err := s.cluster.OpenLink(ctx, shard, ForMoves)
	if err != nil {
		return nil, err
	}
	if s.placement().Destination(database) != shard { // the number of shards can change until the first shard is created
		link.Close()
		return nil, ErrLinkLost
	}
	if err = m.confirm(ctx); err == nil && s.moves.state(database) != MoveWaiting {
		err = errors.New("the database is not waiting to be moved")
	}
	if err == nil {
		_, err = link.Send(&Delivery{Action: deliverStart, Database: database})
	}
	if err != nil {
		link.Close()
		return nil, err
	}
	return link, nil
}

// DiscardCopy removes a waiting database's partial copy, which failed attempts have left in the target.
func (m *Mover) DiscardCopy(ctx context.Context, database string) error {
	link, err := m.clearTarget(ctx, database)
	if err != nil {
		return err
	}
	defer link.Close()
	_, err = link.Send(&Delivery{Action: deliverComplete, Database: database})
	return err
}

// DropOriginal completes the move of a switched database.
func (m *Mover) DropOriginal(ctx context.Context, database string) error {
	if m.replica.server.moves.state(database) != MoveSwitched {
		return errors.New("the database has not been switched")
	}
	err := m.withSession(ctx, func(_ context.Context, s *replicator) error {
		err := s.dropDatabase(database)
		if err != nil && toMySQLError(err).Code == errno.DbDropRmdir { // only files of INTO OUTFILE and the like are left
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	return m.Update(func(all *Moves) { all.States[database] = MoveDone })
}

func (r *replicator) dropDatabase(name string) error {
	return r.session.Run([]byte("DROP DATABASE IF EXISTS "+frm.QuoteIdentifier(name)), results.Discard{})
}
