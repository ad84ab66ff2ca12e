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
	// Release releases the lock of a connection.
	Release(connection uint64)
	// Holder returns the connection that holds a lock.
	Holder(name string) (connection uint64, held bool)
	// Failure returns the error that invalidates the statement's lock calls, or nil.
	Failure() error
}

// UserLocks holds the named locks of GET_LOCK. A connection holds at most one.
type UserLocks struct {
	mu       sync.Mutex
	holders  map[string]uint64 // the ID of the connection that holds each lock
	names    map[uint64]string
	released chan struct{} // closed when a lock is released
}

// Release releases the lock of a connection. It is also called when the connection ends.
func (l *UserLocks) Release(connection uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.release(connection)
}

func (l *UserLocks) release(connection uint64) {
	name, ok := l.names[connection]
	if !ok {
		return
	}
	delete(l.names, connection)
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
	if _, held := l.holders[name]; held {
		if l.released == nil {
			l.released = make(chan struct{})
		}
		return false, l.released
	}
	if l.holders == nil {
		l.holders, l.names = map[string]uint64{}, map[uint64]string{}
	}
	l.holders[name], l.names[connection] = client, name
	return true, nil
}

func (l *UserLocks) Holder(name string) (connection uint64, held bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	connection, held = l.holders[foldLockName(name)]
	return connection, held
}

// Holds reports whether a connection holds a lock.
func (l *UserLocks) Holds(connection uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, holds := l.names[connection]
	return holds
}
