package archive

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A file is an open .ARZ file. All open instances of the table share it.
type file struct {
	engine *Engine
	name   string
	users  int // guarded by Engine.mu

	mu        sync.Mutex
	data      dio.File
	header    *header // the header as it will be written
	size      int64
	highest   uint64  // no row has a higher AUTO_INCREMENT value; the counter of a new table may be ahead of it
	writer    *writer // nil: no stream is open
	unflushed bool
	opened    header // the header on disk while a stream is open
	added     uint32 // the CRC of the rows added since that header was written
	failed    error  // a write has failed; the file is recovered when it is next opened
	row       []byte
}

// counterColumn returns the AUTO_INCREMENT column, or -1.
func counterColumn(t *disk.Table) int {
	for i := range t.Columns {
		if t.Columns[i].Check == disk.CheckAutoIncrement {
			return i
		}
	}
	return -1
}

// counterValue returns a value of the AUTO_INCREMENT column as the header stores it. A negative value becomes a large
// unsigned number.
func counterValue(c *disk.Column, v []byte) uint64 {
	if c.Unsigned() {
		return disk.FormRow.Uint(v)
	}
	return uint64(disk.FormRow.Int(v))
}

func (f *file) open(t *disk.Table) (err error) {
	mode := dio.ReadOnly
	if f.engine.write {
		mode = 0
	}
	if f.data, err = f.engine.disk.Open(f.name, mode); err != nil {
		return err
	}
	if f.size, err = f.data.Size(); err == nil {
		f.header, err = readHeader(f.data, f.size)
	}
	if err == nil && (f.header[dirtyAt] != 0 || f.header.hasChanged()) {
		err = f.recover(t)
	} else if err == nil && f.engine.write && f.header.get(checkpointAt) > uint64(f.size) { // appended rows would be unreadable
		err = fmt.Errorf("%w: the file is truncated; restore it, or save its readable rows with panda export", ErrDamaged)
	}
	if err != nil {
		f.data.Close()
		return fmt.Errorf("%s: %w", f.name, err)
	}
	if f.header.get(rowsAt) > 0 {
		f.highest = f.header.get(autoIncrementAt)
	}
	return nil
}

// recover counts the complete rows of a file that was not closed, or whose header has changed. If writing is allowed,
// it moves those rows to a new file.
func (f *file) recover(t *disk.Table) (err error) {
	h, start := *f.header, int64(f.header.get(startAt))
	h.put(rowsAt, 0)
	var next dio.File
	var w *writer
	if f.engine.write {
		if next, err = f.engine.disk.Open(t.Path+newEnd, dio.Create); err != nil {
			return err
		}
		if err = next.Truncate(0); err == nil {
			_, err = io.Copy(io.NewOffsetWriter(next, 0), io.NewSectionReader(f.data, 0, start))
		}
		w = newWriter(next, start)
	}
	var row []byte
	values, padded, counter := make([][]byte, len(t.Columns)), make([][]byte, len(t.Columns)), counterColumn(t)
	added := newAddedRows(f.header, f.engine.boot)
	for r := newReader(f.data, start, f.size, readsAll); err == nil; {
		if row, err = r.readRow(row); errors.Is(err, errChecksum) && h.get(rowsAt) <= f.header.get(rowsAt) { // a crash cannot damage a closed stream
			break
		}
		if err == io.EOF || errors.Is(err, ErrDamaged) || err == nil && !parseRow(values, padded, t, row) {
			err = nil
			break
		}
		if err != nil {
			break
		}
		if h.get(rowsAt) >= f.header.get(rowsAt) {
			added.add(row)
		}
		if h.noteRow(lengthBytes + len(row)); counter >= 0 {
			h.put(autoIncrementAt, max(h.get(autoIncrementAt), counterValue(&t.Columns[counter], values[counter])))
		}
		if w != nil {
			err = w.write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(row))), row...))
		}
	}
	if err == nil && h.get(rowsAt) < f.header.get(rowsAt) { // the header counts only streams that were closed
		err = fmt.Errorf("%w: only %d of its %d rows can be read", ErrDamaged, h.get(rowsAt), f.header.get(rowsAt))
	}
	if err == nil && added.isMissing {
		err = ErrRowsLost
	}
	if f.header = &h; w == nil {
		return err
	}
	old := f.data
	if f.data, f.writer = next, w; err == nil {
		err = f.endStream()
	}
	if err == nil {
		err = f.engine.disk.Rename(t.Path+newEnd, f.name)
	}
	if err != nil {
		return errors.Join(err, old.Close(), f.engine.disk.Remove(t.Path+newEnd))
	}
	return errors.Join(old.Close(), f.engine.disk.SyncFolder(path.Dir(f.name)))
}

func (f *file) writeHeader(dirty byte) error {
	f.header[dirtyAt] = dirty
	f.header.seal()
	f.opened, f.added = *f.header, 0
	if _, err := f.data.WriteAt(f.header[:], 0); err != nil {
		return err
	}
	return f.data.Sync()
}

// endStream finishes the open stream and marks the file as clean.
func (f *file) endStream() error {
	w := f.writer
	if f.writer = nil; w == nil || f.failed != nil {
		return f.failed
	}
	if err := errors.Join(w.finish(), f.data.Sync()); err != nil {
		return err
	}
	f.size = w.end
	f.header.put(checkpointAt, uint64(w.end))
	return f.writeHeader(0)
}

func (f *file) insert(t *disk.Table, values [][]byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	last := f.highest
	if i := counterColumn(t); i >= 0 {
		n := counterValue(&t.Columns[i], values[i])
		if n <= last && f.header.get(rowsAt) > 0 && len(t.Indexes) > 0 && t.Indexes[0].Unique { // the engine has no index in which to look up the value
			return errno.New(errno.DupKey, t.Name)
		}
		last = max(last, n)
	}
	if f.failed != nil {
		return f.failed
	}
	if f.writer == nil {
		if err := f.writeHeader(1); err != nil {
			return err
		}
		f.writer = newWriter(f.data, f.size)
	}
	f.row, f.unflushed = appendRow(f.row[:0], t, values), true
	if f.failed = f.writer.write(f.row); f.failed == nil {
		f.header.noteRow(len(f.row))
		f.added = crc32.Update(f.added, crc32.IEEETable, f.row[lengthBytes:])
		f.highest = last
		f.header.put(autoIncrementAt, max(last, f.header.get(autoIncrementAt)))
	}
	if cap(f.row) > bufferBytes {
		f.row = nil
	}
	return f.failed
}

// flush writes the rows that the compressor holds. mu is held.
func (f *file) flush() error {
	if f.unflushed && f.failed == nil {
		f.failed, f.unflushed = f.writer.flush(), false
		if f.size = f.writer.end; f.failed == nil {
			f.saveAdded()
		}
	}
	return f.failed
}
