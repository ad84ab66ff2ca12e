package binlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// Values of Rows.Flags.
const (
	RowsStatementEnd        = 1 // the last event of its statement; the table maps are invalid after it
	RowsNoForeignKeyChecks  = 2
	RowsRelaxedUniqueChecks = 4

	rowsFlagsOffset = HeaderSize + tableIDSize
)

// A Bitmap has one bit per column, beginning with the lowest bit of the first byte.
type Bitmap []byte

// Has reports whether bit i is set. Bits beyond the end are clear.
func (b Bitmap) Has(i int) bool { return i/8 < len(b) && b[i/8]>>(i%8)&1 != 0 }

func bitmapSize(bits int) int { return (bits + 7) / 8 }

func appendFullBitmap(dst []byte, bits int) []byte {
	for range bitmapSize(bits) {
		dst = append(dst, 0xff)
	}
	return dst
}

// Rows is an event with row images of one table.
type Rows struct {
	Type    EventType // WriteRowsEvent, UpdateRowsEvent or DeleteRowsEvent, even for a version 2 event
	TableID uint64
	Flags   uint16
	Columns int
	// Before and After are the columns in the images before and after a change. An update has both images for each
	// row, a write has only the after image, and a delete has only the before image.
	Before, After Bitmap
	Images        []byte
	Partial       bool // see TableMap.ReadPartialColumns
}

// AppendRowsHeader begins an event in the Dialect of 5.5.
func AppendRowsHeader(dst []byte, h Header, tableID uint64, flags uint16, columns int) []byte {
	return Dialect{}.AppendRowsHeader(dst, h, tableID, flags, columns)
}

// AddRowsFlags sets flags in an event that AppendRowsHeader began.
func AddRowsFlags(event []byte, flags uint16) {
	binary.LittleEndian.PutUint16(event[rowsFlagsOffset:], binary.LittleEndian.Uint16(event[rowsFlagsOffset:])|flags)
}

// AppendRow appends a row image in the Dialect of 5.5.
func AppendRow(dst []byte, t *disk.Table, form disk.Form, values [][]byte) []byte {
	return Dialect{}.AppendRow(dst, t, form, values)
}

// AppendValue appends a non-NULL value in the encoding of a row image. Equal values get equal bytes.
func AppendValue(dst []byte, c *disk.Column, form disk.Form, value []byte) []byte {
	t := TypeOf(c)
	if t.Type == disk.TypeString {
		if value = c.TrimPadding(value); c.Collation == collation.Binary {
			value = bytes.TrimRight(value, "\x00")
		}
	}
	start := len(dst)
	dst = append(appendUint(dst, uint64(len(value)), t.prefixSize()), value...)
	if swapped, signed := indexEncoding(c); swapped && form == disk.FormIndex {
		if signed {
			dst[start] ^= 0x80
		}
		slices.Reverse(dst[start:])
	}
	return dst
}

// AppendStored takes a value that ReadRow has returned, and appends it in the form in which a table stores it. The
// column must have the value's type.
func AppendStored(dst []byte, c *disk.Column, form disk.Form, value []byte) []byte {
	start := len(dst)
	dst = append(dst, value...)
	if swapped, signed := indexEncoding(c); swapped && form == disk.FormIndex {
		if slices.Reverse(dst[start:]); signed {
			dst[start] ^= 0x80
		}
	}
	if c.Type == disk.TypeString && c.Collation == collation.Binary {
		for len(dst)-start < c.Length {
			dst = append(dst, 0)
		}
	}
	return dst
}

// indexEncoding reports whether disk.FormIndex reverses the bytes of a column's values, and whether it also inverts
// their sign bit.
func indexEncoding(c *disk.Column) (swapped, signed bool) {
	switch c.Type {
	case disk.TypeTiny, disk.TypeShort, disk.TypeInt24, disk.TypeLong, disk.TypeLongLong:
		return true, !c.Unsigned()
	case disk.TypeDate, disk.TypeOldDate, disk.TypeTime, disk.TypeDateTime:
		return true, true
	case disk.TypeTimestamp, disk.TypeEnum, disk.TypeSet:
		return true, false
	}
	return false, false
}

// Parse reads an event of a type for which IsRows is true.
func (r *Rows) Parse(event []byte) error {
	h, err := ParseHeader(event)
	if err != nil {
		return err
	}
	d := decodeBody(event)
	*r = Rows{Type: h.Type, TableID: d.uint(tableIDSize), Flags: d.uint16()}
	if h.Type >= WriteRowsV2Event {
		if r.Type -= WriteRowsV2Event - WriteRowsEvent; h.Type == PartialUpdateRowsEvent {
			r.Type, r.Partial = UpdateRowsEvent, true
		}
		d.bytes(int(d.uint16()) - 2) // extra data; its size includes the size field
	}
	r.Columns = d.packed()
	if r.Type != WriteRowsEvent {
		r.Before = d.bytes(bitmapSize(r.Columns))
	}
	if r.Type != DeleteRowsEvent {
		r.After = d.bytes(bitmapSize(r.Columns))
	}
	r.Images = d.rest
	d.bad = d.bad || !h.Type.IsRows() || r.Columns > columnsMax
	return d.err(h.Type)
}

// ReadRow reads the first row image in `images`, and returns the remaining bytes. The bitmap `present` lists the
// image's columns. ReadRow sets one value per column of m: nil if the value is NULL or absent, and otherwise a subslice
// of `images` in disk.FormRow.
func (m *TableMap) ReadRow(images []byte, present Bitmap, values [][]byte) (rest []byte, err error) {
	count := 0
	for i := range m.Columns {
		if present.Has(i) {
			count++
		}
	}
	d := decoder{rest: images}
	nulls, bit := Bitmap(d.bytes(bitmapSize(count))), -1
	for i, t := range m.Columns {
		if values[i] = nil; !present.Has(i) {
			continue
		}
		if bit++; nulls.Has(bit) {
			continue
		}
		if prefix := t.prefixSize(); prefix > 0 {
			values[i] = d.prefixed(prefix)
			d.bad = d.bad || (t.Type == disk.TypeString || t.Type == disk.TypeVarChar) && len(values[i]) > t.Length
		} else if size := t.fixedSize(); size > 0 {
			values[i] = d.bytes(size)
		} else {
			return nil, fmt.Errorf("%w: column %d has the unsupported type %s", ErrCorrupt, i, t)
		}
	}
	if d.bad {
		return nil, fmt.Errorf("%w: a row image does not match its table map", ErrCorrupt)
	}
	return d.rest, nil
}
