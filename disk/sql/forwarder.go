package sql

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// The slave thread of the home shard passes the changes of spread databases to a Receiver in each shard. The Receiver
// keeps them in a transaction. A commit goes to those shards first, and then to the home shard with the slave's
// position.
//
// Each shard stores, with its commit, the position of the last event that it was given. After any failure the thread
// resumes at the home shard's position, and skips the events that a shard has already committed.

const (
	// linkAttemptsMax limits the attempts to send one event to a shard that has no uncommitted work. Each attempt waits
	// for a leader.
	linkAttemptsMax = 6
	// deferredBytesMax limits the rows that are buffered to be sent together. Only the rows of merged groups are
	// buffered, because after an error the slave thread retries those groups one by one.
	deferredBytesMax = 256 << 10
	// forwardedFileBytesMax bounds the file of LOAD DATA, which travels in one message.
	forwardedFileBytesMax = 256 << 20
)

var errNoReceiver = errno.New(errno.NotSupportedYet, "replicating into a spread database before all nodes are upgraded")

// A forwarder connects the slave's session to the other shards. It implements applier.Forwarder.
type forwarder struct {
	session *replicator
	ctx     context.Context
	cancel  context.CancelFunc
	series  uint64
	shards  map[int]*forwardedShard
	lost    error // a link was lost with uncommitted work, so every operation fails until the rollback

	event disk.LogPosition // the end of the event that was forwarded last
	parts map[int]int      // the number of deliveries that each shard has received for that event

	committing sync.Mutex // STOP SLAVE does not interrupt a commit, so that all shards stop at one position
}

type forwardedShard struct {
	link    Link
	stored  disk.LogPosition // the shard's committed position when the link was opened
	pending disk.LogPosition // position of the last event in the shard's transaction; zero if there is no transaction

	deferred      []*applier.ForwardedRows // rows of that transaction that have not been sent yet
	deferredBytes int
}

// inSeries converts a position in the master's log to the form that other shards store.
func inSeries(series uint64, p disk.LogPosition) disk.LogPosition {
	return disk.LogPosition{File: fmt.Sprintf("%x/%s", series, p.File), Offset: p.Offset}
}

// hasReached reports whether p is at or after goal, in the same series and file.
func hasReached(p, goal disk.LogPosition) bool { return p.File == goal.File && p.Offset >= goal.Offset }

// Forwarder implements slave.Session.
func (r *replicator) Forwarder() applier.Forwarder {
	if r.session.server.cluster == nil || r.session.replica == nil {
		return nil
	}
	f := &forwarder{session: r, shards: map[int]*forwardedShard{}, parts: map[int]int{}}
	f.ctx, f.cancel = context.WithCancel(r.session.replica.leaderTerm.ctx)
	r.forwarder.Store(f)
	return f
}

// Interrupt also aborts the work in other shards. It is called only when the slave thread is about to end.
func (r *replicator) Interrupt() {
	if f := r.forwarder.Load(); f != nil {
		if !f.committing.TryLock() { // the caller calls Interrupt again
			return
		}
		defer f.committing.Unlock()
		f.cancel()
	}
	r.session.Interrupt()
}

// Close ends the session, and its links to other shards.
func (r *replicator) Close() {
	if f := r.forwarder.Load(); f != nil {
		for number := range f.shards {
			f.closeLink(number)
		}
		f.cancel()
	}
	r.session.Close()
}

func (f *forwarder) ShardOf(schema string) (shard int, elsewhere bool, err error) {
	s := f.session
	if s.session.server.moves.current.Load() != nil {
		err = s.session.passGateOf(schema)
	}
	shard = s.session.server.shardOf(schema)
	return shard, shard != HomeShard, err
}

func (f *forwarder) ForwardRows(shard int, rows *applier.ForwardedRows) error {
	rows.TimeZone = f.session.zoneName
	_, err := f.forward(shard, &Delivery{Action: deliverRows, Rows: []*applier.ForwardedRows{rows}})
	return err
}

// ForwardRestart notifies all shards, because their temporary tables remain after the links are closed.
func (f *forwarder) ForwardRestart() error {
	for _, number := range f.session.session.server.cluster.Shards("") {
		if number == HomeShard {
			continue
		}
		if f.session.applier.Merged() > 0 { // merged groups could not be retried without their temporary tables, so the slave thread must commit them first
			return disk.ErrDeadlock
		}
		if _, err := f.forward(number, &Delivery{Action: deliverRestart}); err != nil && !errors.Is(err, errNoReceiver) { // a shard without a Receiver has no temporary tables
			return err
		}
	}
	return nil
}

// shardOfStatement returns the shard in which a statement of the master runs.
func (f *forwarder) shardOfStatement(statement ast.Statement) (int, error) {
	s := f.session
	c := &nameCollector{current: s.session.schema}
	if c.visit(statement); c.needsHome {
		c.add(mysqlSchema)
	}
	var first unit
	for _, name := range c.databases {
		if name = s.session.resolveSchema(name); name == "" || s.session.server.isVirtual(name) {
			continue
		}
		shard, elsewhere, err := f.ShardOf(name)
		if err != nil {
			return 0, err
		}
		u := unit{name, Location{Shard: shard, Spread: elsewhere || s.session.server.moves.state(name) == MoveWaiting}}
		if first.conflicts(u) {
			return 0, crossesShards("a statement", first, u)
		}
		first = u
	}
	return first.Shard, nil
}

// forwardQuery runs a statement in its shard. It reports whether the home shard has to run it.
func (f *forwarder) forwardQuery(q *applier.Statement, statement ast.Statement) (runsHere bool, err error) {
	if !f.session.session.server.placement().HasPatterns() {
		return true, nil
	}
	switch statement.(type) {
	case *ast.Savepoint, *ast.EndTransaction:
		return true, f.forwardToAll(q)
	}
	shard, err := f.shardOfStatement(statement)
	if shard == HomeShard || err != nil {
		return err == nil, err
	}
	d := &Delivery{Action: deliverQuery, Query: forwardedStatement(q)}
	if q.LoadFile != nil {
		if d.File, err = io.ReadAll(io.LimitReader(q.LoadFile, forwardedFileBytesMax+1)); err != nil {
			return false, err
		}
		if len(d.File) > forwardedFileBytesMax {
			return false, errno.New(errno.NotSupportedYet, "replicating LOAD DATA of more than 256 MB into a spread database")
		}
	}
	skipped, err := f.forward(shard, d)
	if skipped {
		return false, q.ExpectedError()
	}
	return false, err
}

func forwardedStatement(q *applier.Statement) *applier.Statement {
	c := *q
	c.Admit, c.LoadFile, c.End = nil, nil, nil
	return &c
}

// forwardToAll passes SAVEPOINT or ROLLBACK to the shards that have a transaction.
func (f *forwarder) forwardToAll(q *applier.Statement) error {
	if q.IsRollback() {
		f.rollBack()
		return nil
	}
	for number, shard := range f.shards {
		if shard.pending == (disk.LogPosition{}) {
			continue
		}
		_, err := f.forward(number, &Delivery{Action: deliverQuery, Query: forwardedStatement(q)})
		if err != nil && toMySQLError(err).Code == errno.SpDoesNotExist { // all of the shard's work came after the savepoint
			f.rollBackShard(number)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// forward sends the current event to a shard, unless the shard has already committed it.
func (f *forwarder) forward(number int, d *Delivery) (skipped bool, err error) {
	a := f.session.applier
	if err := a.BeforeForward(); err != nil {
		return false, err
	}
	if a.EventEnd() != f.event {
		f.event = a.EventEnd()
		clear(f.parts)
	}
	d.Part = f.parts[number]
	f.parts[number]++
	for attempt := 1; f.lost == nil; attempt++ {
		shard, err := f.open(number)
		var r *Receipt
		if err == nil {
			d.Position, d.Merged = inSeries(f.series, a.EventEnd()), a.Merged() > 0
			if hasReached(shard.stored, d.Position) {
				return true, nil
			}
			r, err = shard.send(d)
		}
		if !errors.Is(err, ErrLinkLost) {
			if shard != nil {
				shard.pending = d.Position
			}
			if r != nil {
				err = firstError(f.accept(r), err)
			}
			return false, err
		}
		if shard != nil && shard.pending != (disk.LogPosition{}) || attempt == linkAttemptsMax || f.ctx.Err() != nil {
			f.lose(number)
		}
		f.closeLink(number)
	}
	return false, f.lost
}

// send sends the deferred rows and then d, or adds the rows of d to the deferred rows.
func (s *forwardedShard) send(d *Delivery) (*Receipt, error) {
	if d.Action == deliverRows && d.Merged {
		s.pending, s.deferred = d.Position, append(s.deferred, d.Rows...)
		if s.deferredBytes += len(d.Rows[0].Events); s.deferredBytes < deferredBytesMax {
			return &Receipt{}, nil
		}
		return &Receipt{}, s.flush()
	}
	if err := s.flush(); err != nil {
		return nil, err
	}
	return s.link.Send(d)
}

// flush sends the deferred rows. If the shard fails to apply them, flush returns a lock error, so that the failure is
// not attributed to the current event.
func (s *forwardedShard) flush() error {
	if len(s.deferred) == 0 {
		return nil
	}
	_, err := s.link.Send(&Delivery{Action: deliverRows, Rows: s.deferred, Merged: true})
	if s.deferred, s.deferredBytes = nil, 0; err != nil && !errors.Is(err, ErrLinkLost) {
		return disk.ErrDeadlock
	}
	return err
}

// accept performs the home shard's part of a statement that another shard has run, even if the statement failed there.
func (f *forwarder) accept(r *Receipt) error {
	s := f.session
	if len(r.Grants) > 0 {
		return s.session.server.WriteGrantTables(r.Grants)
	}
	if r.Irreversible {
		return s.applier.BeforeWrite(false)
	}
	return nil
}

// The method `lose` records that a shard has lost its uncommitted work. It sets an error that makes the slave thread
// retry.
func (f *forwarder) lose(number int) {
	f.session.applier.AfterLostLink()
	f.lost = clusterError(errno.LockDeadlock, fmt.Sprintf("The leader of shard %d has changed or cannot be reached", number))
}

func (f *forwarder) open(number int) (*forwardedShard, error) {
	if shard := f.shards[number]; shard != nil {
		return shard, nil
	}
	s := f.session
	link, err := s.session.server.cluster.OpenLink(f.ctx, number, ForSlave)
	if isUnknownQuestion(err) {
		return nil, errNoReceiver
	} else if err != nil {
		return nil, err
	}
	f.series = s.session.server.slave.Series()
	var r *Receipt
	if err = s.session.replica.confirm(); err == nil { // a deposed leader may just have closed its successor's link, but it must not send anything
		r, err = link.Send(&Delivery{Action: deliverResume, Position: inSeries(f.series, disk.LogPosition{}), Term: s.session.replica.leaderTerm.term, Connection: s.session.client.ID})
	}
	if err != nil {
		link.Close()
		return nil, err
	}
	f.shards[number] = &forwardedShard{link: link, stored: r.Position}
	return f.shards[number], nil
}

func (f *forwarder) closeLink(number int) {
	if shard := f.shards[number]; shard != nil {
		shard.link.Close()
		delete(f.shards, number)
	}
}

// commit commits in all other shards concurrently. After a failure, some shards may have committed.
func (f *forwarder) commit() error {
	if f.lost != nil {
		return f.lost
	}
	if err := f.inAllTransactions((*forwardedShard).flush); err != nil {
		return err
	}
	defer f.noteUnconfirmed()
	return f.inAllTransactions(func(s *forwardedShard) error {
		_, err := s.link.Send(&Delivery{Action: deliverCommit, Position: s.pending})
		if err == nil {
			s.stored, s.pending = s.pending, disk.LogPosition{}
		}
		return err
	})
}

// noteUnconfirmed records the commits whose link was lost. A database move needs this, because a shard may still
// receive those commits.
func (f *forwarder) noteUnconfirmed() {
	if f.lost == nil {
		return
	}
	furthest := &f.session.session.server.moves.unconfirmed
	for _, shard := range f.shards {
		if p, known := shard.pending, furthest.Load(); p.File != "" && (known == nil || !hasReached(*known, p)) {
			furthest.Store(&p)
		}
	}
}

// inAllTransactions calls the callback `do` concurrently for the shards that have a transaction.
func (f *forwarder) inAllTransactions(do func(*forwardedShard) error) error {
	var numbers []int
	for number, shard := range f.shards {
		if shard.pending != (disk.LogPosition{}) {
			numbers = append(numbers, number)
		}
	}
	if len(numbers) > 0 && f.ctx.Err() != nil { // some links may still be open
		return disk.ErrKilled
	}
	failures := make([]error, len(numbers))
	var sending sync.WaitGroup
	for i, number := range numbers {
		sending.Go(func() { failures[i] = do(f.shards[number]) })
	}
	sending.Wait()
	i := slices.IndexFunc(failures, func(err error) bool { return err != nil })
	switch {
	case i < 0:
		return nil
	case errors.Is(failures[i], ErrLinkLost):
		f.lose(numbers[i])
		return f.lost
	}
	return failures[i]
}

// rollBack ends the transactions of all other shards. It closes their links, so that new links read each shard's stored
// position again. DDL, or a commit with an unknown outcome, may have advanced that position.
func (f *forwarder) rollBack() {
	for number := range f.shards {
		f.rollBackShard(number)
	}
	f.lost = nil
	clear(f.parts)
}

func (f *forwarder) rollBackShard(number int) {
	if shard := f.shards[number]; shard.pending != (disk.LogPosition{}) {
		shard.link.Send(&Delivery{Action: deliverRollback}) // closing the link would roll back too, but asynchronously
		f.closeLink(number)
	}
}
