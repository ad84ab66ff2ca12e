package appliance

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/memcache"
)

// For a warm restart (-e), the store's memory is a file. SIGUSR1, `shutdown graceful` and an upgrade save the remaining
// metadata beside it, and the next process with the same file resumes from there. Other kinds of shutdown save nothing,
// as in memcached.

// ErrSave means that the metadata could not be saved, so the next process will start empty.
var ErrSave = errors.New("[restart] failed to save metadata")

// saveProgressEvery is how often a save logs its progress. Several gigabytes take about a second.
const saveProgressEvery = time.Second

// openStore creates the store, or restores it from the memory file.
func (n *Node) openStore(startedMS int64) error {
	c, from := &n.config, time.Now()
	options := slab.Config{
		LimitBytes:    memcache.CarriedLimit(config.CarriedChanges().Memcache, c.Memcache.Settings.MaxBytes),
		CapacityBytes: storeCapacity(),
		Loops:         c.Loops,
		Evict:         c.Memcache.Settings.Evictions,
		NoCache:       c.AsRedis,
		StartMS:       startedMS,
		Groups:        memcache.Groups(c.Memcache),
		Refused:       n.memoryRefused,
		Mapped:        n.placement.PlaceMemory,
		MustFit:       c.KeepItems,
		Handover:      inherited(c),

		FileSettings: memcache.RestartSettings(c.Memcache),
	}
	if c.MemoryFile != "" {
		options.File, options.Tier = c.MemoryFile, c.Flash.On()
	}
	var err error
	if n.store, err = slab.New(options); err != nil {
		if c.MemoryFile != "" {
			err = fmt.Errorf("[restart] %w", err)
		}
		return err
	}
	if c.LockMemory {
		if err := n.store.LockMemory(); err != nil {
			n.log.Warn("warning: -k invalid, item memory is not locked: RLIMIT_MEMLOCK must cover the whole memory limit", "error", err)
		}
	}
	if c.MemoryFile != "" || options.Handover != nil {
		n.logRestart(time.Since(from))
	}
	n.effects = effects.New(n.store, effects.Config{Loops: c.Loops, Memory: persist.Memory})
	n.objects = object.NewShared()
	n.store.UseObjects(object.NewKeeper(n.store, n.objects, c.Loops))
	return nil
}

// logRestart logs what was restored from the memory file.
func (n *Node) logRestart(took time.Duration) {
	switch r := n.store.Restart(); {
	case r.Restored:
		n.log.Info("[restart] restored the cache from the memory file", "file", n.config.MemoryFile, "items", r.Items,
			"down", r.Down.String(), "took", took.Round(time.Millisecond).String())
	case r.Field != "":
		n.log.Warn("[restart] restart incompatible due to setting for ["+r.Field+"], starting with a clean cache",
			"file", n.config.MemoryFile, "saved", r.Saved, "wanted", r.Wanted)
	default:
		n.log.Warn("[restart] "+r.Reason+", starting with a clean cache", "file", n.config.MemoryFile)
	}
}

// saveAtEnd makes the shutdown save the state for a warm restart, if there is a memory file or a handover.
func (n *Node) saveAtEnd() { n.saves = n.config.MemoryFile != "" || n.next != nil }

// putBackAtEnd is like saveAtEnd for a node that never served. It saves the state that the node took over, so that the
// next process can use it.
func (n *Node) putBackAtEnd() {
	if n.store != nil && n.store.Restart().Restored {
		n.next = inherited(&n.config)
		n.saveAtEnd()
	}
}

// closeStore closes the store and frees its memory. The event loops must have stopped.
func (n *Node) closeStore() error {
	n.removed.stop()
	err := errors.Join(n.redis.saveDump(), n.endTierLoops(), n.closeKeyspace(), n.closeTier()) // a snapshot may read the tier
	err = errors.Join(err, n.redis.restoreFiles())
	if n.store == nil {
		return err
	}
	if n.saves {
		err = errors.Join(err, n.save())
	}
	err = errors.Join(err, n.store.Close())
	n.store = nil
	return err
}

// setField adds a field to a state, replacing any field of the same name.
func setField(state []slab.Field, f slab.Field) []slab.Field {
	for i := range state {
		if state[i].Name == f.Name {
			state[i] = f
			return state
		}
	}
	return append(state, f)
}

// fieldOf returns the value of a state's field, or "".
func fieldOf(state []slab.Field, name string) string {
	for _, f := range state {
		if f.Name == name {
			return f.Value
		}
	}
	return ""
}

func (n *Node) save() error {
	var state []slab.Field
	if n.memcache != nil {
		state = n.memcache.State()
	} else {
		state = n.store.Restart().State
	}
	state = n.redis.appendPartialField(n.redis.appendFunctionFields(slices.Clone(state)))
	state = n.redis.appendUnsavedField(state)
	for _, f := range n.savedMark() {
		state = setField(state, f)
	}
	if n.keyspace != nil {
		state = setField(state, slab.Field{Name: memberState, Value: string(n.keyspace.State(memberState))})
	}
	if n.tierMark != "" {
		state = setField(state, slab.Field{Name: tierField, Value: n.tierMark})
		state = setField(state, slab.Field{Name: tierFilesField, Value: strconv.Itoa(len(n.config.Flash.Files))})
	}
	from := time.Now()
	said := from
	progress := func(done, of int64) {
		if time.Since(said) >= saveProgressEvery {
			said = time.Now()
			n.log.Info("[restart] saving", "file", n.config.MemoryFile, "bytes", done, "of", of)
		}
	}
	var err error
	if n.next != nil {
		err = n.store.HandOver(n.next, from.UnixMilli(), state, progress)
	} else {
		err = n.store.Save(from.UnixMilli(), state, progress)
	}
	if err != nil {
		n.log.Error(ErrSave.Error()+": the next start begins with a clean cache", "file", n.config.MemoryFile, "error", err)
		return fmt.Errorf("%w: %w", ErrSave, err)
	}
	n.log.Info("[restart] saved", "file", n.config.MemoryFile, "took", time.Since(from).Round(time.Millisecond).String())
	return n.undoAdoption()
}
