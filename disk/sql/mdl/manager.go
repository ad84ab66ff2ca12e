package mdl

import (
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A Mode is the type of a lock. The variable `conflicts` defines which modes exclude each other.
type Mode uint8

const (
	SharedRead      Mode = iota + 1 // rows are read
	SharedForUpdate                 // rows may be changed later: SELECT … FOR UPDATE; it waits like SharedWrite, but admits LOCK TABLES … READ
	SharedInsert                    // rows are added: INSERT
	SharedWrite                     // rows are changed
	ReadLocal                       // existing rows may not be changed: LOCK TABLES … READ LOCAL
	ReadOnly                        // rows may not be added either: LOCK TABLES … READ
	Upgradable                      // the definition is about to change: ALTER TABLE, while it builds indexes
	SharedNoWrite                   // other sessions may only read: ALTER TABLE, while it copies
	Exclusive                       // no other session may use the table: DDL, LOCK TABLES … WRITE
)

// Writes reports whether the mode is for inserting, changing or deleting rows.
func (m Mode) Writes() bool { return m.isSharedWrite() || m >= Upgradable }

func (m Mode) isSharedWrite() bool { return m > SharedRead && m <= SharedWrite }

var conflicts = [Exclusive + 1]uint16{
	SharedRead:      1 << Exclusive,
	SharedForUpdate: 1<<ReadLocal | 1<<ReadOnly | 1<<SharedNoWrite | 1<<Exclusive,
	SharedInsert:    1<<ReadOnly | 1<<SharedNoWrite | 1<<Exclusive,
	SharedWrite:     1<<ReadLocal | 1<<ReadOnly | 1<<SharedNoWrite | 1<<Exclusive,
	ReadLocal:       1<<SharedWrite | 1<<SharedNoWrite | 1<<Exclusive,
	ReadOnly:        1<<SharedInsert | 1<<SharedWrite | 1<<SharedNoWrite | 1<<Exclusive,
	Upgradable:      1<<Upgradable | 1<<SharedNoWrite | 1<<Exclusive,
	SharedNoWrite:   1<<SharedForUpdate | 1<<SharedInsert | 1<<SharedWrite | 1<<ReadLocal | 1<<ReadOnly | 1<<Upgradable | 1<<SharedNoWrite | 1<<Exclusive,
	Exclusive:       1<<SharedRead | 1<<SharedForUpdate | 1<<SharedInsert | 1<<SharedWrite | 1<<ReadLocal | 1<<ReadOnly | 1<<Upgradable | 1<<SharedNoWrite | 1<<Exclusive,
}

// An Owner is a session as a holder of locks.
type Owner struct {
	TransactionLocks []string // released when the transaction ends
	StatementLocks   []string // released when the statement ends
	DataLocks        []string // locks on keys with DataPrefix; released after each statement, even inside a procedure
	// WaitLimit returns the lock wait timeout and a channel that ends the wait early.
	WaitLimit func() (atMost time.Duration, killed <-chan struct{})
	// Yields means that the owner can release its data locks and retry. It is the preferred deadlock victim.
	Yields bool
	// Priority orders requests for table data. Normally a waiting writer holds up later readers.
	Priority Priority
	// The locks of a Fence owner conflict only with those of Fenced owners. A waiting Fence request blocks all new
	// requests of Fenced owners.
	Fence, Fenced bool
	// IsClient marks a client's session, as opposed to one that works for the server or for another session. It has three effects:
	//   - The owner lets waiting requests go first, even if it holds other locks (fairness.go). A session that works on behalf
	//     of another one must not, because those requests may be waiting for that other session.
	//   - Its DDL is the last choice for a deadlock's victim.
	//   - A deadlock rolls back its whole transaction, as in MySQL since 5.5.34, so its request fails with disk.ErrDeadlock.
	//     Other owners get error 1213, and handle it themselves.
	IsClient bool
	// SkipsQueue means that the owner's shared requests for tables wait only for granted locks. It is for a session that works
	// on behalf of another one that holds the lock, because a queued request is waiting for that other session.
	SkipsQueue bool
	// IsInRowLockCycle, which may be nil, reports whether the owner's wait is part of a cycle through row locks. It is called
	// at intervals during the wait, without Manager.mu.
	IsInRowLockCycle func() bool
	// Waited is set whenever a request has to wait. The owner may clear it.
	Waited bool

	private privateLocks
}

func (h *Owner) deadlockError() error {
	if h.IsClient {
		return disk.ErrDeadlock
	}
	return errno.New(errno.LockDeadlock)
}

// IsDeadlock reports whether a request has failed because its owner was the victim of a deadlock.
func IsDeadlock(err error) bool {
	e, ok := err.(*errno.Error)
	return err == disk.ErrDeadlock || ok && e.Code == errno.LockDeadlock
}

// A Priority is the lock priority of a statement.
type Priority int8

const (
	LowPriority  Priority = -1 // a writer that lets all readers go first
	HighPriority Priority = 1  // a reader that goes before waiting writers
)

// GlobalKey is the key of the global read lock (FLUSH TABLES WITH READ LOCK). Statements that write or commit
// changes lock it too.
const GlobalKey = ""

// lockTablesPrefix begins the keys that sessions hold while they are under LOCK TABLES.
const lockTablesPrefix = "locked tables "

// DataPrefix begins the key of a table's data, which is locked separately from its definition.
const DataPrefix = "rows of "

// A Manager holds the metadata locks of a server. A lock lasts until the end of a statement or transaction, or until
// UNLOCK TABLES.
type Manager struct {
	seed   maphash.Seed
	strong [strongPartitions]atomic.Int32 // strong locks that are granted or requested (fastpath.go)

	mu               sync.Mutex
	owners           map[*Owner]struct{} // those that may have private locks
	granted          map[string][]ticket
	spare            []ticket       // reused for the next key's tickets
	pendingExclusive map[string]int // exclusive requests by key; owners that hold no lock wait behind these requests
	requests         map[*Owner]request
	changed          chan struct{} // closed when a lock is released

	lockTablesEpoch int // counts the calls of WaitForLockedTables
	requestCount    int // numbers the waiting requests
}

// A ticket is a granted lock.
type ticket struct {
	owner *Owner
	mode  Mode
	// awaitedBy is the owner that waits for this ticket in WaitForHolders, or nil.
	awaitedBy *Owner
}

// The method `blocks` reports whether the ticket conflicts with a request of another owner.
func (u ticket) blocks(h *Owner, mode Mode) bool {
	return u.owner != h && conflicts[mode]>>u.mode&1 != 0 && (!u.owner.Fence || h.Fenced) && (!h.Fence || u.owner.Fenced)
}

// A request is a lock that an owner is waiting for.
type request struct {
	table     string
	mode      Mode
	sequence  int // later requests have higher numbers
	weight    weight
	since     time.Time
	overtakes bool // its patience has ended
	isVictim  bool // of a cycle through row locks
}

// New returns a Manager without locks.
func New() *Manager {
	return &Manager{seed: maphash.MakeSeed(), owners: map[*Owner]struct{}{}, requests: map[*Owner]request{}, granted: map[string][]ticket{}, pendingExclusive: map[string]int{}, changed: make(chan struct{})}
}

// CountOwners returns the number of owners that hold a lock on a table.
func (l *Manager) CountOwners(table string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.publishKey(table)
	return len(l.granted[table])
}

// Acquire waits until a lock can be granted, and appends its key to *holds for Release.
func (l *Manager) Acquire(h *Owner, table string, mode Mode, holds *[]string) error {
	if l.acquirePrivately(h, table, mode, holds) {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.publish(h, func(string) bool { return true })
	if l.heldMode(h, table) >= mode {
		return nil
	}
	if isStrong(table, mode) {
		l.strongCount(table).Add(1)
		defer l.strongCount(table).Add(-1)
		l.publishKey(table)
	}
	if err := l.waitUntilGrantable(h, table, mode); err != nil {
		return err
	}
	l.grant(h, table, mode)
	*holds = append(*holds, table)
	return nil
}

// TryAcquire is like Acquire, but returns false instead of waiting. The mode must be at most SharedWrite.
func (l *Manager) TryAcquire(h *Owner, table string, mode Mode, holds *[]string) bool {
	if l.acquirePrivately(h, table, mode, holds) {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.publish(h, func(string) bool { return true })
	if l.heldMode(h, table) >= mode {
		return true
	}
	if !l.canGrant(h, table, mode) {
		return false
	}
	l.grant(h, table, mode)
	*holds = append(*holds, table)
	return true
}

// waitUntilGrantable waits until a requested lock conflicts with no other lock. Manager.mu is held, except while
// waiting.
func (l *Manager) waitUntilGrantable(h *Owner, table string, mode Mode) error {
	var timeout <-chan time.Time
	var stop <-chan struct{}
	for first := true; !l.canGrant(h, table, mode); first = false {
		if first {
			wait, killed := h.WaitLimit()
			stop, h.Waited = killed, true
			timer := time.NewTimer(wait)
			defer timer.Stop()
			timeout = timer.C
			if mode == Exclusive && h.Priority != LowPriority && !h.Fence {
				l.pendingExclusive[table]++
				defer func() {
					if l.pendingExclusive[table]--; l.pendingExclusive[table] == 0 {
						delete(l.pendingExclusive, table)
					}
				}()
			}
			l.requestCount++
			l.requests[h] = request{table: table, mode: mode, sequence: l.requestCount, weight: weightOf(h, table, mode), since: time.Now()}
			defer l.endWait(h)
			if h.IsClient {
				defer l.limitPatience(h).Stop()
			}
			if h.IsInRowLockCycle != nil && len(h.TransactionLocks) > 0 && l.requests[h].weight < heavy {
				defer close(l.watchRowLocks(h))
			}
			if !h.Yields {
				l.wakeWaiters() // a lighter waiter may now be part of a cycle
			}
		}
		if l.requests[h].isVictim || l.findDeadlock(h, h, map[*Owner]bool{}) {
			return h.deadlockError()
		}
		if err := l.waitForChange(timeout, stop); err != nil {
			return err
		}
	}
	return nil
}

// waitForChange unlocks Manager.mu, waits until some lock is released, and locks Manager.mu again.
func (l *Manager) waitForChange(timeout <-chan time.Time, stop <-chan struct{}) error {
	changed := l.changed
	l.mu.Unlock()
	defer l.mu.Lock()
	select {
	case <-changed:
		return nil
	case <-timeout:
		return errno.New(errno.LockWaitTimeout)
	case <-stop:
		return disk.ErrKilled
	}
}

// WaitForHolders waits for the release of the current locks that conflict with a mode. Unlike Acquire, it blocks no
// other request. The owner must hold an Upgradable or stronger lock on the table.
func (l *Manager) WaitForHolders(h *Owner, table string, mode Mode) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, u := range l.granted[table] {
		if l.granted[table][i].awaitedBy = nil; u.blocks(h, mode) {
			l.granted[table][i].awaitedBy = h
		}
	}
	wait, killed := h.WaitLimit()
	timer := time.NewTimer(wait)
	defer timer.Stop()
	l.requests[h] = request{table: table, mode: SharedNoWrite, weight: heavy, since: time.Now()} // a request without a sequence number is not queued
	defer l.endWait(h)
	l.wakeWaiters()
	for slices.ContainsFunc(l.granted[table], func(u ticket) bool { return u.awaitedBy == h }) {
		if l.findDeadlock(h, h, map[*Owner]bool{}) {
			return h.deadlockError()
		}
		if err := l.waitForChange(timer.C, killed); err != nil {
			return err
		}
	}
	return nil
}

// grant gives an owner a ticket, or raises the mode of the owner's existing ticket.
func (l *Manager) grant(h *Owner, table string, mode Mode) {
	if isStrong(table, mode) && !isStrong(table, l.heldMode(h, table)) {
		l.strongCount(table).Add(1)
	}
	all := l.granted[table]
	for i := range all {
		if all[i].owner == h {
			all[i].mode = mode
			return
		}
	}
	if all == nil {
		all, l.spare = l.spare, nil
	}
	l.granted[table] = append(all, ticket{owner: h, mode: mode})
	h.countTickets(1)
}

// IfUnused calls the callback if a table is not locked, and holds an exclusive lock on the table during the call.
func (l *Manager) IfUnused(table string, do func()) {
	h := &Owner{}
	l.mu.Lock()
	l.strongCount(table).Add(1)
	l.publishKey(table)
	free := len(l.granted[table]) == 0 && l.pendingExclusive[table] == 0
	if free {
		l.grant(h, table, Exclusive)
		h.TransactionLocks = []string{table}
	}
	l.strongCount(table).Add(-1)
	l.mu.Unlock()
	if free {
		do()
		l.Release(h, &h.TransactionLocks)
	}
}

// heldMode returns the mode in which an owner holds a key, or 0.
func (l *Manager) heldMode(h *Owner, table string) Mode {
	for _, u := range l.granted[table] {
		if u.owner == h {
			return u.mode
		}
	}
	return 0
}

// AcquireGlobalIntention waits until no other session holds the global read lock, and blocks that lock until the
// statement ends.
func (l *Manager) AcquireGlobalIntention(h *Owner) error {
	return l.Acquire(h, GlobalKey, SharedWrite, &h.StatementLocks)
}

// MarkLockTables records that an owner is under LOCK TABLES, until it releases its locks.
func (l *Manager) MarkLockTables(h *Owner) error {
	l.mu.Lock()
	key := lockTablesPrefix + strconv.Itoa(l.lockTablesEpoch)
	l.mu.Unlock()
	return l.Acquire(h, key, SharedRead, &h.TransactionLocks)
}

// WaitForLockedTables waits for the other sessions that are under LOCK TABLES now, but not for sessions that run LOCK
// TABLES later.
func (l *Manager) WaitForLockedTables(h *Owner) error {
	l.mu.Lock()
	l.lockTablesEpoch++
	l.publishAll(func(key string) bool { return strings.HasPrefix(key, lockTablesPrefix) })
	var keys []string
	for key := range l.granted {
		if strings.HasPrefix(key, lockTablesPrefix) {
			keys = append(keys, key)
		}
	}
	l.mu.Unlock()
	for _, key := range keys {
		if err := l.Acquire(h, key, Exclusive, &h.StatementLocks); err != nil {
			return err
		}
	}
	return nil
}

// WaitState returns the SHOW PROCESSLIST state of a waiting owner, or the empty string.
func (l *Manager) WaitState(h *Owner) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	want, ok := l.requests[h]
	switch {
	case !ok, want.sequence > 0 && l.canGrant(h, want.table, want.mode): // the owner has been woken, but has not run yet
		return ""
	case want.table == GlobalKey:
		return "Waiting for global read lock"
	case strings.HasPrefix(want.table, lockTablesPrefix):
		return "Waiting for table flush"
	case strings.HasPrefix(want.table, DataPrefix), want.mode <= ReadOnly && !l.isBlockedByDDL(h, want):
		return "Waiting for table level lock"
	}
	return "Waiting for table metadata lock"
}

// isBlockedByDDL reports whether another owner holds or awaits a lock that lets it change the table's definition.
func (l *Manager) isBlockedByDDL(h *Owner, want request) bool {
	for _, u := range l.granted[want.table] {
		if u.owner != h && u.mode >= SharedNoWrite {
			return true
		}
	}
	return l.pendingExclusive[want.table] > 0 || l.queuesBehindFence(h, want.table) || l.queuesBehindDDL(h, want.table, want.mode) ||
		want.mode.Writes() && l.queuesBehindCopy(h, want.table)
}

// findDeadlock reports whether the wait-for graph has a path from the owner `at` back to h.
func (l *Manager) findDeadlock(h, at *Owner, seen map[*Owner]bool) bool {
	want, ok := l.requests[at]
	if !ok || seen[at] || want.weight < l.requests[h].weight { // the lighter one finds the cycle itself
		return false
	}
	seen[at] = true
	for _, u := range l.granted[want.table] {
		awaited := u.blocks(at, want.mode)
		if want.sequence == 0 {
			awaited = u.awaitedBy == at
		}
		if awaited && (u.owner == h || l.findDeadlock(h, u.owner, seen)) {
			return true
		}
	}
	return false
}

func (l *Manager) canGrant(h *Owner, table string, mode Mode) bool {
	if h.SkipsQueue && mode <= SharedWrite && table != GlobalKey && !strings.HasPrefix(table, DataPrefix) {
		return l.isCompatible(h, table, mode)
	}
	if !l.isCompatible(h, table, mode) || l.queuesBehindFence(h, table) || l.queuesBehindDDL(h, table, mode) || l.queuesBehindOverdue(h, table, mode) {
		return false
	}
	if mode.isSharedWrite() && (l.queuesBehindCopy(h, table) || table == GlobalKey && l.queuesBehindGlobalRead(h)) {
		return false
	}
	if mode != Exclusive && strings.HasPrefix(table, DataPrefix) { // a writer goes first, unless it may be waiting for h
		return l.pendingExclusive[table] == 0 || len(h.DataLocks) > 0 && !l.queuesBehindDataWriter(h, table) || h.Priority == HighPriority
	}
	if mode != Exclusive {
		return l.pendingExclusive[table] == 0 || len(h.TransactionLocks) > 0 && !l.isPromised(table)
	}
	mine, waits := l.requests[h]
	for other, want := range l.requests { // an earlier request that can now be granted is about to take the lock
		if other != h && want.table == table && want.mode == Exclusive && (!waits || want.sequence < mine.sequence) && l.isCompatible(other, table, Exclusive) {
			return false
		}
	}
	return true
}

// isPromised reports whether a waiting Exclusive request can be granted now. No shared request may overtake it: gh-ost
// queues RENAME TABLE behind LOCK TABLES, and a write between the two would stay in the old table.
func (l *Manager) isPromised(table string) bool {
	for other, want := range l.requests {
		if want.table == table && want.mode == Exclusive && !other.Fence && l.canGrant(other, table, Exclusive) {
			return true
		}
	}
	return false
}

// queuesBehindFence reports whether a Fenced owner must let a waiting Fence go first.
func (l *Manager) queuesBehindFence(h *Owner, table string) bool {
	if !h.Fenced {
		return false
	}
	for other, want := range l.requests {
		if other.Fence && want.table == table {
			return l.heldMode(h, table) == 0
		}
	}
	return false
}

// queuesBehindCopy reports whether a new writer must wait behind an ALTER TABLE. Without this rule, overlapping writers
// would starve the ALTER TABLE. This cannot deadlock: so far the writer has at most read this table and has used no
// other, so no session is waiting for it.
func (l *Manager) queuesBehindCopy(h *Owner, table string) bool {
	for other, want := range l.requests {
		if other != h && want.table == table && want.mode == SharedNoWrite && want.sequence > 0 {
			return l.heldMode(h, table) <= SharedRead && !slices.ContainsFunc(h.TransactionLocks, func(key string) bool { return key != table })
		}
	}
	return false
}

// isCompatible reports whether no granted lock of another owner conflicts with the mode.
func (l *Manager) isCompatible(h *Owner, table string, mode Mode) bool {
	for _, u := range l.granted[table] {
		if u.blocks(h, mode) {
			return false
		}
	}
	return true
}

// endWait removes an owner's request, and wakes the owners that may have queued after it.
func (l *Manager) endWait(h *Owner) {
	delete(l.requests, h)
	l.wakeWaiters()
}

// wakeWaiters makes all waiting owners check their requests again.
func (l *Manager) wakeWaiters() {
	if len(l.requests) == 0 {
		return
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// Release releases the locks that Acquire recorded in *holds.
func (l *Manager) Release(h *Owner, holds *[]string) {
	if len(*holds) == 0 {
		return
	}
	if h.releasePrivately(*holds) {
		*holds = (*holds)[:0]
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, table := range *holds {
		held := l.heldMode(h, table)
		if held == 0 { // the key is listed twice after an upgrade
			continue
		}
		if h.countTickets(-1); isStrong(table, held) {
			l.strongCount(table).Add(-1)
		}
		all := slices.DeleteFunc(l.granted[table], func(u ticket) bool { return u.owner == h })
		if l.granted[table] = all; len(all) == 0 {
			delete(l.granted, table)
			l.spare = all
		}
	}
	*holds = (*holds)[:0]
	l.wakeWaiters()
}
