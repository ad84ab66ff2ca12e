package appliance

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire/memcache"
)

// ErrPersist means that the data folder cannot be used.
var ErrPersist = errors.New("[persist] the data folder cannot be used")

// recoveryProgressEvery is how often recovery logs its progress.
const recoveryProgressEvery = time.Second

// startReserveBytes is room for the files that the node writes to the data folder at startup.
const startReserveBytes = 2 << 20

var persistModes = map[string]persist.Mode{"snapshot": persist.ModeSnapshot, "log": persist.ModeLog}

var persistFsyncs = map[string]persist.Fsync{
	"always": persist.FsyncAlways, "everysec": persist.FsyncEverySecond, "no": persist.FsyncNo,
}

// openKeyspace recovers the keyspace from the data folder, if persistence is on.
func (n *Node) openKeyspace() error {
	p := &n.config.Persist
	if !p.On() {
		return nil
	}
	n.heldMark = n.restoredMark() // before any step that can refuse the start
	disk, err := n.redis.source.openFolder(p.Folder)
	if err == nil {
		err = backup.NoteLostKeys(p.Folder)
	}
	if err != nil {
		return fmt.Errorf("%w: %w%s", ErrPersist, err, persistHint(err))
	}
	c := persist.Config{
		Disk: disk, Mode: persistModes[p.Mode], Fsync: persistFsyncs[p.Fsync], Loops: n.config.Loops, Effects: n.effects,
		SnapshotBytes: p.SnapshotBytes, SnapshotEvery: p.SnapshotEvery,
		Passed:   n.passed,
		Progress: recoveryProgress(n.log, n.config.Loading),
		Note:     n.persistNote,

		PostponeEvictions: true,
	}
	if p.Salvage {
		c.Salvage = func(damage error) { n.log.Error("[persist] damage found: loading the intact parts", "error", damage) }
		c.Salvaged = func(k *persist.Keyspace) { k.SetState(memberState, []byte(member.SalvagedData)) }
	}
	c.Held = n.heldMark
	if c.Held == persist.HeldAlone {
		isUsed, err := hasKeyspaceFiles(p.Folder)
		if err != nil {
			return err
		}
		n.adopts = !isUsed
	}
	isNamed := slices.ContainsFunc(n.store.Restart().State, func(f slab.Field) bool { return f.Name == memberState })
	if !isNamed && n.config.Cluster.Listen != "" && c.Mode == persist.ModeLog { // 1.0.0-rc1 stored the name only in the folder
		c.HeldLacks = memberState
	}
	if n.tier != nil {
		c.FetchTier = n.fetchTier
		c.TierEvictions = func() int64 { return n.tier.Stats().ObjectsEvicted }
	}
	open := func() (err error) {
		n.keyspace, err = persist.Open(c, n.store)
		return err
	}
	if n.config.MySQL.DataDir != "" || n.config.MySQL.Enabled { // MySQL's logs may have filled the disk, and can be purged only after a start
		n.stopReserve, err = dio.WithReserve(disk, startReserveBytes, open)
	} else {
		err = open()
	}
	if errors.Is(err, persist.ErrHeld) {
		n.log.Warn("[persist] the memory file does not match the data folder: recovering the keyspace from the folder", "file", n.config.MemoryFile, "folder", p.Folder)
		c.Held = ""
		if err = n.reopenStore(); err == nil {
			c.Effects = n.effects
			err = open()
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %s: %w%s", ErrPersist, p.Folder, err, persistHint(err))
	}
	if name := fieldOf(n.store.Restart().State, memberState); c.Held != "" && name != "" { // with a matching memory file, Open has not read it from the folder
		n.keyspace.SetState(memberState, []byte(name))
	}
	r := n.keyspace.Recovery()
	n.log.Info("[persist] recovered the keyspace", "folder", p.Folder, "items", n.store.Stats().Items,
		"snapshot", r.Snapshot, "snapshot_records", r.SnapshotRecords, "log_records", r.LogRecords, "log_bytes", r.LogBytes,
		"took", r.Took.Round(time.Millisecond).String())
	if r.Torn != nil {
		n.log.Warn("[persist] the log ended in an interrupted write, which had not been acknowledged", "at", r.Torn)
	}
	return nil
}

// commitEvictions removes the items that recovery has evicted from the data folder too.
func (n *Node) commitEvictions() error {
	if n.keyspace == nil || n.keyspace.Recovery().Evicted == 0 {
		return nil
	}
	space := "the memory limit is"
	if n.tier != nil {
		space = "the memory limit and the flash files are"
	}
	n.log.Warn("[persist] "+space+" too small for the recovered data: items were evicted", "items", n.keyspace.Recovery().Evicted)
	if err := n.keyspace.CommitEvictions(); err != nil {
		return folderError(n.config.Persist.Folder, err)
	}
	return nil
}

// markField is the saved state's field that has the keyspace's mark.
const markField = "keyspace"

// withoutFlash is a mark that never matches a keyspace.
const withoutFlash = "saved with different flash files"

// restoredMark returns the value for keyspace.Config.Held.
func (n *Node) restoredMark() string {
	r := n.store.Restart()
	if !r.Restored {
		return ""
	}
	mark := fieldOf(r.State, markField)
	switch {
	case mark == "" || mark == persist.HeldAlone:
		return persist.HeldAlone
	case n.lostFlashFiles() > 0:
		return withoutFlash // the lost values are still in the data folder
	}
	return mark
}

// savedMark returns the mark for the next process. After a refused start, it returns the mark that this process found
// at startup. A new mark would hide that values were lost.
func (n *Node) savedMark() []slab.Field {
	mark := n.heldMark
	if n.keyspace != nil && !n.isAdoptionAbandoned() {
		mark = n.keyspace.Mark()
	}
	if mark == "" {
		return nil
	}
	return []slab.Field{{Name: markField, Value: mark}}
}

// isAdoptionAbandoned reports whether the node ends without having served from its new data folder.
func (n *Node) isAdoptionAbandoned() bool { return n.adopts && n.started.IsZero() }

// undoAdoption runs when the memory file has been saved again. The node may now run without the new data folder, whose
// outdated copy would take precedence over the memory file at a later start.
func (n *Node) undoAdoption() error {
	if !n.isAdoptionAbandoned() {
		return nil
	}
	disk, err := dio.Folder(n.config.Persist.Folder)
	if err == nil {
		err = persist.Clear(disk)
	}
	if err != nil {
		return fmt.Errorf("[persist] cannot remove the copy of the memory file from %s: %w", n.config.Persist.Folder, err)
	}
	return nil
}

// reopenStore discards the contents of the memory file and creates an empty store. The flash tier, which the store
// owns, also starts empty. After an error the node has no store.
func (n *Node) reopenStore() error {
	err := errors.Join(n.closeTier(), n.store.Close())
	n.store = nil
	if err != nil {
		return err
	}
	if err := n.openStore(n.clocks.loop.NowMS()); err != nil {
		return err
	}
	return n.openTier()
}

// recoveryProgress returns a function that logs the progress of recovery. It also calls `loading`, which may be nil.
func recoveryProgress(log *slog.Logger, loading func()) func(done, total int64) {
	said := time.Now()
	return func(done, total int64) {
		if loading != nil {
			loading()
		}
		if time.Since(said) >= recoveryProgressEvery {
			said = time.Now()
			log.Info("[persist] recovering", "bytes", done, "of", total, "percent", 100*done/max(total, 1))
		}
	}
}

// persistNote logs a note from the keyspace.
func (n *Node) persistNote(note persist.Note) {
	switch {
	case errors.Is(note.Err, persist.ErrSpace):
		n.log.Warn("[persist] the disk is nearly full: "+note.Text, "folder", n.config.Persist.Folder)
	case note.Err != nil:
		n.log.Error("[persist] "+note.Text, "folder", n.config.Persist.Folder, "error", note.Err)
	default:
		n.log.Warn("[persist] "+note.Text, "folder", n.config.Persist.Folder) // log the end of a problem at the same level as the problem itself
	}
}

// passed is called by the log writer, possibly before the event loops exist.
func (n *Node) passed() {
	if server := n.passing.Load(); server != nil {
		(*server).Passed()
	}
}

// passer releases waiting replies. It is a netio.Server, or the replicator if replies also wait for other nodes.
type passer interface{ Passed() }

// barrier returns the counter that replies wait for, or nil without a log.
func (n *Node) barrier() *atomic.Uint64 {
	if n.config.Cluster.Confirms() {
		return &n.confirmed
	}
	if n.keyspace == nil || !n.keyspace.Logs() {
		return nil
	}
	return n.keyspace.Released()
}

// beganToWait is called by an event loop after a batch of events, if their replies must wait for the barrier.
func (n *Node) beganToWait(loop int) {
	if n.config.Cluster.Confirms() {
		n.replica.FlushNow()
		return
	}
	n.keyspace.Loop(loop).EndBatch()
}

// durability returns the hooks that persist a delayed flush_all.
func (n *Node) durability() *memcache.Durability {
	k := n.keyspace
	if k == nil {
		return nil
	}
	return &memcache.Durability{
		SetState: func(state []byte) { k.SetState(memcacheState, state) },
		FlushAll: func(state []byte) { k.FlushAll(memcacheState, state) },
	}
}

// memcacheState is the name under which memcache's state is persisted.
const memcacheState = "memcache"

// keptState returns the session state to restore after a warm restart or a recovery.
func (n *Node) keptState() []slab.Field {
	if n.keyspace != nil && !n.store.Restart().Restored {
		return memcache.KeptState(n.keyspace.State(memcacheState))
	}
	return n.store.Restart().State
}

// persistFailed returns a channel that is closed when persistence fails, or nil without persistence.
func (n *Node) persistFailed() <-chan struct{} {
	if n.keyspace == nil {
		return nil
	}
	return n.keyspace.Failed()
}

// closeKeyspace makes all changes durable. The event loops must have stopped.
func (n *Node) closeKeyspace() error {
	if n.stopReserve != nil {
		n.stopReserve()
	}
	if n.keyspace == nil {
		return nil
	}
	if err := n.keyspace.Close(); err != nil {
		n.log.Error("[persist] the keyspace was not closed cleanly", "error", err)
		return fmt.Errorf("%w: %w", ErrPersist, err)
	}
	return nil
}

// exclusive reports whether the node uses files that only one process can have open.
func exclusive(c *config.Config) bool { return c.MemoryFile != "" || c.Persist.On() || c.Flash.On() }
