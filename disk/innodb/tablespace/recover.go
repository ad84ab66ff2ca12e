package tablespace

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
)

// A recovery applies the redo log to the data files after a crash of this server.
type recovery struct {
	folder      dio.FS
	system      *Files
	spaces      map[uint32]*Files // by space ID
	names       map[uint32]string // .ibd file names, by space ID
	scanned     bool              // `spaces` has all .ibd files, of which there may be none
	doublewrite uint32
	checkpoint  uint64 // the log has all changes after this LSN
	pages       map[filePlace]*recoveredPage
	skipped     []uint32          // the spaces that have records and no file
	duplicates  map[string]uint32 // see FindDuplicates; nil: a duplicate is an error
}

type filePlace struct {
	files *Files
	no    uint32
}

// A recoveredPage is a page under recovery, with the LSN that it had on disk.
type recoveredPage struct {
	data    []byte
	diskLSN uint64
}

var errTorn = errors.New("the page is damaged, and the doublewrite buffer has no recent copy; restore a backup")

// RecoverLog performs crash recovery: it replays the redo log and repairs torn pages. The directory is then in the
// state of a clean shutdown. The result `crashed` reports whether recovery was needed. The callback `confirm` is called
// before the log is emptied, with the IDs of the spaces that have changes and no file. The parameter `writes` may be nil.
func RecoverLog(folder dio.FS, names []string, writes *LastWrites, confirm func(skipped []uint32) error) (crashed bool, err error) {
	log, err := redo.Open(folder)
	if err != nil {
		return false, err
	}
	defer log.Close()
	r := &recovery{folder: folder, spaces: map[uint32]*Files{}, names: map[uint32]string{}, pages: map[filePlace]*recoveredPage{}}
	defer r.close()
	if r.system, err = OpenFiles(folder, names, 0); err != nil {
		return false, err
	}
	r.spaces[0], r.system.LastWrites = r.system, writes
	p := dio.Aligned(page.Size)
	if _, err = r.system.files[0].ReadAt(p, TrxSystemPage*page.Size); err != nil {
		return false, err
	}
	r.doublewrite, _, _ = page.DoublewriteBlocks(p)
	r.checkpoint = log.LSN()
	if err = log.Replay(r.apply); err == nil {
		_, err = r.system.files[0].ReadAt(p, 0) // the replay may have repaired this page
	}
	flushed := page.FlushLSN(p)
	if err == nil {
		err = checkAges(r.system, flushed, r.checkpoint, log.LSN())
	}
	if err != nil {
		return false, err
	}
	if len(r.pages) == 0 && flushed == log.LSN() {
		return false, nil
	}
	if _, err = r.space(page.None); err == nil { // find duplicate space IDs before writing anything
		err = r.repairTornPages()
	}
	if err == nil {
		err = r.write()
	}
	if err == nil {
		err = confirm(r.skipped)
	}
	if err == nil {
		err = log.Checkpoint()
	}
	if err == nil {
		err = MarkClean(r.system, log.LSN())
	}
	return true, err
}

// OpenFiles opens the files of one tablespace.
func OpenFiles(folder dio.FS, names []string, mode dio.Mode) (*Files, error) {
	j := &Files{}
	for _, name := range names {
		f, err := folder.Open(name, mode|directMode)
		if err != nil {
			return nil, errors.Join(err, j.Close())
		}
		size, err := f.Size()
		j.files, j.sizes = append(j.files, f), append(j.sizes, size)
		if err != nil {
			return nil, errors.Join(err, j.Close())
		}
	}
	return j, nil
}

func (r *recovery) close() {
	for _, files := range r.spaces {
		files.Close()
	}
}

// apply applies a redo record, unless the page on disk already contains it.
func (r *recovery) apply(record *redo.Record) error {
	files, err := r.space(record.Space)
	if err != nil || files == nil { // the table was dropped
		if !slices.Contains(r.skipped, record.Space) {
			r.skipped = append(r.skipped, record.Space)
		}
		return err
	}
	at := filePlace{files, record.Page}
	p := r.pages[at]
	if p == nil {
		data, err := r.readOrRepair(files, record.Space, record.Page, record.New)
		if err != nil {
			return err
		}
		p = &recoveredPage{data, page.LSN(data)}
		r.pages[at] = p
	}
	if record.End <= p.diskLSN {
		return nil
	}
	return record.Apply(p.data)
}

// isIntact reports whether a buffer begins with a valid page of the files.
func (j *Files) isIntact(no uint32, p []byte) bool {
	if j.compressed > 0 {
		return page.ValidCompressed(p[:j.compressed]) && checkNumber(no, p[:j.compressed]) == nil
	}
	return CheckPage(no, p, page.NewChecksum(p)) == nil
}

// isUsableCopy reports whether the log can bring a page of the doublewrite buffer up to date. That holds for every write
// that a crash can tear. The buffer also has pages of earlier batches, which may lack changes from before the checkpoint.
func (r *recovery) isUsableCopy(files *Files, no uint32, p []byte) bool {
	return page.LSN(p) >= r.checkpoint && files.isIntact(no, p)
}

// repairTornPages prepares the doublewrite buffer for reuse. It repairs the torn pages that have no redo records. It also
// syncs the files of the buffer's pages, because a power failure can still tear the last writes of a killed server.
func (r *recovery) repairTornPages() error {
	p, written := dio.Aligned(page.Size), []*Files{}
	for i := range uint32(page.DoublewritePages) {
		if _, err := r.system.ReadVec([][]byte{p}, int64(r.doublewrite+i)*page.Size); err != nil {
			return err
		}
		space, no := page.Space(p), page.Number(p)
		files, err := r.space(space)
		if err != nil {
			return err
		}
		if files == nil || !files.has(no) { // the table was dropped or truncated
			continue
		}
		if !slices.Contains(written, files) {
			written = append(written, files)
		}
		if at := (filePlace{files, no}); r.pages[at] == nil && r.isUsableCopy(files, no, p) {
			if _, err = r.readOrRepair(files, space, no, false); err != nil {
				return err
			}
		}
	}
	return inParallel(written, (*Files).Sync)
}

// readOrRepair reads a page. A torn page is first restored on disk from the doublewrite buffer, because the buffer's copy
// may be gone by the next crash. The old contents of a fresh page do not matter.
func (r *recovery) readOrRepair(files *Files, space, no uint32, fresh bool) (data []byte, err error) {
	p := dio.Aligned(files.PageSize())
	n, err := files.ReadVec([][]byte{p}, int64(no)*int64(len(p)))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if n == len(p) && files.isIntact(no, p) {
		return p, nil
	}
	found := dio.Aligned(page.Size)
	for i := range uint32(page.DoublewritePages) {
		if _, err := r.system.ReadVec([][]byte{found}, int64(r.doublewrite+i)*page.Size); err != nil {
			return nil, err
		}
		if page.Space(found) == space && page.Number(found) == no && r.isUsableCopy(files, no, found) {
			found = found[:len(p)]
			if err = files.Write(no, found); err == nil {
				err = files.Sync()
			}
			return found, err
		}
	}
	if fresh {
		clear(p)
		return p, nil
	}
	return nil, fmt.Errorf("%s: page %d: %w", cmp.Or(r.names[space], "ibdata1"), no, errTorn)
}

// isStrayFolder reports whether a name cannot be a database's. Such folders may be unreadable.
func isStrayFolder(name string) bool { return name == "lost+found" || strings.HasPrefix(name, ".") }

// space returns the files of a tablespace, or nil if it does not exist.
func (r *recovery) space(id uint32) (*Files, error) {
	if files, known := r.spaces[id]; known || r.scanned {
		return files, nil
	}
	r.scanned = true
	folders, err := r.folder.List(".")
	if err != nil {
		return nil, err
	}
	p := dio.Aligned(page.Size)
	for _, folder := range folders {
		link := folder.Mode()&fs.ModeSymlink != 0 // large databases are often symlinked
		if !folder.IsDir() && !link || isStrayFolder(folder.Name()) {
			continue
		}
		files, err := r.folder.List(folder.Name())
		if link && (errors.Is(err, syscall.ENOTDIR) || errors.Is(err, fs.ErrNotExist)) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			if !strings.HasSuffix(f.Name(), ".ibd") {
				continue
			}
			j, err := OpenFiles(r.folder, []string{folder.Name() + "/" + f.Name()}, 0)
			if err != nil {
				return nil, err
			}
			if _, err = j.ReadVec([][]byte{p}, 0); errors.Is(err, io.EOF) || err == nil && page.Space(p) == 0 { // the crash interrupted the file's creation
				if err = j.Close(); err == nil {
					continue
				}
			}
			id, name := page.Space(p), folder.Name()+"/"+f.Name()
			if err == nil {
				err = j.useFlags(r.folder, name, 0, page.ParseSpace(p).Flags)
			}
			if err != nil {
				return nil, errors.Join(err, j.Close())
			}
			if err := r.addSpace(id, name, j); err != nil {
				return nil, err
			}
		}
	}
	return r.spaces[id], nil
}

// addSpace takes ownership of a table's open file.
func (r *recovery) addSpace(id uint32, name string, j *Files) error {
	other := r.names[id]
	switch {
	case other == "":
		r.spaces[id], r.names[id] = j, name
		return nil
	case r.duplicates == nil:
		return errors.Join(fmt.Errorf("%s and %s: %w", other, name, ErrDuplicateSpaceID), j.Close())
	}
	r.duplicates[other], r.duplicates[name] = id, id
	return j.Close()
}

// write writes all pages.
func (r *recovery) write() error {
	var some []Page
	for at, p := range r.pages {
		some = append(some, Page{at.files, at.no, p.data})
		if len(some) == page.DoublewritePages {
			if err := Doublewrite(r.system, r.doublewrite, some); err != nil {
				return err
			}
			some = some[:0]
		}
	}
	return Doublewrite(r.system, r.doublewrite, some)
}

// FileNames returns the names of the tables' files by tablespace ID.
func FileNames(folder dio.FS) (map[uint32]string, error) { return scanFiles(folder, nil) }

// FindDuplicates returns the tables' files that share a tablespace ID with another, each with that ID.
func FindDuplicates(folder dio.FS) (map[string]uint32, error) {
	duplicates := map[string]uint32{}
	_, err := scanFiles(folder, duplicates)
	return duplicates, err
}

func scanFiles(folder dio.FS, duplicates map[string]uint32) (map[uint32]string, error) {
	r := recovery{folder: folder, names: map[uint32]string{}, spaces: map[uint32]*Files{0: nil}, duplicates: duplicates}
	_, err := r.space(page.None) // scans all files
	for id, files := range r.spaces {
		if id != 0 {
			err = errors.Join(err, files.Close())
		}
	}
	return r.names, err
}
