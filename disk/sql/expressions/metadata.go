package expressions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// ColumnMetadata is the description of a result column that is sent to clients.
type ColumnMetadata struct {
	Type      disk.Type
	Collation uint16
	Length    uint32 // in bytes
	Decimals  uint8
	Flags     uint16
}

// Flags of a ColumnMetadata.
const (
	FlagNotNull   = 1
	FlagPrimary   = 2
	FlagUnique    = 4
	FlagMultiple  = 8
	FlagBlob      = 16
	FlagUnsigned  = 32
	FlagZerofill  = 64
	FlagBinary    = 128
	FlagEnum      = 256
	FlagAutoIncr  = 512
	FlagTimestamp = 1024
	FlagSet       = 2048
	FlagNoDefault = 4096
	FlagOnUpdate  = 8192
	FlagNumber    = 32768
)

// Describe returns the result metadata of an expression. The parameter `results` is the collation in which strings are
// sent, or 0 for no conversion.
func Describe(e eval.Expression, results uint16) ColumnMetadata {
	d := DescribeType(e.Type(), results)
	if c, ok := e.(*eval.Column); ok {
		d.applyColumn(c.Definition)
	}
	if _, ok := e.(*Assignment); ok && results != 0 && e.Type().Class() != values.ClassString {
		d.Length *= uint32(eval.CollationInfo(results).CharMax)
	}
	return d
}

// DescribeType is like Describe, for a type without an expression.
func DescribeType(t *values.Type, results uint16) ColumnMetadata {
	d := ColumnMetadata{Type: t.Column, Collation: collation.Binary, Length: t.Length, Decimals: t.Decimals}
	if !t.Nullable {
		d.Flags |= FlagNotNull
	}
	if t.Unsigned {
		d.Flags |= FlagUnsigned
	}
	if t.Class() != values.ClassString || t.Collation == collation.Binary {
		d.Flags |= FlagBinary
	} else {
		info, _ := collation.Lookup(t.Collation)
		d.Collation = info.ID
		if results != 0 {
			target, _ := collation.Lookup(results)
			d.Collation = target.ID
			d.Length = uint32(min(uint64(metadataLength(t, info))*uint64(target.CharMax), 1<<32-1))
		} else if !t.Column.IsBlob() { // a TEXT's own length is in bytes
			d.Length = uint32(t.ByteLength())
		}
		if info.BinaryOrder() {
			d.Flags |= FlagBinary
		}
	}
	if t.Fraction > 0 {
		d.Decimals = t.Fraction
	}
	switch t.Column {
	case disk.TypeJSON:
		if d.Length, d.Decimals = t.Length, 0; t.Name != "" { // a column is sent in utf8mb4, whatever the client asks for
			d.Collation = collation.Binary
		}
	case disk.TypeDate:
		if !t.Merged {
			d.Type = disk.TypeOldDate
		}
	case disk.TypeVarChar:
		d.Type = disk.TypeVarString
	case disk.TypeEnum, disk.TypeSet:
		d.Type = disk.TypeString
	}
	return d
}

// applyColumn adjusts the metadata where MySQL describes a table column differently from an expression.
func (d *ColumnMetadata) applyColumn(c *disk.Column) {
	flags := d.Flags
	switch {
	case c.Type.IsBlob():
		flags |= FlagBlob
	case c.Type == disk.TypeEnum:
		flags |= FlagEnum
	case c.Type == disk.TypeSet:
		flags |= FlagSet
	case c.Type == disk.TypeTimestamp:
		flags |= FlagTimestamp
	}
	switch c.Type {
	case disk.TypeFloat, disk.TypeDouble, disk.TypeDecimal:
		flags &^= FlagBinary
	default:
		d.Decimals = 0
		if c.Type.IsInteger() || c.Type == disk.TypeBit {
			flags &^= FlagBinary
		}
	}
	if c.Zerofill() {
		flags |= FlagZerofill
	}
	if c.Check == disk.CheckAutoIncrement {
		flags |= FlagAutoIncr
	}
	if c.Check == disk.CheckTimestampUpdate || c.Check == disk.CheckTimestampAlways {
		flags |= FlagOnUpdate
	}
	if c.Flags&disk.FlagNoDefault != 0 {
		flags |= FlagNoDefault
	}
	d.Flags = flags
}

// metadataLength returns the length in characters as MySQL reports it, counting each byte of a BLOB or TEXT as a
// character.
func metadataLength(t *values.Type, info *collation.Info) int {
	if t.LengthInBytes && t.Column.IsBlob() {
		return int(t.Length) / info.CharMin
	}
	return t.CharLength()
}
