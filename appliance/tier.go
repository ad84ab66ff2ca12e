package appliance

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"github.com/pandabeardb/panda/appliance/admin"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/cluster/replica"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/disk/tier"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire/memcache"
)

// ErrFlash means that the files of ext_path cannot be used.
var ErrFlash = errors.New("[flash] the files of ext_path cannot be used")

const (
	// flashReaders is the minimum number of threads for reads that the kernel cannot do asynchronously. Flash serves 8
	// parallel reads about as fast as one.
	flashReaders    = 8
	flashReadersMax = 64
)

var tierBuckets = map[string]tier.Bucket{
	"": tier.Default, "default": tier.Default, "compact": tier.Compacted, "chunked": tier.Chunked, "lowttl": tier.LowTTL, "low_ttl": tier.LowTTL,
	"coldcompact": tier.Compacted, "old": tier.Compacted, // compaction moves old values
}

// These fields of the saved state describe the contents of the flash files, and count the files.
const (
	tierField      = "flash"
	tierFilesField = "flash_files"
)

// openTier opens the flash tier, if one is configured. The tier starts empty, or resumes from the state that was saved
// with the store.
func (n *Node) openTier() (err error) {
	f := &n.config.Flash
	if !f.On() {
		return nil
	}
	restored := n.store.Restart().Restored
	c := tier.Config{
		Keeps:    n.config.MemoryFile != "",
		PageSize: f.PageBytes, BufferSize: f.WriteBytes,
		Readers: readersOf(f),
		Loops:   n.config.Loops,
		Policy:  memcache.TierPolicy(&n.config.Memcache.Settings),
		Owner:   memcache.TierOwner(n.store),
		Fault: func(file string, err error) {
			n.log.Error("[flash] a file accepts no more values: new values stay in memory, and those in the file can still be read", "file", file, "error", err)
		},
		Lost: func(file string, values int64, err error) {
			n.log.Error("[flash] dropping values that cannot be read", "file", file, "values", values, "error", err)
		},
	}
	if restored {
		c.Kept = fieldOf(n.store.Restart().State, tierField)
	}
	for _, file := range f.Files {
		folder, name := filepath.Split(file.Path)
		if folder == "" {
			folder = "."
		}
		if _, err := os.Stat(folder); err != nil { // do not create a folder whose disk is not mounted
			return fmt.Errorf("%w: failed to open file: %w", ErrFlash, err)
		}
		disk, err := dio.Folder(folder)
		if err != nil {
			return fmt.Errorf("%w: failed to open file: %w", ErrFlash, err)
		}
		c.Files = append(c.Files, tier.File{FS: disk, Name: name, Size: file.Bytes, Bucket: tierBuckets[file.Bucket]})
	}
	if n.tier, err = tier.Open(c); err != nil {
		return fmt.Errorf("%w: %w", ErrFlash, err)
	}
	memcache.UseTier(n.store, n.tier, &n.config.Memcache.Settings, true) // applies the settings until the sessions take over
	s := n.tier.Stats()
	if lost := n.lostFlashFiles(); lost > 0 {
		n.log.Warn("[flash] the files have changed since the memory was saved: dropping the values in them", "files", n.tier.NotKept(), "lost", lost)
	}
	n.log.Info("[flash] values that do not fit in memory go to flash", "files", len(c.Files), "pages", s.Pages, "bytes", s.BytesLimit, "values", s.ObjectsUsed)
	return nil
}

// lostFlashFiles returns how many of the files that were saved with the store have changed or are no longer listed.
func (n *Node) lostFlashFiles() int {
	r, listed := n.store.Restart(), len(n.config.Flash.Files)
	if n.tier == nil || !r.Restored || fieldOf(r.State, tierField) == "" {
		return 0
	}
	saved, err := strconv.Atoi(fieldOf(r.State, tierFilesField))
	if err != nil { // earlier releases did not count the files
		saved = listed
	}
	return saved - (listed - len(n.tier.NotKept()))
}

// watchTier makes the event loops collect their completed flash reads.
func (n *Node) watchTier() error {
	if n.tier == nil {
		return nil
	}
	t := n.tier // valid for as long as the loops run
	for i := range n.config.Loops {
		q := t.Loop(i)
		if q.FD() < 0 {
			n.log.Info("[flash] using reader threads, because the kernel offers no asynchronous reads", "loop", i, "threads", readersOf(&n.config.Flash))
			continue
		}
		ended := func() {
			if err := t.EndLoop(i); err != nil {
				n.log.Error("[flash] a loop's reads", "loop", i, "error", err)
			}
		}
		if err := n.net.Watch(i, netio.Watched{FD: q.FD(), Ready: q.Take, AfterBatch: func() { t.Flush(i) }, Ended: ended}); err != nil {
			return err
		}
	}
	return nil
}

// addFlash gives the admin port access to the compaction backlog.
func (n *Node) addFlash(s *admin.Source) {
	if n.tier == nil {
		return
	}
	s.Flash = func() admin.Flash {
		d := n.tier.Debt()
		return admin.Flash{DebtBytes: d.Garbage, DebtPages: d.Pages}
	}
}

// fetchTier reads values for a snapshot, and waits for them.
func (n *Node) fetchTier(list []persist.TierFetch) {
	reads := make([]tier.Read, len(list))
	for i, f := range list {
		reads[i].Ref, reads[i].Size = tier.Ref(f.Ref), tier.RecordSize(f.HeadLen, f.KeyLen, f.ValueLen)
	}
	n.readTier(reads)
	for i := range list {
		r := &reads[i]
		list[i].Value, list[i].Err, list[i].Release = r.Value, r.Err, r.Release
		list[i].Gone = errors.Is(r.Err, tier.ErrGone)
	}
}

// readTier performs reads, and waits for them.
func (n *Node) readTier(reads []tier.Read) {
	var all sync.WaitGroup
	for i := range reads {
		r := &reads[i]
		r.Done = func(*tier.Read) { all.Done() }
		all.Add(1)
		if n.tier.Read(r) {
			all.Done()
		}
	}
	all.Wait()
}

// readFlash reads values for a replica's full sync, and waits for them.
func (n *Node) readFlash(list []replica.FlashRead) {
	reads := make([]tier.Read, len(list))
	for i, f := range list {
		reads[i].Ref, reads[i].Size = tier.Ref(f.Ref), tier.RecordSize(f.HeadLen, len(f.Key), f.ValueLen)
	}
	n.readTier(reads)
	for i := range list {
		f, r := &list[i], &reads[i]
		f.Value, f.Err, f.Gone, f.Passing = bytes.Clone(r.Value), r.Err, errors.Is(r.Err, tier.ErrGone), r.Passing
		r.Release()
	}
}

// readersOf returns the number of reader threads.
func readersOf(f *config.Flash) int {
	return min(max(f.Threads*max(f.Depth, 1), flashReaders), flashReadersMax)
}

// The type `waking` prevents wakeups of loops that have stopped. A read may complete after its connection has closed,
// and even after its loop has ended.
type waking struct {
	lock  sync.RWMutex
	ended bool
}

// wake makes a loop resume its parked sessions. Any goroutine may call it.
func (n *Node) wake(loop int) {
	n.waking.lock.RLock()
	if !n.waking.ended {
		n.net.Wake(loop)
	}
	n.waking.lock.RUnlock()
}

// stopWaking must be called before the loops stop, if other goroutines may wake them. Afterwards, ticks resume the
// waiting sessions.
func (n *Node) stopWaking() {
	if n.tier != nil {
		n.waking.lock.Lock()
		n.waking.ended = true
		n.waking.lock.Unlock()
	}
}

// endTierLoops releases the flash reads that were still pending when the loops stopped, so that nothing waits for them.
func (n *Node) endTierLoops() error {
	if n.tier == nil {
		return nil
	}
	return n.tier.EndLoops()
}

// closeTier closes the flash tier. The loops must have stopped, and the store must still be open.
func (n *Node) closeTier() (err error) {
	t := n.tier
	n.tier = nil
	switch {
	case t == nil:
		return nil
	case !n.saves:
		return t.Close()
	}
	if n.tierMark, err = t.CloseKeeping(); err != nil {
		n.log.Error("[flash] the contents of the files were not saved: the next start will drop values", "error", err)
	}
	return err
}
