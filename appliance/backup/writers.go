package backup

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path"
	"path/filepath"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/internal/durable"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	// keyFileBytes is the approximate size of a key file. A restore holds a whole key file in memory.
	keyFileBytes = 128 << 20
	// keyFilesMax limits the number of a node's key files, which are all open at once. Beyond 128 GB of data, the files
	// become larger instead.
	keyFilesMax = 1024
	bufferBytes = 32 << 10
)

// A fileWriter writes a file of a backup, and computes its checksum.
type fileWriter struct {
	*bufio.Writer
	name string
	file *os.File
	sum  hash.Hash
}

func createFile(dir, name string) (*fileWriter, error) {
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return nil, err
	}
	w := &fileWriter{name: name, file: file, sum: sha256.New()}
	w.Writer = bufio.NewWriterSize(io.MultiWriter(file, w.sum), bufferBytes)
	return w, nil
}

// finish makes the content durable and closes the file.
func (w *fileWriter) finish() (File, error) {
	err := w.Flush()
	if err == nil {
		err = w.file.Sync()
	}
	size, seekErr := w.file.Seek(0, io.SeekCurrent)
	return File{w.name, size, hex.EncodeToString(w.sum.Sum(nil))}, errors.Join(err, seekErr, w.file.Close())
}

// A keyWriter distributes a node's records over its key files by slot.
type keyWriter struct {
	dir       string
	files     []*fileWriter
	pending   [][]byte // the records of the current frame, indexed by file
	node      NodeKeys
	databases map[uint16]bool // the databases that occur in the records
}

func newKeyWriter(dir string, id route.NodeID, d *description) (*keyWriter, error) {
	n := int(min(d.Bytes/keyFileBytes+1, keyFilesMax))
	w := &keyWriter{dir: dir, pending: make([][]byte, n), node: NodeKeys{Node: id, LimitBytes: d.LimitBytes}, databases: map[uint16]bool{}}
	for i := range n {
		f, err := createFile(dir, fmt.Sprintf("%s/%d-%04d.keys", keysDir, id, i))
		if err != nil {
			w.abandon()
			return nil, err
		}
		w.files = append(w.files, f)
	}
	return w, nil
}

// add splits a frame's records by key file, and writes one frame to each of those files.
func (w *keyWriter) add(kind byte, records []byte) error {
	lastDB := -1
	err := eachRecord(records, func(r *record.Record, encoded []byte) error {
		if r.Kind.HasMarks() {
			w.addFlush(r)
			return nil
		}
		if r.Kind == record.KindSet {
			if int(r.DB) != lastDB {
				lastDB, w.databases[uint16(r.DB)] = int(r.DB), true
			}
			w.node.Containers = w.node.Containers || r.Type == record.TypePacked
			if kind == frameScan && r.DB != databaseTable {
				w.node.Scanned++
			}
		}
		i := int(slotOf(r.Stamp)) % len(w.files)
		w.pending[i] = append(w.pending[i], encoded...)
		return nil
	})
	for i, records := range w.pending {
		if len(records) > 0 && err == nil {
			err = writeFrame(w.files[i], kind, records)
		}
		if w.pending[i] = records[:0]; cap(records) > bufferBytes+copyBytes/len(w.files) {
			w.pending[i] = nil
		}
	}
	return err
}

// addFlush writes a flush or discard record to each file, with the marks of that file's slots.
func (w *keyWriter) addFlush(r *record.Record) {
	marks := make([][]byte, len(w.files))
	for mark := range record.Marks(r.Value) {
		i := int(slotOf(mark)) % len(w.files)
		marks[i] = record.AppendMark(marks[i], mark)
	}
	for i, value := range marks {
		w.pending[i] = record.Append(w.pending[i], &record.Record{Kind: r.Kind, Value: value})
	}
}

// finish completes the files. The receiver may be nil.
func (w *keyWriter) finish() error {
	if w == nil {
		return nil
	}
	for _, file := range w.files {
		f, err := file.finish()
		if err != nil {
			return err
		}
		w.node.Files = append(w.node.Files, f)
	}
	return durable.SyncDir(filepath.Join(w.dir, keysDir))
}

// abandon closes the files that are still open.
func (w *keyWriter) abandon() {
	for _, f := range w.files {
		f.file.Close()
	}
}

func (w *keyWriter) describe(c *cut) NodeKeys {
	w.node.Databases, w.node.CacheMarks, w.node.Unconfirmed = c.Databases, c.CacheMarks, c.Unconfirmed
	for stored := range w.databases {
		if db, ok := clientDatabase(c.Databases, stored); ok && db != slab.CacheDB {
			w.node.Highest = max(w.node.Highest, int(db))
		}
	}
	return w.node
}

// A tableWriter splits the byte stream of a snapshot into files.
type tableWriter struct {
	dir     string
	folder  string // within dir
	files   []File
	next    int         // index of the file after current
	current *fileWriter // nil: between files
	left    int64       // bytes still to be written to the current file
}

func newTableWriter(dir, folder string, files []datadir.SnapshotFile) (*tableWriter, error) {
	w := &tableWriter{dir: dir, folder: folder}
	for _, f := range files {
		if !filepath.IsLocal(f.Name) {
			return w, errProtocol
		}
		w.files = append(w.files, File{Name: folder + "/" + f.Name, Size: f.Size})
	}
	if err := durable.MkdirAll(filepath.Join(dir, folder), dirMode); err != nil {
		return w, err
	}
	return w, w.advance()
}

// advance finishes files until it reaches one that needs more bytes.
func (w *tableWriter) advance() (err error) {
	for w.left == 0 && err == nil {
		switch {
		case w.current != nil:
			w.files[w.next-1], err = w.current.finish()
			w.current = nil
		case w.next == len(w.files):
			return nil
		case w.files[w.next].isDir():
			err = os.Mkdir(filepath.Join(w.dir, w.files[w.next].Name), dirMode)
			w.next++
		default:
			w.current, err = createFile(w.dir, w.files[w.next].Name)
			w.left = w.files[w.next].Size
			w.next++
		}
	}
	return err
}

// add appends data, which must belong to a single file.
func (w *tableWriter) add(data []byte) error {
	if w.current == nil || int64(len(data)) > w.left {
		return errProtocol
	}
	if _, err := w.current.Write(data); err != nil {
		return err
	}
	w.left -= int64(len(data))
	return w.advance()
}

// finish syncs the directory entries. The receiver may be nil.
func (w *tableWriter) finish() error {
	if w == nil {
		return nil
	}
	if w.current != nil {
		return errProtocol
	}
	return syncDirs(w.dir, w.folder, w.files)
}

// syncDirs syncs the tables' directories below root.
func syncDirs(root, folder string, files []File) error {
	for _, f := range files {
		if f.isDir() {
			if err := durable.SyncDir(filepath.Join(root, path.Clean(f.Name))); err != nil {
				return err
			}
		}
	}
	return durable.SyncDir(filepath.Join(root, folder))
}

// abandon closes an unfinished file. The receiver may be nil.
func (w *tableWriter) abandon() {
	if w != nil && w.current != nil {
		w.current.file.Close()
	}
}
