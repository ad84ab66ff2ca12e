package myisam

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// A cursor scans the data file.
type cursor struct {
	rows   *rows
	window window
	wanted []bool
	offset int64
	at     int64 // offset of the row that was returned last
	row    disk.Row
	server []byte // a dynamic row, unpacked
	packed []byte // a row gathered from several blocks
	blobs  [][]byte
	bits   []byte // 8 bytes per column, for BIT values
	lost   int64  // end of the last unreadable range
	astray bool   // the next block boundary is unknown
}

// Next returns the next row that is not deleted.
func (c *cursor) Next() (*disk.Row, error) {
	switch {
	case c.rows.packing != nil:
		return c.nextPacked()
	case c.rows.header.Options&optionPacked == 0:
		return c.nextFixed()
	}
	for c.offset < c.window.size {
		at := c.offset
		c.at = at
		b, err := readBlock(&c.window, at)
		if err == nil && c.astray && !c.followed(b, at) {
			err = &PlaceError{c.window.name, at, ErrDamaged}
		}
		c.astray = err != nil
		if err == nil {
			c.offset = b.end
			if b.deleted || !b.first {
				continue
			}
			var row *disk.Row
			if row, err = c.dynamic(b, at); err == nil {
				return row, nil
			}
		} else if c.offset = at + blockUnit; !errors.Is(err, ErrDamaged) { // the next possible block boundary
			c.offset = behindBlock(at)
		}
		if !c.passOver(err) {
			return nil, err
		}
	}
	return nil, nil
}

// `followed` reports whether another block begins where b ends. That confirms b, because arbitrary bytes can look like
// a block header.
func (c *cursor) followed(b block, at int64) bool {
	if b.end == c.window.size || (b.end-at)%blockUnit != 0 {
		return b.end == c.window.size
	}
	_, err := readBlock(c.window.aside(), b.end)
	return !errors.Is(err, ErrDamaged)
}

// behindBlock returns the start of the next disk block, for skipping an unreadable one.
func behindBlock(offset int64) int64 { return (offset/dio.BlockSize + 1) * dio.BlockSize }

// passOver reports whether the scan may skip an unreadable position and continue.
func (c *cursor) passOver(err error) bool {
	if c.rows.engine.damaged == nil {
		return false
	}
	if c.offset > c.lost { // report consecutive faults only once
		c.rows.engine.damaged(err)
	}
	c.lost = c.offset + blockUnit
	return true
}

func (c *cursor) dynamic(b block, at int64) (*disk.Row, error) {
	packed, err := gather(&c.window, b, &c.packed)
	if err != nil {
		return nil, err
	}
	h := c.rows.header
	if !h.unpack(c.server, packed, c.blobs) {
		return nil, &PlaceError{c.window.name, at, ErrDamaged}
	}
	if h.Options&optionChecksum != 0 && !h.matchesChecksum(c.server, c.blobs, packed[len(packed)-1]) {
		return nil, &PlaceError{c.window.name, at, ErrChecksum}
	}
	return c.fill(c.server), nil
}

// nextPacked returns the next row of a compressed table, which has no deleted rows.
func (c *cursor) nextPacked() (*disk.Row, error) {
	c.offset = max(c.offset, c.rows.packing.first)
	for c.offset < c.window.size {
		at := c.offset
		c.at = at
		row, err := c.packedAt(at)
		if err == nil {
			return row, nil
		}
		if c.offset == at {
			c.offset = c.window.size // the start of the next row cannot be found
		}
		if !c.passOver(err) {
			return nil, err
		}
	}
	return nil, nil
}

func (c *cursor) packedAt(offset int64) (*disk.Row, error) {
	p := c.rows.packing
	packed, next, err := p.packedRow(&c.window, offset, c.rows.header.Base.Blobs > 0)
	if err != nil {
		return nil, err
	}
	c.offset = next
	if !p.unpack(c.server, packed, c.blobs, &c.packed) {
		return nil, &PlaceError{c.window.name, offset, ErrDamaged}
	}
	return c.fill(c.server), nil
}

// rowAt reads the row that a key points to.
func (c *cursor) rowAt(offset int64) (*disk.Row, error) {
	if c.rows.packing != nil {
		return c.packedAt(offset)
	}
	if c.rows.header.Options&optionPacked == 0 {
		row, err := c.window.at(offset, c.rows.header.Base.PackedBytes)
		if err == nil && row[0] == 0 {
			err = &PlaceError{c.window.name, offset, ErrDamaged}
		}
		if err != nil {
			return nil, err
		}
		return c.fill(row), nil
	}
	b, err := readBlock(&c.window, offset)
	if err == nil && (b.deleted || !b.first) {
		err = &PlaceError{c.window.name, offset, ErrDamaged}
	}
	if err != nil {
		return nil, err
	}
	return c.dynamic(b, offset)
}

// nextFixed returns the next fixed-length row. A deleted row begins with a zero byte.
func (c *cursor) nextFixed() (*disk.Row, error) {
	n := int64(c.rows.header.Base.PackedBytes)
	for c.offset+n <= c.window.size {
		row, err := c.window.at(c.offset, int(n))
		if err != nil {
			for end := behindBlock(c.offset); c.offset < end; {
				c.offset += n
			}
			if !c.passOver(err) {
				return nil, err
			}
			continue
		}
		c.at, c.offset = c.offset, c.offset+n
		if row[0] != 0 {
			return c.fill(row), nil
		}
	}
	return nil, nil
}

// fill extracts the columns from a row.
func (c *cursor) fill(row []byte) *disk.Row {
	t := c.rows.table
	for i := range t.Columns {
		if c.wanted != nil && !c.wanted[i] {
			continue
		}
		value := t.Columns[i].FromRow(row, c.bits[8*i:8*i:8*i+8])
		if place := c.rows.blobs[i]; place >= 0 && value != nil {
			value = c.blobs[place]
			if value == nil {
				value = row[:0]
			}
		}
		c.row.Values[i] = value
	}
	return &c.row
}

// Bytes returns how much of the data file has been read.
func (c *cursor) Bytes() int64 { return c.offset }

// Close implements disk.Cursor.
func (c *cursor) Close() {}
