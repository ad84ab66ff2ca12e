package txn

import (
	"errors"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// An xaState is the state of an XA transaction branch.
type xaState uint8

const (
	xaNone xaState = iota
	xaActive
	xaIdle
	xaPrepared
	xaRollbackOnly
)

// String returns the state's name in error messages.
func (s xaState) String() string {
	return [...]string{"NON-EXISTING", "ACTIVE", "IDLE", "PREPARED", "ROLLBACK ONLY"}[s]
}

// XIDSizeMax is the maximum combined length of gtrid and bqual, in bytes.
const XIDSizeMax = 128

// An XID identifies a branch of an XA transaction.
type XID = disk.XID

// XIDOf returns the XID that a statement names.
func XIDOf(q *ast.XA) XID {
	return XID{FormatID: q.Format, GTRID: string(q.Global), BQual: string(q.Branch)}
}

// An XARegistry holds the XA branches of all sessions. It is safe for concurrent use.
type XARegistry struct {
	mu  sync.Mutex
	all map[XID]xaState
}

// add registers an active branch. It fails if another branch has the same gtrid and bqual, regardless of the format ID.
func (b *XARegistry) add(id XID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for other := range b.all {
		if other.GTRID == id.GTRID && other.BQual == id.BQual {
			return false
		}
	}
	if b.all == nil {
		b.all = map[XID]xaState{}
	}
	b.all[id] = xaActive
	return true
}

// Prepared returns the prepared branches, sorted by XID.
func (b *XARegistry) Prepared() (all []XID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, s := range b.all {
		if s == xaPrepared {
			all = append(all, id)
		}
	}
	slices.SortFunc(all, func(x, y XID) int {
		return slices.Compare([]string{x.GTRID, x.BQual}, []string{y.GTRID, y.BQual})
	})
	return all
}

// An xaBranch is the XA state of one session.
type xaBranch struct {
	registry *XARegistry
	id       XID
	state    xaState
	failure  errno.Code // why the engine has rolled the branch back, or 0
	stored   bool       // the branch is prepared on disk
}

// noteRollback records that an error has discarded the transaction's work, so that the branch cannot commit.
func (b *xaBranch) noteRollback(cause error) {
	switch {
	case b.state == xaNone, b.state == xaPrepared:
	case errors.Is(cause, disk.ErrDeadlock):
		b.failure = errno.XaRbdeadlock
	case errors.Is(cause, disk.ErrLockWaitTimeout):
		b.failure = errno.XaRbtimeout
	default:
		b.failure = errno.XaRbrollback
	}
}

// refuseFailedBranch refuses an XA statement other than XA ROLLBACK on a branch that the engine has rolled back.
func (t *Txn) refuseFailedBranch(action ast.XAAction) error {
	refusal := errno.New(t.xa.failure)
	if action != ast.XACommit {
		t.xa.moveTo(xaRollbackOnly)
		return refusal
	}
	t.xa.moveTo(xaNone)
	return errors.Join(refusal, t.Rollback())
}

// CheckNoXA returns an error during an XA transaction, which only XA statements may begin or end.
func (t *Txn) CheckNoXA() error {
	if t.xa.state == xaNone {
		return nil
	}
	return errno.New(errno.XaerRmfail, t.xa.state.String())
}

// CheckNoTransaction returns an error if the session has a transaction, and so may not end another session's branch.
func (t *Txn) CheckNoTransaction() error {
	if t.InXA() || t.InProgress() {
		return errno.New(errno.XaerRmfail, t.xa.state.String())
	}
	return nil
}

// HasEndedXA reports whether the session's branch is idle or prepared.
func (t *Txn) HasEndedXA() bool { return t.xa.state == xaIdle || t.xa.state == xaPrepared }

// IsPrepared reports whether the session's branch is prepared. Only EndPrepared and LeavePrepared end such a branch.
func (t *Txn) IsPrepared() bool { return t.xa.state == xaPrepared }

// XID returns the XID of the session's branch.
func (t *Txn) XID() XID { return t.xa.id }

// CheckXAAccess returns an error if the session's branch may no longer use tables, because it has ended or has been rolled back.
func (t *Txn) CheckXAAccess(writes bool) error {
	switch {
	case t.xa.failure != 0:
		t.xa.moveTo(xaRollbackOnly)
		return errno.New(t.xa.failure)
	case t.xa.state == xaActive, t.xa.state == xaPrepared && !writes:
		return nil
	}
	return t.CheckNoXA()
}

// refusesLocks reports whether the branch may only read without locks.
func (b *xaBranch) refusesLocks() bool { return b.state == xaPrepared }

// ExecXA executes XA START, END, PREPARE, COMMIT or ROLLBACK. tablesLocked says that LOCK TABLES is in effect.
func (t *Txn) ExecXA(q *ast.XA, tablesLocked bool) error {
	if err := t.EndNonTransactional(); err != nil {
		return err
	}
	id := XIDOf(q)
	next, err := t.xa.nextState(q, id, t.active || tablesLocked)
	if err != nil {
		return err
	}
	if t.xa.state == xaNone && !t.xa.registry.add(id) {
		return errno.New(errno.XaerDupid)
	}
	if t.xa.failure != 0 && q.Action != ast.XARollback {
		return t.refuseFailedBranch(q.Action)
	}
	if t.IsPrepared() {
		if q.Action == ast.XACommit && t.diskWrites > 0 {
			if err := t.host.AwaitCommit(); err != nil {
				return err
			}
		}
		return t.EndPrepared(q.Action == ast.XACommit)
	}
	if onDisk, ok := t.onDisk.(disk.Preparer); ok && next == xaPrepared {
		if t.xa.stored, err = t.host.StorePrepared(onDisk, id); err != nil {
			defer t.xa.moveTo(xaNone)
			return errors.Join(errno.New(errno.XaRbrollback), t.warnIfIncomplete(t.Rollback()))
		}
	}
	t.xa.id = id
	t.xa.moveTo(next)
	switch q.Action {
	case ast.XAStart:
		return t.Begin(false)
	case ast.XACommit:
		return t.Commit()
	case ast.XARollback:
		return t.warnIfIncomplete(t.Rollback())
	}
	return nil
}

// EndPrepared commits or rolls back the prepared branch. Before a commit, the caller has called Host.AwaitCommit. A
// stored branch stays prepared if its commit fails.
func (t *Txn) EndPrepared(commit bool) error {
	if commit && t.xa.stored {
		if err := t.commitPrepared(); err != nil {
			return err
		}
	}
	defer t.xa.moveTo(xaNone) // last: a transaction manager takes a branch that XA RECOVER omits as finished
	if t.xa.state = xaIdle; !commit {
		return t.warnIfIncomplete(t.Rollback())
	}
	t.prepared = true
	defer func() { t.prepared = false }()
	return t.Commit()
}

// ResumePrepared gives a new session a branch that was prepared before the start.
func (t *Txn) ResumePrepared(id XID, onDisk disk.Preparer) error {
	if !t.xa.registry.add(id) {
		return errno.New(errno.XaerDupid)
	}
	t.activate(true)
	t.onDisk, t.usedInnoDB, t.xa.id, t.xa.stored = onDisk, true, id, true
	t.xa.moveTo(xaPrepared)
	return nil
}

// LeavePrepared lets a stored branch outlast Close and the server. It reports whether there is such a branch.
func (t *Txn) LeavePrepared() bool {
	if !t.xa.stored {
		return false
	}
	t.onDisk.(disk.Preparer).LeavePrepared()
	t.onDisk = nil
	t.xa.moveTo(xaNone)
	return true
}

// moveTo changes the state of a registered branch. xaNone unregisters it.
func (b *xaBranch) moveTo(state xaState) {
	b.registry.mu.Lock()
	defer b.registry.mu.Unlock()
	if b.state, b.registry.all[b.id] = state, state; state == xaNone {
		delete(b.registry.all, b.id)
		b.failure, b.stored = 0, false
	}
}

// nextState returns the state after an XA statement, or an error if the statement is not allowed. The parameter `busy`
// means that the session has a local transaction or table locks.
func (b *xaBranch) nextState(q *ast.XA, id XID, busy bool) (xaState, error) {
	wrong := errno.New(errno.XaerRmfail, b.state.String())
	if q.Action == ast.XAStart {
		switch {
		case b.state == xaIdle && q.Resume:
			return xaActive, b.checkXID(id)
		case q.Join || q.Resume:
			return 0, errno.New(errno.XaerInval)
		case b.state != xaNone:
			return 0, wrong
		case busy:
			return 0, errno.New(errno.XaerOutside)
		}
		return xaActive, nil
	}
	if q.Suspend || q.Migrate {
		return 0, errno.New(errno.XaerInval)
	}
	from := map[ast.XAAction][]xaState{ast.XAEnd: {xaActive}, ast.XAPrepare: {xaIdle}, ast.XACommit: {xaPrepared}, ast.XARollback: {xaIdle, xaPrepared}}[q.Action]
	if q.OnePhase {
		from = []xaState{xaIdle}
	}
	ends := q.Action == ast.XACommit || q.Action == ast.XARollback
	if ends && b.checkXID(id) != nil {
		return 0, b.checkXID(id)
	}
	if !slices.Contains(from, b.state) && !(ends && b.state == xaRollbackOnly) {
		return 0, wrong
	}
	return map[ast.XAAction]xaState{ast.XAEnd: xaIdle, ast.XAPrepare: xaPrepared}[q.Action], b.checkXID(id)
}

// checkXID returns an error unless the session's branch has this XID.
func (b *xaBranch) checkXID(id XID) error {
	if b.state == xaNone || b.id != id {
		return errno.New(errno.XaerNota)
	}
	return nil
}
