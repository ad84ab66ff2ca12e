package frm

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// The unireg_check values that follow from a column's type.
const (
	checkInterval = 16
	checkBitField = 17
)

// longLength is the declared length of every BLOB or TEXT column.
const longLength = 8

const (
	flagTypeShift = 3
	longKey       = 8 // string keys of at least this length are packed (KEY_DEFAULT_PACK_LENGTH)
	varLengthKey  = 8 // HA_VAR_LENGTH_KEY
	spatialKey    = 32
)

// Layout computes the derived fields of a new table: the columns' offsets in the server's row buffer, the row of
// defaults, and the flags of columns, keys and key parts. `defaults` holds a value in disk.FormRow for each column with
// a default, and may be nil.
//
// For each column the caller sets Name, Type, Length (except for ENUM, SET, BLOB and TEXT),
// Collation, Values, Comment, the Check of AUTO_INCREMENT or TIMESTAMP, and the Flags for signed,
// ZEROFILL, decimals, NULL and no default. For each index the caller sets Name, Unique, the Flags for
// FULLTEXT or SPATIAL, and Parts. Each part needs its Column, and a prefix part also needs its Length in bytes.
func Layout(t *disk.Table, defaults [][]byte) error {
	t.Options &^= disk.OptionPackRecord
	if t.RowFormat == disk.RowFormatDynamic {
		t.Options |= disk.OptionPackRecord
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		layoutColumn(c, t.Kind() == disk.MyISAM || t.Kind() == disk.Merge || t.Kind() == disk.Archive)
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

// placeBits assigns the columns' bits at the start of the row, and returns the number of bytes that they take.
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
		c.Check, c.Length = checkInterval, ValuesLength(c)
		flags |= disk.FlagEnum | ofSize(c.ValueBytes())
	case disk.TypeSet:
		c.Check, c.Length = checkBitField, ValuesLength(c)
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

// ValuesLength returns the length in bytes of an ENUM's longest member, or of all members of a SET joined by commas.
func ValuesLength(c *disk.Column) int {
	info, _ := collation.Lookup(c.Collation)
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

// putDefault stores a column's default. A column without one gets NULL or its empty value.
func putDefault(t *disk.Table, c *disk.Column, value []byte) {
	if value == nil && c.Type == disk.TypeEnum && !c.Nullable() {
		value = []byte{1, 0}[:c.Pack] // the first member
	}
	c.ToRow(t.Defaults, value)
	at := t.Defaults[c.Offset : c.Offset+c.Pack]
	switch {
	case value == nil && (c.Type == disk.TypeDecimal || c.Type == disk.TypeDateTime2 || c.Type == disk.TypeTime2):
		at[0] = 0x80 // these types store zero with the sign bit set
	case c.Type == disk.TypeString && c.Collation != collation.Binary:
		fill(at[min(len(value), len(at)):], int(c.CharMin))
	}
}

// fill fills b with spaces.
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
		long := c.Flags&disk.FlagBlob != 0 // a number's decimals use the same bit; MySQL ignores that overlap here too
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
