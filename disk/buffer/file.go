package buffer

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/dio"
)

// A Source provides a File's bytes. It is a dio.File, or several concatenated ones.
type Source interface {
	ReadVec(buffers [][]byte, offset int64) (n int, err error)
	Size() (int64, error)
	Close() error
}

// A File is one file whose pages are in a Pool.
type File struct {
	name       string
	pool       *Pool
	source     Source
	id         uint32
	pageSize   int // size of a page in the file
	pages      atomic.Uint32
	cold       atomic.Int32 // see IsCold
	wasLarge   atomic.Bool  // the file has had more than smallFilePages
	compressed bool
	check      Check
	readAheads sync.WaitGroup // read-ahead in progress
}

// A Check verifies consecutive pages, starting at page number `first`, and stores one result per page in the slice
// `wrong`. `raw` holds the bytes of the file. For a compressed File, Check decompresses `raw` into `pages`; otherwise
// the two are the same. Check runs once, when the pages are read.
type Check func(first uint32, raw, pages [][]byte, wrong []error)

// Open registers a source with the buffer pool. If `unpacks` is set, pages have pageSize bytes in the file and `check`
// decompresses them. File.Close closes the source, too.
func (p *Pool) Open(name string, source Source, pageSize int, unpacks bool, check Check) (*File, error) {
	size, err := source.Size()
	if err != nil {
		return nil, err
	}
	f := &File{name: name, pool: p, source: source, id: p.files.Add(1), pageSize: pageSize, compressed: unpacks, check: check}
	f.Grow(uint32(size / int64(pageSize)))
	return f, nil
}

// Name returns the file's name.
func (f *File) Name() string { return f.name }

// Pages returns the number of pages in the file.
func (f *File) Pages() uint32 { return f.pages.Load() }

// Grow records that the source has grown to a number of pages.
func (f *File) Grow(pages uint32) {
	f.noteSize(pages)
	f.pages.Store(pages)
}

// smallFilePages is the size up to which Close looks up each page, so that its time does not depend on the pool's size.
const smallFilePages = 256

func (f *File) noteSize(pages uint32) {
	if pages > smallFilePages && !f.wasLarge.Load() {
		f.wasLarge.Store(true)
	}
}

// Close drops the file's pages from the pool. Pinned pages stay valid until they are released.
func (f *File) Close() error {
	f.readAheads.Wait()
	if f.wasLarge.Load() {
		f.dropAll()
		return f.source.Close()
	}
	for no := range uint32(smallFilePages) {
		t := f.pool.shardOf(f.id, no)
		t.mu.Lock()
		t.drop(keyOf(f.id, no))
		t.mu.Unlock()
	}
	return f.source.Close()
}

// dropAll searches the whole pool for the file's pages.
func (f *File) dropAll() {
	for i := range f.pool.shards {
		t := &f.pool.shards[i]
		t.mu.Lock()
		for key := range t.pages {
			if uint32(key>>32) == f.id {
				t.drop(key)
			}
		}
		t.mu.Unlock()
	}
}

func (t *shard) drop(key uint64) {
	p := t.pages[key]
	if p == nil {
		return
	}
	p.in.remove(p)
	delete(t.pages, key)
	if p.key.Store(0); !t.isUnused(p) {
		t.replaced.push(p)
	} else {
		t.idle = append(t.idle, p)
	}
}

// Get returns a page, which is pinned until its Release.
func (f *File) Get(no uint32) (*Page, error) { return f.get(no, 1) }

// Scan is like Get, but for sequential access: it reads ahead.
func (f *File) Scan(no uint32) (*Page, error) {
	p, err := f.get(no, runPages)
	if err == nil && p.readAheadRuns.Load() > 0 {
		f.readAhead(no/runPages, p.readAheadRuns.Swap(0))
	}
	return p, err
}

func (f *File) get(no uint32, run int) (*Page, error) {
	if no >= f.Pages() {
		return nil, &PageError{f.name, no, ErrPastEOF, f.pool}
	}
	f.pool.requests[(no+f.id)%hazardCount].Add(1)
	key, found := keyOf(f.id, no), f.pool.lookasideSlot(f.id, no)
	if p := found.Load(); p != nil && p.pinIfValid(key) {
		p.markAccessed(run)
		return p, nil
	}
	t := f.pool.shardOf(f.id, no)
	t.mu.Lock()
	p := t.pages[key]
	if p == nil {
		return f.read(t, no, run)
	}
	p.pin(run)
	t.mu.Unlock()
	found.Store(p)
	return p.waitLoaded()
}

// pinIfValid pins a frame if it holds the page with a key. It needs no lock.
func (p *Page) pinIfValid(key uint64) bool {
	p.pins.Add(1) // once pinned, the page keeps its key
	if p.key.Load() == key && p.valid.Load() {
		return true
	}
	p.Release()
	return false
}

// pin keeps a page in the pool.
func (p *Page) pin(run int) {
	p.pins.Add(1)
	p.markAccessed(run)
}

// markAccessed records a repeated access to a page.
func (p *Page) markAccessed(run int) {
	if run == 1 && !p.accessed.Load() { // avoid a needless write to a shared cache line
		p.accessed.Store(!p.prefetched.Swap(false))
	}
}

// read reads a page and the following ones up to the end of the run. The caller holds the shard's lock, and this method
// releases it.
func (f *File) read(t *shard, no uint32, run int) (*Page, error) {
	r := runs.Get().(*readRun)
	defer runs.Put(r)
	for r.reserve(f, t, no, run) != nil {
		if t.loading == 0 {
			t.mu.Unlock()
			return nil, &PageError{f.name, no, ErrFull, f.pool}
		}
		t.readDone.Wait() // pages stay pinned while they are read
		if p := t.pages[keyOf(f.id, no)]; p != nil {
			p.pin(run)
			t.mu.Unlock()
			return p.waitLoaded()
		}
	}
	t.misses++
	first := r.pages[0]
	first.pins.Add(1)
	t.mu.Unlock()
	r.read(f, t)
	return first.waitLoaded()
}

// waitLoaded waits until the page has been read. On an error the page is released.
func (p *Page) waitLoaded() (*Page, error) {
	if p.valid.Load() {
		return p, nil
	}
	if err := p.awaitRead(); err != nil {
		p.Release()
		return nil, err
	}
	return p, nil
}

// awaitRead waits for a read into the frame, and returns its error.
func (p *Page) awaitRead() error {
	p.loading.Lock()
	defer p.loading.Unlock()
	return p.err
}

// readAhead starts reading the runs that follow a scan's current one, in the background.
func (f *File) readAhead(run, count uint32) {
	for next := run + 1; next <= run+count && next < (f.Pages()+runPages-1)/runPages; next++ {
		no := next * runPages
		t := f.pool.shardOf(f.id, no)
		t.mu.Lock()
		var r *readRun
		if t.pages[keyOf(f.id, no)] == nil && t.loading+runPages <= t.max/3 { // leave room for other readers
			r = runs.Get().(*readRun)
			if r.reserve(f, t, no, runPages) != nil {
				runs.Put(r)
				r = nil
			}
		}
		t.mu.Unlock()
		if r == nil {
			continue
		}
		r.pages[0].readAheadRuns.Store(min(2*count, readAheadMax))
		r.readInBackground(f, t)
	}
}

func (r *readRun) readInBackground(f *File, t *shard) {
	f.readAheads.Go(func() {
		r.read(f, t)
		runs.Put(r)
	})
}

// A readRun reads adjacent pages in one call.
type readRun struct {
	pages   []*Page
	buffers [][]byte // the read's destinations
	memory  []byte   // staging buffer, if pages have a different size on disk
	raw     [][]byte // the pages in their on-disk form
	data    [][]byte // the pages in their in-memory form
	errs    []error
}

var runs = sync.Pool{New: func() any { return new(readRun) }}

// reserve allocates frames for page number `no` and for the uncached pages after it, up to the end of the run. The
// shard's lock is held.
func (r *readRun) reserve(f *File, t *shard, no uint32, run int) error {
	r.pages = r.pages[:0]
	end := no + 1 // even if the file has just shrunk: the read then fails
	if run > 1 {
		end = max(end, min((no/runPages+1)*runPages, f.Pages()))
	}
	for ; no < end; no++ {
		if t.pages[keyOf(f.id, no)] != nil {
			break
		}
		p, err := t.allocate(f, no)
		if err != nil && len(r.pages) == 0 {
			return err
		}
		if err != nil {
			break
		}
		r.pages = append(r.pages, p)
	}
	if run > 1 {
		r.pages[0].readAheadRuns.Store(1)
	}
	f.cold.Store(coldPrefetches)
	t.loading += len(r.pages)
	t.pagesRead += uint64(len(r.pages))
	return nil
}

// appendBuffer appends a page's memory to a read vector, merging it with the last buffer if they are contiguous.
func appendBuffer(buffers [][]byte, data []byte) [][]byte {
	if n := len(buffers); n > 0 {
		last := buffers[n-1]
		if size := len(last); cap(last) > size && &last[:size+1][size] == &data[0] {
			buffers[n-1] = last[:size+len(data)]
			return buffers
		}
	}
	return append(buffers, data)
}

// read fills the pages, and releases them.
func (r *readRun) read(f *File, t *shard) {
	r.data, r.errs, r.buffers = r.data[:0], r.errs[:0], r.buffers[:0]
	for _, p := range r.pages {
		r.data, r.errs, r.buffers = append(r.data, p.Data), append(r.errs, nil), appendBuffer(r.buffers, p.Data)
	}
	r.raw = r.data
	if f.compressed {
		size := len(r.pages) * f.pageSize
		if len(r.memory) < size {
			r.memory = dio.Aligned(size)
		}
		r.raw, r.buffers = nil, append(r.buffers[:0], r.memory[:size])
		for i := range r.pages {
			r.raw = append(r.raw, r.memory[i*f.pageSize:(i+1)*f.pageSize])
		}
	}
	n, err := f.source.ReadVec(r.buffers, int64(r.pages[0].No)*int64(f.pageSize))
	whole := n / f.pageSize
	f.check(r.pages[0].No, r.raw[:whole], r.data[:whole], r.errs[:whole])
	for i := whole; i < len(r.pages); i++ {
		r.errs[i] = err
		if len(r.pages) > 1 && !errors.Is(err, io.EOF) { // a bad sector must not fail the neighbouring pages
			r.readSingle(f, i)
		}
		if errors.Is(r.errs[i], io.EOF) {
			r.errs[i] = ErrPastEOF
		}
	}
	for i, p := range r.pages {
		wrong := r.errs[i]
		if wrong != nil {
			p.err = &PageError{f.name, p.No, wrong, f.pool}
			if IsTransient(wrong) {
				t.dropUnread(f, p)
			}
		}
		p.valid.Store(wrong == nil)
		p.loading.Unlock()
		p.Release()
	}
	t.mu.Lock()
	t.loading -= len(r.pages)
	t.mu.Unlock()
	t.readDone.Broadcast()
}

// dropUnread makes the next request read a pinned page again. The requests that already wait for it get its error.
func (t *shard) dropUnread(f *File, p *Page) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if key := keyOf(f.id, p.No); t.pages[key] == p { // otherwise it has been replaced
		t.drop(key)
	}
}

// readSingle reads one page of the run on its own.
func (r *readRun) readSingle(f *File, i int) {
	no, raw, wrong := r.pages[i].No, r.raw[i:i+1], r.errs[i:i+1]
	if _, wrong[0] = f.source.ReadVec(raw, int64(no)*int64(f.pageSize)); wrong[0] == nil {
		f.check(no, raw, r.data[i:i+1], wrong)
	}
}

// Replace installs a new version of a page for all later readers; current readers keep the old one. The page is not
// written to disk and stays pinned until its Release.
func (f *File) Replace(no uint32, data []byte) (*Page, error) {
	f.noteSize(no + 1)
	t := f.pool.shardOf(f.id, no)
	t.mu.Lock()
	defer t.mu.Unlock()
	p, err := t.replace(f, no, data)
	for err != nil && t.loading > 0 {
		t.readDone.Wait() // pages stay pinned while they are read
		p, err = t.replace(f, no, data)
	}
	if err != nil {
		return nil, &PageError{f.name, no, err, f.pool}
	}
	return p, nil
}

func (t *shard) replace(f *File, no uint32, data []byte) (*Page, error) {
	old := t.pages[keyOf(f.id, no)]
	if old != nil { // pin it, or `allocate` might evict it
		old.pins.Add(1)
		defer old.Release()
	}
	p, err := t.allocate(f, no)
	if err != nil {
		return nil, err
	}
	if old != nil {
		old.key.Store(0)
		old.in.remove(old)
		t.replaced.push(old)
	}
	copy(p.Data, data)
	p.valid.Store(true)
	p.loading.Unlock()
	return p, nil
}

// ReadRaw reads a page as it is in the file, bypassing the pool. `raw` must be aligned for direct I/O.
func (f *File) ReadRaw(no uint32, raw []byte) (int, error) {
	return f.source.ReadVec([][]byte{raw}, int64(no)*int64(f.pageSize))
}
