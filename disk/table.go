package disk

import (
	"bytes"
	"slices"
	"strings"
)

// A Table is a table definition, as stored in a .frm file. It is immutable once read.
type Table struct {
	Schema, Name string // in UTF-8
	Path         string // its files' path in the data directory, without extension

	Engine  string // as MySQL spells it: InnoDB, MyISAM, MRG_MYISAM, partition …
	Version uint32 // version of the server that created the table, such as 50509; 0 before 5.0

	Columns []Column
	Indexes []Index
	Checks  []CheckConstraint // in the order of their names

	Collation uint16 // the columns' default
	Comment   []byte // UTF-8, like the comments of columns and indexes

	Options      Options
	RowFormat    RowFormat
	AvgRowLength uint32
	MaxRows      uint32
	MinRows      uint32
	KeyBlockSize uint16
	Connection   []byte // FEDERATED's connection string

	DynamicByDefault  bool // see StoredRowFormat
	StatisticsOptions StatisticsOptions

	Partitions       []byte // the PARTITION BY clause; empty: not partitioned
	PartitionsEngine uint8  // the legacy number of the partitions' engine
	AutoPartitioned  bool
	NewerKeyHash     bool // KEY partitioning hashes values as MySQL 8.4 does

	FormatSection []byte // the storage section written by servers from about 5.5.30 on, unparsed

	RowLength int    // size of the server's row buffer
	Defaults  []byte // a row buffer with the columns' default values
}

// Options of a table (HA_OPTION_…).
type Options uint16

const (
	OptionPackRecord     Options = 1
	OptionPackKeys       Options = 2
	OptionCompressed     Options = 4
	OptionLongBlobs      Options = 8
	OptionChecksum       Options = 32
	OptionDelayKeyWrite  Options = 64
	OptionNoPackKeys     Options = 128
	OptionNullFieldFirst Options = 0
)

// RowFormat is the declared ROW_FORMAT.
type RowFormat uint8

const (
	RowFormatDefault RowFormat = iota
	RowFormatFixed
	RowFormatDynamic
	RowFormatCompressed
	RowFormatRedundant
	RowFormatCompact
)

// A Column is one column of a Table.
type Column struct {
	Name       string
	Type       Type
	Length     int // strings: length in bytes; numbers: display width
	Flags      Flags
	Check      Check
	Collation  uint16 // string types only
	CharMin    uint8  // minimum bytes per character
	Geometry   uint8
	HasSRID    bool // its geometries must be in one spatial reference system
	SRID       uint32
	Values     [][]byte // the members of an ENUM or SET, in the column's character set
	IntervalNo int      // position of Values among the .frm file's value lists, from 1
	Comment    []byte

	Expression        string // in UTF-8, as SHOW CREATE TABLE prints it
	Generation        Generation
	Hidden            bool // INVISIBLE: only a statement that names the column sees it
	Functional        bool // it is Hidden, and holds the value of a functional key part; such columns come last
	ExplicitCollation bool // the definition names a character set or collation

	Offset  int // in the server's row
	Pack    int // bytes in the server's row
	NullBit int // position in the row's NULL bitmap; -1: NOT NULL
	OddBits int // BIT only: position of the first leftover bit stored with the NULL bits; -1: none
}

// Nullable reports whether a value may be NULL.
func (c *Column) Nullable() bool { return c.Flags&FlagNullable != 0 }

// Unsigned reports whether the column is UNSIGNED, as SHOW CREATE TABLE would show it.
func (c *Column) Unsigned() bool { return c.Flags&FlagSigned == 0 }

// Zerofill reports whether numbers are padded with zeros.
func (c *Column) Zerofill() bool { return c.Flags&FlagZerofill != 0 }

// Decimals returns the number of digits after the decimal point. For FLOAT and DOUBLE, 31 means as many as needed.
func (c *Column) Decimals() int { return int(c.Flags>>flagDecimalsShift) & decimalsMax }

// IsText reports whether values are character strings in the character set of Collation.
func (c *Column) IsText() bool {
	return c.Collation != 0 && c.Collation != collationBinary && c.Type != TypeGeometry && (c.Type.IsString() || c.Type == TypeEnum || c.Type == TypeSet)
}

// ValueBytes returns the size of an integer, date, BIT or DECIMAL value in a Row, or 0 for a variable-length type.
func (c *Column) ValueBytes() int {
	switch c.Type {
	case TypeTiny, TypeYear:
		return 1
	case TypeShort:
		return 2
	case TypeInt24, TypeDate, TypeTime:
		return 3
	case TypeLong, TypeFloat, TypeTimestamp, TypeOldDate:
		return 4
	case TypeLongLong, TypeDouble, TypeDateTime:
		return 8
	case TypeBit:
		return (c.Length + 7) / 8
	case TypeDecimal:
		precision, scale := c.Precision()
		return decimalBytes(precision-scale) + decimalBytes(scale)
	case TypeTimestamp2:
		return 4 + fractionBytes(c.Length, 19)
	case TypeDateTime2:
		return 5 + fractionBytes(c.Length, 19)
	case TypeTime2:
		return 3 + fractionBytes(c.Length, 10)
	case TypeEnum:
		if len(c.Values) < 256 {
			return 1
		}
		return 2
	case TypeSet:
		n := (len(c.Values) + 7) / 8
		if n > 4 {
			return 8
		}
		return n
	case TypeString, TypeOldDecimal:
		return c.Length
	}
	return 0
}

// FractionMax is the maximum number of digits in fractional seconds.
const FractionMax = 6

// Fraction returns the number of fractional digits of DATETIME(n), TIMESTAMP(n) and TIME(n), and 0 for other types.
func (c *Column) Fraction() int {
	switch c.Type {
	case TypeTimestamp2, TypeDateTime2:
		return min(max(c.Length-len("0000-00-00 00:00:00."), 0), FractionMax)
	case TypeTime2:
		return min(max(c.Length-len("-000:00:00."), 0), FractionMax)
	}
	return 0
}

// SetFraction sets the number of fractional digits of a DATETIME, TIMESTAMP or TIME column. The number must be at least
// 1.
func (c *Column) SetFraction(digits int) {
	c.Length = len("0000-00-00 00:00:00.") + digits
	switch c.Type.WholeSeconds() {
	case TypeTimestamp:
		c.Type = TypeTimestamp2
	case TypeDateTime:
		c.Type = TypeDateTime2
	case TypeTime:
		c.Type, c.Length = TypeTime2, len("-000:00:00.")+digits
	}
}

// DefaultsToNow reports whether the column has DEFAULT CURRENT_TIMESTAMP.
func (c *Column) DefaultsToNow() bool {
	return c.Check == CheckTimestampInsert || c.Check == CheckTimestampAlways
}

// UpdatesToNow reports whether the column has ON UPDATE CURRENT_TIMESTAMP.
func (c *Column) UpdatesToNow() bool {
	return c.Check == CheckTimestampUpdate || c.Check == CheckTimestampAlways
}

// fractionBytes derives the size of the fractional seconds from the display width.
func fractionBytes(length, without int) int {
	if length <= without {
		return 0
	}
	return (length - without) / 2
}

// Precision returns a DECIMAL's total number of digits and the number after the decimal point.
func (c *Column) Precision() (precision, scale int) {
	scale = c.Decimals()
	precision = c.Length
	if scale > 0 {
		precision--
	}
	if !c.Unsigned() {
		precision--
	}
	return max(precision, scale), scale
}

// Default returns the column's default value, if it has one; nil is NULL. t is the column's table.
func (c *Column) Default(t *Table, scratch []byte) (value []byte, ok bool) {
	if c.Flags&FlagNoDefault != 0 || len(t.Defaults) < t.RowLength {
		return nil, false
	}
	return c.FromRow(t.Defaults, scratch), true
}

// FromRow returns the column's value from a row in the server's and MyISAM's format; nil is NULL. A BLOB is only a
// pointer there and is returned empty. A BIT value, which is not contiguous, is assembled in the 8-byte buffer
// `scratch`.
func (c *Column) FromRow(row, scratch []byte) []byte {
	if c.NullBit >= 0 && row[c.NullBit/8]>>(c.NullBit%8)&1 != 0 {
		return nil
	}
	value := row[c.Offset : c.Offset+c.Pack]
	switch {
	case c.Type == TypeVarChar:
		n, head := int(value[0]), 1
		if c.Length > 255 {
			n, head = n|int(value[1])<<8, 2
		}
		return value[head:min(head+n, len(value))]
	case c.Type.IsBlob():
		return value[:0]
	case c.Type == TypeBit && c.OddBits >= 0:
		odd := c.Length % 8
		bits := int(row[c.OddBits/8])
		if c.OddBits/8+1 < len(row) {
			bits |= int(row[c.OddBits/8+1]) << 8
		}
		scratch = append(scratch[:0], byte(bits>>(c.OddBits%8))&(1<<odd-1))
		return append(scratch, value...)
	}
	return value
}

// ToRow stores a value in a row in the server's and MyISAM's format; nil is NULL. For a BLOB, which is a pointer
// there, it stores only the length.
func (c *Column) ToRow(row, value []byte) {
	if c.NullBit >= 0 {
		row[c.NullBit/8] &^= 1 << (c.NullBit % 8)
		if value == nil {
			row[c.NullBit/8] |= 1 << (c.NullBit % 8)
		}
	}
	at := row[c.Offset : c.Offset+c.Pack]
	clear(at)
	switch {
	case c.Type == TypeVarChar:
		at[0] = byte(len(value))
		head := 1
		if c.Length > 255 {
			at[1] = byte(len(value) >> 8)
			head = 2
		}
		copy(at[head:], value)
	case c.Type.IsBlob():
		for i := range c.Pack - pointerBytes {
			at[i] = byte(len(value) >> (8 * i))
		}
	case c.Type == TypeBit && c.OddBits >= 0:
		odd := byte(0)
		if len(value) > 0 {
			odd, value = value[0], value[1:]
		}
		copy(at, value)
		c.putOddBits(row, odd)
	default:
		copy(at, value)
	}
}

const pointerBytes = 8 // size of a BLOB pointer in the server's row

// putOddBits writes the leftover bits of a BIT value, which are stored with the NULL bits.
func (c *Column) putOddBits(row []byte, odd byte) {
	for i := range c.Length % 8 {
		at := c.OddBits + i
		row[at/8] &^= 1 << (at % 8)
		row[at/8] |= odd >> i & 1 << (at % 8)
	}
}

// An Index is one key of a Table.
type Index struct {
	Name         string
	Unique       bool
	Invisible    bool   // queries do not use it
	Flags        uint16 // HA_… flags: packing and key type
	Algorithm    uint8  // 1: explicit USING BTREE, 3: HASH
	KeyBlockSize uint16
	Parts        []KeyPart
	Length       int // key length in the server's buffers
	Parser       []byte
	Words        WordRules // for a FULLTEXT index of InnoDB
	Comment      []byte
}

// Flags of an Index.
const (
	IndexUnique    = 1 // HA_NOSAME
	IndexPackKey   = 2
	IndexBinary    = 32
	IndexNullable  = 64
	IndexFulltext  = 128
	IndexSpatial   = 1024
	IndexComment   = 4096
	IndexGenerated = 8192 // created implicitly for a foreign key
	IndexParser    = 16384
	IndexBlock     = 32768 // HA_USES_BLOCK_SIZE
)

// Ordered reports whether rows can be read in the order of the index.
func (x *Index) Ordered() bool { return x.Flags&(IndexFulltext|IndexSpatial) == 0 }

// Primary reports whether the index is the primary key.
func (x *Index) Primary() bool { return x.Name == "PRIMARY" }

// KeyIndex returns the index that is reported to clients as the primary key. In a table without a PRIMARY KEY, that is
// the first unique index without nullable columns. It returns -1 if there is none.
func (t *Table) KeyIndex() int {
	if at := slices.IndexFunc(t.Indexes, func(x Index) bool { return x.Primary() }); at >= 0 {
		return at
	}
	return slices.IndexFunc(t.Indexes, func(x Index) bool {
		return x.Unique && !slices.ContainsFunc(x.Parts, func(p KeyPart) bool { return t.Columns[p.Column].Nullable() || p.Prefix })
	})
}

// A KeyPart is one column of an Index.
type KeyPart struct {
	Column int
	Length int    // in bytes: the value, or its prefix
	Prefix bool   // only the first Length bytes are in the key
	Flags  uint8  // key_part_flag
	Offset int    // of the column in the server's row
	Type   uint16 // the column's flags

	Descending bool // as declared; every index is stored in ascending order
}

// Column returns the position of the named column, or -1. It compares names as MySQL does, and finds no Functional column.
func (t *Table) Column(name string) int {
	for i := range t.Columns {
		if bytes.EqualFold([]byte(t.Columns[i].Name), []byte(name)) && !t.Columns[i].Functional {
			return i
		}
	}
	return -1
}

// Index returns the position of the named index, or -1.
func (t *Table) Index(name string) int {
	for i := range t.Indexes {
		if bytes.EqualFold([]byte(t.Indexes[i].Name), []byte(name)) {
			return i
		}
	}
	return -1
}

// IndexByPrefix returns the index with this name, else the only one whose name begins with it, else -1. A nil Table
// has no indexes.
func (t *Table) IndexByPrefix(name string) int {
	if t == nil {
		return -1
	}
	found := t.Index(name)
	for i := 0; i < len(t.Indexes) && found < 0; i++ {
		begins := func(x Index) bool { return len(x.Name) > len(name) && strings.EqualFold(x.Name[:len(name)], name) }
		if begins(t.Indexes[i]) {
			if slices.ContainsFunc(t.Indexes[i+1:], begins) {
				return -1
			}
			found = i
		}
	}
	return found
}

// String returns the table's name for messages.
func (t *Table) String() string {
	if t.Schema == "" {
		return t.Name
	}
	return t.Schema + "." + t.Name
}
