package persist

import (
	"errors"
	"time"

	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	// writeEvery is how long a group is open where nobody waits for it, unless its
	// loop has eagerBytes. Groups of 20 ms are 50 writes a second.
	writeEvery = 20 * time.Millisecond
	eagerBytes = 512 << 10

	// A group that took gatherFrom or more is followed by a rest of a gatherShare of that,
	// at most gatherMax: longer than a client needs to send again what its reply let it
	// send, and of 100 ms of a slow disk no more than is needed. Below that the rest is
	// shorter than the timer is exact.
	gatherFrom  = time.Millisecond
	gatherShare = 8
	gatherMax   = 2 * time.Millisecond

	// bellWait is how long the writer waits by itself for the next group, before it leaves
	// that to Go's scheduler: some groups of a fast disk.
	bellWait = 2 * time.Millisecond

	// syncEvery is fsync=everysec, with room for a write and a sync.
	syncEvery = 900 * time.Millisecond
)

// wakeWriter has the writer close the group that is open, soon.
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

// run is the writer's goroutine.
func (k *Keyspace) run() {
	defer close(k.done)
	tick := time.NewTicker(writeEvery)
	defer tick.Stop()
	rung := make(chan struct{}) // in place of wake, when the bell was rung
	close(rung)
	grouped := false // a group was written: the next one may be close behind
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
			k.log.Close() // for its goroutine and file; what went wrong is told
			return
		}
	}
}

// gather waits behind a group that a slow disk took long for, so that the clients whose
// replies went with it are in the next one. Else they would wait for each other's half
// in turns, two groups each. Who comes when nobody waited before is not held up.
func (k *Keyspace) gather() {
	if k.took < gatherFrom {
		return
	}
	if rest := min(k.took/gatherShare, gatherMax) - time.Since(k.letGoAt); rest > 0 {
		time.Sleep(rest)
	}
}

// step closes a group, writes it, and syncs it if it is time. Asked, it does so
// even if there is nothing in it.
func (k *Keyspace) step(asked bool) error {
	k.asked.Store(false) // before the group is closed: who asks later is in the next one
	k.figures.begin(k.askedNS.Swap(0))
	if k.full.waits() {
		return nil
	}
	if !asked && k.stream.Idle() {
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

// write closes the group that is open and writes it, or writes the one that waits for
// room. ErrFull: it waits.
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
	k.chunks = nil
	k.logWritten.Add(k.stream.Done())
	if err != nil {
		return err
	}
	k.letGo()
	k.release(k.writing)
	if k.waits() {
		k.letGoAt = time.Now()
		k.took = k.letGoAt.Sub(begun)
	}
	return k.syncDue()
}

// writeAll writes up to the group that is open now, also behind one that waits for room.
func (k *Keyspace) writeAll() error {
	if k.full.held.Load() {
		if err := k.write(); err != nil {
			return err
		}
	}
	return k.write()
}

// closeOpen closes the group that is open, and takes what it has.
func (k *Keyspace) closeOpen() {
	k.writing, k.chunks = k.stream.Cut()
	k.given = false
	k.log.SetTime(time.Now().UnixNano())
	if len(k.chunks) > 0 {
		k.figures.gave()
	}
}

// append gives the group that is being written to the log, and sees to it that nothing
// of it stays in memory. It may be called again after ErrFull.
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
	return k.log.Flush() // so that nothing is lost when only the process dies
}

// markDurable notes that a change is durable, and so is what its slot had before.
func (k *Keyspace) markDurable(stamp uint64) {
	s := &k.slots[stamp&slotMask]
	if seq := stamp >> slotBits; seq > s.Load() {
		s.Store(seq)
	}
}

// release lets go whoever waits for group.
func (k *Keyspace) release(group record.Group) {
	k.released.Store(uint64(group))
	k.figures.released()
	if k.config.Passed != nil {
		k.config.Passed()
	}
}

// syncDue is fsync=everysec's.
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
	k.figures.synced(time.Since(begun))
	return nil
}

// finish writes what there is, and closes the log. The loops have stopped.
func (k *Keyspace) finish() error {
	err := k.writeTight()
	if errors.Is(err, ErrFull) { // nothing is lost without the snapshot before the newest
		if err = snapshot.RemoveOlder(k.disk, "."); err == nil {
			err = k.writeTight()
		}
	}
	return errors.Join(err, k.log.Close())
}

// fail ends the log: nothing is released any more. The first error is kept.
func (k *Keyspace) fail(err error) {
	k.failOnce.Do(func() {
		k.failure = err
		close(k.failed)
	})
}

// Failed is closed when the log cannot be written any more: no reply that waits will
// go, and whoever runs the server must end it. Err says why.
func (k *Keyspace) Failed() <-chan struct{} { return k.failed }

// Err is why Failed was closed.
func (k *Keyspace) Err() error {
	select {
	case <-k.failed:
		return k.failure
	default:
		return nil
	}
}

// onWriter has the writer's goroutine run f, and waits for it. A log that fails
// meanwhile fails as if the writer had found it by itself.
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

// Sync returns when all changes until now are on the disk, whatever Config.Fsync says. The keyspace must have a log.
func (k *Keyspace) Sync() error {
	return k.onWriter(func() error {
		if err := k.writeAll(); err != nil {
			return err
		}
		return k.sync()
	})
}
