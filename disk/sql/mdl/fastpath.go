package mdl

import (
	"hash/maphash"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// The locks of ordinary statements never conflict with each other. While no session holds or awaits a stronger lock on
// a key, an owner records these locks only in its own memory. A session that requests a stronger lock first announces
// the request in Manager.strong, and then moves the owners' records into Manager.granted.

const (
	privateLocksMax  = 16   // per owner; private locks are searched linearly
	strongPartitions = 1024 // keys share the counters of Manager.strong by their hash
)

// privateLocks is the part of an Owner that the fast path uses. An owner's locks are either all stored here or all
// stored as tickets.
type privateLocks struct {
	mu         sync.Mutex // locked after Manager.mu
	registered bool
	locks      []privateLock
	tickets    int // number of the owner's tickets in Manager.granted
}

type privateLock struct {
	key  string
	mode Mode
}

// isStrong reports whether a lock can conflict with a private one. Locks on a table's data are always strong.
func isStrong(key string, mode Mode) bool {
	return mode > SharedWrite && !strings.HasPrefix(key, DataPrefix)
}

func (l *Manager) strongCount(key string) *atomic.Int32 {
	return &l.strong[maphash.String(l.seed, key)%strongPartitions]
}

// Register lets an owner use the fast path, until Unregister.
func (l *Manager) Register(h *Owner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.owners[h], h.private.registered = struct{}{}, true
}

// Unregister forgets an owner that holds no lock.
func (l *Manager) Unregister(h *Owner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.owners, h)
	h.private.registered = false
}

// acquirePrivately is the fast path of Acquire. It reports whether the lock was granted.
func (l *Manager) acquirePrivately(h *Owner, key string, mode Mode, holds *[]string) bool {
	p := &h.private
	p.mu.Lock()
	defer p.mu.Unlock()
	if mode > SharedWrite || !p.registered || p.tickets > 0 {
		return false
	}
	at := slices.IndexFunc(p.locks, func(held privateLock) bool { return held.key == key })
	switch {
	case at >= 0 && p.locks[at].mode >= mode:
		return true
	case l.strongCount(key).Load() > 0 || len(p.locks) == privateLocksMax || strings.HasPrefix(key, DataPrefix):
		return false
	case at >= 0:
		p.locks[at].mode = mode
	default:
		p.locks = append(p.locks, privateLock{key, mode})
	}
	*holds = append(*holds, key)
	return true
}

// releasePrivately is the fast path of Release. It reports whether the locks were private.
func (h *Owner) releasePrivately(keys []string) bool {
	p := &h.private
	p.mu.Lock()
	defer p.mu.Unlock()
	p.locks = slices.DeleteFunc(p.locks, func(held privateLock) bool { return slices.Contains(keys, held.key) })
	return p.tickets == 0
}

// countTickets records that an owner has gained or lost tickets. Manager.mu is held.
func (h *Owner) countTickets(change int) {
	h.private.mu.Lock()
	h.private.tickets += change
	h.private.mu.Unlock()
}

// publish turns all private locks of an owner into tickets, if any of their keys matches. Manager.mu is held.
func (l *Manager) publish(h *Owner, matches func(key string) bool) {
	p := &h.private
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.ContainsFunc(p.locks, func(held privateLock) bool { return matches(held.key) }) {
		return
	}
	for _, held := range p.locks {
		l.granted[held.key] = append(l.granted[held.key], ticket{owner: h, mode: held.mode})
	}
	p.tickets, p.locks = p.tickets+len(p.locks), p.locks[:0]
}

// publishKey moves all private locks on a key into Manager.granted. Manager.mu is held.
func (l *Manager) publishKey(key string) {
	l.publishAll(func(held string) bool { return held == key })
}

func (l *Manager) publishAll(matches func(key string) bool) {
	for h := range l.owners {
		l.publish(h, matches)
	}
}
