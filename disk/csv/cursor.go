package csv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// lines reads a file line by line.
type lines struct {
	file   io.ReaderAt
	size   int64  // offset at which reading stops
	at     int64  // where the next line begins
	buffer []byte // data read from the file
	start  int64  // file offset of buffer

	read prefix
	want *prefix // the expected value of `read` at the end of the scan; nil: unknown
}

// readBytes is the size of one read.
const readBytes = 64 << 10

// next returns a line without its terminator, and the line's offset. The line is valid until the next call, and is nil
// at the end of the file. A file that begins with an empty line has no lines.
func (l *lines) next() (line []byte, at int64, err error) {
	for want := readBytes; ; want *= 2 {
		rest := l.buffer[min(l.at-l.start, int64(len(l.buffer))):]
		whole := l.start+int64(len(l.buffer)) >= l.size
		end, next := lineEnd(rest)
		if end >= 0 && (next < len(rest) || whole) { // a \n may follow the \r
			if l.at == 0 && end == 0 {
				return nil, 0, nil
			}
			at, l.at = l.at, l.at+int64(next)
			return rest[:end:end], at, nil
		}
		if whole {
			return nil, 0, nil
		}
		l.buffer = slices.Grow(l.buffer[:copy(l.buffer, rest)], want)
		kept := len(l.buffer)
		l.start = l.at
		n, err := l.file.ReadAt(l.buffer[kept:min(int64(kept+want), l.size-l.start)], l.start+int64(kept))
		if l.buffer = l.buffer[:kept+n]; err != nil && !errors.Is(err, io.EOF) {
			return nil, 0, err
		}
		if n == 0 { // another program has truncated the file
			l.size = l.start + int64(kept)
		}
		if l.read.add(l.buffer[kept:]); l.want != nil && l.read.Size == l.size && l.read != *l.want {
			return nil, 0, ErrMismatch
		}
	}
}

// A cursor reads the rows that existed when it was opened, except those that have changed since.
type cursor struct {
	lines
	table   *table
	used    *file
	changed [][]byte
	taken   int // number of changed lines already returned
	wanted  []bool
	row     disk.Row
	values  [][]byte
	id      [8]byte
}

// Scan starts a full table scan. CSV tables have no indexes.
func (t *table) Scan(s *disk.Scan) (disk.Cursor, error) { return t.scan(s, nil) }

// The type `past` is a view of a table without the rows that were added later.
type past struct {
	*table
	of   *file
	rows prefix
}

func (p *past) Scan(s *disk.Scan) (disk.Cursor, error) { return p.scan(s, p) }

// AppendsAtEnd returns true, because new rows are always appended.
func (t *table) AppendsAtEnd() bool { return true }

// CurrentRows returns a view of the existing rows.
func (t *table) CurrentRows() disk.OpenTable {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open() // a later scan reports the error
	return &past{t, t.file, t.content}
}

func (t *table) scan(s *disk.Scan, p *past) (disk.Cursor, error) {
	if s.Index >= 0 {
		return nil, fmt.Errorf("%s: the table has no indexes", t.definition)
	}
	if err := t.verifyDeferred(); err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.open(); err != nil {
		return nil, err
	}
	t.file.users++
	c := &cursor{lines: lines{file: t.file, size: t.content.Size, want: new(t.content)}, table: t, used: t.file, changed: slices.Clone(t.changed), wanted: s.Columns}
	if p != nil && p.rows.Size < c.size {
		if c.size, c.want = p.rows.Size, nil; p.of == t.file {
			c.want = &p.rows
		}
	}
	c.values = make([][]byte, len(t.definition.Columns))
	c.row = disk.Row{Form: disk.FormRow, Values: make([][]byte, len(c.values)), ID: c.id[:]}
	return c, nil
}

func (c *cursor) Next() (*disk.Row, error) {
	for {
		line, at, err := c.line()
		if errors.Is(err, ErrMismatch) {
			err = c.table.refuse(err)
		}
		if line == nil || err != nil {
			return nil, err
		}
		if !parseLine(c.values, line, c.table.definition, c.wanted) {
			err = fmt.Errorf("%s%s: offset %d: %w", c.table.definition.Path, dataEnd, at, ErrLine)
			switch {
			case c.table.engine.write:
				return nil, errno.New(errno.CrashedOnUsage, c.table.definition.Name).Of(c.table.definition.Path)
			case c.table.engine.damaged == nil:
				return nil, err
			}
			c.table.engine.damaged(err)
			continue
		}
		binary.BigEndian.PutUint64(c.id[:], uint64(at))
		copy(c.row.Values, c.values)
		return &c.row, nil
	}
}

// line returns the line of the next existing row. `at` is its offset, or negative for an updated row.
func (c *cursor) line() (line []byte, at int64, err error) {
	for c.taken < len(c.changed) {
		c.taken++
		if line = c.changed[c.taken-1]; line != nil {
			return line[:len(line)-1], ^int64(c.taken - 1), nil
		}
	}
	for {
		line, at, err = c.lines.next()
		if line == nil || err != nil || !c.isGone(at) {
			return line, at, err
		}
	}
}

func (c *cursor) isGone(at int64) bool {
	c.table.mu.RLock()
	defer c.table.mu.RUnlock()
	_, isGone := c.table.gone[at]
	return isGone && c.used == c.table.file
}

// Bytes returns how much of the file has been read.
func (c *cursor) Bytes() int64 { return c.at }

// Close releases the file.
func (c *cursor) Close() {
	c.table.mu.Lock()
	defer c.table.mu.Unlock()
	if c.used != nil {
		c.used.release()
		c.used = nil
	}
}
