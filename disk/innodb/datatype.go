package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// Main types of columns (DATA_…), and the flags of their precise types.
const (
	KindVarChar = 1 + iota // latin1_swedish_ci only, like the next one
	kindChar
	kindFixBinary
	kindBinary
	kindBlob
	KindInt
	_
	_
	kindFloat
	kindDouble
	kindDecimal
	kindVarText // other collations, like the next one
	kindText

	LatinSwedish     = 8
	typeNotNull      = 0x100
	TypeUnsigned     = 0x200
	typeBinary       = 0x400
	typeLongTrue     = 0x1000
	typeCollateShift = 16
)

// ColumnType returns a column's MTYPE and PRTYPE for SYS_COLUMNS. MySQL refuses to open a table if these values do not
// match the table's .frm file.
func ColumnType(c *disk.Column) (kind, precise uint64) {
	binary := c.Collation == collation.Binary || !c.Type.IsString() && c.Type != disk.TypeEnum && c.Type != disk.TypeSet
	text := func(swedish, other, bytes uint64) uint64 {
		switch c.Collation {
		case collation.Binary:
			return bytes
		case LatinSwedish:
			return swedish
		}
		return other
	}
	precise = uint64(c.Type.WholeSeconds())
	switch {
	case c.Type.IsBlob():
		kind = kindBlob
		if c.Type != disk.TypeGeometry && c.Type != disk.TypeJSON {
			precise = uint64(disk.TypeBlob)
		}
	case c.Type == disk.TypeVarChar || c.Type == disk.TypeVarString:
		kind = text(KindVarChar, kindVarText, kindBinary)
		if c.Type == disk.TypeVarChar && c.Length > 255 {
			precise |= typeLongTrue
		}
	case c.Type == disk.TypeString:
		kind = text(kindChar, kindText, kindFixBinary)
	case c.Type == disk.TypeBit || c.Type == disk.TypeDecimal || c.Type.IsFractional():
		kind = kindFixBinary
	case c.Type == disk.TypeFloat:
		kind = kindFloat
	case c.Type == disk.TypeDouble:
		kind = kindDouble
	case c.Type == disk.TypeOldDecimal:
		kind = kindDecimal
	case c.Type == disk.TypeEnum || c.Type == disk.TypeSet:
		kind, precise = KindInt, uint64(disk.TypeString)|TypeUnsigned
	default:
		kind = KindInt
	}
	if c.Type == disk.TypeDate {
		precise = uint64(disk.TypeOldDate)
	}
	if c.Flags&disk.FlagNumber != 0 && (c.Type == disk.TypeBit || c.Unsigned()) {
		precise |= TypeUnsigned
	}
	if !c.Nullable() {
		precise |= typeNotNull
	}
	if binary {
		precise |= typeBinary
	}
	switch {
	case c.Type == disk.TypeJSON:
		precise |= collation.UTF8MB4Binary << typeCollateShift
	case c.Type.IsString():
		precise |= uint64(c.Collation) << typeCollateShift
	case c.Type == disk.TypeDecimal || c.Type.IsFractional():
		precise |= LatinSwedish << typeCollateShift
	case kind == kindFixBinary:
		precise |= collation.Binary << typeCollateShift
	}
	return kind, precise
}
