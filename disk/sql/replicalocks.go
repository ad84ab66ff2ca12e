package sql

import (
	"context"
	"errors"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// lockPollInterval is how often a read-only session asks again for a named lock that is held.
const lockPollInterval = 20 * time.Millisecond

// leaderLocks gives a read-only session the named locks of its shard's leader, since only those exclude all other
// clients. A Receiver there holds its lock, and ends with the link or with the leader's term. It implements
// eval.NamedLocks.
type leaderLocks struct {
	session *Session
	link    Link // nil between statements, unless it holds a lock
	holds   bool
	failure error // of the running statement; ErrNotLeader lasts, and says that its lock is lost
}

func (l *leaderLocks) TryAcquire(name string, _ uint64) (ok bool, wait <-chan struct{}) {
	if l.holds = l.call(deliverLock, name).Held; l.holds {
		return true, nil
	}
	later := make(chan struct{})
	time.AfterFunc(lockPollInterval, func() { close(later) })
	return false, later
}

func (l *leaderLocks) Release(uint64) {
	if l.holds {
		l.call(deliverUnlock, "")
		l.holds = l.failure != nil
	}
}

func (l *leaderLocks) Holder(name string) (connection uint64, held bool) {
	r := l.call(deliverHolder, name)
	return r.Holder, r.Held
}

func (l *leaderLocks) Failure() error { return l.failure }

// confirm fails if the session has lost its lock. The front then closes the connection.
func (l *leaderLocks) confirm() error {
	if l.holds {
		l.call(deliverHolder, "")
	}
	return l.failure
}

// call returns an empty Receipt after a failure. Without a lock it outlasts a change of leader.
func (l *leaderLocks) call(action deliveryAction, name string) *Receipt {
	const attemptsMax = 2
	s := l.session
	d := &Delivery{Action: action, Database: s.schema, Lock: name, Connection: s.client.ID}
	for attempt := 1; l.failure == nil; attempt++ {
		r, err := l.send(d)
		switch {
		case err == nil:
			return r
		case l.holds:
			l.failure = ErrNotLeader
		case !errors.Is(err, ErrLinkLost) || attempt == attemptsMax:
			l.failure = err
		}
		l.close()
	}
	return &Receipt{}
}

var errNoLeaderLocks = errno.New(errno.NotSupportedYet, "named locks on the read port until all nodes are upgraded")

func (l *leaderLocks) send(d *Delivery) (_ *Receipt, err error) {
	server := l.session.server
	if server.cluster == nil {
		return nil, errNoLeaderLocks
	}
	if l.link == nil {
		if l.link, err = server.cluster.OpenLink(context.Background(), server.shard, ForLocks); isUnknownQuestion(err) {
			return nil, errNoLeaderLocks
		} else if err != nil {
			return nil, err
		}
	}
	return l.link.Send(d)
}

func (l *leaderLocks) endStatement() {
	if !l.holds {
		l.close()
		l.failure = nil
	}
}

func (l *leaderLocks) close() {
	if l.link != nil {
		l.link.Close()
		l.link = nil
	}
}

// holdsNamedLock reports whether the session holds a lock of GET_LOCK.
func (s *Session) holdsNamedLock() bool {
	if s.onlyReads() {
		return s.replica.locks.holds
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
		s.replica.usage.ofReader = true
	}
	return s, err
}

// receiveLockCall executes a call of leaderLocks, under the leader's lease. To a move, the session looks like the client's.
func (r *replicator) receiveLockCall(d *Delivery, receipt *Receipt) error {
	locks := &r.server.userLocks
	defer func() { r.endUse(!locks.Holds(r.client.ID)) }()
	r.schema = d.Database
	return r.runAsStatement([]byte("GET_LOCK"), func() error {
		if !locks.Holds(r.client.ID) {
			if err := firstError(r.passGateOf(d.Database), r.checkNotMoved(d.Database)); err != nil {
				return err
			}
		}
		switch d.Action {
		case deliverLock:
			receipt.Held, _ = locks.TryAcquireFor(d.Lock, r.client.ID, d.Connection)
		case deliverUnlock:
			locks.Release(r.client.ID)
		default:
			receipt.Holder, receipt.Held = locks.Holder(d.Lock)
		}
		return nil
	})
}
