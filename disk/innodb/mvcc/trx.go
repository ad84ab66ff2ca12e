package mvcc

import (
	"math"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A Trx is the part of a transaction that owns row versions and locks.
type Trx struct {
	Options disk.TransactionOptions
	// Ended is the reason why the transaction has ended, or nil while it is active.
	Ended error
	// NoWait makes lock requests fail with ErrWouldWait instead of waiting.
	NoWait bool

	// ID is the DB_TRX_ID of the transaction's records while it has changes in the pages, and otherwise 0.
	ID uint64

	// Guard holds the latch during the transaction's operations. Only the transaction's own goroutine enters it.
	Guard Guard

	commitSeq uint64 // see Publish; accessed atomically
	// releasesExclusively means that a lock request may be waiting for the transaction, or that it has a lock on a whole table.
	releasesExclusively bool

	store       *Store
	view        *ReadView        // its snapshot; nil: created by the next read
	spilled     int              // how many changes are in the pages
	changes     []Change         // the later changes, which are in memory, oldest first
	overfull    bool             // see ShouldSpill
	spilledTo   []*TableVersions // the tables whose pages hold the transaction's changes
	spilledOver []*VersionChain  // the chains that have this transaction as their spiller, in the order of its changes
	retired     []*VersionChain  // see RecycleSpilled
	bytes       int64            // approximate memory of the changes
	locks       []heldLock
	lockBytes   int64
	compaction  lockCompaction
	meter       memlimit.Meter
	tableLocks  []tableLock
	request     *lockRequest // the lock that it is waiting for
	waitTimer   *time.Timer  // the lock wait timeout
}

// A Change is a version that a transaction added to a row.
type Change struct {
	Row     *VersionChain
	Version *Version
}

// NewTrx begins a transaction.
func (s *Store) NewTrx(options disk.TransactionOptions) (t Trx) {
	t.store = s
	t.begin(options, options.Connection)
	return t
}

// NewBranch begins a transaction that runs in parallel with others of its connection; see Absorb.
func (s *Store) NewBranch(options disk.TransactionOptions) (t Trx) {
	t.store = s
	t.begin(options, 0)
	return t
}

func (t *Trx) begin(options disk.TransactionOptions, connection uint64) {
	if connection == 0 {
		connection = t.store.lastStripe.Add(1)
	}
	if t.Options, t.Guard.store, t.Guard.stripe = options, t.store, t.store.stripeOf(connection); options.Snapshot {
		t.TakeSnapshot()
	}
}

// keptEntriesMax is the longest list of changes or locks whose memory the next transaction gets.
const keptEntriesMax = 64

// Renew begins a transaction in the memory of one that has ended, and to which nothing refers.
func (t *Trx) Renew(options disk.TransactionOptions) {
	s, changes, locks, held := t.store, t.changes, t.locks, t.Guard.held
	*t = Trx{}
	t.store, t.changes, t.locks, t.Guard.held = s, changes, locks, held
	t.begin(options, options.Connection)
}

// Changes returns the number of changes that the transaction has made.
func (t *Trx) Changes() int { return t.spilled + len(t.changes) }

// withRoom gives a new list the capacity that a typical transaction needs.
func withRoom[T any](list []T) []T {
	if list == nil {
		return make([]T, 0, 4)
	}
	return list
}

// AppendChangedRows appends the rows with changes in memory, each once. The transaction's own goroutine needs no latch.
func (t *Trx) AppendChangedRows(rows []*VersionChain) []*VersionChain {
	rows = slices.Grow(rows, len(t.changes))
	for _, c := range t.changes {
		if c.Row.newest == c.Version {
			rows = append(rows, c.Row)
		}
	}
	return rows
}

// PushVersion adds a version to a row. If memory has no room for it, the transaction ends with an error. The Guard
// holds the chain. If the row gets new entries in secondary indexes, it must not hold any partition of those.
func (t *Trx) PushVersion(r *VersionChain, values [][]byte) error {
	return t.push(r, values, len(r.table.versionIndexes), nil)
}

// PushWithSameKeys is PushVersion for values that change none of the row's index entries. No lock can conflict with
// such a change.
func (t *Trx) PushWithSameKeys(r *VersionChain, values [][]byte) error {
	var few [16][][]byte
	keys := few[:0]
	for _, s := range r.newest.entries {
		keys = append(keys, s.key)
	}
	return t.push(r, values, len(keys), keys)
}

func (t *Trx) push(r *VersionChain, values [][]byte, orders int, keys [][][]byte) error {
	v := &r.memory.versions.take(1)[0]
	v.Values, v.trx, v.changeNo = values, t, t.Changes()+1
	r.push(&t.Guard, v, orders, keys)
	t.changes = append(withRoom(t.changes), Change{r, v})
	bytes := v.size()
	if v.older.trx == nil { // the committed version is in memory because of this change
		bytes += rowBytes - versionBytes + v.older.size() + r.memory.unusedBytes()
	}
	v.bytes = int32(min(bytes, math.MaxInt32))
	t.addBytes(int64(v.bytes))
	t.overfull = t.bytes > t.spillLimit()
	return t.checkMemory(bytes)
}

// smallBytes is the memory that a transaction may always use. Such a small transaction cannot be the cause of a
// shortage.
const smallBytes = 256 << 10

// checkMemory ends the transaction if its changes and locks, which have just grown, do not fit.
func (t *Trx) checkMemory(grown int64) error {
	most := t.store.MaxBytes
	over := most > 0 && t.bytes+t.lockBytes > min(smallBytes, most/16) && t.usedBytes() > most
	if over || !t.meter.Add(int(grown)) {
		t.End(disk.ErrTransactionTooLarge)
	}
	return t.Ended
}

// Bytes returns the memory of the transaction's changes and locks.
func (t *Trx) Bytes() int64 { return t.bytes + t.lockBytes }

// ChangeBytes returns the memory of the changes.
func (t *Trx) ChangeBytes() int64 { return t.bytes }

func (t *Trx) addBytes(bytes int64) {
	t.bytes += bytes
	t.charge(bytes)
}

// beginRelease precedes the release of locks or versions, which takes the partitions one at a time. Only the holder of the
// exclusive latch can wake lock requests.
func (t *Trx) beginRelease() {
	if t.Guard.releasePartitions(); t.releasesExclusively {
		t.Guard.Upgrade()
	}
}

// endRelease wakes the requests that are no longer blocked.
func (t *Trx) endRelease() {
	if !t.Guard.shared {
		t.store.wakeWaiters()
	}
}

// Undo rolls back the changes in memory, until only the given number of changes remains. The latch is held, but may be
// upgraded.
func (t *Trx) Undo(to int) {
	t.beginRelease()
	g, oldest := &t.Guard, t.store.oldestView()
	for t.Changes() > max(to, t.spilled) {
		r := t.changes[len(t.changes)-1].Row
		t.changes[len(t.changes)-1] = Change{}
		t.changes = t.changes[:len(t.changes)-1]
		g.latchOnly(r.home)
		t.addBytes(-int64(r.newest.bytes))
		r.pop(g)
		r.purge(g, oldest)
	}
	t.endRelease()
}

// WaitForOldKeys waits until no other transaction locks the secondary index entries that a row's new version
// removes. The latch is held, except while waiting.
func (t *Trx) WaitForOldKeys(r *VersionChain, values [][]byte) error {
	for i := 1; i < len(r.table.versionIndexes); i++ {
		o, s := r.table.versionIndexes[i], r.newest.entries[i]
		if s == nil {
			continue
		}
		if p := o.partitionOfEntry(s); t.Guard.latch(p) && (p.lockCount() == 0 || values != nil && o.compare(o.key(values, r), s.key) == 0) {
			continue
		}
		if now, err := t.WaitForRow(o, s.key, nil, true); err != nil {
			return err
		} else if !now {
			i = 0 // the earlier entries may have been locked during the wait
		}
	}
	return nil
}

// PinRow keeps a row's versions from being purged until UnpinRow. The Guard holds the chain.
func (t *Trx) PinRow(r *VersionChain) { r.pins++ }

// UnpinRow undoes PinRow. The Guard releases its other partitions.
func (t *Trx) UnpinRow(r *VersionChain) {
	g := &t.Guard
	g.latchOnly(r.home)
	if r.pins--; r.newest.trx != t { // otherwise the transaction's end purges the row
		r.purge(g, t.store.oldestView())
	}
}

// End discards uncommitted changes and releases the transaction's locks and read view. Changes in the pages keep
// their implicit locks until the engine has rolled them back and calls MarkRolledBack. The latch is held, but may be
// upgraded.
func (t *Trx) End(why error) {
	t.beginRelease()
	t.Ended = why
	if t.request != nil { // wake t if another transaction ended it during a lock wait
		t.request.signal()
		t.dequeue()
	}
	if len(t.changes) > 0 {
		t.Undo(0)
	}
	if t.ID == 0 {
		t.releaseTables()
	}
	t.releaseFrom(0)
	if t.retired = nil; max(cap(t.changes), cap(t.locks)) > keptEntriesMax {
		t.changes, t.locks = nil, nil
	}
	t.DropView()
	t.store.wakePurgeIfDue()
}
