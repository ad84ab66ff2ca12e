package sql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A preparation is the slow part of an ALTER TABLE, which a follower runs in a separate session while it keeps applying
// the log. The result is an intermediate table or unattached indexes. These need no mark, because nothing refers to
// them and crash recovery removes them. Either the statement's entry takes over the result, or the result is discarded.
type preparation struct {
	work    *alterWork
	ctx     context.Context
	cancel  context.CancelFunc
	refresh chan chan struct{} // requests an update of the result; the sent channel is closed after the update
	take    chan string        // the sender sends a checksum, and takes over the result if the checksums match
	ended   chan struct{}      // closed when the session has ended
	wanted  atomic.Bool        // the entry has arrived, and will take or discard the result

	// The result.
	taken   bool
	sum     *rowSum
	pending pendingChanges
	table   *disk.Table
	build   datadir.IndexBuild
	user    atomic.Pointer[Session] // a KILL of this session ends the build
}

// preparations holds a replica's preparations, at most one for each table.
type preparations struct {
	mu      sync.Mutex
	all     []*preparation
	refused func(*alterWork) bool // nil if no work is refused
	copies  atomic.Int32          // the number of preparations that need their table's changes
}

var (
	errOtherDefinition = errors.New("the table's definition differs from the leader's")
	preparationText    = []byte("preparing ALTER TABLE")
)

// reportAltered calls ReplicaOptions.Altered.
func (s *Session) reportAltered() {
	if s.client.follower && s.server.replica.altered != nil {
		s.server.replica.altered(s.evalSession.Killed)
	}
}

// The method `concerns` reports whether a step changes the work's table or drops that table's database.
func (w *alterWork) concerns(s definitionStep) bool {
	schema, name := w.Step.Schema, w.Step.Name
	return s.Schema == schema && (s.Name == name || s.Action == stepDropSchema) || s.ToSchema == schema && s.ToName == name
}

func (ps *preparations) find(match func(*alterWork) bool) *preparation {
	if i := slices.IndexFunc(ps.all, func(p *preparation) bool { return match(p.work) }); i >= 0 {
		return ps.all[i]
	}
	return nil
}

// discard ends the matching preparations, and waits until they have been cleaned up.
func (ps *preparations) discard(match func(*alterWork) bool) {
	for {
		ps.mu.Lock()
		p := ps.find(match)
		if ps.mu.Unlock(); p == nil {
			return
		}
		p.cancel()
		<-p.ended
	}
}

// The method `refuse` prevents matching work from starting, until the next call of `refuse`. A nil argument allows all
// work.
// Refusal is needed because a request may arrive long after its statement has ended. Only the goroutine that applies
// the log calls this method.
func (ps *preparations) refuse(match func(*alterWork) bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.refused = match
}

// The method `stop` refuses and discards all work.
func (ps *preparations) stop() {
	ps.refuse(anyWork)
	ps.discard(anyWork)
}

func anyWork(*alterWork) bool { return true }

// prepare starts w, replacing any other work on the same table. It returns nil if w is refused.
func (r *Replica) prepare(w *alterWork) *preparation {
	ps := &r.preparations
	ps.discard(func(o *alterWork) bool { return o.concerns(w.Step) })
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.refused != nil && ps.refused(w) || ps.find(func(o *alterWork) bool { return o.concerns(w.Step) }) != nil {
		return nil
	}
	p := &preparation{work: w, refresh: make(chan chan struct{}), take: make(chan string), ended: make(chan struct{})}
	p.pending.folder = r.dir.Path()
	p.ctx, p.cancel = context.WithCancel(r.closing)
	ps.all = append(ps.all, p)
	go func() {
		if err := p.run(r); err != nil && p.ctx.Err() == nil && isTemporaryFailure(err) { // other errors occur on the leader too
			r.warn(fmt.Sprintf("ALTER TABLE %s.%s could not be prepared: %v", w.Step.Schema, w.Step.Name, err))
		}
		p.cancel()
		p.pending.close()
		ps.mu.Lock()
		defer ps.mu.Unlock()
		ps.all = slices.DeleteFunc(ps.all, func(o *preparation) bool { return o == p })
		close(p.ended)
	}()
	return p
}

// await waits until the preparation is almost complete, and returns true. It returns false if the preparation ends or
// the channel `stop` is closed first.
func (p *preparation) await(stop <-chan struct{}) bool {
	done := make(chan struct{})
	for refresh := p.refresh; ; refresh = nil {
		select {
		case refresh <- done:
		case <-done:
			return true
		case <-p.ended:
			return false
		case <-stop:
			return false
		}
	}
}

func (p *preparation) run(r *Replica) error {
	f, err := r.connectFollower(p.cancel)
	if err != nil {
		return err
	}
	defer f.Close()
	defer r.watchBlockers()()
	f.ahead, f.session.variables.ForeignKeyChecks, f.session.variables.Isolation = true, false, uint8(disk.RepeatableRead)
	step := &p.work.Step
	return f.session.runAsStatement(preparationText, func() error {
		defer context.AfterFunc(p.ctx, f.Interrupt)()
		mode, do := mdl.SharedRead, p.copyRows
		if p.work.Create == nil {
			mode, do = mdl.Upgradable, p.buildIndexes
		}
		source, err := f.session.lockAndFind(step.Schema, step.Name, mode)
		if err != nil || source.View != nil || r.server.tableDigest(step.Schema, step.Name) != p.work.Digest {
			return nil // the log has gone past the statement
		}
		return do(f, source)
	})
}

func (p *preparation) copyRows(f *follower, old *planner.Source) error {
	if err := f.createStored(p.work.Create); err != nil {
		return err
	}
	f.replica.preparations.copies.Add(1)
	defer f.replica.preparations.copies.Add(-1)
	made, err := f.session.findPermanentTable(old.Schema, p.work.Create.Name)
	if err == nil { // the snapshot will include the changes queued so far
		err = f.session.withoutCascades(func() error {
			p.pending.clear()
			return nil
		}, old)
	}
	if err == nil {
		p.sum, err = f.copyAsLeader(old, made, p.work.Step.Copy)
	}
	taken := false
	if err == nil {
		patcher := &copyPatcher{f, old, made, p.work.Step.Copy.Origin, p.sum}
		taken, err = p.hold(f, func() error { return patcher.apply(&p.pending) })
	}
	if taken {
		return nil
	}
	f.session.txn.Commit() // a rollback would take as long as the copy; if the commit fails, Abort rolls back
	f.session.txn.Abort()
	return errors.Join(err, f.session.schemaChange().dropTable(old.Schema, p.work.Create.Name))
}

func (p *preparation) buildIndexes(f *follower, source *planner.Source) (err error) {
	if p.table, err = p.work.Step.table(); err != nil {
		return err
	}
	if !f.replica.dir.CanAlterInPlace(source.Rows, p.table) {
		return errOtherDefinition
	}
	p.user.Store(f.session)
	if p.build = f.session.schemaChange().beginIndexBuild(f.replica.dir, source, p.table, func() <-chan struct{} { return p.user.Load().evalSession.Killed }); p.build == nil {
		return errOtherDefinition
	}
	taken := false
	if err = f.session.schemaChange().runIndexBuild(source, p.build); err == nil {
		taken, err = p.hold(f, p.build.CatchUp)
	}
	if taken {
		return nil
	}
	return errors.Join(err, p.build.Close())
}

// hold keeps the result until it is taken or discarded.
func (p *preparation) hold(f *follower, catchUp func() error) (taken bool, err error) {
	for err == nil {
		f.session.locks.releaseStatement() // the statement's lock would block a global read lock
		select {
		case sum := <-p.take:
			p.taken = p.sum == nil || p.sum.String() == sum
			return p.taken, nil
		case <-f.session.evalSession.Killed:
			return false, nil
		case done := <-p.refresh:
			if err = catchUp(); err == nil {
				close(done)
			}
		}
	}
	return false, err
}

// takePrepared returns the result that was prepared for an entry's steps, or nil. It waits if that result is not
// complete yet, and discards all conflicting preparations.
func (f *follower) takePrepared(steps []definitionStep) (taken *preparation, err error) {
	ps := &f.replica.preparations
	defer ps.discard(func(w *alterWork) bool { return slices.ContainsFunc(steps, w.concerns) })
	i := slices.IndexFunc(steps, func(s definitionStep) bool { return s.Prepared != 0 })
	if i < 0 {
		return nil, nil
	}
	step := &steps[i]
	ps.mu.Lock()
	p := ps.find(func(w *alterWork) bool { return w.Step.Prepared == step.Prepared })
	if ps.mu.Unlock(); p == nil {
		return nil, nil
	}
	p.wanted.Store(true)
	if err := f.session.locks.acquire(step.Schema+"."+step.Name, mdl.SharedRead); err != nil { // the table must stay open for the index build
		return nil, err
	}
	if !p.await(f.session.evalSession.Killed) && isClosed(f.session.evalSession.Killed) {
		return nil, disk.ErrKilled
	}
	select {
	case p.take <- step.Sum:
		if <-p.ended; !p.taken {
			return nil, nil
		}
		p.user.Store(f.session)
		return p, nil
	case <-p.ended:
		return nil, nil
	}
}
