package spill

import (
	"bytes"
	"encoding/binary"
	"os"
	"sort"

	"github.com/pandabeardb/panda/internal/memlimit"
)

// A List stores records that are read by their position. It keeps the first pages in memory, and writes the others to
// a temporary file. All records must be appended before the first is read.
type List struct {
	space    Space
	full     []storedPage
	last     page
	inMemory int // bytes of the full pages in memory
	file     *os.File
	fileSize int64
	recent   page // the last page read from the file; nearby cursors share it
	meter    memlimit.Meter
}

// A page holds consecutive records.
type page struct {
	first int    // the position of its first record
	data  []byte // the records
	ends  []byte // the end of each record in data, in endBytes bytes
}

// A storedPage is a full page. If it is in the file, its data is nil.
type storedPage struct {
	page
	offset             int64
	dataSize, endsSize int
}

const (
	pageBytes = 32 << 10
	endBytes  = 8
)

func (p *page) end() int       { return p.first + len(p.ends)/endBytes }
func (p *page) has(i int) bool { return i >= p.first && i < p.end() }

func (p *page) record(i int) []byte {
	at, from := (i-p.first)*endBytes, uint64(0)
	if at > 0 {
		from = binary.LittleEndian.Uint64(p.ends[at-endBytes:])
	}
	return p.data[from:binary.LittleEndian.Uint64(p.ends[at:])]
}

// NewList returns an empty List.
func NewList(space Space) *List { return &List{space: space} }

// Len returns the number of records.
func (l *List) Len() int { return l.last.end() }

// Append stores a copy of a record.
func (l *List) Append(record []byte) error {
	if !l.meter.Add(len(record)) {
		return errNoMemory()
	}
	if len(l.last.ends) > 0 && len(l.last.data)+len(l.last.ends)+len(record) > pageBytes {
		if err := l.storePage(); err != nil {
			return err
		}
	}
	l.last.data = append(l.last.data, record...)
	l.last.ends = binary.LittleEndian.AppendUint64(l.last.ends, uint64(len(l.last.data)))
	return nil
}

func (l *List) storePage() (err error) {
	p := &l.last
	stored := storedPage{page{first: p.first}, l.fileSize, len(p.data), len(p.ends)}
	if size := len(p.data) + len(p.ends); l.inMemory+size <= l.space.Memory {
		stored.data, stored.ends = append([]byte{}, p.data...), bytes.Clone(p.ends)
		l.inMemory += size
	} else {
		if l.file == nil {
			if l.file, err = l.space.createFile(); err != nil {
				return err
			}
		}
		p.data = append(p.data, p.ends...)
		if _, err := l.file.WriteAt(p.data, l.fileSize); err != nil {
			return toMySQLError(l.file.Name(), err)
		}
		l.fileSize += int64(size)
	}
	l.full, l.last = append(l.full, stored), page{p.end(), p.data[:0], p.ends[:0]}
	return nil
}

// A ListCursor remembers the page of the last record that it read. It must be set to its zero value after List.Reset.
type ListCursor struct{ page page }

// At returns a record, which is valid until Reset.
func (l *List) At(i int, c *ListCursor) (record []byte, err error) {
	if i >= l.last.first {
		return l.last.record(i), nil
	}
	if !c.page.has(i) {
		if c.page, err = l.loadPage(i); err != nil {
			return nil, err
		}
	}
	return c.page.record(i), nil
}

// loadPage returns the full page that has a record.
func (l *List) loadPage(i int) (page, error) {
	stored := &l.full[sort.Search(len(l.full), func(n int) bool { return l.full[n].first > i })-1]
	switch {
	case stored.data != nil:
		return stored.page, nil
	case l.recent.has(i):
		return l.recent, nil
	case !l.meter.Add(stored.dataSize):
		return page{}, errNoMemory()
	}
	b := make([]byte, stored.dataSize+stored.endsSize)
	if _, err := l.file.ReadAt(b, stored.offset); err != nil {
		return page{}, toMySQLError(l.file.Name(), err)
	}
	l.recent = page{stored.first, b[:stored.dataSize], b[stored.dataSize:]}
	return l.recent, nil
}

// Reset removes all records.
func (l *List) Reset() {
	l.full, l.inMemory, l.fileSize, l.recent = nil, 0, 0, page{}
	l.last = page{0, l.last.data[:0], l.last.ends[:0]}
}

// Close releases the memory and the file.
func (l *List) Close() {
	if l.file != nil {
		l.file.Close() // nothing will be read from it
	}
	*l = List{}
}
