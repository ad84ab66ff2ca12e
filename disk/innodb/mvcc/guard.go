package mvcc

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/internal/invariant"
)

// A Guard is one goroutine's hold of Store.Latch, and of the partitions that its operation has touched. The operation keeps
// those until it ends, so it appears atomic.
//
// A Guard waits for a partition only in ascending order. If it cannot get another one at once, it has missed that partition:
// searches then find nothing there, and the operation must call Retry before it acts on any result.
//
// Outside Enter and Leave, and after Upgrade, a Guard latches no partition, since the latch is then held exclusively.
type Guard struct {
	store     *Store
	stripe    *stripe
	shared    bool
	exclusive bool // see Upgrade
	reads     bool // other readers may hold its partitions, too
	snapshot  bool // versions that are added during the hold are invisible, so an empty partition needs no latch

	held    []*partition // in ascending order
	fewHeld [6]*partition
	missed  *partition
	crowded *Index   // wants a new partition, which begins at `splitAt`
	splitAt [][]byte // owns its memory
	probe   indexEntry
}

// ErrRetry means that an operation has done nothing, and that Guard.Retry has returned true.
var ErrRetry = errors.New("BUG: mvcc: an operation was not repeated")

// NewGuard returns a Guard for a reader without a transaction. Readers that run at the same time should have different
// numbers.
func (s *Store) NewGuard(number uint64) Guard {
	return Guard{store: s, stripe: s.stripeOf(number)}
}

func (s *Store) stripeOf(number uint64) *stripe {
	return &s.stripes[uint32(number)%uint32(len(s.stripes))]
}

// Sibling returns another Guard of the same transaction, for a cursor that may run in parallel.
func (g *Guard) Sibling() Guard { return Guard{store: g.store, stripe: g.stripe} }

// Stripe returns the number of the Guard's stripe.
func (g *Guard) Stripe() int { return g.stripe.number }

// IsShared reports whether the Guard holds the latch shared.
func (g *Guard) IsShared() bool { return g.shared }

// Enter takes the latch shared.
func (g *Guard) Enter() { g.begin(false, false) }

// EnterLookup is like Enter, for an operation that changes nothing.
func (g *Guard) EnterLookup() { g.begin(true, false) }

// EnterScan is like Enter, for a cursor that reads through a view.
func (g *Guard) EnterScan(locking, dirty bool) { g.begin(!locking, !locking && !dirty) }

func (g *Guard) begin(reads, snapshot bool) {
	g.store.Latch.holders.enter(g.stripe.number)
	g.shared, g.reads, g.snapshot = true, reads, snapshot
}

// Leave releases everything that the Guard holds.
func (g *Guard) Leave() {
	x, key := g.crowded, g.splitAt
	if g.probe.key = nil; x != nil {
		g.crowded, g.splitAt = nil, nil
		g.Upgrade()
		x.split(key, g.store.partitionsMax())
	}
	if g.exclusive {
		g.exclusive = false
		g.store.Latch.Unlock()
		return
	}
	g.leaveGate()
}

func (g *Guard) leaveGate() {
	g.releasePartitions()
	g.shared = false
	g.store.Latch.holders.leave(g.stripe.number)
}

// Upgrade exchanges a shared latch for the exclusive one, and then returns true. As during a lock wait, anything may change in
// between.
func (g *Guard) Upgrade() bool {
	if !g.shared {
		return false
	}
	g.leaveGate()
	g.store.Latch.Lock()
	g.exclusive = true
	return true
}

// Without releases the latch while a function runs.
func (g *Guard) Without(do func()) {
	if g.exclusive {
		g.store.Latch.Unlock()
		defer g.store.Latch.Lock()
	} else {
		defer g.begin(g.reads, g.snapshot)
		g.leaveGate()
	}
	do()
}

// Retry reports whether the Guard has missed a partition. If so, it releases all partitions and takes them again in order,
// with the missed one, and the caller must repeat its searches.
func (g *Guard) Retry() bool {
	if g.missed == nil {
		return false
	}
	g.relatch()
	return true
}

func (g *Guard) relatch() {
	for _, p := range g.held {
		g.unlock(p)
	}
	g.insertHeld(g.missed)
	g.missed = nil
	for _, p := range g.held {
		g.lock(p)
	}
}

// latch takes a partition until the end of the operation. It returns false if the Guard has missed it.
func (g *Guard) latch(p *partition) bool {
	return !g.shared || slices.Contains(g.held, p) || g.latchNew(p)
}

func (g *Guard) latchNew(p *partition) bool {
	switch {
	case g.missed != nil:
		return false
	case g.mayWaitFor(p):
		if g.lock(p); g.held == nil {
			g.held = g.fewHeld[:0]
		}
		g.held = append(g.held, p)
		return true
	case g.reads && p.mu.TryRLock() || !g.reads && p.mu.TryLock():
		g.insertHeld(p)
		return true
	}
	g.missed = p
	return false
}

func (g *Guard) mayWaitFor(p *partition) bool {
	return len(g.held) == 0 || g.held[len(g.held)-1].rank < p.rank
}

func (g *Guard) insertHeld(p *partition) {
	at, _ := slices.BinarySearchFunc(g.held, p, func(a, b *partition) int { return cmp.Compare(a.rank, b.rank) })
	g.held = slices.Insert(g.held, at, p)
}

// require is latch for a partition that the operation cannot miss, because it holds it or holds nothing later.
func (g *Guard) require(p *partition) {
	if !g.latch(p) {
		invariant.Unreachable("mvcc: a change of a partition that is not latched")
	}
}

// latchOnly takes a partition, and releases all others.
func (g *Guard) latchOnly(p *partition) {
	switch {
	case !g.shared:
	case len(g.held) == 0 || g.held[0] != p:
		g.releasePartitions()
		g.latchNew(p)
	default:
		for _, other := range g.held[1:] {
			g.unlock(other)
		}
		clear(g.held[1:])
		g.held, g.missed = g.held[:1], nil
	}
}

// visit takes a partition for a moment, unless it is held. If the result is true, the caller must call unlock.
func (g *Guard) visit(p *partition) bool {
	if !g.shared || slices.Contains(g.held, p) {
		return false
	}
	invariant.That(g.mayWaitFor(p), "mvcc: a partition is latched out of order")
	g.lock(p)
	return true
}

func (g *Guard) releasePartitions() {
	if len(g.held) == 0 {
		return
	}
	for i, p := range g.held {
		g.unlock(p)
		g.held[i] = nil
	}
	if g.held, g.missed = g.held[:0], nil; cap(g.held) == len(g.fewHeld) {
		g.held = nil // the Guard may be copied
	}
}

func (g *Guard) lock(p *partition) {
	if g.reads {
		p.mu.RLock()
		return
	}
	if p.mu.Lock(); p.isTail {
		p.watch.Start()
	}
}

func (g *Guard) unlock(p *partition) {
	if g.reads {
		p.mu.RUnlock()
		return
	}
	p.watch.Stop(&g.store.Latch.held)
	p.mu.Unlock()
}

// searchKey returns an entry for a search in an index. It is valid until the next call.
func (g *Guard) searchKey(x *Index, key [][]byte, edge int) *indexEntry {
	g.probe.abbreviation, g.probe.key, g.probe.edge = x.abbreviate(key), key, edge
	return &g.probe
}

// LatchKey takes the partition of a key.
func (g *Guard) LatchKey(x *Index, key [][]byte) {
	if g.shared {
		g.latch(x.partitionOf(key))
	}
}
