package eval

import (
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

// NamedLocks is one session's interface to the locks of GET_LOCK.
type NamedLocks interface {
	// TryAcquire tries to acquire a lock for a connection. If the lock is held, the channel `wait` is closed when a
	// retry may succeed. While the locks are unreachable, TryAcquire keeps trying until the deadline.
	TryAcquire(name string, connection uint64, deadline time.Time) (ok bool, wait <-chan struct{})
	// Await records the lock that a connection waits for, or "" at the end of the wait. It refuses a wait that would
	// close a cycle.
	Await(name string, connection uint64) (deadlock bool)
	// ReleaseOnce undoes one acquisition of a lock that the connection holds.
	ReleaseOnce(name string, connection uint64)
	// Release releases all locks of a connection, and returns the number of their acquisitions.
	Release(connection uint64) int
	// Holder returns the connection that holds a lock.
	Holder(name string) (connection uint64, held bool)
	// Failure returns the error that invalidates the statement's lock calls, or nil.
	Failure() error
}

// UserLocks holds the named locks of GET_LOCK.
type UserLocks struct {
	mu       sync.Mutex
	holders  map[string]lockHolder
	names    map[uint64]map[string]struct{} // the locks of each connection
	awaited  map[uint64]string
	released chan struct{} // closed when a lock is released
}

type lockHolder struct {
	connection, client uint64 // see TryAcquireFor
	count              int
}

// Await implements NamedLocks.
func (l *UserLocks) Await(name string, connection uint64) (deadlock bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if delete(l.awaited, connection); name == "" {
		return false
	}
	name = foldLockName(name)
	for h := l.holders[name]; h.count > 0; h = l.holders[l.awaited[h.connection]] {
		if h.connection == connection {
			return true
		}
	}
	if l.names[connection] != nil { // otherwise it cannot be part of a cycle
		l.awaited[connection] = name
	}
	return false
}

// Release implements NamedLocks. It is also called when the connection ends.
func (l *UserLocks) Release(connection uint64) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	count := 0
	for name := range l.names[connection] {
		count += l.holders[name].count
		l.release(name, connection)
	}
	return count
}

// ReleaseOnce implements NamedLocks.
func (l *UserLocks) ReleaseOnce(name string, connection uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	name = foldLockName(name)
	switch h := l.holders[name]; {
	case h.count == 0 || h.connection != connection:
	case h.count > 1:
		h.count--
		l.holders[name] = h
	default:
		l.release(name, connection)
	}
}

func (l *UserLocks) release(name string, connection uint64) {
	if delete(l.names[connection], name); len(l.names[connection]) == 0 {
		delete(l.names, connection)
		delete(l.awaited, connection)
	}
	delete(l.holders, name)
	if l.released != nil {
		close(l.released)
		l.released = nil
	}
}

// foldLockName makes names that differ only in case equal. It leaves binary names unchanged.
func foldLockName(name string) string {
	if !utf8.ValidString(name) {
		return name
	}
	return strings.ToLower(name)
}

// Failure implements NamedLocks.
func (l *UserLocks) Failure() error { return nil }

// TryAcquire implements NamedLocks. The channel `wait` is closed when any lock is released.
func (l *UserLocks) TryAcquire(name string, connection uint64, _ time.Time) (ok bool, wait <-chan struct{}) {
	return l.TryAcquireFor(name, connection, connection)
}

// TryAcquireFor is like TryAcquire, for a connection that acts on behalf of a remote client. Holder returns that
// client's ID.
func (l *UserLocks) TryAcquireFor(name string, connection, client uint64) (ok bool, wait <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	name = foldLockName(name)
	h := l.holders[name]
	if h.count > 0 && h.connection != connection {
		if l.released == nil {
			l.released = make(chan struct{})
		}
		return false, l.released
	}
	if l.holders == nil {
		l.holders, l.names, l.awaited = map[string]lockHolder{}, map[uint64]map[string]struct{}{}, map[uint64]string{}
	}
	if l.names[connection] == nil {
		l.names[connection] = map[string]struct{}{}
	}
	delete(l.awaited, connection)
	l.holders[name], l.names[connection][name] = lockHolder{connection, client, h.count + 1}, struct{}{}
	return true, nil
}

func (l *UserLocks) Holder(name string) (connection uint64, held bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h, held := l.holders[foldLockName(name)]
	return h.client, held
}

// Holds reports whether a connection holds a lock.
func (l *UserLocks) Holds(connection uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, holds := l.names[connection]
	return holds
}
