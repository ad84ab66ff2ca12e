package frm

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

const (
	headSize = 64
	formSize = 288

	versionOldColumns  = 2 // relative to FRM_VER; earlier versions have 11 bytes per column
	versionBase        = 6 // FRM_VER
	versionTrueVarchar = 10
	versionMariaDB     = 11
	keyInfoExtended    = 0x80
	fieldNumberMask    = 0x3fff
	formComment        = 47
	longComment        = 255
)

// head holds the needed fields of the 64-byte header.
type head struct {
	version       int // format version, counted from 0
	engine        byte
	keyOffset     int
	keyBytes      int
	recordOffset  int
	extraBytes    int
	formOffset    int
	nullFieldLast bool
}

// Parse parses a table definition. The strings in the result point into `data`.
func Parse(data []byte) (*disk.Table, error) {
	if bytes.HasPrefix(data, []byte(viewMagic)) {
		return nil, ErrView
	}
	if len(data) < headSize+7 || data[0] != 0xfe || data[1] != 1 {
		return nil, ErrFormat
	}
	if v := data[2]; v != versionRecords && (v < versionBase || v > versionMariaDB) {
		return nil, fmt.Errorf("%w: version %d is unknown; a later release may have written it", ErrFormat, v)
	}
	t := &disk.Table{}
	h := parseHead(data, t)
	form := at(data, h.formOffset).take(formSize)
	if len(form) < formSize || h.formOffset+formSize > len(data) {
		return nil, fmt.Errorf("%w: it ends before its columns", ErrDamaged)
	}
	if err := parseKeys(data, &h, t); err != nil {
		return nil, err
	}
	defaults := at(data, h.recordOffset)
	t.Defaults = defaults.take(t.RowLength)
	if defaults.failed {
		return nil, fmt.Errorf("%w: it ends before the columns' defaults", ErrDamaged)
	}
	if n := int(form[46]); n != longComment {
		if formComment+n > formSize {
			return nil, fmt.Errorf("%w: its comment does not fit", ErrDamaged)
		}
		t.Comment = form[formComment : formComment+n]
	}
	if h.extraBytes > 0 {
		parseExtra(&reader{data: defaults.data[:min(h.extraBytes, len(defaults.data))]}, form[46] == longComment, t)
	}
	if t.Engine == "" {
		t.Engine = disk.EngineName(h.engine)
	}
	if err := parseColumns(data, form, &h, t); err != nil || data[2] != versionRecords {
		return t, err
	}
	return t, parseRecords(data, t)
}

func parseHead(data []byte, t *disk.Table) head {
	u16, u32 := binary.LittleEndian.Uint16, binary.LittleEndian.Uint32
	h := head{version: int(data[2]) - versionBase, engine: data[3], keyOffset: int(u16(data[6:])), keyBytes: int(u16(data[28:]))}
	if data[2] == versionRecords {
		h.version = versionTrueVarchar - versionBase
	}
	keyLength := int(u16(data[14:]))
	if keyLength == 0xffff {
		keyLength = int(u32(data[47:]))
	}
	h.recordOffset = h.keyOffset + keyLength
	h.extraBytes = int(u32(data[55:]))
	names := int(u16(data[4:]))
	h.formOffset = at(data, headSize+names).u32()
	h.nullFieldLast = data[32] != 0

	t.RowLength = int(u16(data[16:]))
	t.MaxRows, t.MinRows = u32(data[18:]), u32(data[22:])
	t.Options = disk.Options(u16(data[30:]))
	t.AvgRowLength = u32(data[34:])
	t.RowFormat = disk.RowFormat(data[40])
	t.Collation = uint16(data[38]) | uint16(data[41])<<8
	t.Version = u32(data[51:])
	t.PartitionsEngine = data[61]
	t.KeyBlockSize = u16(data[62:])
	return h
}

func parseKeys(data []byte, h *head, t *disk.Table) error {
	r := at(data, h.keyOffset)
	r.data = r.data[:min(h.keyBytes, len(r.data))]
	keys, parts := r.u8(), r.u8()
	if keys&keyInfoExtended != 0 {
		keys, parts = parts<<7|keys&0x7f, r.u16()
	} else {
		r.take(2)
	}
	r.take(2)
	if keys > len(r.data) || parts > len(r.data) {
		return fmt.Errorf("%w: its keys do not fit", ErrDamaged)
	}
	t.Indexes = make([]disk.Index, keys)
	for i := range t.Indexes {
		x := &t.Indexes[i]
		n := 0
		if h.version >= 3 {
			x.Flags = uint16(r.u16()) ^ disk.IndexUnique
			x.Length, n, x.Algorithm, x.KeyBlockSize = r.u16(), r.u8(), uint8(r.u8()), uint16(r.u16())
		} else {
			x.Flags = uint16(r.u8()) ^ disk.IndexUnique
			x.Length, n = r.u16(), r.u8()
		}
		x.Unique = x.Flags&disk.IndexUnique != 0
		if n > len(r.data) {
			return fmt.Errorf("%w: its keys do not fit", ErrDamaged)
		}
		x.Parts = make([]disk.KeyPart, n)
		for j := range x.Parts {
			p := disk.KeyPart{Column: r.u16()&fieldNumberMask - 1, Offset: r.u16() - 1, Flags: uint8(r.u8()), Type: uint16(r.u16())}
			if h.version >= 1 {
				p.Length = r.u16()
			} else { // 3.22 and earlier stored the length and a descending flag here
				p.Length, p.Flags = int(p.Flags&0x7f), 0
			}
			x.Parts[j] = p
		}
	}
	if keys > 0 {
		names := &reader{data: r.until(0)}
		separator := byte(names.u8())
		for i := range t.Indexes {
			t.Indexes[i].Name = string(names.until(separator))
		}
		r.failed = r.failed || names.failed
	}
	for i := range t.Indexes {
		if t.Indexes[i].Flags&disk.IndexComment != 0 {
			t.Indexes[i].Comment = r.take(r.u16())
		}
	}
	if r.failed {
		return fmt.Errorf("%w: its keys end early", ErrDamaged)
	}
	return nil
}

// parseExtra parses the fields that later versions store after the defaults. Missing fields keep their zero values.
func parseExtra(r *reader, commentHere bool, t *disk.Table) {
	t.Connection = r.take(r.u16())
	if len(r.data) > 2 {
		t.Engine = string(r.take(r.u16()))
	}
	if len(r.data) > 5 {
		t.Partitions = r.take(r.u32())
		r.take(1)
	}
	switch {
	case t.Version >= 50106 && t.Version <= 50109:
		r.take(4)
	case t.Version >= 50110 && len(r.data) > 0:
		t.AutoPartitioned = r.u8() != 0
	}
	for i := range t.Indexes {
		if t.Indexes[i].Flags&disk.IndexParser != 0 {
			t.Indexes[i].Parser = r.until(0)
		}
	}
	if commentHere {
		t.Comment = r.take(r.u16())
	}
	t.FormatSection = r.data
}

func parseColumns(data, form []byte, h *head, t *disk.Table) error {
	u16 := binary.LittleEndian.Uint16
	count, screens := int(u16(form[258:])), int(u16(form[260:]))
	nameBytes, lists, listBytes := int(u16(form[268:])), int(u16(form[270:])), int(u16(form[274:]))
	commentBytes := int(u16(form[284:]))
	r := at(data, h.formOffset+formSize+screens)
	if count > len(r.data) {
		return fmt.Errorf("%w: its columns do not fit", ErrDamaged)
	}
	t.Columns = make([]disk.Column, count)
	comments := make([]int, count)
	for i := range t.Columns {
		comments[i] = parseColumn(r, h, &t.Columns[i], t)
	}
	names := &reader{data: r.take(nameBytes)}
	values := &reader{data: r.take(listBytes)}
	texts := &reader{data: r.take(commentBytes)}
	separator := byte(names.u8())
	for i := range t.Columns {
		t.Columns[i].Name = string(names.until(separator))
		t.Columns[i].Comment = texts.take(comments[i])
	}
	intervals := make([][][]byte, 0, min(lists, len(data)))
	for range lists {
		if values.failed {
			break
		}
		intervals = append(intervals, parseValues(values))
	}
	if r.failed || names.failed || values.failed || texts.failed {
		return fmt.Errorf("%w: its columns end early", ErrDamaged)
	}
	return placeColumns(h, t, intervals)
}

func parseColumn(r *reader, h *head, c *disk.Column, t *disk.Table) (comment int) {
	if h.version < 3 {
		return parseOldColumn(r, c, t)
	}
	r.take(3) // the position on unireg's screens
	c.Length, c.Offset, c.Flags = r.u16(), r.u24()-1, disk.Flags(r.u16())
	c.Check = disk.Check(r.u8())
	high := r.u8()
	c.IntervalNo, c.Type = r.u8(), disk.Type(r.u8())
	low := r.u8()
	c.Collation = uint16(high)<<8 | uint16(low)
	if c.Type == disk.TypeGeometry {
		c.Geometry, c.Collation = uint8(low), collation.Binary
	}
	return r.u16()
}

// parseOldColumn reads a column in the format of servers before 4.1.
func parseOldColumn(r *reader, c *disk.Column, t *disk.Table) (comment int) {
	r.take(3)
	c.Length, c.Offset = r.u8(), r.u16()-1
	flags := r.u16()
	c.Flags = disk.Flags(flags) &^ disk.FlagNoDefault
	c.Check = disk.Check(r.u8())
	r.take(1)
	c.IntervalNo = r.u8()
	c.Type = disk.Type(flags >> 3 & 15)
	c.Collation = t.Collation
	if c.Flags&disk.FlagSigned != 0 && c.Flags&disk.FlagNumber == 0 {
		c.Collation = collation.Binary
	}
	return 0
}

// parseValues parses the members of one ENUM or SET: FF value FF value FF 00.
func parseValues(r *reader) (values [][]byte) {
	separator := byte(r.u8())
	for len(r.data) > 0 && r.data[0] != 0 {
		values = append(values, r.until(separator))
	}
	r.take(1)
	return values
}

// placeColumns computes the values that the file does not store: each column's size in the row, and its bits.
func placeColumns(h *head, t *disk.Table, intervals [][][]byte) error {
	bit := 1
	if t.Options&disk.OptionPackRecord != 0 {
		bit = 0
	}
	if h.nullFieldLast {
		bit = 0
		nulls := 0
		for i := range t.Columns {
			if t.Columns[i].Nullable() {
				nulls++
			}
		}
		bit = 8 * (t.RowLength - (nulls+7)/8)
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		typeBefore41(c)
		if n := c.IntervalNo; n > 0 && (c.Type == disk.TypeEnum || c.Type == disk.TypeSet) {
			if n > len(intervals) {
				return fmt.Errorf("%w: column %s has no values", ErrDamaged, c.Name)
			}
			c.Values = unescapeValues(intervals[n-1], c)
		}
		c.NullBit, c.OddBits = -1, -1
		if c.Nullable() {
			c.NullBit = bit
			bit++
		}
		if odd := c.Length % 8; c.Type == disk.TypeBit && c.Flags&disk.FlagBitAsChar == 0 && odd > 0 {
			c.OddBits = bit
			bit += odd
		}
		info, _ := collation.Lookup(c.Collation)
		c.CharMin = uint8(info.CharMin)
		c.Pack = packLength(c)
		if c.Offset < 0 || c.Offset+c.Pack > t.RowLength || c.NullBit >= 8*t.RowLength || c.OddBits >= 8*t.RowLength {
			return fmt.Errorf("%w: column %s is outside its row", ErrDamaged, c.Name)
		}
	}
	for i := range t.Indexes {
		if err := checkIndex(t, &t.Indexes[i]); err != nil {
			return err
		}
	}
	return nil
}

func checkIndex(t *disk.Table, x *disk.Index) error {
	for i := range x.Parts {
		p := &x.Parts[i]
		if p.Column < 0 || p.Column >= len(t.Columns) {
			return fmt.Errorf("%w: key %s refers to a column that does not exist", ErrDamaged, x.Name)
		}
		c := &t.Columns[p.Column]
		p.Prefix = x.Flags&(disk.IndexFulltext|disk.IndexSpatial) == 0 && c.Type.IsString() && p.Length < keyLength(c)
	}
	return nil
}

// keyLength returns the length of a whole value in a key.
func keyLength(c *disk.Column) int {
	if c.Type.IsBlob() {
		return 1 << 30 // a key always holds only a prefix
	}
	return c.Length
}

// typeBefore41 sets the type of a column for which servers before 4.1 stored only flags.
func typeBefore41(c *disk.Column) {
	if c.Flags&disk.FlagNumber != 0 {
		return
	}
	switch {
	case c.Type != disk.TypeString && c.Type != disk.TypeVarString && c.Type != disk.TypeOldDecimal:
	case c.Flags&(disk.FlagEnum|disk.FlagSet|disk.FlagBlob) == disk.FlagEnum:
		c.Type = disk.TypeEnum
	case c.Flags&(disk.FlagEnum|disk.FlagSet|disk.FlagBlob) == disk.FlagSet:
		c.Type = disk.TypeSet
	}
}

// unescapeValues decodes ENUM and SET members. They are stored in hexadecimal if their character set contains zero
// bytes.
func unescapeValues(values [][]byte, c *disk.Column) [][]byte {
	if info, _ := collation.Lookup(c.Collation); info.CharMin == 1 || !c.IsText() {
		return values
	}
	plain := make([][]byte, len(values))
	for i, value := range values {
		plain[i] = make([]byte, len(value)/2)
		hex.Decode(plain[i], value) // invalid digits leave zeros
	}
	return plain
}

const pointerBytes = 8 // size of a BLOB pointer in the server's row

// packLength returns a column's size in the server's row.
func packLength(c *disk.Column) int {
	switch c.Type {
	case disk.TypeVarChar:
		if c.Length > 255 {
			return c.Length + 2
		}
		return c.Length + 1
	case disk.TypeTinyBlob:
		return 1 + pointerBytes
	case disk.TypeBlob:
		return 2 + pointerBytes
	case disk.TypeMediumBlob:
		return 3 + pointerBytes
	case disk.TypeLongBlob, disk.TypeGeometry, disk.TypeJSON:
		return 4 + pointerBytes
	case disk.TypeBit:
		if c.Flags&disk.FlagBitAsChar == 0 {
			return c.Length / 8
		}
		return (c.Length + 7) / 8
	case disk.TypeVarString, disk.TypeString, disk.TypeOldDecimal:
		return c.Length
	case disk.TypeNull:
		return 0
	}
	return c.ValueBytes()
}
