package myisam

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// A cursor goes through the data file.
type cursor struct {
	rows   *rows
	window window
	wanted []bool
	offset int64
	at     int64 // of the row that was returned last
	row    disk.Row
	server []byte // a dynamic row, unpacked
	packed []byte // one that lay in several places
	blobs  [][]byte
	bits   []byte // 8 a column, for BIT
	lost   int64  // up to here it could not be read
	astray bool   // where a block begins is not known
	ahead  window // at blocks that may follow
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
		} else if c.offset = at + blockUnit; !errors.Is(err, ErrDamaged) { // where the next one could begin
			c.offset = behindBlock(at)
		}
		if !c.passOver(err) {
			return nil, err
		}
	}
	return nil, nil
}

// followed says whether another block begins where one ends: other bytes, too, may look like a head.
func (c *cursor) followed(b block, at int64) bool {
	if b.end == c.window.size || (b.end-at)%blockUnit != 0 {
		return b.end == c.window.size
	}
	if c.ahead.file == nil { // it reads little, and leaves the window where it is
		c.ahead = window{file: c.window.file, name: c.window.name, size: c.window.size}
	}
	_, err := readBlock(&c.ahead, b.end)
	return !errors.Is(err, ErrDamaged)
}

// behindBlock is where the disk's next block begins, when one cannot be read.
func behindBlock(offset int64) int64 { return (offset/dio.BlockSize + 1) * dio.BlockSize }

// passOver says whether to go on behind a place that cannot be read.
func (c *cursor) passOver(err error) bool {
	if c.rows.engine.damaged == nil {
		return false
	}
	if c.offset > c.lost { // one report for places that follow each other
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
	if h.Options&optionChecksum != 0 && packed[len(packed)-1] != byte(h.checksum(c.server, c.blobs)) {
		return nil, &PlaceError{c.window.name, at, ErrChecksum}
	}
	return c.fill(c.server), nil
}

// nextPacked returns the row of a packed table that is next: none is deleted.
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
			c.offset = c.window.size // nothing says where the next one begins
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

// nextFixed reads rows of one length; a deleted one begins with a zero.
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

// fill takes the columns out of a row.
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

// Bytes is how much of the data file is behind it.
func (c *cursor) Bytes() int64 { return c.offset }

// Close ends it.
func (c *cursor) Close() {}
