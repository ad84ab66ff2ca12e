package redis

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
)

// A waitKey is a key that a blocked command waits for.
type waitKey struct {
	DB   uint16
	Name string
}

// waitBuckets keeps the share of lookups that lock in vain near 1 % while 40 keys have waiters.
const waitBuckets = 4096

// keyWaiters holds the blocked commands of each key in order of arrival. A key's waiters are registered and looked up
// while that key is locked, so no change can occur after a client has checked the key and before the client starts to
// wait. Atomic counts are checked first, so a lookup costs nothing if there are no waiters, and rarely takes the mutex
// if only other keys have some.
type keyWaiters[T comparable] struct {
	count   atomic.Int64
	movers  atomic.Int64 // the waiters that have targets
	seed    maphash.Seed
	buckets [waitBuckets]atomic.Int32 // the number of keys in byKey, by the hash of their names
	mu      sync.Mutex
	byKey   map[waitKey][]T
	targets map[string]map[string]int // maps a key name, in any database, to the other keys that its waiters change, with reference counts
}

// newKeyWaiters returns an empty keyWaiters.
func newKeyWaiters[T comparable]() *keyWaiters[T] {
	return &keyWaiters[T]{seed: maphash.MakeSeed(), byKey: map[waitKey][]T{}, targets: map[string]map[string]int{}}
}

// Any reports whether there are waiters.
func (w *keyWaiters[T]) Any() bool { return w.count.Load() > 0 }

// Move reports whether some waiters change other keys when they are served.
func (w *keyWaiters[T]) Move() bool { return w.movers.Load() > 0 }

// Count returns the number of waiters.
func (w *keyWaiters[T]) Count() int { return int(w.count.Load()) }

// Keys returns the number of keys that have waiters.
func (w *keyWaiters[T]) Keys() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.byKey)
}

// Add registers a waiter for the given keys. `targets` are the keys that the waiter will change when it is served.
func (w *keyWaiters[T]) Add(t T, keys []waitKey, targets []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, k := range keys {
		list := w.byKey[k]
		if len(list) > 0 && list[len(list)-1] == t { // the command names this key twice
			continue
		}
		if w.byKey[k] = append(list, t); len(list) == 0 {
			w.buckets[maphash.String(w.seed, k.Name)%waitBuckets].Add(1)
		}
		for _, name := range targets {
			if w.targets[k.Name] == nil {
				w.targets[k.Name] = map[string]int{}
			}
			w.targets[k.Name][name]++
		}
	}
	w.count.Add(1)
	if len(targets) > 0 {
		w.movers.Add(1)
	}
}

// Remove undoes Add.
func (w *keyWaiters[T]) Remove(t T, keys []waitKey, targets []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, k := range keys {
		list := w.byKey[k]
		i := slices.Index(list, t)
		if i < 0 {
			continue
		}
		if w.byKey[k] = slices.Delete(list, i, i+1); len(list) == 1 {
			delete(w.byKey, k)
			w.buckets[maphash.String(w.seed, k.Name)%waitBuckets].Add(-1)
		}
		for _, name := range targets {
			if w.targets[k.Name][name]--; w.targets[k.Name][name] == 0 {
				delete(w.targets[k.Name], name)
			}
		}
		if len(w.targets[k.Name]) == 0 {
			delete(w.targets, k.Name)
		}
	}
	w.count.Add(-1)
	if len(targets) > 0 {
		w.movers.Add(-1)
	}
}

// Of returns a key's waiters in order of arrival.
func (w *keyWaiters[T]) Of(db uint16, name []byte) []T {
	if w.buckets[maphash.Bytes(w.seed, name)%waitBuckets].Load() == 0 {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.byKey[waitKey{db, string(name)}])
}

// AppendTargets appends the keys that change, directly or transitively, when the waiters of the listed keys are served.
// It skips keys that are already in the list. It ignores databases, because MOVE fills a key in another database.
func (w *keyWaiters[T]) AppendTargets(list [][]byte) [][]byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := 0; i < len(list); i++ {
		for name := range w.targets[string(list[i])] {
			if !slices.ContainsFunc(list, func(b []byte) bool { return string(b) == name }) {
				list = append(list, []byte(name))
			}
		}
	}
	return list
}

// Sample examines at most `most` arbitrary keys, and returns those that have a matching waiter.
func (w *keyWaiters[T]) Sample(most int, matches func(T) bool) (keys []waitKey) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for k, list := range w.byKey { // each iteration over a map starts at a random entry
		if slices.ContainsFunc(list, matches) {
			keys = append(keys, k)
		}
		if most--; most == 0 {
			break
		}
	}
	return keys
}

// All returns the keys that have waiters, sorted, so that SWAPDB serves the waiters in a repeatable order.
func (w *keyWaiters[T]) All() (keys []waitKey) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for k := range w.byKey {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b waitKey) int { return cmp.Or(cmp.Compare(a.DB, b.DB), cmp.Compare(a.Name, b.Name)) })
	return keys
}
