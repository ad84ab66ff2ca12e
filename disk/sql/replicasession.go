package sql

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/privilege"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

const (
	// catchUpWaitMax is how long a read-only session waits for a leader, and for its replica to catch up.
	catchUpWaitMax = 10 * time.Second
	// heldUpAfter is how long a replica may spend on one batch of entries before its readers switch to another replica.
	heldUpAfter = 600 * time.Millisecond
	// A failed write is attributed to a full disk if less than fullDiskBytes are free. No file grows by that much at
	// once.
	fullDiskBytes = 64 << 20
)

// The errors of statements on a replica. They are compared by identity.
var (
	// ErrNotLeader means that the statement has committed nothing, and that no transaction was open.
	ErrNotLeader = clusterError(errno.GetTemporaryErrmsg, "This node does not lead the shard; try again")
	// ErrRolledBack means that the open transaction was rolled back because the leadership ended. It has committed
	// nothing.
	ErrRolledBack = clusterError(errno.LockDeadlock, "The shard's leader has changed; try restarting transaction")
	// ErrOutcomeUnknown means that the statement, or a part of it, may be committed.
	ErrOutcomeUnknown = clusterError(errno.ErrorDuringCommit, "The shard's leader changed during the commit, which may or may not have succeeded")
	// ErrNoMajority means that a read-only session cannot know that its replica is current.
	ErrNoMajority = clusterError(errno.GetTemporaryErrmsg, "This replica cannot catch up with a majority of the shard; SET panda_stale_reads = 1 lets you read its possibly outdated rows")
)

func clusterError(code errno.Code, text string) *errno.Error {
	return &errno.Error{Code: code, State: errno.State(code), Text: text}
}

// A replicaSession is the additional state of a client's session on a replica.
type replicaSession struct {
	*Replica
	session    *Session
	leaderTerm *leaderTerm // nil: the session only reads
	unreadable error       // why the statement could not open a table that exists
	busy       atomic.Bool // the session is running a statement, or has a transaction or locked tables
	usage      usage

	// For read-only sessions.
	locks       leaderLocks
	pinnedAt    disk.LogPosition // the end of the binary log when the session ran LOCK TABLES
	pinnedGTIDs gtid.Set         // gtid_executed at that time
	postponed   bool             // the statement has not waited for the replica, because the log may be waiting for the session

	depth          int  // of nested calls of the method `begin`
	wasTransaction bool // a transaction was open when the statement began
	leftChanges    bool // the statement has changed the directory, and the log may lack those changes
	left           bool // the session is closed
	leaderMarks
	leaderAhead
}

// joinReplica binds a new session to the current leader term, unless the session is read-only.
func (s *Session) joinReplica() error {
	r, c := s.server.replica, s.client
	if r == nil || c.internal || c.follower {
		return nil
	}
	rs := &replicaSession{Replica: r, session: s}
	if !c.ReadOnly {
		if rs.leaderTerm = r.leaderTerm.Load(); rs.leaderTerm == nil {
			return ErrNotLeader
		}
	} else {
		rs.locks.session, s.evalSession.UserLocks, s.locks.owner.Fenced = s, &rs.locks, true
		s.txn.SkipsShareLocks = true // share locks would block the log, without blocking the writers on the leader
	}
	if rs.count().Add(1); rs.isOver() { // count before the check, so that endSessions waits for this session
		rs.count().Add(-1)
		return ErrNotLeader
	}
	s.replica, s.locks.checkSchema = rs, s.checkNotMoved
	return nil
}

// leaveReplica is the last thing that a session does.
func (s *Session) leaveReplica() {
	if rs := s.replica; rs != nil && !rs.left {
		rs.left = true
		rs.locks.close()
		rs.count().Add(-1)
	}
}

func (rs *replicaSession) count() *atomic.Int64 {
	if rs.leaderTerm == nil {
		return &rs.readers
	}
	return &rs.leaderTerm.sessions
}

func (rs *replicaSession) isOver() bool {
	if rs.leaderTerm == nil {
		return rs.closing.Err() != nil
	}
	return rs.leaderTerm.over.Load()
}

// begin is called before each statement, and with nil before other commands. It confirms the lease or waits for a read
// index. The statement then reads only committed data, including all writes that were acknowledged before it began.
func (rs *replicaSession) begin(statement ast.Statement) error {
	if rs.depth++; rs.depth > 1 {
		return nil
	}
	s, t := rs.session, rs.leaderTerm
	rs.wasTransaction, rs.leftChanges = s.txn.Active(), false
	if t == nil {
		if err := rs.catchUp(statement); err != nil {
			return err
		}
		return rs.locks.confirm()
	}
	s.variables.BinaryLog, s.variables.BinlogFormat, s.binlog.Proposed = true, variables.FormatRow, false
	if s.client.replicator == nil && !rs.busy.Swap(true) && t.draining.Load() && !s.client.runsEvent { // an event is already recorded as executed
		rs.busy.Store(false)
		<-t.ctx.Done()
	}
	return rs.confirm()
}

// confirm returns an error unless the session's leader term is still active and holds the lease.
func (rs *replicaSession) confirm() error {
	t := rs.leaderTerm
	if t.over.Load() {
		return ErrNotLeader
	}
	if !rs.consensus.Leased(t.term) && rs.consensus.Confirm(t.ctx, t.term) != nil {
		rs.abdicate()
		return ErrNotLeader
	}
	return nil
}

// abdicate ends the session's leader term.
func (rs *replicaSession) abdicate() {
	if !rs.leaderTerm.over.Load() { // the session's term is still the current one, because StepDown waits for this session
		rs.resign()
	}
}

// catchUp waits until the replica has applied all committed entries, unless those entries cannot affect the statement's
// result.
func (rs *replicaSession) catchUp(statement ast.Statement) error {
	_, kills := statement.(*ast.Kill)
	switch rs.postponed = false; {
	case rs.isOver():
		return ErrNotLeader
	case kills: // KILL needs the current privileges, but must also work without a majority
		return rs.catchUpWhileLed()
	case readsNothing(statement) || callsOnlyLocks(statement):
		return nil
	}
	return rs.awaitLog(rs.readBarrier)
}

// readBarrier waits for the replica. It gives up on a busy replica if the session can continue on another one.
func (rs *replicaSession) readBarrier(ctx context.Context) error {
	if r := rs.session.route; r != nil && r.pinnedBy() == "" && r.transactionState() <= Begun {
		return rs.CatchUp(ctx)
	}
	return rs.consensus.ReadIndex(ctx)
}

// errLeaderless ends the wait of catchUpWhileLed.
var errLeaderless = errors.New("the shard has no leader")

// catchUpWhileLed waits for the replica, but succeeds as soon as the shard has no known leader.
func (rs *replicaSession) catchUpWhileLed() error {
	if !rs.consensus.HasLeader() {
		return nil
	}
	err := rs.awaitLog(func(ctx context.Context) error {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		defer cancelWhen(func() bool { return !rs.consensus.HasLeader() }, func() { cancel(errLeaderless) })()
		if err := rs.readBarrier(ctx); context.Cause(ctx) != errLeaderless {
			return err
		}
		return nil
	})
	if err == ErrNoMajority && !rs.consensus.HasLeader() { // a deposed leader doubts its last commits
		return nil
	}
	return err
}

// resumeCatchUp is called when a statement has released the session's snapshot or locked tables, and goes on to read.
// It makes up for the wait that they prevented. rs may be nil.
func (rs *replicaSession) resumeCatchUp() error {
	if rs == nil || !rs.postponed {
		return nil
	}
	rs.postponed = false
	return rs.awaitLog(rs.consensus.ReadIndex)
}

// awaitLog calls `wait`, unless the session accepts stale reads or may be blocking the log.
func (rs *replicaSession) awaitLog(wait func(context.Context) error) error {
	switch s := rs.session; {
	case s.variables.StaleReads:
	case s.txn.HasSnapshot() || s.locks.lockedTables != nil || s.locks.holdsGlobalReadLock():
		rs.postponed = true
	default:
		ctx, cancel := context.WithCancel(rs.closing)
		defer cancel()
		killed, began := s.evalSession.Killed, time.Now()
		defer cancelWhen(func() bool { return isClosed(killed) || time.Since(began) >= catchUpWaitMax }, cancel)()
		switch err := rs.waitInOnePlacement(ctx, wait); {
		case err == nil:
		case ctx.Err() == nil || rs.isOver(): // the replica is held up, removed or unusable, but another one may serve the session
			return ErrNotLeader
		case isClosed(killed):
			return disk.ErrKilled
		default:
			return ErrNoMajority
		}
	}
	if rs.doubtful.Load() {
		return ErrNoMajority
	}
	return nil
}

// cancelWhen calls `cancel` when `condition` becomes true, unless the returned function is called first. It starts no
// goroutine if the wait is short.
func cancelWhen(condition func() bool, cancel func()) (stop func()) {
	const interval = 100 * time.Millisecond
	stopped := make(chan struct{})
	timer := time.AfterFunc(interval, func() {
		for !condition() {
			select {
			case <-stopped:
				return
			case <-time.After(interval):
			}
		}
		if !isClosed(stopped) {
			cancel()
		}
	})
	return func() {
		close(stopped)
		timer.Stop()
	}
}

// waitInOnePlacement calls the callback `wait`, and calls it again if the topology changed in the meantime. A database may
// have moved to this shard during the wait. In that case the home shard acknowledged the database's last rows before this
// shard committed them.
func (rs *replicaSession) waitInOnePlacement(ctx context.Context, wait func(context.Context) error) error {
	for {
		before := rs.server.placement()
		if err := wait(ctx); err != nil || rs.server.placement() == before {
			return err
		}
	}
}

// errHeldUp means that another replica would answer sooner.
var errHeldUp = errors.New("the replica is busy with an entry")

// CatchUp waits until the replica has applied all entries that were committed before the call. It fails if a single
// step takes longer than heldUpAfter, for example a long ALTER TABLE or a wait for a reader's lock.
func (r *Replica) CatchUp(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(*r.flowing.Load(), func() { cancel(errHeldUp) })()
	err := r.consensus.ReadIndex(ctx)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// watchProgress cancels the context in r.flowing unless the returned function is called within heldUpAfter. If the
// context was canceled, that function installs a new one.
func (r *Replica) watchProgress() (stop func()) {
	timer := time.AfterFunc(heldUpAfter, r.holdUp)
	return func() {
		if !timer.Stop() {
			r.resetFlow()
		}
	}
}

func (r *Replica) resetFlow() {
	ctx, cancel := context.WithCancel(context.Background())
	r.holdUp = cancel
	r.flowing.Store(&ctx)
}

// readsNothing reports whether a statement reads neither tables nor accounts nor global variables. It returns false for
// nil, which stands for a command other than a statement.
func readsNothing(statement ast.Statement) bool {
	q, ok := statement.(*ast.SetStatement)
	if !ok {
		return statement != nil && ast.PropertiesOf(statement).Has(ast.ReadsNoTables)
	}
	return !slices.ContainsFunc(q.Items, readsReplicatedState)
}

// readsReplicatedState reports whether the outcome of an assignment may depend on more than the session.
func readsReplicatedState(a ast.Assignment) bool {
	switch {
	case a.Kind == ast.AssignIsolation:
		return false
	case a.Kind == ast.AssignNames || a.Kind == ast.AssignCharset:
		return a.Charset == "" // DEFAULT
	case privilege.IsRestricted(a):
		return true
	}
	switch v := a.Value.(type) {
	case *ast.Literal, *ast.Column:
		return false
	case *ast.SystemVariable:
		return mayBeGlobal(v)
	}
	return true // also for DEFAULT and SET ROLE, which have no Value
}

func mayBeGlobal(v *ast.SystemVariable) bool { return v.Scope != ast.ScopeSession }

// end is called when a statement has ended. If the leader term has also ended, this method replaces err with an error that
// describes the outcome to the client.
func (rs *replicaSession) end(err error) error {
	if rs.depth--; rs.depth > 0 {
		return err
	}
	rs.reportDamage(err)
	if rs.leaderTerm == nil {
		rs.locks.endStatement()
		if err != nil && rs.doubtful.Load() && toMySQLError(err).Code == errno.QueryInterrupted { // checkProposed has interrupted the statement
			return ErrNoMajority
		}
		return err
	}
	s := rs.session
	if errors.Is(err, errDatabaseMoved) {
		s.txn.Rollback()
		s.releaseTransactionMDL()
	}
	rs.settleMarks()
	rs.busy.Store(s.client.replicator == nil && (s.txn.Active() || s.locks.lockedTables != nil))
	if err != nil && rs.isDiskFull(err) { // the commit never reached the group, which can continue without this node
		rs.consensus.HandOver()
	}
	switch {
	case !rs.leaderTerm.over.Load() || err == nil && !rs.leftChanges:
		return err
	case rs.leftChanges || s.binlog.Proposed || errors.Is(err, disk.ErrCommitUnknown):
		return ErrOutcomeUnknown
	case rs.wasTransaction:
		return ErrRolledBack
	}
	return ErrNotLeader
}

// isDiskFull reports whether a statement has failed because the data directory has no room.
func (r *Replica) isDiskFull(err error) bool {
	if code := toMySQLError(err).Code; code != errno.RecordFileFull && code != errno.ErrorOnWrite && code != errno.GetErrno {
		return false
	}
	free, _, err := r.folder.Space()
	return err == nil && free < fullDiskBytes
}

// catchUpForUse waits for the replica before a command selects a database. Without a leader it does not wait, because a
// login must be able to select one. rs may be nil.
func (rs *replicaSession) catchUpForUse() error {
	if rs == nil || rs.leaderTerm != nil || rs.depth > 0 {
		return nil
	}
	return rs.catchUpWhileLed()
}

// recheckSchema is called when USE has not found a database. The replica may not have applied the database's creation
// yet.
func (rs *replicaSession) recheckSchema(name string) (bool, error) {
	if err := rs.end(rs.begin(nil)); err != nil {
		return false, err
	}
	return rs.server.hasSchema(name)
}

// pinTables implements LOCK TABLES … READ with a snapshot, because locks would block the log. The session sees no
// further changes to the tables or to the binary log position.
func (rs *replicaSession) pinTables() error {
	return rs.dir.Commits().Pause(func(func(disk.LogPosition) error) error {
		rs.pinnedAt, rs.pinnedGTIDs = rs.log.Binlog().Files().End(), rs.server.ExecutedGTIDs()
		return rs.session.txn.Pin()
	})
}

// onlyReads reports whether the session may change nothing but its temporary tables.
func (s *Session) onlyReads() bool { return s.replica != nil && s.replica.leaderTerm == nil }

// HasMemoryRows reports whether a change of leader would lose rows of MEMORY tables.
func (s *Server) HasMemoryRows() (has, known bool) { return s.tables.HasMemoryRows() }

// checkReadable denies a read-only session access to tables whose rows exist only on the leader.
func (s *Session) checkReadable(source *planner.Source) error {
	if s.onlyReads() && !s.stmt.inShow && !s.stmt.readsNoRows && source.Table != nil && isMemoryTable(source.Table) {
		return errno.New(errno.NotSupportedYet, "reading a MEMORY table on the read port")
	}
	return nil
}

// checkReplicaVariable refuses settings that would prevent changes from being replicated as rows.
func checkReplicaVariable(name string, to *values.Value) error {
	if to == nil {
		return nil
	}
	text := strings.ToUpper(string(to.Text(nil)))
	if sameName(name, "sql_log_bin") && (text == "0" || text == "OFF" || text == "FALSE") || sameName(name, "binlog_format") && text != "ROW" && text != "2" {
		return errno.New(errno.NotSupportedYet, strings.ToLower(name)+" = "+text+" in a cluster")
	}
	return nil
}

// limitIsolation lowers the isolation level of a read-only session, so that it does not lock rows that the log changes.
// Reading from a snapshot is already serializable.
func (s *Session) limitIsolation(level disk.Isolation) disk.Isolation {
	if s.onlyReads() {
		return min(level, disk.RepeatableRead)
	}
	return level
}
