package tablespace

import (
	"cmp"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A Page is a page to be written to a file.
type Page struct {
	Files *Files
	No    uint32
	Data  []byte
}

// doublewriteBuffers holds buffers of page.DoublewritePages pages.
var doublewriteBuffers = sync.Pool{New: func() any {
	memory := dio.Aligned(page.DoublewritePages * page.Size)
	return &memory
}}

// Doublewrite writes at most page.DoublewritePages pages: first to the doublewrite buffer, and then, after a sync, to
// their own locations. `copies` is the buffer's first page in the system tablespace.
func Doublewrite(system *Files, copies uint32, pages []Page) error {
	if len(pages) == 0 {
		return nil
	}
	m := doublewriteBuffers.Get().(*[]byte)
	defer doublewriteBuffers.Put(m)
	memory, stamped := (*m)[:len(pages)*page.Size], make([][]byte, 0, len(pages))
	for i, p := range pages {
		slot := memory[i*page.Size : (i+1)*page.Size]
		if clear(slot[copy(slot, p.Data):]); p.Files.compressed > 0 {
			page.StampCompressed(slot[:p.Files.compressed])
		} else {
			stamped = append(stamped, slot)
		}
	}
	page.StampAll(stamped)
	if err := system.Write(copies, memory); err != nil {
		return err
	}
	if err := system.Sync(); err != nil {
		return err
	}
	system.Batches.Add(1)
	system.BatchPages.Add(uint64(len(pages)))
	var runs []Page
	var changed []*Files
	for first, end := 0, 0; first < len(pages); first = end {
		files, no := pages[first].Files, pages[first].No
		for end = first + 1; end < len(pages) && pages[end].Files == files && pages[end].No == no+uint32(end-first); {
			end++ // adjacent pages are written together
		}
		run, size := memory[first*page.Size:end*page.Size], files.PageSize()
		for i := 1; i < end-first && size < page.Size; i++ {
			copy(run[i*size:(i+1)*size], run[i*page.Size:])
		}
		if runs = append(runs, Page{files, no, run[:(end-first)*size]}); !slices.Contains(changed, files) {
			changed = append(changed, files)
		}
	}
	err := inParallel(runs, func(run Page) error { return run.Files.Write(run.No, run.Data) })
	if err == nil {
		err = inParallel(changed, (*Files).Sync)
	}
	if err == nil {
		system.LastWrites.note(pages)
	}
	return err
}

// parallelMin is the least number of disk accesses that are worth a thread each.
const parallelMin = 12

// inParallel makes one disk access for each item, and returns the first error.
func inParallel[T any](items []T, access func(T) error) error {
	if len(items) < parallelMin {
		for _, item := range items {
			if err := access(item); err != nil {
				return err
			}
		}
		return nil
	}
	errs := make([]error, len(items))
	var running sync.WaitGroup
	for i, item := range items {
		running.Go(func() { errs[i] = access(item) })
	}
	running.Wait()
	return cmp.Or(errs...)
}

// Used returns the size in pages according to the tablespace header. The file may be longer and hold stale pages
// from before a TRUNCATE.
func (s *Space) Used() uint32 {
	all := s.Pages()
	if p, err := s.Get(0); err == nil {
		defer p.Release()
		if used := page.ParseSpace(p.Data).Pages; used > 0 { // otherwise the header is damaged
			return min(used, all)
		}
	}
	return all
}

// Shrink reduces a table's own file to the size in its header. All pages beyond that size must have been flushed, and the
// redo log must not refer to them. The lock `writers` keeps the header from changing.
func (s *Space) Shrink(writers sync.Locker) (err error) {
	s.Used() // reads the header before the lock is held
	writers.Lock()
	s.resizing.Lock()
	defer s.resizing.Unlock()
	pages := s.Used()
	shrinks := pages < s.Pages()
	if shrinks {
		s.Files.sizes[0] = s.Files.bytesFor(pages)
		s.Grow(s.Files.pagesFor(pages))
	}
	if writers.Unlock(); !shrinks {
		return nil
	}
	if err = s.Files.files[0].Truncate(s.Files.sizes[0]); err == nil {
		err = s.Files.Sync()
	}
	return err
}

// MarkClean writes the log's end LSN into the first page of each system tablespace file.
func MarkClean(system *Files, lsn uint64) error {
	p := dio.Aligned(page.Size)
	for _, f := range system.files {
		if _, err := f.ReadAt(p, 0); err != nil {
			return err
		}
		page.SetFlushLSN(p, lsn)
		if _, err := f.WriteAt(p, 0); err != nil {
			return err
		}
	}
	return system.Sync()
}
