package persist

import (
	"errors"
	"time"

	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	// writeEvery is how long a group stays open if no reply waits for it and no loop has buffered eagerBytes. Groups of
	// 20 ms make 50 writes a second.
	writeEvery = 20 * time.Millisecond
	eagerBytes = 512 << 10

	// After a group that took gatherFrom or longer, the writer pauses for 1/gatherShare of that time, up to gatherMax.
	// That lets the released clients send their next requests, without wasting time on a disk that takes 100 ms. Below
	// gatherFrom the pause would be shorter than the timer's resolution.
	gatherFrom  = time.Millisecond
	gatherShare = 8
	gatherMax   = 2 * time.Millisecond

	// bellWait is how long the writer waits on the bell for the next group before it falls back to Go's scheduler. A
	// fast disk writes several groups in that time.
	bellWait = 2 * time.Millisecond

	// syncEvery implements fsync=everysec, and leaves time for a write and a sync.
	syncEvery = 900 * time.Millisecond
)

// wakeWriter asks the writer to close the open group soon.
func (k *Keyspace) wakeWriter() {
	if k.asked.Swap(true) {
		return
	}
	if k.waits() {
		k.askedNS.Store(time.Now().UnixNano())
	}
	if k.bell.Ring() {
		return
	}
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// run is the writer goroutine.
func (k *Keyspace) run() {
	defer close(k.done)
	tick := time.NewTicker(writeEvery)
	defer tick.Stop()
	rung := make(chan struct{}) // replaces `wake` when the bell has been rung
	close(rung)
	grouped := false // a group was just written, so the next may follow soon
	for {
		err, wake := error(nil), k.wake
		if grouped = grouped && k.bell.Wait(&k.asked, bellWait); grouped {
			wake = rung
		}
		select {
		case <-wake:
			k.gather()
			err = k.step(true)
			grouped = true
		case <-tick.C:
			err = k.step(grouped)
		case request := <-k.requests:
			request()
			err = k.Err()
		case <-k.stop:
			if err := k.finish(); err != nil {
				k.fail(err)
			}
			return
		}
		k.publish()
		if err != nil {
			k.fail(err)
			k.log.Close() // releases its goroutine and file; the error has been reported
			return
		}
	}
}

// gather pauses after a slow group, so that the clients released by that group can join the next one. Otherwise the
// clients would split into two alternating halves, and each would wait for two groups. A client that arrives while the
// log is idle is not delayed.
func (k *Keyspace) gather() {
	if k.took < gatherFrom {
		return
	}
	if rest := min(k.took/gatherShare, gatherMax) - time.Since(k.releasedAt); rest > 0 {
		time.Sleep(rest)
	}
}

// step closes a group, writes it, and syncs it if a sync is due. If `asked` is true, it does so even for an empty
// group.
func (k *Keyspace) step(asked bool) error {
	k.asked.Store(false) // cleared before the group is closed, so that a later request wakes the writer again
	k.logMetrics.begin(k.askedNS.Swap(0))
	if k.full.waits() {
		return nil
	}
	if !asked && k.stream.Idle() && !k.hasJournalEntries() {
		if k.unsynced {
			return k.syncDue()
		}
		if !k.noted {
			k.noted = true
			return k.log.Note()
		}
		return nil
	}
	if err := k.write(); !errors.Is(err, ErrFull) {
		return err
	}
	return nil
}

// write closes and writes the open group, or retries the group that is waiting for space. It returns ErrFull if the
// group must wait.
func (k *Keyspace) write() error {
	if !k.full.held.Load() {
		k.closeOpen()
	}
	begun := time.Now()
	err := k.append()
	if isFull(err) {
		return k.hold(err)
	}
	if err == nil && k.waits() {
		k.stream.Stamps(k.markDurable)
	}
	if err == nil && len(k.chunks) > 0 {
		k.logged.Store(uint64(k.writing))
	}
	k.chunks = nil
	k.logWritten.Add(k.stream.Done())
	if err != nil {
		return err
	}
	k.endFullWait()
	k.release(k.writing)
	if k.waits() {
		k.releasedAt = time.Now()
		k.took = k.releasedAt.Sub(begun)
	}
	return k.syncDue()
}

// writeAll writes the group that is waiting for space, if any, and then the open group.
func (k *Keyspace) writeAll() error {
	if k.full.held.Load() {
		if err := k.write(); err != nil {
			return err
		}
	}
	return k.write()
}

// closeOpen closes the open group and takes its chunks.
func (k *Keyspace) closeOpen() {
	k.writing, k.chunks = k.stream.Cut()
	k.addJournalEntries()
	k.given = false
	k.log.SetTime(time.Now().UnixNano())
	if len(k.chunks) > 0 {
		k.logMetrics.submitted()
	}
}

// append passes the current group to the log and flushes it. It may be called again after ErrFull.
func (k *Keyspace) append() error {
	if !k.given {
		if err := k.log.Write(k.writing, k.chunks); err != nil {
			return err
		}
		k.given = true
	}
	if len(k.chunks) > 0 && !k.unsynced {
		k.unsynced, k.noted, k.unsyncedAt = true, false, time.Now()
	}
	if k.config.Fsync == FsyncAlways {
		return k.sync()
	}
	return k.log.Flush() // so that nothing is lost if only the process crashes
}

// markDurable records that a change is durable, along with all earlier changes in its slot.
func (k *Keyspace) markDurable(stamp uint64) {
	s := &k.slots[stamp&slotMask]
	if seq := stamp >> slotBits; seq > s.Load() {
		s.Store(seq)
	}
}

// release lets the loops send the replies that wait for the given group.
func (k *Keyspace) release(group record.Group) {
	k.released.Store(uint64(group))
	k.logMetrics.released()
	if k.config.Passed != nil {
		k.config.Passed()
	}
}

// syncDue syncs the log if fsync=everysec requires it now.
func (k *Keyspace) syncDue() error {
	if !k.unsynced || k.config.Fsync != FsyncEverySecond || time.Since(k.unsyncedAt) < syncEvery {
		return nil
	}
	return k.sync()
}

func (k *Keyspace) sync() error {
	if !k.unsynced {
		return nil
	}
	begun := time.Now()
	if err := k.log.Sync(); err != nil {
		return err
	}
	k.unsynced = false
	k.durable.Store(uint64(k.log.Durable()))
	k.logMetrics.synced(time.Since(begun))
	return nil
}

// finish writes the remaining changes and closes the log. The loops must have stopped.
func (k *Keyspace) finish() error {
	k.repeatJournal()
	err := k.writeTight()
	if errors.Is(err, ErrFull) { // deleting older snapshots frees space and loses nothing
		if err = snapshot.RemoveOlder(k.disk, "."); err == nil {
			err = k.writeTight()
		}
	}
	return errors.Join(err, k.log.Close())
}

// fail marks the log as failed, so that no more replies are released. It keeps the first error.
func (k *Keyspace) fail(err error) {
	k.failOnce.Do(func() {
		k.failure = err
		close(k.failed)
	})
}

// Failed returns a channel that is closed when the log can no longer be written. Waiting replies will never be
// released, so the caller must shut the server down. Err returns the cause.
func (k *Keyspace) Failed() <-chan struct{} { return k.failed }

// Err returns the error that closed the Failed channel, or nil.
func (k *Keyspace) Err() error {
	select {
	case <-k.failed:
		return k.failure
	default:
		return nil
	}
}

// onWriter runs f on the writer goroutine and waits for it. If the log fails during f, the keyspace fails as it would
// for any other write.
func (k *Keyspace) onWriter(f func() error) error {
	result := make(chan error, 1)
	request := func() {
		err := f()
		if errors.Is(err, effectlog.ErrFailed) {
			k.fail(err)
		}
		result <- err
	}
	select {
	case k.requests <- request:
		return <-result
	case <-k.done:
		return errors.Join(ErrClosed, k.Err())
	}
}

// Sync returns when all changes made so far are durable, regardless of Config.Fsync. The keyspace must have a log.
func (k *Keyspace) Sync() error {
	return k.onWriter(func() error {
		if err := k.writeAll(); err != nil {
			return err
		}
		return k.sync()
	})
}
