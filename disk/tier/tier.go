package tier

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/pandabeardb/panda/disk/dio"
)

// A Bucket is a class of values that share pages because they have similar lifetimes.
type Bucket uint8

const (
	Default Bucket = iota
	Compacted
	Chunked // large values
	LowTTL  // values that expire soon, so that their pages become empty without compaction
	BucketCount
)

const (
	pagesMax = 1 << 20 // 64 TB in pages of 64 MB; 40 bytes of memory each
	// buffersSpare is the number of write buffers in addition to one per bucket. Two buffers are being written while two
	// others are being filled; at 1.3 GB/s, writing two buffers of 4 MB takes 6 ms.
	buffersSpare = 4
	// reserveFrom is the minimum number of pages at which a tier reserves its last free page for compaction, so that it
	// can reclaim space without evicting values.
	reserveFrom = 4
	writers     = 1 // write workers; buffers are large, so one worker keeps a disk busy
)

// Config configures a Tier.
type Config struct {
	Files      []File
	PageSize   int // bytes
	BufferSize int // size of a write buffer in bytes, and the maximum record size
	Readers    int // number of read workers
	Loops      int // number of loops that read without workers; see Tier.Loop
	Policy     Policy
	Owner      Owner // owner of the values; nil disables compaction

	// The flag Keeps reserves space in the files for the trailer that CloseKeeping writes. Kept is the mark that
	// CloseKeeping returned for these files. A file that has changed since then starts empty. Without Kept, all files
	// start empty.
	Keeps bool
	Kept  string

	// Fault is called on a worker, once for each file that fails and accepts no more values. It may be nil.
	Fault func(file string, err error)
	// Lost receives the number of permanently unreadable values in a page. They stay until the page's space is
	// needed, and reading them fails. Lost is called on the compaction goroutine, and may be nil.
	Lost func(file string, values int64, err error)
}

// A File describes a file that holds pages.
type File struct {
	FS     dio.FS
	Name   string
	Size   int64  // in bytes; a partial page at the end is not used
	Bucket Bucket // the bucket that prefers this file
}

// Policy controls when pages are compacted. It may be changed at any time.
type Policy struct {
	CompactUnder int     // compact while at most this many pages are free
	DropUnder    int     // drop unread values while at most this many pages are free
	MaxFrag      float64 // in a full tier, a page is compacted if its live fraction is below this
	DropUnread   bool    // compaction may drop values that have not been read
}

// An Owner knows which values are live. Its methods are called on the compaction goroutine, with no lock held.
type Owner interface {
	// Holds reports whether the value of key is the one at ref, and whether it has been read recently.
	Holds(head, key []byte, ref Ref) (holds, read bool)
	// Moved notifies the owner that the value at `source` is now at `target`. It returns false if the value is no longer
	// needed.
	Moved(head, key []byte, source, target Ref) bool
}

// Tier stores values on disk.
type Tier struct {
	config Config
	pages  []page // fixed after Open; `lock` guards all fields of a page except `version`
	policy atomic.Pointer[Policy]
	files  []*file
	reads  *dio.Pool
	loops  []*dio.Queue // one queue per loop, used only by that loop
	writes *dio.Pool
	wake   chan struct{} // signals that there may be a page to compact
	ended  sync.WaitGroup

	lock     sync.Mutex
	room     sync.Cond // signals a free write buffer, the end of the last read, or Close
	closed   bool
	version  uint32 // version of the most recently opened page
	open     [BucketCount]*buffer
	current  [BucketCount]*page
	free     int     // number of free pages
	spare    *buffer // list of free write buffers
	buffers  int     // number of write buffers allocated
	recycled uint64  // how often a write buffer has been freed
	ticks    uint64  // how often Tick was called
	reader   readers
	counts   Stats
}

// A file is an open File.
type file struct {
	File
	handle dio.File
	held   io.Closer
	had    int64 // size in bytes before Open extended it
	grown  bool  // Open extended the file, or tried to
	first  int   // index of its first page
	count  int   // number of pages
	kept   bool  // the file matched Config.Kept
	failed bool  // the file accepts no more values
	free   []*page
}

// Stats holds the counters since Open and the current usage.
type Stats struct {
	PageAllocs, PageEvictions, PageReclaims           int64
	ObjectsWritten, ObjectsRead, ObjectsEvicted       int64
	BytesWritten, BytesRead, BytesEvicted             int64
	CompactRescues, CompactSkipped, CompactLost       int64
	ReadErrors, WriteErrors, Damaged, AppendsRefused  int64
	Pages, PagesFree, PagesUsed, ObjectsUsed          int64
	BytesUsed, BytesLimit, BytesFragmented, ReadQueue int64
	FilesFailed                                       int64
}

// Open creates or opens the files and starts the workers. It discards the content of the files unless it matches
// Config.Kept.
func Open(c Config) (*Tier, error) {
	if c.BufferSize <= 0 || c.PageSize < c.BufferSize || (c.PageSize|c.BufferSize)&(dio.BlockSize-1) != 0 || c.PageSize > 1<<31 {
		return nil, ErrSizes
	}
	t := &Tier{config: c, wake: make(chan struct{}, 1)}
	t.room.L = &t.lock
	t.SetPolicy(c.Policy)
	for i := range c.Files {
		if err := t.openFile(&c.Files[i]); err != nil {
			return nil, t.giveUp(err)
		}
	}
	if len(t.pages) == 0 || len(t.pages) > pagesMax {
		err := ErrNoPage
		if len(t.pages) > 0 {
			err = ErrTooManyPages
		}
		return nil, t.giveUp(err)
	}
	if err := t.restore(); err != nil {
		return nil, t.giveUp(err)
	}
	t.openPages()
	t.reads, t.writes = dio.NewPool(max(c.Readers, 1)), dio.NewPool(writers)
	for range c.Loops {
		t.loops = append(t.loops, dio.NewQueue(t.reads, readsMax))
	}
	t.reader.sources = make([]source, 1+c.Loops)
	if c.Owner != nil {
		t.ended.Go(t.compactor)
	}
	return t, nil
}

// openFile locks and opens a file, and extends it to hold its pages.
func (t *Tier) openFile(c *File) (err error) {
	n := c.Size / int64(t.config.PageSize)
	if n == 0 {
		return ErrNoPage
	}
	f := &file{File: *c}
	if f.held, err = c.FS.Lock(c.Name); err != nil {
		return err
	}
	t.files = append(t.files, f)
	if f.handle, err = c.FS.Open(c.Name, dio.Create|dio.Direct); err != nil {
		return err
	}
	f.first, f.count = len(t.pages), int(min(n, pagesMax))
	size := n * int64(t.config.PageSize)
	if t.config.Keeps {
		size += int64(keptSize(f.count))
	}
	if err = f.reserve(size); err != nil {
		return err
	}
	for i := range min(n, pagesMax) {
		t.pages = append(t.pages, page{file: f, at: i * int64(t.config.PageSize)})
	}
	return nil
}

// reserve preallocates the file up to `size` bytes.
func (f *file) reserve(size int64) (err error) {
	if f.had, err = f.handle.Size(); err != nil {
		return err
	}
	free, _, err := f.FS.Space()
	if err != nil {
		return err
	}
	if size-f.had > free { // trying would briefly fill the disk
		return fmt.Errorf("%s: needs %d MB more, but only %d MB are free: %w", f.Name, (size-f.had)>>20, free>>20, syscall.ENOSPC)
	}
	f.grown = true
	return f.handle.Allocate(0, size)
}

// giveUp cleans up after a failed Open, and releases the disk space that Open allocated.
func (t *Tier) giveUp(err error) error {
	for _, f := range t.files {
		if f.grown {
			err = errors.Join(err, f.handle.Truncate(f.had))
		}
	}
	return errors.Join(err, t.closeFiles())
}

// Loop returns a loop's read queue. The loop calls the queue's Take when its FD becomes readable, and calls Tier.Flush
// before it blocks.
func (t *Tier) Loop(loop int) *dio.Queue { return t.loops[loop] }

// Close waits for the reads and writes in flight, and stops the workers. The loops must have stopped, and no other
// method may be called during or after Close.
func (t *Tier) Close() error {
	err := t.shut()
	t.reads.Close()
	t.writes.Close()
	return errors.Join(err, t.closeFiles())
}

// EndLoop completes the reads that a loop has left unfinished, which would otherwise block other readers. The loop must
// have stopped, or be the caller. EndLoop may be called repeatedly.
func (t *Tier) EndLoop(loop int) error {
	t.endSource(loop + 1)
	return t.loops[loop].Close()
}

// EndLoops calls EndLoop for every loop.
func (t *Tier) EndLoops() (err error) {
	for i := range t.loops {
		err = errors.Join(err, t.EndLoop(i))
	}
	return err
}

// shut rejects new requests, waits for reads, and stops compaction.
func (t *Tier) shut() (err error) {
	err = t.EndLoops()
	t.lock.Lock()
	t.closed = true
	t.room.Broadcast()
	for t.reader.inFlight > 0 {
		t.room.Wait()
	}
	t.lock.Unlock()
	t.nudge()
	t.ended.Wait()
	return err
}

func (t *Tier) closeFiles() (err error) {
	for _, f := range t.files {
		if f.handle != nil {
			err = errors.Join(err, f.handle.Close())
		}
		err = errors.Join(err, f.held.Close())
	}
	t.files = nil
	return err
}

// SetPolicy changes when pages are compacted.
func (t *Tier) SetPolicy(p Policy) {
	t.policy.Store(&p)
	t.nudge()
}

// Tick advances the tier's clock, and lets the compactor process one page if that is worthwhile. Call it ten times a
// second.
func (t *Tier) Tick() {
	t.lock.Lock()
	t.ticks++
	t.lock.Unlock()
	t.nudge()
}

// nudge wakes the compactor.
func (t *Tier) nudge() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

func (t *Tier) buffersMax() int { return int(BucketCount) + buffersSpare }

// Stats returns the current statistics.
func (t *Tier) Stats() Stats {
	t.lock.Lock()
	defer t.lock.Unlock()
	s := t.counts
	s.Pages, s.PagesFree = int64(len(t.pages)), int64(t.free)
	s.PagesUsed = s.Pages - s.PagesFree
	s.ReadQueue = t.reader.waiting.Load() + int64(t.reader.inFlight)
	s.BytesLimit = s.Pages * int64(t.config.PageSize)
	s.BytesFragmented = s.PagesUsed*int64(t.config.PageSize) - s.BytesUsed
	for _, f := range t.files {
		if f.failed {
			s.FilesFailed++
		}
	}
	return s
}

// A PageStat describes one page. Version is 0 for a free page.
type PageStat struct {
	Version uint32
	Bytes   int64
	Bucket  Bucket // bucket of its values
	Free    Bucket // bucket of its file
}

// PageStats appends a PageStat for every page to dst.
func (t *Tier) PageStats(dst []PageStat) []PageStat {
	t.lock.Lock()
	defer t.lock.Unlock()
	for i := range t.pages {
		p := &t.pages[i]
		dst = append(dst, PageStat{p.version.Load(), p.bytes, p.bucket, p.file.Bucket})
	}
	return dst
}
