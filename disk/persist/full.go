package persist

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab"
)

// When the disk has no space for the next log segment, the closed group waits, and Loop.Full makes all write requests
// wait too. Nothing acknowledged under FsyncAlways is lost. Reads continue, and writes resume as soon as there is
// space.
//
// A snapshot frees space, provided that it fits. The new snapshot begins at the last group in the log. To make room,
// the second newest snapshot is deleted. While the snapshot is being written, the log takes none of the free space.
// When the snapshot is complete, the log takes the smallest segment that holds the waiting group. The earlier segments
// can then be deleted.

const (
	// retryEvery is how often the writer retries while the disk is full.
	retryEvery = time.Second
	// fullWarningEvery is how often the warning about a full disk is repeated.
	fullWarningEvery = time.Minute

	// spaceEvery is how often the free disk space is checked.
	spaceEvery = 5 * time.Second
	// The disk should have 1/spaceShare of its size free. It should also have room for spaceSegments segments and two
	// snapshots, since a new snapshot is written before the old one is deleted.
	spaceShare    = 10
	spaceSegments = 4
	// recordRoom is the maximum size of an item's snapshot record, excluding key and value.
	recordRoom = 64
)

// fullDisk is the state of the writer while it waits for disk space. The writer goroutine owns the fields, but any
// goroutine may read `held` and `times`. The goroutine that takes a snapshot sets `reserved`.
type fullDisk struct {
	held     atomic.Bool // a group is waiting for space
	reserved atomic.Bool // the remaining space is reserved for a snapshot
	times    atomic.Int64
	since    time.Time
	triedAt  time.Time
	warnedAt time.Time
}

// hold makes the current group wait for disk space, and returns ErrFull.
func (k *Keyspace) hold(cause error) error {
	f, now := &k.full, time.Now()
	f.triedAt = now
	switch {
	case !f.held.Load():
		f.held.Store(true)
		f.times.Add(1)
		f.since, f.warnedAt = now, now
		k.note("the disk is full: writes wait until there is free space, and reads continue", cause)
	case now.Sub(f.warnedAt) >= fullWarningEvery:
		f.warnedAt = now
		k.note(fmt.Sprintf("the disk has been full for %s", now.Sub(f.since).Round(time.Second)), cause)
	}
	return fmt.Errorf("%w: %w", ErrFull, cause)
}

// endFullWait ends the wait for disk space, if there was one.
func (k *Keyspace) endFullWait() {
	if k.full.held.Load() {
		k.full.held.Store(false)
		k.wakeWriter() // loops are waiting for the next group, which may be empty
		k.note(fmt.Sprintf("the disk has free space again after %s", time.Since(k.full.since).Round(time.Second)), nil)
	}
}

// waits reports whether a group is waiting for space and it is too early to retry.
func (f *fullDisk) waits() bool {
	return f.held.Load() && (f.reserved.Load() || time.Since(f.triedAt) < retryEvery)
}

// isFull reports whether a write failed for lack of space. Such a write changes nothing.
func isFull(err error) bool { return errors.Is(err, effectlog.ErrFull) }

// fullError wraps err in ErrFull if err means that the disk or the quota is full.
func fullError(err error) error {
	if !errors.Is(err, ErrFull) && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return err
}

// reserve deletes all snapshots but the newest, and reserves the free space for a new snapshot and the waiting group.
func (k *Keyspace) reserve() error {
	k.full.reserved.Store(true)
	if err := snapshot.RemoveOlder(k.disk, "."); err != nil {
		return err
	}
	return k.onWriter(func() error {
		waits := k.chunks
		if k.given { // the group is already in the log's buffer
			waits = nil
		}
		return fullError(k.log.Spare(waits))
	})
}

// writeTight makes all changes durable, including a group that waits for space, even if little space is left. It runs
// on the writer goroutine.
func (k *Keyspace) writeTight() error {
	k.log.Squeeze(true)
	defer k.log.Squeeze(false)
	if err := k.writeAll(); err != nil {
		return err
	}
	return k.sync()
}

// snapshotHelps reports whether a snapshot is likely to free space on a full disk: it must fit, and be smaller than the
// log that it replaces. snapshotHelps allows one attempt per fullWarningEvery.
func (k *Keyspace) snapshotHelps() bool {
	if !k.full.held.Load() || k.config.SnapshotBytes < 0 || k.config.FetchTier != nil {
		return false // with a tier, the size of the snapshot cannot be estimated
	}
	k.snapshots.mu.Lock()
	tried, bytes := k.snapshots.takenAt, k.snapshots.bytes
	k.snapshots.mu.Unlock()
	if time.Since(tried) < fullWarningEvery {
		return false
	}
	free, _, err := k.disk.Space()
	if err != nil {
		return false
	}
	store := k.store.Stats()
	bytes = max(bytes, store.Bytes+store.Items*recordRoom+8*slab.Slots)
	return k.logMetrics.segmentBytes.Load() > bytes && free+k.olderBytes() > bytes
}

// olderBytes returns the total size of all snapshots except the newest.
func (k *Keyspace) olderBytes() (sum int64) {
	infos, err := k.disk.List(".")
	newest := int64(0)
	for _, info := range infos { // sorted by name
		if err == nil && strings.HasSuffix(info.Name(), ".snapshot") {
			sum += newest
			newest = info.Size()
		}
	}
	return sum
}

// diskSpace holds the result of the last check of the free space. The watch goroutine owns the fields that are not
// atomic.
type diskSpace struct {
	free, total atomic.Int64
	low         atomic.Bool
	checkedAt   time.Time
	failed      bool // the last check failed
}

// watchSpace checks the free space every spaceEvery. It notifies the operator when space becomes low and when it
// recovers.
func (k *Keyspace) watchSpace() {
	s := &k.space
	if !s.checkedAt.IsZero() && time.Since(s.checkedAt) < spaceEvery {
		return
	}
	s.checkedAt = time.Now()
	free, total, err := k.disk.Space()
	if err != nil {
		if !s.failed {
			k.note("cannot determine the free disk space", err)
		}
		s.failed = true
		return
	}
	s.failed = false
	s.free.Store(free)
	s.total.Store(total)
	if total == 0 {
		return // the file system reports no size, as with ramfs
	}
	want := k.spaceWanted(total)
	switch low := s.low.Load(); {
	case !low && free < want:
		s.low.Store(true)
		k.note(fmt.Sprintf("%d MB of %d MB are free, less than the recommended %d MB", free>>20, total>>20, want>>20), ErrSpace)
	case low && free >= want+want/spaceShare: // the margin prevents flapping
		s.low.Store(false)
		k.note(fmt.Sprintf("the disk has %d MB free again", free>>20), nil)
	}
}

// spaceWanted returns how many bytes should be free on a disk of the given size.
func (k *Keyspace) spaceWanted(total int64) int64 {
	k.snapshots.mu.Lock()
	want := 2 * k.snapshots.bytes
	k.snapshots.mu.Unlock()
	if k.logs() {
		want += spaceSegments * k.config.SegmentBytes
	}
	return max(want, total/spaceShare)
}
