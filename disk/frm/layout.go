package frm

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// Checks of columns that follow from their types (unireg_check).
const (
	checkInterval = 16
	checkBitField = 17
)

// How long a long value's column is said to be, whatever it holds.
const longLength = 8

const (
	flagTypeShift = 3
	longKey       = 8 // from here on a text's key is packed (KEY_DEFAULT_PACK_LENGTH)
	varLengthKey  = 8 // HA_VAR_LENGTH_KEY
	spatialKey    = 32
)

// Layout fills in what follows from a new table's columns and indexes: where values stand in
// a row as the server holds it, the row of defaults, and the flags of columns, keys and their
// parts. defaults has a value in disk.FormRow for each column that has one; nil: none has.
//
// Given are, of columns, Name, Type, Length (not of ENUM, SET and long values), Collation,
// Values, Comment, the Check of AUTO_INCREMENT or a TIMESTAMP, and of Flags those that say
// signed, ZEROFILL, decimals, NULL and no default; of indexes Name, Unique, Flags that say
// FULLTEXT or SPATIAL, and Parts with Column and, where the key has only the beginning of a
// text, Length in bytes.
func Layout(t *disk.Table, defaults [][]byte) error {
	t.Options &^= disk.OptionPackRecord
	if t.RowFormat == disk.RowFormatDynamic {
		t.Options |= disk.OptionPackRecord
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		layoutColumn(c, t.Kind() == disk.MyISAM || t.Kind() == disk.Archive)
		if c.Type.IsBlob() || c.Type == disk.TypeVarChar && t.RowFormat != disk.RowFormatFixed {
			t.Options |= disk.OptionPackRecord
		}
	}
	bits := placeBits(t)
	t.RowLength = (bits + 7) / 8
	for i := range t.Columns {
		t.Columns[i].Offset = t.RowLength
		t.RowLength += t.Columns[i].Pack
	}
	t.Defaults = make([]byte, t.RowLength)
	if t.Options&disk.OptionPackRecord == 0 {
		t.Defaults[0] = 1
	}
	if bits%8 != 0 {
		t.Defaults[bits/8] |= 0xff << (bits % 8)
	}
	for i := range t.Columns {
		var value []byte
		if defaults != nil {
			value = defaults[i]
		}
		putDefault(t, &t.Columns[i], value)
	}
	for i := range t.Indexes {
		layoutIndex(t, &t.Indexes[i])
		if err := checkIndex(t, &t.Indexes[i]); err != nil {
			return err
		}
	}
	return nil
}

// placeBits gives columns their bits in the row's first bytes, and counts these.
func placeBits(t *disk.Table) int {
	bit := 1
	if t.Options&disk.OptionPackRecord != 0 {
		bit = 0
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		c.NullBit, c.OddBits = -1, -1
		if c.Nullable() {
			c.NullBit = bit
			bit++
		}
		if odd := c.Length % 8; c.Type == disk.TypeBit && c.Flags&disk.FlagBitAsChar == 0 && odd > 0 {
			c.OddBits = bit
			bit += odd
		}
	}
	return bit
}

func layoutColumn(c *disk.Column, oddBits bool) {
	given := c.Flags & (disk.FlagNullable | disk.FlagNoDefault)
	info, _ := collation.Lookup(c.Collation)
	c.CharMin = uint8(info.CharMin)
	flags := disk.Flags(0)
	if info.BinaryOrder() {
		flags = disk.FlagSigned
	}
	ofSize := func(n int) disk.Flags {
		types := map[int]disk.Type{1: disk.TypeTiny, 2: disk.TypeShort, 3: disk.TypeInt24, 4: disk.TypeLong, 8: disk.TypeLongLong}
		return disk.Flags(types[n]) << flagTypeShift
	}
	switch c.Type {
	case disk.TypeTinyBlob, disk.TypeBlob, disk.TypeMediumBlob, disk.TypeLongBlob:
		c.Length, c.Check = longLength, disk.CheckBlobField
		flags |= disk.FlagBlob | ofSize(packLength(c)-pointerBytes)
	case disk.TypeGeometry:
		c.Length, c.Check, c.Collation = longLength, disk.CheckBlobField, collation.Binary
		flags = disk.FlagSigned | disk.FlagGeometry | ofSize(packLength(c)-pointerBytes)
	case disk.TypeJSON:
		c.Length, c.Check, c.Collation = longLength, disk.CheckBlobField, collation.Binary
		flags = disk.FlagSigned | disk.FlagJSON | ofSize(packLength(c)-pointerBytes)
	case disk.TypeDateTime2, disk.TypeTime2:
		flags = disk.Flags(c.Type) << flagTypeShift
	case disk.TypeTimestamp2:
		flags = disk.FlagSigned | disk.FlagNumber | disk.Flags(c.Type)<<flagTypeShift | disk.Decimals(c.Fraction())
	case disk.TypeVarChar, disk.TypeString:
	case disk.TypeEnum:
		c.Check, c.Length = checkInterval, valuesLength(c, info)
		flags |= disk.FlagEnum | ofSize(c.ValueBytes())
	case disk.TypeSet:
		c.Check, c.Length = checkBitField, valuesLength(c, info)
		flags |= disk.FlagSet | ofSize(c.ValueBytes())
	case disk.TypeDate, disk.TypeTime, disk.TypeDateTime:
		flags = disk.Flags(c.Type&15) << flagTypeShift
	case disk.TypeBit:
		flags = disk.FlagNumber
		if !oddBits {
			flags |= disk.FlagBitAsChar
		}
	case disk.TypeDecimal:
		flags = disk.FlagNumber | c.Flags&(disk.FlagSigned|disk.FlagZerofill|disk.FlagDecimals)
	default:
		flags = disk.FlagNumber | c.Flags&(disk.FlagSigned|disk.FlagZerofill|disk.FlagDecimals) | disk.Flags(c.Type&15)<<flagTypeShift
	}
	c.Flags = flags | given
	c.Pack = packLength(c)
}

// valuesLength is the longest value of an ENUM, and all of a SET with commas, in bytes.
func valuesLength(c *disk.Column, info *collation.Info) int {
	longest, total := 0, max(len(c.Values)-1, 0)
	charset := collation.CharsetOf(c.Collation)
	for _, v := range c.Values {
		n := charset.Count(v)
		longest, total = max(longest, n), total+n
	}
	if c.Type == disk.TypeEnum {
		total = longest
	}
	return total * info.CharMax
}

// putDefault writes a column's default. What has none is NULL, or empty.
func putDefault(t *disk.Table, c *disk.Column, value []byte) {
	if value == nil && c.Type == disk.TypeEnum && !c.Nullable() {
		value = []byte{1, 0}[:c.Pack] // the first one
	}
	c.ToRow(t.Defaults, value)
	at := t.Defaults[c.Offset : c.Offset+c.Pack]
	switch {
	case value == nil && (c.Type == disk.TypeDecimal || c.Type == disk.TypeDateTime2 || c.Type == disk.TypeTime2):
		at[0] = 0x80 // a zero's first bit is set
	case c.Type == disk.TypeString && c.Collation != collation.Binary:
		fill(at[min(len(value), len(at)):], int(c.CharMin))
	}
}

// fill writes blanks.
func fill(b []byte, unit int) {
	for i := range b {
		b[i] = 0
		if i%unit == unit-1 {
			b[i] = ' '
		}
	}
}

func layoutIndex(t *disk.Table, x *disk.Index) {
	special := x.Flags & (disk.IndexFulltext | disk.IndexSpatial)
	x.Flags, x.Length, x.Parts = special|x.Flags&disk.IndexGenerated, 0, slices.Clone(x.Parts)
	for i := range x.Parts {
		p := &x.Parts[i]
		c := &t.Columns[p.Column]
		p.Type, p.Offset = uint16(c.Flags), c.Offset
		p.Prefix = c.Type.IsString() && p.Length > 0 && p.Length < keyLength(c)
		switch {
		case special&disk.IndexSpatial != 0:
			p.Length = spatialKey
		case special&disk.IndexFulltext != 0:
			p.Length = c.Length
			if c.Type.IsBlob() {
				p.Length = 1
			}
		case !p.Prefix:
			p.Length = keyLength(c)
			if !c.Type.IsString() {
				p.Length = max(c.Pack, c.ValueBytes())
			}
		}
		if c.Nullable() && special == 0 {
			x.Flags |= disk.IndexNullable
		}
		long := c.Flags&disk.FlagBlob != 0 // or a number's decimals: the server looks no closer
		if p.Length >= longKey && (c.Type == disk.TypeString || c.Type == disk.TypeVarChar || long) && t.Options&disk.OptionNoPackKeys == 0 {
			if i == 0 && long || c.Type == disk.TypeVarChar {
				x.Flags |= disk.IndexBinary | varLengthKey
			} else {
				x.Flags |= disk.IndexPackKey
			}
		}
		x.Length += p.Length
	}
	if x.Unique {
		x.Flags |= disk.IndexUnique
	}
	if len(x.Comment) > 0 {
		x.Flags |= disk.IndexComment
	}
	if len(x.Parser) > 0 {
		x.Flags |= disk.IndexParser
	}
	if x.KeyBlockSize > 0 {
		x.Flags |= disk.IndexBlock
	}
}
