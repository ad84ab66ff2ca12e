package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	preserveBytes = 64 << 10 // the unit of copy-on-write; the block map needs 0.05% as many bytes as were overwritten
	readBytes     = 1 << 20  // the size of one read in Snapshot.Copy
	heldFilesMax  = 64       // removed files that stay open for a snapshot; further ones are preserved whole
	// reserveBytes is the disk space that is left to the tables. A snapshot fails rather than use that space.
	reserveBytes    = 256 << 20
	spaceCheckBytes = 16 << 20
)

// ErrSnapshotOpen is returned by Dir.Snapshot while another snapshot is open.
var ErrSnapshotOpen = errors.New("a backup, or a copy or check of the replica, is reading the tables")

// A Snapshot holds the files of a data directory as they would be if the server had been killed at one moment. The
// server keeps writing: before it changes a block that has not been copied yet, it saves the old content in a temporary
// file. If that fails, the snapshot fails, but the write does not.
type Snapshot struct {
	folder *snapshotFS
	files  []*snapshotFile // in the order of Files
	whole  *wholeCheck     // nil unless ExpectWhole was called

	mu        sync.Mutex
	byName    map[string]*snapshotFile // by their current names
	preserved *os.File
	end       int64 // the end offset of the file `preserved`
	held      int   // removed files that are open
	buffer    []byte
	failure   error
}

// A SnapshotFile is a file's name within the directory, and its size, at the moment of a Snapshot.
type SnapshotFile struct {
	Name string
	Size int64
}

type snapshotFile struct {
	SnapshotFile
	current string          // its name now
	removed dio.File        // the file, after its name was removed
	copied  int64           // bytes before this offset are no longer needed
	blocks  map[int64]int64 // maps a block's offset to that of its copy in Snapshot.preserved
}

// Snapshot begins a snapshot. MyISAM's tables are consistent only if the caller keeps statements from changing them meanwhile.
func (d *Dir) Snapshot() (*Snapshot, error) {
	folder := d.snapshots
	temporary, err := os.CreateTemp(d.path, "#sql-backup-")
	if err != nil {
		return nil, err
	}
	os.Remove(temporary.Name()) // otherwise the next start removes it along with all other #sql files
	s := &Snapshot{folder: folder, preserved: temporary, byName: map[string]*snapshotFile{}, buffer: dio.Aligned(preserveBytes)}
	folder.gate.Lock()
	defer folder.gate.Unlock()
	if folder.snapshot != nil {
		err = ErrSnapshotOpen
	} else {
		err = s.list(d.path, ".")
	}
	if err != nil {
		return nil, errors.Join(err, temporary.Close())
	}
	slices.SortStableFunc(s.files, func(a, b *snapshotFile) int { return cmp.Compare(a.rank(), b.rank()) })
	folder.attach(s)
	return s, nil
}

// HasSnapshot reports whether a snapshot is open.
func (d *Dir) HasSnapshot() bool {
	d.snapshots.mu.Lock()
	defer d.snapshots.mu.Unlock()
	return d.snapshots.snapshot != nil
}

// rank orders the files for copying. The redo log comes first, so that commits soon need no copy-on-write, and ibdata10
// comes after ibdata9.
func (f *snapshotFile) rank() int {
	if strings.HasPrefix(f.Name, "ib_logfile") {
		return 0
	}
	if number, ok := strings.CutPrefix(f.Name, "ibdata"); ok && !strings.Contains(number, "/") {
		return len(number)
	}
	return 1
}

// The files that make up the tables. The directory may also contain logs, sockets and replication files.
var (
	topLevelFiles = regexp.MustCompile(`^(ibdata\d+|ib_logfile\d+|panda-(commit|definition|exchange|initialize|mysql-version)|mysql_upgrade_info)$`)
	logFiles      = regexp.MustCompile(`\.(\d{6,}|index)$`)
)

// list adds a directory's files. A database is listed as a name that ends in a slash, since it may be empty.
func (s *Snapshot) list(root, dir string) error {
	entries, err := s.folder.List(dir)
	if err != nil {
		return err
	}
	for _, info := range entries {
		name := path.Join(dir, info.Name())
		if info.Mode()&os.ModeSymlink != 0 {
			if info, err = os.Stat(filepath.Join(root, name)); ReadFailure(err) != nil {
				return err
			} else if err != nil {
				continue // a dangling link
			}
		}
		switch {
		case info.IsDir() && dir == "." && !isForeignFile(name):
			s.files = append(s.files, &snapshotFile{SnapshotFile: SnapshotFile{Name: name + "/"}})
			if err := s.list(root, name); err != nil {
				return err
			}
		case info.Mode().IsRegular() && (dir == "." && topLevelFiles.MatchString(name) || dir != "." && !logFiles.MatchString(name)):
			f := &snapshotFile{SnapshotFile: SnapshotFile{name, info.Size()}, current: name}
			s.files, s.byName[name] = append(s.files, f), f
		}
	}
	return nil
}

// Files lists the files, and the databases' directories as names that end in a slash.
func (s *Snapshot) Files() []SnapshotFile {
	list := make([]SnapshotFile, len(s.files))
	for i, f := range s.files {
		list[i] = f.SnapshotFile
	}
	return list
}

// Copy passes the content of each file to the callback `write`, in the order of Files. Copy may be called only once.
func (s *Snapshot) Copy(write func(data []byte) error) error {
	buffer := dio.Aligned(readBytes)
	for _, f := range s.files {
		if f.Size == 0 {
			continue
		}
		if err := s.copyFile(f, buffer, write); err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	return nil
}

func (s *Snapshot) copyFile(f *snapshotFile, buffer []byte, write func([]byte) error) error {
	s.mu.Lock()
	file, err := s.open(f)
	if file != nil && file != f.removed {
		defer file.Close()
	}
	s.mu.Unlock()
	for at := int64(0); at < f.Size && err == nil; at += readBytes {
		// Writers do not wait for this read. They preserve each block before they change it.
		n := 0
		if file != nil {
			if n, err = file.ReadAt(buffer, at); err != nil && err != io.EOF {
				return err
			}
		}
		data := buffer[:min(readBytes, f.Size-at)]
		if err = s.overlay(f, data, at, n); err == nil {
			err = write(data)
		}
	}
	return err
}

// open opens the file. It returns nil if the file was removed and all its contents were preserved. s.mu is held.
func (s *Snapshot) open(f *snapshotFile) (dio.File, error) {
	if f.removed != nil || f.current == "" {
		return f.removed, nil
	}
	mode := dio.ReadOnly
	if path.Ext(f.Name) == ".ibd" || strings.HasPrefix(f.Name, "ib") && path.Dir(f.Name) == "." {
		mode |= dio.Direct // InnoDB writes these files with direct I/O
	}
	return s.folder.FS.Open(f.current, mode)
}

// overlay copies the preserved blocks into `data`, and marks the range as copied. The parameter `read` is the number of
// bytes that were read from the file.
func (s *Snapshot) overlay(f *snapshotFile, data []byte, offset int64, read int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at := 0; at < len(data) && s.failure == nil; at += preserveBytes {
		end := min(at+preserveBytes, len(data))
		if place, ok := f.blocks[offset+int64(at)]; ok {
			_, s.failure = s.preserved.ReadAt(data[at:end], place)
			delete(f.blocks, offset+int64(at))
		} else if end > read {
			s.failure = errors.New("another program has shortened the file")
		}
	}
	if f.copied = offset + int64(len(data)); f.copied == f.Size && f.removed != nil {
		f.removed.Close()
		f.removed = nil
		s.held--
	}
	return s.failure
}

// preserve saves each block in the given range of a file, if the snapshot still needs that block. s.mu is held.
func (s *Snapshot) preserve(f *snapshotFile, from, to int64) {
	from, to = max(from, f.copied), min(to, f.Size)
	if from >= to || s.failure != nil {
		return
	}
	var file dio.File
	for at := from &^ (preserveBytes - 1); at < to && s.failure == nil; at += preserveBytes {
		if _, ok := f.blocks[at]; ok {
			continue
		}
		if file == nil {
			if file, s.failure = s.open(f); s.failure != nil {
				break
			}
			if f.removed == nil {
				defer file.Close()
			}
		}
		s.failure = s.preserveBlock(f, file, at)
	}
	if s.failure != nil {
		s.failure = fmt.Errorf("keeping the old content of %s: %w", f.Name, s.failure)
		s.preserved.Truncate(0) // if this fails, Close frees the space
	}
}

func (s *Snapshot) preserveBlock(f *snapshotFile, file dio.File, at int64) error {
	if s.end%spaceCheckBytes == 0 {
		if free, total, err := s.folder.Space(); err == nil && free < min(reserveBytes, total/16) {
			return errors.New("the data directory's disk is nearly full")
		}
	}
	size := int(min(preserveBytes, f.Size-at))
	if n, err := file.ReadAt(s.buffer, at); n < size {
		return cmp.Or(err, io.ErrUnexpectedEOF)
	}
	if _, err := s.preserved.WriteAt(s.buffer[:size], s.end); err != nil {
		return err
	}
	if f.blocks == nil {
		f.blocks = map[int64]int64{}
	}
	f.blocks[at] = s.end
	s.end += preserveBytes
	return nil
}

// keep lets the snapshot read a file whose name is about to be removed. s.mu is held.
func (s *Snapshot) keep(f *snapshotFile) {
	if f.removed == nil && f.Size-f.copied > readBytes && s.held < heldFilesMax {
		if file, err := s.open(f); err == nil {
			f.removed = file
			s.held++
		}
	}
	if f.removed == nil {
		s.preserve(f, 0, f.Size)
	}
}

// Close ends the snapshot. Copy must have returned.
func (s *Snapshot) Close() error {
	s.folder.gate.Lock()
	s.folder.attach(nil)
	s.folder.gate.Unlock()
	for _, f := range s.files {
		if f.removed != nil {
			f.removed.Close()
		}
	}
	return s.preserved.Close()
}

// Path returns the path under which the directory was opened.
func (d *Dir) Path() string { return d.path }
