package sqlproxy

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/wire/mysql"
)

// These errors end the client's connection.
var (
	errOutcomeUnknown = errors.New("the leader was lost, and the statement may or may not have committed")
	errPinnedLost     = errors.New("the leader was lost, and with it the session's locks or temporary tables")
)

// bootstrapTimeout is how long CREATE DATABASE waits for a new shard.
const bootstrapTimeout = time.Minute

// detourTime is how long a read-port session avoids a replica that could not serve it.
const detourTime = 5 * time.Second

// returnTimeout is how long a command waits to learn whether the nearest replica has caught up.
const returnTimeout = 200 * time.Millisecond

// A session is a client's connection at the front. It implements mysql.Session.
type session struct {
	front        *Front
	connection   *sql.Client // owned by the protocol layer, which changes it between commands
	client       sql.Client  // the client as the shards see it
	hangUp       func()
	defaultShard int
	connected    time.Time

	// Other goroutines also use the following fields.
	link                          atomic.Pointer[attachment] // if nil, the next command opens a link
	busy, killed, pinned, dumping atomic.Bool
	console                       atomic.Bool

	shard      int                 // the shard that the next command tries first
	parked     map[int]*attachment // the links that hold the snapshots of a Roaming transaction, by shard
	image      sql.Image
	state      sql.State
	settings   mysql.Settings
	rolledBack bool // the rollback of the transaction has not been reported to the client yet

	hasAttached bool // a server has admitted the connection

	returnAt time.Time // when a read-port session tries the nearest replica again; zero: it already uses that replica

	request        request
	relay          relay
	lastStatement  atomic.Uint64
	received, sent uint64         // byte counts that have not been reported yet
	rowCount       rowCountChange // not yet part of the image
}

// An attachment is a link together with the front's information about it.
type attachment struct {
	link
	node        route.NodeID
	shard       int
	term        uint64 // the leader's term; 0 on the read port
	serial      serial // 0 on this node, and on a node of 1.0.0-rc1
	statements  map[uint64]bool
	requests    atomic.Uint64
	interrupted atomic.Bool // the link was interrupted because the node is shutting down
}

// do passes a request over the link. The hosted session counts the requests in the same way.
func (a *attachment) do(q *request, to receiver) *reply {
	a.requests.Add(1)
	return a.link.do(q, to)
}

// interrupt ends the statement of the latest request. However late it arrives, it does not affect another request.
func (a *attachment) interrupt() error { return a.interruptRequest(a.requests.Load()) }

// do runs a command, moving between shards and retrying on new links as needed. `out` may be nil if the command has no
// results.
func (s *session) do(q request, out results.Output) (*reply, error) {
	return s.doWith(q, nil, out)
}

// doWith is like session.do, for a command that needs a prepared statement.
func (s *session) doWith(q request, p *statement, out results.Output) (*reply, error) {
	s.killed.Store(false)
	s.busy.Store(true)
	s.request, s.relay = q, relay{session: s, out: out}
	defer func() {
		s.request, s.relay = request{}, relay{} // an idle connection holds no buffer
		s.busy.Store(false)
	}()
	want := search{anyShard: true, stop: &s.killed}
	origin := s.shard
	s.endDetour()
	for attempts := 0; ; attempts++ {
		if err := s.reportRollback(p); err != nil {
			return nil, err
		}
		a, err := s.attach(&want)
		if err != nil {
			s.shard = origin
			return nil, s.giveUp(p, err)
		}
		if a == nil { // a parked snapshot was lost
			continue
		}
		if s.killed.Load() && !s.ending(p).Final {
			return nil, errno.New(errno.QueryInterrupted)
		}
		remaining := len(s.request.text)
		r := s.send(a, p)
		if len(s.request.text) < remaining { // some statements in the text have completed
			attempts, want.deadline = 0, time.Time{}
		}
		wasMoved := r.outcome == moved
		switch r.outcome {
		case done:
			return r, s.finish(r)
		case moved:
			err, want.anyShard = s.move(r), false
		case lost:
			if err = s.lose(); s.client.ReadOnly {
				want.avoid, s.returnAt = a.node, time.Now().Add(detourTime)
			}
		default:
			s.detach(true)
			err = errOutcomeUnknown
		}
		if err == nil && attempts >= 2 {
			err = s.backOff(&want, wasMoved)
		}
		if err != nil {
			return nil, s.giveUp(p, err)
		}
	}
}

// ending returns how the current request ends a transaction. The prepared statement p may be nil.
func (s *session) ending(p *statement) sql.Ending {
	switch {
	case p != nil:
		return p.ending
	case s.request.op == opRun:
		return sql.EndingOf(s.request.text)
	}
	return sql.Ending{}
}

// giveUp returns the error of a command that no server has run. As on a single server, a failed COMMIT or ROLLBACK still
// ends the transaction; otherwise the next link would resume it, and the client's later writes would not be committed.
// A transaction without a link has written nothing.
func (s *session) giveUp(p *statement, err error) error {
	if s.link.Load() == nil && s.ending(p).Final {
		s.closeParked()
		s.forgetTransaction()
	}
	return err
}

func (s *session) forgetTransaction() {
	s.state.Transaction = sql.NoTransaction
	s.settings.Status &^= results.StatusInTransaction
}

// endDetour lets a session return to the nearest replica once that replica is current, and switching would lose no
// session state.
func (s *session) endDetour() {
	if s.returnAt.IsZero() || s.state.Transaction != sql.NoTransaction || s.state.Pinned || time.Now().Before(s.returnAt) {
		return
	}
	if !s.front.probeNearest(s.shard) {
		s.returnAt = time.Now().Add(detourTime)
		return
	}
	s.returnAt = time.Time{}
	s.detach(true)
}

// probeNearest reports whether a read-port session could be opened on a shard's nearest replica without a long wait.
func (f *Front) probeNearest(shard int) bool {
	nodes := f.config.Directory.Replicas(shard)
	if len(nodes) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(f.ctx, returnTimeout)
	defer cancel()
	_, err := f.call(ctx, nodes[0], &call{Op: callTerm, Shard: shard, Access: f.readerAccess(shard)})
	return err == nil
}

// send passes the current request over a link.
func (s *session) send(a *attachment, p *statement) *reply {
	q := &s.request
	q.multiStatements, q.console, q.rowCount = s.connection.MultiStatements, s.console.Load(), s.rowCount
	q.received, q.sent, s.received, s.sent = s.received, s.sent, 0, 0
	q.mayWrite = q.op == opRun && s.likelyCommits(firstWord(q.text))
	if p != nil {
		if q.mayWrite, q.data = s.likelyCommits(p.word), nil; !a.statements[p.id] {
			q.data = p.image
		}
	}
	r := a.do(q, &s.relay)
	if (p != nil || q.op == opPrepare && r.err == nil) && r.outcome <= moved {
		a.statements[q.statement] = true
	}
	return r
}

// finish ends a command that has run.
func (s *session) finish(r *reply) error {
	failed := s.relay.release()
	if err := s.advance(&r.progress); err != nil {
		return err
	}
	if failed != nil {
		return failed
	}
	return r.err
}

// advance records the state of the session after a statement.
func (s *session) advance(p *progress) error {
	if p.state.Pinned != s.state.Pinned {
		s.pinned.Store(p.state.Pinned)
	}
	if s.settings, s.state = p.settings, p.state; s.state.Transaction != sql.Roaming {
		s.closeParked()
	}
	s.rowCount = rowCountChange{}
	return s.image.Apply(p.changes)
}

// move leaves the current shard for the one that a reply names.
func (s *session) move(r *reply) error {
	s.state.Transaction, s.settings.Status = r.state.Transaction, r.settings.Status // the statement may have committed implicitly
	target := r.move
	if target.Bootstrap {
		ctx, cancel := context.WithTimeout(s.front.ctx, bootstrapTimeout)
		defer cancel()
		if err := s.front.config.Directory.Bootstrap(ctx, target.Shard); err != nil {
			return temporaryError("The shard for this database could not be created: " + err.Error())
		}
	}
	if t := s.state.Transaction; t == sql.Snapshot || t == sql.Roaming {
		if s.parked == nil {
			s.parked = map[int]*attachment{}
		}
		s.parked[s.shard], s.state.Transaction = s.link.Swap(nil), sql.Roaming
	} else {
		s.closeParked()
		s.detach(false)
	}
	s.shard = target.Shard
	return nil
}

// lose handles the loss of the hosted session. It returns nil if the command may be repeated.
func (s *session) lose() error {
	s.detach(true)
	s.closeParked()
	switch {
	case s.state.Pinned:
		return errPinnedLost
	case s.dumping.Load():
		return errOutcomeUnknown // the slave reconnects at its position
	case s.state.Transaction > sql.Begun || s.relay.sent:
		s.forgetTransaction()
		s.rolledBack = true
	}
	s.relay.discard()
	return nil
}

// reportRollback returns error 1213 for the application's first statement after a transaction is lost. Other commands,
// such as a driver's housekeeping, run normally unless the client already has part of their result. They do not report
// the rollback, because a driver might ignore their errors and then commit the rest of the transaction.
func (s *session) reportRollback(p *statement) error {
	if !s.rolledBack {
		return nil
	}
	q := &s.request
	isOwn := q.op == opExecute || q.op == opRun && !sql.IsHousekeeping(q.text)
	if !isOwn && !s.relay.sent {
		return nil
	}
	if s.rolledBack = !isOwn; s.ending(p).RollsBack && !s.relay.sent {
		return nil
	}
	return &errno.Error{Code: errno.LockDeadlock, State: errno.State(errno.LockDeadlock),
		Text: "The transaction was rolled back because the leader of its shard changed; try restarting transaction"}
}

// backOff pauses a command that keeps being redirected or losing its link. It returns an error once the command's
// deadline has passed.
func (s *session) backOff(want *search, wasMoved bool) error {
	f := s.front
	if wasMoved { // the nodes disagree about the topology
		f.refresh()
	}
	f.pause(f.wakeUp(), 5*retryMin)
	switch {
	case s.killed.Load() || f.stopping.Load():
		return errno.New(errno.QueryInterrupted)
	case !want.deadline.IsZero() && time.Now().After(want.deadline):
		return f.noLeader(s.shard)
	}
	return nil
}

// attach returns the session's link, and opens one if there is none. It returns nil after the loss of a transaction.
func (s *session) attach(want *search) (*attachment, error) {
	if a := s.link.Load(); a != nil {
		return a, nil
	}
	if a := s.parked[s.shard]; a != nil {
		delete(s.parked, s.shard)
		if s.link.Store(a); s.restore(a) != nil {
			return nil, s.lose()
		}
		return a, nil
	}
	if want.deadline.IsZero() {
		want.deadline = time.Now().Add(s.front.config.leaderWait)
	}
	if want.shard = s.shard; s.client.ReadOnly {
		want.access = onCurrentReplica
	}
	want.anyShard = want.anyShard && len(s.parked) == 0
	err := s.front.reach(*want, func(ctx context.Context, node route.NodeID, shard int, access access) error {
		if access == onCurrentReplica { // the leader may be lost between two attempts
			access = s.front.readerAccess(shard)
		}
		q := &call{Op: callOpen, Shard: shard, Access: access, Client: s.client, DefaultShard: s.defaultShard}
		q.Client.Continues = s.hasAttached
		a, err := s.front.open(ctx, node, q, s.hangUp)
		if err != nil {
			return err
		}
		if err := s.restore(a); err != nil {
			a.close(false)
			return err
		}
		if s.shard = shard; s.client.ReadOnly && s.returnAt.IsZero() && slices.Index(s.front.config.Directory.Replicas(shard), node) > 0 {
			s.returnAt = time.Now().Add(detourTime)
		}
		s.hasAttached = true
		s.link.Store(a)
		return nil
	})
	return s.link.Load(), err
}

// readerAccess returns the replicas on which a read-port session may be opened. The replica should be current, because
// a session takes its roles, privileges and variables from it before the first statement. Without a leader no replica
// is current, and the session must still be able to ask for stale reads.
func (f *Front) readerAccess(shard int) access {
	d := f.config.Directory
	if leader, _ := d.Leader(shard); leader == 0 || len(d.Missing(shard)) >= len(d.Replicas(shard)) {
		return onAnyReplica
	}
	return onCurrentReplica
}

// restore sends the image over a link.
func (s *session) restore(a *attachment) error {
	if len(s.image) == 0 {
		return nil
	}
	r := a.do(&request{op: opImport, data: s.image.AppendEncoded(nil), transaction: s.state.Transaction}, &relay{session: s})
	if r.outcome != done {
		return errUnavailable
	}
	return r.err
}

func (s *session) detach(broken bool) {
	if a := s.link.Swap(nil); a != nil {
		a.close(!broken && s.connection.Aborted)
	}
}

func (s *session) closeParked() {
	if len(s.parked) == 0 {
		return
	}
	for _, a := range s.parked {
		a.close(false)
	}
	clear(s.parked)
}

// Close ends the session.
func (s *session) Close() {
	f := s.front
	f.mu.Lock()
	if f.sessions[s.client.ID] == s {
		delete(f.sessions, s.client.ID)
	}
	f.mu.Unlock()
	s.closeParked()
	s.detach(false)
}

// Interrupt ends the running statement.
func (s *session) Interrupt() {
	s.killed.Store(true)
	if a := s.link.Load(); a != nil && s.busy.Load() {
		a.interrupt()
	}
}

// repeatInterrupts interrupts the killed commands that still run, since an interrupt can fail or overtake its request.
func (f *Front) repeatInterrupts() {
	for _, s := range f.allSessions() {
		a := s.link.Load()
		if a == nil || a.serial == 0 && a.node != f.config.Self { // without serials, the next command could be hit
			continue
		}
		// The number is read first, because the next command clears `killed` before it counts its request.
		if n := a.requests.Load(); (s.killed.Load() || f.stopping.Load()) && s.busy.Load() {
			f.background(func() { a.interruptRequest(n) })
		}
	}
}
