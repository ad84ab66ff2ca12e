package persist

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	// A snapshot alternates between scanning for walkFor and pausing for restFor, so that it uses only part of a core
	// and never delays a loop for longer than walkFor.
	walkFor     = 200 * time.Microsecond
	restFor     = 300 * time.Microsecond
	walkBuckets = 16 // per step: about 100 items, 20 us

	// noExpiryMS is a time at which nothing has expired. An item belongs to the store until an effect removes it, and
	// until then a loop with a lagging clock may extend its TTL.
	noExpiryMS = 0

	// scansMax limits the scans for one snapshot, so that frequent swaps of databases cannot prevent every snapshot.
	scansMax = 3

	// dueEvery is how often the goroutine checks whether a snapshot is due.
	dueEvery = time.Second
)

// snapshots is the state of the goroutine that takes both requested and scheduled snapshots.
type snapshots struct {
	asked   chan struct{} // holds a token while `waiting` is set
	stop    chan struct{}
	done    chan struct{}
	running atomic.Bool

	postponed atomic.Bool // no snapshot may be taken before CommitEvictions

	doneItems, ofItems atomic.Int64  // progress of the running snapshot
	states             atomic.Uint64 // how often SetState changed a value
	published          atomic.Uint64 // number of the newest snapshot since Open, if there is no log

	mu        sync.Mutex
	waiting   chan error // result channel of a request that has not started, or nil
	closed    bool
	bytes     int64 // size of the newest snapshot
	items     int64
	at        time.Time // when it was taken; zero if there is none
	takenAt   time.Time // time of the last attempt, or of Open
	took      time.Duration
	taken     int64
	failures  int64
	failing   bool   // the last attempt failed
	logBytes  int64  // logWritten when the newest snapshot was taken
	changed   uint64 // result of changes() when the newest snapshot was taken
	hasOldLog bool   // a log from ModeLog may remain, which the first snapshot in ModeSnapshot replaces
}

// openSnapshots initializes the snapshot state, and takes a snapshot if the store differs from the log.
func (k *Keyspace) openSnapshots() error {
	s := &k.snapshots
	s.asked, s.stop, s.done = make(chan struct{}, 1), make(chan struct{}), make(chan struct{})
	s.changed = k.changes()
	s.takenAt = time.Now()
	s.hasOldLog = !k.logs()
	if err := s.loadNewestStats(k); err != nil {
		return err
	}
	if err := snapshot.RemoveLeftovers(k.disk, "."); err != nil {
		return err
	}
	if k.recovery.Evicted > 0 || k.hasSalvaged() || k.unsaved {
		// The log does not contain the evictions made during recovery. Without a snapshot the evicted keys would return
		// at the next start, even if a client had tried to delete them. A snapshot also avoids salvaging the same
		// damage at every start, and saves the changes that the last shutdown could not write.
		if k.hasSalvaged() { // keep the older snapshot, since the newest may be damaged
			defer func() { k.ahead = sequencesAhead }() // later snapshots remove the older ones again
			return k.take(noPause)
		}
		if k.config.PostponeEvictions && !k.unsaved {
			s.postponed.Store(true)
			return nil
		}
		return k.takeUrgent()
	}
	return nil
}

// CommitEvictions takes the snapshot that Config.PostponeEvictions has postponed, if any.
func (k *Keyspace) CommitEvictions() error {
	if !k.snapshots.postponed.Load() {
		return nil
	}
	err := k.takeUrgent()
	k.snapshots.postponed.Store(err != nil)
	return err
}

// noPause is the pause callback of a snapshot that runs at full speed.
func noPause(time.Duration) bool { return true }

// takeUrgent takes a snapshot that the caller needs now. If the disk is full, it deletes all snapshots but the newest
// and retries.
func (k *Keyspace) takeUrgent() error {
	err := k.take(noPause)
	if errors.Is(err, ErrFull) {
		if err = snapshot.RemoveOlder(k.disk, "."); err == nil {
			err = k.take(noPause)
		}
	}
	return err
}

// loadNewestStats reads the size, item count and time of the newest snapshot from its file.
func (s *snapshots) loadNewestStats(k *Keyspace) error {
	name, _, found, err := snapshot.Newest(k.disk, ".")
	if err == nil && found {
		var t *snapshot.Trailer
		if t, s.bytes, err = snapshot.ReadEnds(k.disk, name); err == nil {
			s.items, s.at = int64(t.Records), time.UnixMilli(t.CreatedMS)
		}
	}
	if IsDamage(err) && k.config.Salvage != nil { // the damage has been reported already
		return nil
	}
	return err
}

// changes returns a counter that increases with every effect, flush and state change.
func (k *Keyspace) changes() uint64 {
	n := uint64(k.store.Flushes()) + k.snapshots.states.Load()
	for _, seq := range k.store.Sequences() {
		n += seq
	}
	return n
}

// runSnapshots is the snapshot goroutine.
func (k *Keyspace) runSnapshots() {
	s := &k.snapshots
	defer s.end()
	tick := time.NewTicker(dueEvery)
	defer tick.Stop()
	for {
		select {
		case <-s.asked:
			s.mu.Lock()
			answer := s.waiting
			s.waiting = nil
			s.running.Store(true)
			s.mu.Unlock()
			answer <- k.snapshot()
		case <-tick.C:
			if !s.postponed.Load() && (k.snapshotDue() || k.snapshotHelps()) {
				if err := k.snapshot(); err != nil && !errors.Is(err, ErrClosed) {
					k.note("a snapshot failed", err)
				}
			}
		case <-s.stop:
			return
		}
	}
}

// end fails a pending request with ErrClosed, and rejects later ones.
func (s *snapshots) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	if s.waiting != nil {
		s.waiting <- ErrClosed
		s.waiting = nil
	}
	close(s.done)
}

// StartSnapshot starts a snapshot now. The result arrives on the channel, which the caller need not read. StartSnapshot
// returns ErrBusy if a snapshot is running or has been requested. Any goroutine may call it.
func (k *Keyspace) StartSnapshot() (<-chan error, error) {
	s := &k.snapshots
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return nil, ErrClosed
	case s.waiting != nil || s.running.Load() || s.postponed.Load():
		return nil, ErrBusy
	}
	s.waiting = make(chan error, 1)
	s.asked <- struct{}{} // never blocks, since no other request is pending
	return s.waiting, nil
}

// Snapshot takes a snapshot now and waits for it. Any goroutine may call it.
func (k *Keyspace) Snapshot() error {
	answer, err := k.StartSnapshot()
	if err != nil {
		return err
	}
	return <-answer
}

// IsTakingSnapshot reports whether a snapshot has begun and is not finished. Any goroutine may call it.
func (k *Keyspace) IsTakingSnapshot() bool { return k.snapshots.running.Load() }

// stats returns the current statistics.
func (s *snapshots) stats() SnapshotStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return SnapshotStats{
		Running: s.running.Load() || s.waiting != nil, Done: s.doneItems.Load(), Of: s.ofItems.Load(),
		Taken: s.taken, Failures: s.failures, Failing: s.failing, At: s.at, Took: s.took, Bytes: s.bytes, Items: s.items,
	}
}

// snapshotDue reports whether a scheduled snapshot is due.
func (k *Keyspace) snapshotDue() bool {
	s := &k.snapshots
	s.mu.Lock()
	defer s.mu.Unlock()
	if k.logs() {
		return k.config.SnapshotBytes >= 0 && k.logWritten.Load()-s.logBytes > max(k.config.SnapshotBytes, s.bytes)
	}
	return k.config.SnapshotEvery > 0 && time.Since(s.takenAt) >= k.config.SnapshotEvery && k.changes() != s.changed
}

// snapshot takes a snapshot with pauses. It gives up if the keyspace is closed in the meantime.
func (k *Keyspace) snapshot() error {
	err := k.take(k.rest)
	if err != nil {
		k.snapshots.mu.Lock()
		k.snapshots.failures++
		k.snapshots.failing = true
		k.snapshots.takenAt = time.Now() // delays the next attempt
		k.snapshots.logBytes = k.logWritten.Load()
		k.snapshots.mu.Unlock()
	}
	return err
}

// rest pauses for d. It returns false if the keyspace is closed.
func (k *Keyspace) rest(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-k.snapshots.stop:
		return false
	}
}

var errSwapped = errors.New("databases were swapped during the scan")

// take writes a snapshot. Without a log, it starts over if databases were swapped during the scan: the snapshot could
// show one that the scan saw half filled, in place of one that was complete all the time.
func (k *Keyspace) take(rest func(time.Duration) bool) error {
	k.snapshots.running.Store(true)
	defer k.snapshots.running.Store(false)
	for scans := 1; ; scans++ {
		if err := k.tryTake(rest, !k.logs() && scans < scansMax); err != errSwapped {
			return err
		}
	}
}

// tryTake writes a snapshot by scanning the store while clients change it. The snapshot contains every effect up to the
// group `begin`, because those effects are applied to the shards before the scan reads them. It may also contain later
// effects; replaying the log after that group repeats or supersedes them.
func (k *Keyspace) tryTake(rest func(time.Duration) bool, failsOnSwap bool) error {
	s, swaps := &k.snapshots, k.store.Swaps()
	s.doneItems.Store(0)
	s.ofItems.Store(k.store.Stats().Items)
	begun := time.Now()
	changed, logBytes := k.changes(), k.logWritten.Load()
	defer k.full.reserved.Store(false)
	begin, err := k.closeGroup()
	if err != nil {
		return err
	}
	options := snapshot.Options{Begin: begin, CreatedMS: k.config.NowMS(), Logged: record.Group(k.logged.Load())}
	if k.hasSalvaged() {
		options.Keep = math.MaxInt32 // the oldest may be the only intact one
	}
	w, err := snapshot.Create(k.disk, ".", options)
	if err != nil {
		return fullError(err)
	}
	walk := walk{k: k, w: w, out: w, batch: k.stream.NewBatch(), cursor: slab.Cursor{Whole: k.logs()}}
	walk.flushes = k.store.Flushes()
	if !k.logs() {
		walk.addDatabases() // first, so that a salvage of a truncated file finds it
	}
	err = walk.run(rest)
	if err == nil && !k.logs() {
		walk.addDatabases() // before the check, which must see every swap that this mapping includes
	}
	if err == nil && failsOnSwap && k.store.Swaps() != swaps {
		walk.batch.Clear()
		return cmp.Or(w.Abandon(), errSwapped)
	}
	if err == nil {
		err = walk.finish()
	}
	if err != nil {
		return fullError(errors.Join(err, w.Abandon()))
	}
	if err := k.forget(begin); err != nil {
		return err
	}
	if !k.logs() {
		if _, header, _, err := snapshot.Newest(k.disk, "."); err == nil {
			s.published.Store(header.Serial)
		}
	}
	s.mu.Lock()
	s.bytes, s.items, s.took, s.takenAt, s.at = walk.bytes, walk.items, time.Since(begun), time.Now(), begun
	s.taken++
	s.failing = false
	s.changed, s.logBytes = changed, logBytes
	s.mu.Unlock()
	return nil
}

// closeGroup closes the open group and returns the last group that has been written. Later changes belong to later
// groups.
func (k *Keyspace) closeGroup() (record.Group, error) {
	if !k.logs() {
		return k.stream.Flush(), nil
	}
	err := k.onWriter(k.writeAll)
	if errors.Is(err, ErrFull) { // the waiting group comes after the snapshot's start
		err = k.reserve()
	}
	return record.Group(k.released.Load()), err
}

// forget deletes the log segments that a published snapshot has made obsolete.
func (k *Keyspace) forget(begin record.Group) error {
	if k.logs() {
		return k.onWriter(func() error { return k.log.Forget(begin) })
	}
	if !k.snapshots.hasOldLog {
		return nil
	}
	if err := k.changeFolder(func(m *manifest) { m.segment = 0 }); err != nil { // so that the deleted segments do not count as missing
		return err
	}
	infos, err := k.disk.List(".")
	for _, info := range infos { // sorted by name, so the oldest is deleted first
		if err == nil && effectlog.IsSegmentName(info.Name()) {
			err = k.disk.Remove(info.Name())
		}
	}
	k.snapshots.hasOldLog = err != nil
	return err
}

// closeSnapshots stops the snapshot and watch goroutines. If there is no log, it takes the final snapshot.
func (k *Keyspace) closeSnapshots() error {
	close(k.snapshots.stop)
	<-k.snapshots.done
	k.watching.Wait()
	if k.logs() || k.snapshots.postponed.Load() || k.changes() == k.snapshots.changed {
		return nil
	}
	return k.takeUrgent()
}

// walk is the state of a snapshot in progress.
type walk struct {
	k      *Keyspace
	w      *snapshot.Writer // nil for Scan
	out    RecordWriter
	batch  *effects.Batch // records collected but not yet written
	parts  []part         // containers that are only partly collected
	chunks []record.Chunk // the chunks of batch
	items  int64
	bytes  int64
	cursor slab.Cursor

	flushes uint32        // the store's flush count at the start
	unmap   record.Record // deletes the mapping that addDatabases has collected; its key is nil if there is none

	tiered      []tiered // items whose values are in the tier
	tieredBytes int
	unread      int // unreadable values that were skipped, which happens only without a log
	firstUnread error
}

// run scans the whole store.
func (w *walk) run(rest func(time.Duration) bool) error {
	handle := w.k.store.Handle(0) // used only for read-only lookups
	for since := time.Now(); ; {
		done := w.k.store.Walk(&w.cursor, noExpiryMS, walkBuckets, w.add)
		if err := w.addParts(handle); err != nil {
			return err
		}
		w.k.snapshots.doneItems.Store(w.items)
		if done || w.full() {
			if err := w.write(); err != nil {
				return err
			}
		}
		if done {
			return nil
		}
		if time.Since(since) >= walkFor {
			if !rest(restFor) {
				return ErrClosed
			}
			since = time.Now()
		}
	}
}

// add collects an item. The caller holds the shard lock.
func (w *walk) add(it slab.Item) bool {
	if w.full() {
		return false
	}
	switch {
	case it.OnTier():
		w.addTiered(it)
		return true
	case it.IsObject():
		w.addContainer(it)
	default:
		w.bytes += int64(w.batch.Add(it))
	}
	w.items++
	return true
}

// full reports whether the collected records should be written now. That is the case for a full block, or for one large
// value, which stays pinned until it is written.
func (w *walk) full() bool {
	return len(w.tiered) >= tieredMax || w.tieredBytes >= tieredBytesMax || w.batch.Full()
}

// write writes the collected records.
func (w *walk) write() (err error) {
	w.chunks = w.batch.AppendChunks(w.chunks[:0])
	for _, c := range w.chunks {
		if err == nil {
			err = w.out.AppendPieces(c.Pieces, c.Records)
		}
	}
	w.batch.Clear()
	if err == nil {
		err = w.writeTiered()
	}
	return err
}

// addStates collects the protocols' states. If the store was flushed during the scan, it also collects the flush marks,
// because part of the scan ran before the flush.
func (w *walk) addStates() {
	k := w.k
	k.flushing.Lock()
	defer k.flushing.Unlock() // sees both parts of a FlushAll or neither
	k.stateMu.Lock()
	for name, value := range k.states {
		w.batch.Put(stateRecord(name, value))
	}
	k.stateMu.Unlock()
	if k.store.Flushes() != w.flushes {
		w.batch.Put(effects.FlushRecord(k.store.FlushMarks()))
	}
}

// addDatabases collects the mapping of the databases, unless it is the one that the previous call collected. Without a
// log, a snapshot must end with the current mapping. Otherwise an emptied database would keep a part of its old keys, and
// its new keys would be unreachable.
func (w *walk) addDatabases() {
	found := false
	w.k.store.Handle(0).LookDatabases(func(it slab.Item) {
		found = true
		stamp := it.Stamp() + slab.Slots // the next sequence of its slot
		if stamp == w.unmap.Stamp {
			return
		}
		if w.unmap.Key == nil {
			w.items++
		}
		w.bytes += int64(w.batch.Add(it))
		effects.Describe(&w.unmap, slab.KindDelete, stamp, it)
		w.unmap.Key = bytes.Clone(w.unmap.Key)
	})
	if !found && w.unmap.Key != nil { // the default mapping has no item
		w.bytes += int64(w.batch.Put(&w.unmap))
	}
}

// finish makes the snapshot durable, waits until every effect that the scan may have seen is durable in the log, and
// publishes the snapshot.
func (w *walk) finish() error {
	k := w.k
	if w.unread > 0 {
		k.note(fmt.Sprintf("%d values could not be read from flash and are missing from the snapshot", w.unread), w.firstUnread)
	}
	w.addStates()
	if err := w.write(); err != nil {
		return err
	}
	seqs := k.store.Sequences()
	end := k.stream.Open()
	if err := w.w.Finish(end, seqs); err != nil {
		return err
	}
	if k.logs() {
		if err := k.onWriter(k.writeTight); err != nil {
			return err
		}
	}
	err := w.w.Publish()
	if errors.Is(err, snapshot.ErrNotRemoved) {
		k.note("an older snapshot could not be removed", err)
		return nil
	}
	return err
}
