package persist

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// Recovery describes what Open found.
type Recovery struct {
	Snapshot        string // file name, or "" if there was no snapshot
	SnapshotRecords int64
	LogRecords      int64
	LogBytes        int64
	Group           record.Group // the last group in the log
	Torn            error        // where an interrupted write ended the log, or nil
	Evicted         int64        // items that no longer fit in the memory limit or the tier
	Took            time.Duration
}

// Recovery returns what Open found.
func (k *Keyspace) Recovery() Recovery { return k.recovery }

// recover loads the newest snapshot and replays the log that follows it.
func (k *Keyspace) recover() (*effectlog.Tail, error) {
	begun := time.Now()
	r := &k.recovery
	p := newPlayers(k)
	defer p.End()
	defer k.makeSlack()()
	k.store.SetRecovering(true)
	defer k.store.SetRecovering(false)
	var misfits keySet
	if k.config.Salvage != nil {
		p.Salvage(misfits.add)
	}
	after, end, err := k.recoverSnapshot(p)
	if err != nil {
		return nil, err
	}
	f := itemEstimator{store: k.store, had: k.store.Stats().Items}
	options := effectlog.ReadOptions{After: after, Progress: func(done, total int64) {
		f.progress(done, total)
		if k.config.Progress != nil {
			k.config.Progress(done, total)
		}
	}}
	if k.config.Salvage != nil {
		options.Salvage = func(d *effectlog.DamageError) { k.salvage(d) }
	}
	tail, err := effectlog.Read(k.disk, ".", options, func(b *effectlog.Batch) error {
		r.LogRecords += int64(b.Count)
		r.LogBytes += int64(len(b.Records))
		return p.gather(b.Group, b.Records)
	})
	err = cmp.Or(err, p.play())
	if err != nil {
		return nil, err
	}
	k.endSalvage(&misfits)
	k.store.Fit()
	r.Group = tail.Group
	if tail.Torn != nil {
		r.Torn = tail.Torn
	}
	if k.states = p.States; !k.logs() { // the journal would become outdated
		delete(k.states, record.Journal)
	}
	k.logWritten.Store(r.LogBytes)
	stats := k.store.Stats()
	if r.Evicted = stats.Evictions + stats.LateTouches; k.config.TierEvictions != nil {
		r.Evicted += k.config.TierEvictions()
	}
	r.Took = time.Since(begun)
	k.continueAfter(max(tail.Group, end))
	return tail, nil
}

// itemEstimator tells the store how many items it is likely to hold after replay. It extrapolates from the growth per
// byte in the most recent half of the replayed log. Overwritten keys do not count, and if deletions outnumber
// insertions it expects no further growth.
type itemEstimator struct {
	store *slab.Store
	at    int64 // log offset at which the field `had` was counted
	had   int64 // number of items
	last  int64 // log offset of the last estimate
}

// estimateSteps is how many times the estimate is updated during a replay.
const estimateSteps = 32

func (f *itemEstimator) progress(done, total int64) {
	if done <= f.at || f.last > 0 && done-f.last < total/estimateSteps {
		return
	}
	have := f.store.Stats().Items
	f.store.Expect(have + int64(float64(max(have-f.had, 0))/float64(done-f.at)*float64(total-done)))
	if f.last = done; done >= 2*f.at {
		f.at, f.had = done, have
	}
}

// continueAfter makes the group numbers continue after `last`.
func (k *Keyspace) continueAfter(last record.Group) {
	k.last = last
	k.stream.GoOn(last + 1)
	k.released.Store(uint64(last))
}

// makeSlack raises the memory limit during replay. Within a batch, effects are replayed out of order, so the eviction
// that made room for an item may be replayed after the item is stored. The logged evictions remove the excess in the end.
func (k *Keyspace) makeSlack() (end func()) {
	limit := k.store.Stats().LimitBytes
	if k.store.SetLimit(limit+limit/slackShare+slackBytes) != nil {
		return func() {} // the limit is already the machine's memory or the size of the backing file
	}
	return func() {
		if err := k.store.SetLimit(limit); err != nil {
			panic("BUG: keyspace: cannot restore the previous memory limit: " + err.Error())
		}
	}
}

const (
	slackShare = 16
	// slackBytes covers the memory that eight replay workers reserve before they store their items: 1 MiB each, plus a
	// value of 1 MiB each. Larger values cause evictions or do not fit.
	slackBytes = 16 << 20
)

// markText is the format of Mark: the folder's base, which changes at every start, the last group, and whether the
// store holds changes that the folder lacks.
const markText = "%d/%d/%t"

// Mark returns a string to save with the store after Close. The string states that the store holds everything in the
// folder and, if Close failed, also the changes that could not be written.
func (k *Keyspace) Mark() string {
	return fmt.Sprintf(markText, k.base, k.stream.Open()-1, k.unsaved)
}

// Keyspace.resume is used instead of Keyspace.recover for a saved store, which is already complete. If resume salvages
// damage, or the store holds changes that the folder lacks, Open takes a snapshot afterwards.
func (k *Keyspace) resume(base uint64) (*effectlog.Tail, error) {
	var heldBase, group uint64
	var end record.Group // last group of the newest snapshot; a failed start may have taken that snapshot
	name, header, found, err := snapshot.Newest(k.disk, ".")
	if k.config.Held == HeldAlone && base == 0 && err == nil && !found { // the log is checked below
		k.unsaved = true
	} else if _, err := fmt.Sscanf(k.config.Held, markText, &heldBase, &group, &k.unsaved); err != nil || heldBase != base {
		return nil, ErrHeld
	}
	if err == nil && found {
		var ends *snapshot.Trailer
		if ends, _, err = snapshot.ReadEnds(k.disk, name); err == nil {
			end = ends.End
		}
	}
	if IsDamage(err) && !IsVersion(err) && k.config.Salvage != nil {
		k.salvage(err)
		err = nil // the store holds everything that was in the snapshot
	}
	if err != nil {
		return nil, err
	}
	options := effectlog.ReadOptions{After: header.Begin, Progress: k.config.Progress}
	if k.config.Salvage != nil {
		options.Salvage = func(d *effectlog.DamageError) { k.salvage(d) }
	}
	tail, err := effectlog.Read(k.disk, ".", options, func(b *effectlog.Batch) error {
		k.logWritten.Add(int64(len(b.Records)))
		if uint64(b.Group) > group {
			return ErrHeld
		}
		k.resumeJournal(b.Records)
		k.resumeLackingState(b.Records)
		return nil
	})
	if err != nil {
		return nil, err
	}
	if _, isLogged := k.states[k.config.HeldLacks]; k.config.HeldLacks != "" && !isLogged && found {
		_, err := snapshot.Read(k.disk, name, snapshot.ReadOptions{Progress: k.config.Progress}, func(b *snapshot.Batch) error {
			k.resumeLackingState(b.Records)
			return nil
		})
		if err != nil { // the saved store does not need the snapshot
			k.note("cannot read the newest snapshot", err)
		}
	}
	k.recovery.Group = record.Group(group)
	k.continueAfter(max(record.Group(group), tail.Group, end))
	return tail, nil
}

// recoverSnapshot loads the newest snapshot. It returns the group after which the log must be replayed, and the last
// group whose effects the snapshot may contain.
func (k *Keyspace) recoverSnapshot(p *players) (after, end record.Group, err error) {
	name, header, found, err := snapshot.Newest(k.disk, ".")
	if IsDamage(err) && k.config.Salvage != nil {
		err = nil // Read reports the damage
	}
	if err != nil || !found {
		return 0, 0, err
	}
	options := snapshot.ReadOptions{Progress: k.config.Progress}
	if k.config.Salvage != nil {
		options.Salvage = func(d *snapshot.DamageError) { k.salvage(d) }
	}
	if ends, _, err := snapshot.ReadEnds(k.disk, name); err == nil { // otherwise Read reports the error
		k.store.Expect(int64(min(ends.Records, math.MaxInt64)))
	}
	trailer, err := snapshot.Read(k.disk, name, options, func(b *snapshot.Batch) error {
		k.recovery.SnapshotRecords += int64(b.Count)
		return memoryError(p.Play(b.Records, false))
	})
	if err != nil {
		return 0, 0, err
	}
	k.recovery.Snapshot = name
	k.store.RestoreSequences(trailer.Seqs, 0)
	begin := max(header.Begin, trailer.Header.Begin)
	return begin, max(begin, trailer.End), nil // a salvaged snapshot may have no trailer
}

// gatherBytes is how many bytes of small groups are replayed together. A single group is limited by what the loops can
// buffer.
const gatherBytes = 1 << 20

// The type `players` replays groups.
type players struct {
	*effects.Players
	gathered []byte       // whole groups, except that the last may be incomplete
	group    record.Group // the last gathered group
}

func newPlayers(k *Keyspace) *players {
	handles := make([]*slab.Handle, k.config.Loops)
	for i := range handles {
		handles[i] = k.store.Handle(i)
	}
	return &players{Players: effects.NewPlayers(k.store, k.config.NowMS(), handles...)}
}

// gather buffers the records of a group, and replays the buffer when it is large enough. It replays only whole groups.
// A group may arrive in several parts from different loops, and if one loop's delete were replayed before another
// loop's earlier set, the key would reappear.
func (p *players) gather(group record.Group, records []byte) error {
	if group != p.group && len(p.gathered) >= gatherBytes {
		if err := p.play(); err != nil {
			return err
		}
	}
	p.group = group
	p.gathered = append(p.gathered, records...)
	return nil
}

// play replays the gathered records.
func (p *players) play() error {
	records := p.gathered
	p.gathered = p.gathered[:0]
	return memoryError(p.Play(records, true))
}

// memoryError wraps err in ErrMemory if err means that an item does not fit.
func memoryError(err error) error {
	if errors.Is(err, slab.ErrNoMemory) || errors.Is(err, slab.ErrTooLarge) {
		return fmt.Errorf("%w: %w", ErrMemory, err)
	}
	return err
}
