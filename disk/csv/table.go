package csv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A table is an open table, shared by all its users.
type table struct {
	engine     *Engine
	definition *disk.Table

	mu      sync.RWMutex
	file    *file // nil until it is first needed
	end     int64 // end offset of the last line
	count   int64
	used    bool           // the in-use flag is set in the .CSM
	changed [][]byte       // lines of updated rows, with which the next file begins; nil: deleted since
	gone    map[int64]bool // offsets of the lines that the next file omits
	closed  bool
}

// A file is an open .CSV file, which cursors may still be reading.
type file struct {
	dio.File
	users int // under the table's lock
}

// open opens the current .CSV file, unless it is open already.
func (t *table) open() error {
	if t.closed || t.file != nil {
		return t.usable()
	}
	mode := dio.ReadOnly
	if t.engine.write {
		mode = 0
	}
	f, err := t.engine.disk.Open(t.definition.Path+dataEnd, mode)
	if errors.Is(err, fs.ErrNotExist) && t.engine.write {
		return errno.FileMissing(errno.CantStatFile, t.definition.Path+dataEnd)
	}
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	t.file, t.end = &file{f, 1}, size
	var whole bool
	if t.count, whole = readMeta(t.engine.disk, t.definition.Path); !whole {
		return t.recount() // the table was not closed properly
	}
	if err = t.checkEnd(); err != nil {
		t.file, t.end = nil, 0
		return errors.Join(err, f.Close())
	}
	return nil
}

// checkEnd refuses a file that ends inside a line and has fewer rows than when it was closed. One that ends with a whole
// line may have been shortened on purpose.
func (t *table) checkEnd() error {
	if t.end == 0 || t.count == 0 {
		return nil
	}
	var last [1]byte
	if _, err := t.file.ReadAt(last[:], t.end-1); err != nil || strings.IndexByte(lastBytes, last[0]) >= 0 {
		return err
	}
	found := table{file: t.file, end: t.end}
	if err := found.recount(); err != nil || found.count >= t.count {
		return err
	}
	err := fmt.Errorf("%s%s: %w", t.definition.Path, dataEnd, ErrTruncated)
	switch {
	case t.engine.write:
		refusal := errno.New(errno.CrashedOnUsage, t.definition.Name)
		refusal.Text += "; " + err.Error()
		return refusal
	case t.engine.damaged == nil:
		return err
	}
	t.engine.damaged(err)
	return nil
}

// lastBytes are the bytes that can end a complete file: a line terminator, or the Ctrl-Z of DOS.
const lastBytes = "\n\r\x1a"

func (t *table) usable() error {
	if t.closed {
		return fmt.Errorf("%s: the table is closed", t.definition)
	}
	return nil
}

// release drops a reference to the file. The table's lock must be held.
func (f *file) release() error {
	if f.users--; f.users > 0 {
		return nil
	}
	return f.Close()
}

// recount counts the lines. It omits an unterminated last line, which a crash may have truncated.
func (t *table) recount() error {
	l := lines{file: t.file, size: t.end}
	t.count = 0
	for {
		line, _, err := l.next()
		if err != nil {
			return err
		}
		if line == nil {
			break
		}
		t.count++
	}
	t.end = l.at
	return nil
}

func (t *table) Table() *disk.Table { return t.definition }
func (t *table) Form() disk.Form    { return disk.FormRow }

// Count returns -1 (unknown), because users edit the file.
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
	return t.end
}

// Close writes pending changes and clears the in-use flag.
func (t *table) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.renew()
	t.closed = true
	if t.file == nil || err != nil {
		return err
	}
	if t.used {
		err = errors.Join(t.file.Sync(), writeMeta(t.engine.disk, t.definition.Path, t.count, false))
	}
	err = errors.Join(err, t.file.release())
	t.file = nil
	return err
}

// begin sets the in-use flag in the .CSM, and terminates the last line if necessary.
func (t *table) begin() error {
	if err := t.open(); err != nil || t.used {
		return err
	}
	size, err := t.file.Size()
	if err == nil && size > t.end {
		err = t.file.Truncate(t.end)
	}
	var last [1]byte
	if err == nil && t.end > 0 {
		if _, err = t.file.ReadAt(last[:], t.end-1); err == nil && last[0] != '\n' && last[0] != '\r' {
			_, err = t.file.WriteAt([]byte{'\n'}, t.end)
			t.end++
		}
	}
	if err == nil {
		err = writeMeta(t.engine.disk, t.definition.Path, t.count, true)
	}
	t.used = err == nil
	return err
}

// insert adds a row at the end.
func (t *table) insert(row [][]byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.begin(); err != nil {
		return err
	}
	line := appendLine(nil, t.definition, row)
	if _, err := t.file.WriteAt(line, t.end); err != nil {
		return errors.Join(err, t.file.Truncate(t.end))
	}
	t.end += int64(len(line))
	t.count++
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
	if at < 0 {
		t.changed[^at] = line
		return nil
	}
	if t.gone == nil {
		t.gone = map[int64]bool{}
	}
	t.gone[at] = true
	if line != nil {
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
	end, err := t.write(f)
	if err = errors.Join(err, f.Sync()); err == nil {
		err = t.engine.disk.Rename(name, t.definition.Path+dataEnd)
	}
	if err != nil {
		return errors.Join(err, f.Close(), t.engine.disk.Remove(name))
	}
	err = t.file.release()
	t.file, t.end, t.changed, t.gone = &file{f, 1}, end, nil, nil
	return errors.Join(err, t.engine.disk.SyncFolder(path.Dir(name)))
}

// writeBytes is the size of one write.
const writeBytes = 256 << 10

// write writes the current rows to a new file.
func (t *table) write(f dio.File) (end int64, err error) {
	if err = f.Truncate(0); err != nil {
		return 0, err
	}
	var batch []byte
	put := func(line []byte, most int) {
		if batch = append(batch, line...); err == nil && len(batch) > most {
			_, err = f.WriteAt(batch, end)
			end += int64(len(batch))
			batch = batch[:0]
		}
	}
	for _, line := range t.changed {
		put(line, writeBytes)
	}
	for l := (lines{file: t.file, size: t.end}); err == nil; {
		line, at, failed := l.next()
		if failed != nil {
			return 0, failed
		}
		if line == nil {
			break
		}
		if !t.gone[at] {
			put(line, writeBytes)
			put([]byte{'\n'}, writeBytes)
		}
	}
	put(nil, 0)
	return end, err
}
