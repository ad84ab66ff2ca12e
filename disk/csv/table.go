package csv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A table is an open table, shared by all its users.
type table struct {
	engine     *Engine
	definition *disk.Table

	mu       sync.RWMutex
	file     *file  // nil until it is first needed
	content  prefix // the file up to the end of its last line
	synced   prefix // the synced part of the file, while the table is in use
	count    int64
	used     bool            // the in-use flag is set in the .CSM
	isSealed bool            // the .CSM has the checksum of the whole file
	changed  [][]byte        // lines of updated rows, which will begin the next file; nil for a row that was then deleted
	gone     map[int64]int64 // the lines that the next file omits, keyed by offset; a negative value is the ID of the updated row
	refusal  error           // the cached error for a wrong checksum, so that later statements do not read the file again
	closed   bool

	saved        checksums // the checksums last written while the table is in use
	isUnverified bool      // `content` comes from the .CSM file, and the .CSV file may differ
}

// A file is an open .CSV file, which cursors may still be reading.
type file struct {
	dio.File
	users int // guarded by the table's lock
}

// open opens and verifies the current .CSV file, unless it is open already.
func (t *table) open() error {
	if t.closed || t.file != nil || t.refusal != nil {
		return t.usable()
	}
	if err := t.openFile(); err != nil {
		return err
	}
	damage, err := t.load(t.engine.write)
	if err == nil && damage != nil {
		if err = t.refuse(damage); damage == ErrMismatch {
			t.refusal = err
		}
	}
	if err != nil {
		t.file.Close()
		t.file, t.content = nil, prefix{}
	}
	return err
}

func (t *table) openFile() error {
	mode := dio.ReadOnly
	if t.engine.write {
		mode = 0
	}
	f, err := t.engine.disk.Open(t.definition.Path+dataEnd, mode)
	if errors.Is(err, fs.ErrNotExist) && t.engine.write {
		return errno.FileMissing(errno.CantStatFile, t.definition.Path+dataEnd)
	}
	if err == nil {
		t.file = &file{f, 1}
	}
	return err
}

func (t *table) usable() error {
	if t.closed {
		return fmt.Errorf("%s: the table is closed", t.definition)
	}
	return t.refusal
}

// release drops a reference to the file. The table's lock must be held.
func (f *file) release() error {
	if f.users--; f.users > 0 {
		return nil
	}
	return f.Close()
}

// countLines returns the number of lines, and where they end. It omits an unterminated last line, which a crash may
// have truncated.
func countLines(f io.ReaderAt, size int64) (count, end int64, err error) {
	for l := (lines{file: f, size: size}); ; count++ {
		if line, _, err := l.next(); line == nil || err != nil {
			return count, l.at, err
		}
	}
}

func (t *table) Table() *disk.Table { return t.definition }
func (t *table) Form() disk.Form    { return disk.FormRow }

// Count returns -1 (unknown), because users may edit the file.
func (t *table) Count() int64 { return -1 }

// Estimate returns the row count at the last close, adjusted for later changes.
func (t *table) Estimate() int64 {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.count
}

func (t *table) Bytes() int64 {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.content.Size
}

// Close writes pending changes and clears the in-use flag.
func (t *table) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.renew()
	t.closed = true
	if t.file == nil {
		return err
	}
	if err == nil && t.used && !t.isReplaced() {
		err = t.seal()
	}
	err = errors.Join(err, t.file.release())
	t.file, t.used = nil, false
	return err
}

// begin sets the in-use flag in the .CSM, and terminates the last line if necessary.
func (t *table) begin() error {
	if err := t.open(); err != nil || t.used {
		return err
	}
	size, err := t.file.Size()
	if err == nil && size > t.content.Size {
		err = t.file.Truncate(t.content.Size)
	}
	var last [1]byte
	if err == nil && t.content.Size > 0 {
		if _, err = t.file.ReadAt(last[:], t.content.Size-1); err == nil && last[0] != '\n' && last[0] != '\r' {
			err = t.append([]byte{'\n'})
		}
	}
	if err == nil {
		err = t.file.Sync() // the program that wrote the file may not have synced it
	}
	if err == nil {
		t.synced = t.content
		err = t.saveState(nil, true) // must be durable, or a line torn by a power failure would be mistaken for a row
	}
	t.used = err == nil
	return err
}

func (t *table) append(data []byte) error {
	if _, err := t.file.WriteAt(data, t.content.Size); err != nil {
		return errors.Join(err, t.file.Truncate(t.content.Size))
	}
	t.content.add(data)
	return nil
}

// insert adds a row at the end.
func (t *table) insert(row [][]byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.begin(); err != nil {
		return err
	}
	err := t.append(appendLine(nil, t.definition, row))
	if err == nil {
		t.count++
	}
	return err
}

// endStatement saves the checksum of the rows that a statement has added, and rewrites the file if the statement has
// updated or deleted rows.
func (t *table) endStatement(hasChanged bool) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if hasChanged {
		if err := t.renew(); err != nil {
			return err
		}
	}
	if t.used {
		_ = t.saveState(nil, false) // the file's prefix still matches the previous checksums
	}
	return nil
}

// change replaces a row, or deletes it if row is nil.
func (t *table) change(id []byte, row [][]byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.begin(); err != nil {
		return err
	}
	var line []byte
	if row != nil {
		line = appendLine(nil, t.definition, row)
	} else {
		t.count--
	}
	at := int64(binary.BigEndian.Uint64(id))
	if updated := t.gone[at]; updated < 0 { // the statement has changed the row under another alias
		at = updated
	}
	if at < 0 {
		t.changed[^at] = line
		return nil
	}
	if t.gone == nil {
		t.gone = map[int64]int64{}
	}
	t.gone[at] = 0
	if line != nil {
		t.gone[at] = ^int64(len(t.changed))
		t.changed = append(t.changed, line)
	}
	return nil
}

// renew rewrites the file at the end of a statement that has updated or deleted rows.
func (t *table) renew() error {
	if t.gone == nil {
		return nil
	}
	name := t.definition.Path + newEnd
	f, err := t.engine.disk.Open(name, dio.Create)
	if err != nil {
		return err
	}
	next, err := t.write(f)
	if errors.Is(err, ErrMismatch) { // the new file would give the damaged data a valid checksum
		err = t.refuse(err)
		t.refusal, t.changed, t.gone = err, nil, nil
	}
	if err == nil {
		err = errors.Join(f.Sync(), t.saveState(&next, true))
	}
	if err == nil {
		err = t.engine.disk.Rename(name, t.definition.Path+dataEnd)
	}
	if err != nil {
		return errors.Join(err, f.Close(), t.engine.disk.Remove(name))
	}
	err = t.file.release()
	t.file, t.content, t.synced, t.changed, t.gone = &file{f, 1}, next, next, nil, nil
	return errors.Join(err, t.engine.disk.SyncFolder(path.Dir(name)))
}

// writeBytes is the size of one write.
const writeBytes = 256 << 10

// write writes the current rows to a new file.
func (t *table) write(f dio.File) (written prefix, err error) {
	if err = f.Truncate(0); err != nil {
		return written, err
	}
	var batch []byte
	put := func(line []byte, most int) {
		if batch = append(batch, line...); err == nil && len(batch) > most {
			_, err = f.WriteAt(batch, written.Size)
			written.add(batch)
			batch = batch[:0]
		}
	}
	for _, line := range t.changed {
		put(line, writeBytes)
	}
	for l := (lines{file: t.file, size: t.content.Size, want: new(t.content)}); err == nil; {
		line, at, failed := l.next()
		if failed != nil {
			return written, failed
		}
		if line == nil {
			break
		}
		if _, isGone := t.gone[at]; !isGone {
			put(line, writeBytes)
			put([]byte{'\n'}, writeBytes)
		}
	}
	put(nil, 0)
	return written, err
}
