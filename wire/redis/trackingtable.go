package redis

import (
	"strings"
	"sync"
	"sync/atomic"
)

// A trackingTable records which clients to notify when keys change (CLIENT TRACKING): for keys that they have read, or
// for all keys with a prefix. As in Redis, it does not distinguish databases. An atomic count is checked first, so a
// change costs nothing if no client tracks keys.
type trackingTable[T comparable] struct {
	any      atomic.Int64
	size     atomic.Int64 // len(readers)
	mu       sync.Mutex
	readers  map[string]map[T]struct{}
	prefixes map[string]map[T]struct{}
	items    int // the total number of readers over all keys
}

// newTrackingTable returns a trackingTable without clients.
func newTrackingTable[T comparable]() *trackingTable[T] {
	return &trackingTable[T]{readers: map[string]map[T]struct{}{}, prefixes: map[string]map[T]struct{}{}}
}

// Any reports whether any client has tracking on.
func (x *trackingTable[T]) Any() bool { return x.any.Load() > 0 }

// Clients returns the number of clients that have tracking on.
func (x *trackingTable[T]) Clients() int { return int(x.any.Load()) }

// Begin counts a client that has turned tracking on.
func (x *trackingTable[T]) Begin() { x.any.Add(1) }

// End undoes Begin. The keys that the client has read stay in the table until they change.
func (x *trackingTable[T]) End() { x.any.Add(-1) }

// Read records that a client has a copy of a key.
func (x *trackingTable[T]) Read(key string, t T) {
	x.mu.Lock()
	defer x.mu.Unlock()
	m := x.readers[key]
	if m == nil {
		m = map[T]struct{}{}
		x.readers[key] = m
		x.size.Store(int64(len(x.readers)))
	}
	if _, there := m[t]; !there {
		m[t] = struct{}{}
		x.items++
	}
}

// AddPrefix registers a client for invalidations of all keys that begin with prefix.
func (x *trackingTable[T]) AddPrefix(prefix string, t T) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.prefixes[prefix] == nil {
		x.prefixes[prefix] = map[T]struct{}{}
	}
	x.prefixes[prefix][t] = struct{}{}
}

// RemovePrefix undoes AddPrefix.
func (x *trackingTable[T]) RemovePrefix(prefix string, t T) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.prefixes[prefix], t)
	if len(x.prefixes[prefix]) == 0 {
		delete(x.prefixes, prefix)
	}
}

// A trackedPrefix is a client with one of the prefixes that it is notified about.
type trackedPrefix[T comparable] struct {
	Prefix string
	Client T
}

// Changed returns the clients to notify of a change to `key`: the key's readers, and the clients that track a prefix of
// the key. It removes the readers from the table.
func (x *trackingTable[T]) Changed(key string) (readers []T, watches []trackedPrefix[T]) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for t := range x.readers[key] {
		readers = append(readers, t)
		x.items--
	}
	delete(x.readers, key)
	x.size.Store(int64(len(x.readers)))
	for prefix, clients := range x.prefixes {
		if strings.HasPrefix(key, prefix) {
			for t := range clients {
				watches = append(watches, trackedPrefix[T]{prefix, t})
			}
		}
	}
	return readers, watches
}

// Evict removes keys until at most the given number remain, and returns the removed keys with their readers.
func (x *trackingTable[T]) Evict(most int) map[string][]T {
	x.mu.Lock()
	defer x.mu.Unlock()
	var out map[string][]T
	for key, clients := range x.readers {
		if most == 0 || len(x.readers) <= most {
			break
		}
		if out == nil {
			out = map[string][]T{}
		}
		for t := range clients {
			out[key] = append(out[key], t)
			x.items--
		}
		delete(x.readers, key)
	}
	x.size.Store(int64(len(x.readers)))
	return out
}

// Size returns the number of tracked keys.
func (x *trackingTable[T]) Size() int64 { return x.size.Load() }

// Forget removes all tracked keys, for FLUSHALL.
func (x *trackingTable[T]) Forget() {
	x.mu.Lock()
	defer x.mu.Unlock()
	clear(x.readers)
	x.size.Store(0)
	x.items = 0
}

// Counts returns INFO's numbers of tracked keys, of their readers, and of prefixes.
func (x *trackingTable[T]) Counts() (keys, items, prefixes int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return len(x.readers), x.items, len(x.prefixes)
}
