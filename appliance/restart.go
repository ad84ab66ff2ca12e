package appliance

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/memcache"
)

// A warm restart (-e): the store's memory is a file. SIGUSR1, `shutdown graceful`
// and an upgrade save what else there is beside it; the next process with the same
// file goes on with that. The other ways to end save nothing, as in memcached.

// ErrSave: the process ends, and the next one will begin empty.
var ErrSave = errors.New("[restart] failed to save metadata")

// saveProgressEvery is how often a save says how far it is: it takes a second for
// some gigabytes.
const saveProgressEvery = time.Second

// openStore makes the store, or takes over the one that the memory file holds.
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
			n.log.Warn("warning: -k invalid, the memory of items is not locked: RLIMIT_MEMLOCK must allow the whole limit", "error", err)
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

// logRestart says what the memory file held.
func (n *Node) logRestart(took time.Duration) {
	switch r := n.store.Restart(); {
	case r.Restored:
		n.log.Info("[restart] the cache goes on as it was saved", "file", n.config.MemoryFile, "items", r.Items,
			"down", r.Down.String(), "took", took.Round(time.Millisecond).String())
	case r.Field != "":
		n.log.Warn("[restart] restart incompatible due to setting for ["+r.Field+"], starting with a clean cache",
			"file", n.config.MemoryFile, "saved", r.Saved, "wanted", r.Wanted)
	default:
		n.log.Warn("[restart] "+r.Reason+", starting with a clean cache", "file", n.config.MemoryFile)
	}
}

// saveAtEnd has the node's end save what a warm restart needs, if there is a
// memory file.
func (n *Node) saveAtEnd() { n.saves = n.config.MemoryFile != "" || n.next != nil }

// putBackAtEnd is saveAtEnd of a node that never served: what it took over is
// for the next one.
func (n *Node) putBackAtEnd() {
	if n.store != nil && n.store.Restart().Restored {
		n.next = inherited(&n.config)
		n.saveAtEnd()
	}
}

// closeStore gives the memory back: then there is no store. No loop runs any more.
func (n *Node) closeStore() error {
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

// setField puts a field into a state, in the place of one of its name.
func setField(state []slab.Field, f slab.Field) []slab.Field {
	for i := range state {
		if state[i].Name == f.Name {
			state[i] = f
			return state
		}
	}
	return append(state, f)
}

// fieldOf is the value of a state's field, or "".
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
	state = n.redis.appendFunctionFields(slices.Clone(state))
	for _, f := range n.savedMark() {
		state = setField(state, f)
	}
	if n.tierMark != "" {
		state = setField(state, slab.Field{Name: tierField, Value: n.tierMark})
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
	return nil
}
