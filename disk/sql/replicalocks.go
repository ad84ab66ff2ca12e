package sql

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// lockPollInterval is how often a read-only session asks again for a named lock that is held.
const lockPollInterval = 20 * time.Millisecond

// leaderLocks implements eval.NamedLocks for a read-only session. It takes the locks on the shard's leader, because
// only the leader's locks exclude all other clients. A Receiver on the leader holds the lock, until the link closes or
// the leader's term ends.
type leaderLocks struct {
	session *Session
	link    Link            // nil between statements, unless the session holds a lock
	linked  context.Context // context of the link
	sever   context.CancelFunc
	count   int   // acquisitions that are not released
	failure error // error of the running statement; ErrNotLeader is permanent, and means that the lock is lost
}

func (l *leaderLocks) TryAcquire(name string, _ uint64, deadline time.Time) (ok bool, wait <-chan struct{}) {
	if l.call(deliverLock, name, deadline).Held {
		l.count++
		return true, nil
	}
	later := make(chan struct{})
	time.AfterFunc(lockPollInterval, func() { close(later) })
	return false, later
}

func (l *leaderLocks) Await(name string, _ uint64) (deadlock bool) {
	return l.count > 0 && l.call(deliverAwait, name, time.Time{}).Deadlock
}

func (l *leaderLocks) ReleaseOnce(name string, connection uint64) {
	if l.count <= 1 { // a leader of an earlier release knows only this request
		l.Release(connection)
	} else if l.call(deliverUnlockOnce, name, time.Time{}); l.failure == nil {
		l.count--
	}
}

func (l *leaderLocks) Release(uint64) (count int) {
	if count = l.count; count > 0 {
		if l.call(deliverUnlock, "", time.Time{}); l.failure == nil {
			l.count = 0
		}
	}
	return count
}

func (l *leaderLocks) Holder(name string) (connection uint64, held bool) {
	r := l.call(deliverHolder, name, time.Time{})
	return r.Holder, r.Held
}

func (l *leaderLocks) Failure() error { return l.failure }

// confirm fails if the session has lost its lock. The node that holds the client's connection then closes that
// connection.
func (l *leaderLocks) confirm() error {
	if l.count > 0 {
		l.call(deliverHolder, "", time.Time{})
	}
	return l.failure
}

// call sends a lock request, and returns an empty Receipt after a failure. If the session holds no lock, the request is
// retried across a change of leader. While there is no leader, it waits until the deadline, or indefinitely if the
// deadline is zero.
// Reaching the deadline is a timeout of GET_LOCK, not a failure.
func (l *leaderLocks) call(action deliveryAction, name string, deadline time.Time) *Receipt {
	const attemptsMax = 2
	s := l.session
	d := &Delivery{Action: action, Database: s.schema, Lock: name, Connection: s.client.ID}
	killed, holds, hasLeader := s.evalSession.Killed, l.count > 0, s.replica.consensus.HasLeader
	givesUp := func() bool { // giving up releases the lock, which is lost anyway without a leader
		return isClosed(killed) && (!holds || !hasLeader()) || !deadline.IsZero() && time.Now().After(deadline) && !hasLeader()
	}
	for attempt := 1; l.failure == nil; attempt++ {
		r, gaveUp, err := l.send(d, givesUp)
		if err == nil {
			return r
		}
		switch l.close(); {
		case l.count > 0:
			l.failure = ErrNotLeader
		case isClosed(killed):
			l.failure = errno.New(errno.QueryInterrupted)
		case gaveUp || errors.Is(err, ErrLinkLost) && !deadline.IsZero() && !hasLeader():
			return &Receipt{}
		case !errors.Is(err, ErrLinkLost) || attempt == attemptsMax:
			l.failure = err
		}
	}
	return &Receipt{}
}

var errNoLeaderLocks = errno.New(errno.NotSupportedYet, "named locks on the read port before all nodes are upgraded")

func (l *leaderLocks) send(d *Delivery, givesUp func() bool) (r *Receipt, gaveUp bool, err error) {
	server := l.session.server
	if server.cluster == nil {
		return nil, false, errNoLeaderLocks
	}
	if l.link == nil {
		l.linked, l.sever = context.WithCancel(context.Background())
	}
	stop := cancelWhen(givesUp, l.sever)
	if l.link == nil {
		if l.link, err = server.cluster.OpenLink(l.linked, server.shard, ForLocks); isUnknownQuestion(err) {
			err = errNoLeaderLocks
		}
	}
	if err == nil {
		r, err = l.link.Send(d)
	}
	stop()
	return r, l.linked.Err() != nil, firstError(err, l.linked.Err())
}

// callsOnlyLocks reports whether a statement only calls GET_LOCK and related functions, which do not need an up-to-date
// replica.
func callsOnlyLocks(statement ast.Statement) bool {
	var own *ast.Query
	if q, ok := statement.(*ast.SelectStatement); ok && len(q.Query.Selects) == 1 && q.Query.Selects[0].From == nil {
		own = q.Query
	} else if _, ok := statement.(*ast.Do); !ok {
		return false
	}
	isOther := func(c *ast.Call) bool {
		return c.Schema != "" || !slices.Contains([]string{"get_lock", "release_lock", "is_free_lock", "is_used_lock", "concat", "coalesce"}, c.Name)
	}
	return ast.Find(statement, func(c *ast.Call) bool { return strings.HasSuffix(c.Name, "_lock") }) && !ast.Find(statement, isOther) &&
		!ast.Find(statement, func(q *ast.Query) bool { return q != own }) && !ast.Find(statement, mayBeGlobal)
}

func (l *leaderLocks) endStatement() {
	if l.count == 0 {
		l.close()
		l.failure = nil
	}
}

func (l *leaderLocks) close() {
	if l.link != nil {
		l.link.Close()
		l.link = nil
	}
	if l.sever != nil {
		l.sever()
	}
}

// holdsNamedLock reports whether the session holds a lock of GET_LOCK.
func (s *Session) holdsNamedLock() bool {
	if s.onlyReads() {
		return s.replica.locks.count > 0
	}
	return s.server.userLocks.Holds(s.client.ID)
}

// ConfirmLocks fails if a read-only session has lost its named lock.
func (r *Route) ConfirmLocks() error {
	if s := r.session; s.onlyReads() {
		return s.replica.locks.confirm()
	}
	return nil
}

// connectForLocks opens the session that holds the named lock of one read-only session.
func (r *Replica) connectForLocks(hangUp func()) (*replicator, error) {
	state := func() string { return "Holding a named lock for the read port" }
	s, err := r.server.connectReplicator(&replicator{connections: &replicatedConnections{}, state: state}, false, hangUp)
	if err == nil {
		s.session.replica.usage.ofReader = true
	}
	return s, err
}

// receiveLockCall executes a request from leaderLocks, under the leader's lease. A database move treats this session
// like the client's own session.
func (r *replicator) receiveLockCall(d *Delivery, receipt *Receipt) error {
	locks := &r.session.server.userLocks
	defer func() { r.session.endUse(!locks.Holds(r.session.client.ID)) }()
	r.session.schema = d.Database
	return r.session.runAsStatement([]byte("GET_LOCK"), func() error {
		if !locks.Holds(r.session.client.ID) {
			if err := firstError(r.session.passGateOf(d.Database), r.session.checkNotMoved(d.Database)); err != nil {
				return err
			}
		}
		switch d.Action {
		case deliverLock:
			receipt.Held, _ = locks.TryAcquireFor(d.Lock, r.session.client.ID, d.Connection)
		case deliverAwait:
			receipt.Deadlock = locks.Await(d.Lock, r.session.client.ID)
		case deliverUnlockOnce:
			locks.ReleaseOnce(d.Lock, r.session.client.ID)
		case deliverUnlock:
			locks.Release(r.session.client.ID)
		default:
			receipt.Holder, receipt.Held = locks.Holder(d.Lock)
		}
		return nil
	})
}
