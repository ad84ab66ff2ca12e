package binlog

import (
	"fmt"

	"github.com/pandabeardb/panda/disk"
)

const (
	tableIDSize          = 6
	tableMapBitsExact    = 1    // TM_BIT_LEN_EXACT_F
	tableMapGeneratedKey = 4    // TM_GENERATED_INVISIBLE_PK_F
	columnsMax           = 4096 // maximum number of columns in a table

)

// A TableMap assigns an ID to a table. The row events of one statement refer to the table by that ID.
type TableMap struct {
	ID           uint64
	Schema, Name string
	Columns      []ColumnType
	GeneratedKey bool // the first column is an invisible primary key that MySQL 8 has generated
}

// A ColumnType is what a table map says about a column. It has no name, character set or sign.
type ColumnType struct {
	Type disk.Type // every BLOB and TEXT type is TypeBlob
	// Length is in bytes for CHAR, VARCHAR, ENUM, SET, FLOAT and DOUBLE, and in bits for BIT. It is the size of the
	// length prefix of a BLOB, and the precision of a DECIMAL.
	Length   int
	Scale    int // fractional digits of a DECIMAL, or of a temporal type's seconds
	Nullable bool
}

// TypeOf returns the ColumnType of a column in a local table.
func TypeOf(c *disk.Column) ColumnType {
	const blobPointerSize = 8
	t := ColumnType{Type: c.Type, Nullable: c.Nullable()}
	switch c.Type {
	case disk.TypeString, disk.TypeVarString:
		t.Type, t.Length = disk.TypeString, c.Length
	case disk.TypeVarChar, disk.TypeBit:
		t.Length = c.Length
	case disk.TypeEnum, disk.TypeSet, disk.TypeFloat, disk.TypeDouble:
		t.Length = c.ValueBytes()
	case disk.TypeDecimal:
		t.Length, t.Scale = c.Precision()
	case disk.TypeTinyBlob, disk.TypeBlob, disk.TypeMediumBlob, disk.TypeLongBlob:
		t.Type, t.Length = disk.TypeBlob, c.Pack-blobPointerSize
	case disk.TypeGeometry, disk.TypeJSON:
		t.Length = c.Pack - blobPointerSize
	case disk.TypeTimestamp2, disk.TypeDateTime2, disk.TypeTime2:
		t.Scale = c.Fraction()
	}
	return t
}

// Column returns a column whose values have this type's encoding. The column is unsigned and has no character set.
func (t ColumnType) Column() disk.Column {
	c := disk.Column{Type: t.Type, Length: t.Length}
	switch point := min(t.Scale, 1); t.Type {
	case disk.TypeDecimal:
		c.Length, c.Flags = t.Length+point, disk.Decimals(t.Scale)
	case disk.TypeFloat, disk.TypeDouble:
		c.Flags = disk.FlagDecimals
	case disk.TypeTimestamp2, disk.TypeDateTime2:
		c.Length = len("0000-00-00 00:00:00") + point + t.Scale
	case disk.TypeTime2:
		c.Length = len("-000:00:00") + point + t.Scale
	}
	return c
}

// prefixSize returns the size of the length that precedes a value in a row image, or 0 if values have a fixed size.
func (t ColumnType) prefixSize() int {
	switch t.Type {
	case disk.TypeString, disk.TypeVarChar:
		if t.Length > 255 {
			return 2
		}
		return 1
	case disk.TypeBlob, disk.TypeGeometry, disk.TypeJSON:
		return t.Length
	}
	return 0
}

// fixedSize returns the size of a value that has no length prefix, or 0 if the size is unknown.
func (t ColumnType) fixedSize() int {
	if t.Type == disk.TypeEnum || t.Type == disk.TypeSet {
		return t.Length
	}
	c := t.Column()
	return c.ValueBytes()
}

// code returns the type's number in a table map.
func (t ColumnType) code() byte {
	switch t.Type {
	case disk.TypeEnum, disk.TypeSet:
		return byte(disk.TypeString)
	case disk.TypeDate:
		return byte(disk.TypeOldDate)
	}
	return byte(t.Type)
}

func (t ColumnType) appendMetadata(dst []byte) []byte {
	switch t.Type {
	case disk.TypeString, disk.TypeEnum, disk.TypeSet: // bits 8 and 9 of the length are folded into the type
		return append(dst, byte(t.Type)^byte(t.Length&0x300>>4), byte(t.Length))
	case disk.TypeVarChar:
		return append16(dst, uint16(t.Length))
	case disk.TypeBit:
		return append(dst, byte(t.Length%8), byte(t.Length/8))
	case disk.TypeDecimal:
		return append(dst, byte(t.Length), byte(t.Scale))
	case disk.TypeFloat, disk.TypeDouble, disk.TypeBlob, disk.TypeGeometry, disk.TypeJSON:
		return append(dst, byte(t.Length))
	case disk.TypeTimestamp2, disk.TypeDateTime2, disk.TypeTime2:
		return append(dst, byte(t.Scale))
	}
	return dst
}

// parseColumnType reads the metadata of a column with the given type code.
func parseColumnType(code byte, d *decoder) ColumnType {
	t, valid := ColumnType{Type: disk.Type(code)}, true
	switch t.Type {
	case disk.TypeString, disk.TypeEnum, disk.TypeSet:
		first, second := int(d.uint8()), int(d.uint8())
		t.Type, t.Length = disk.Type(first|0x30), (first&0x30^0x30)<<4|second
		valid = t.Type == disk.TypeString || (t.Type == disk.TypeEnum || t.Type == disk.TypeSet) && t.Length >= 1 && t.Length <= 8
	case disk.TypeVarChar:
		t.Length = int(d.uint16())
	case disk.TypeBit:
		t.Length = int(d.uint8()) + 8*int(d.uint8())
		valid = t.Length <= 64
	case disk.TypeDecimal:
		t.Length, t.Scale = int(d.uint8()), int(d.uint8())
		valid = t.Length >= max(t.Scale, 1) && t.Length <= 65 && t.Scale <= 30
	case disk.TypeFloat, disk.TypeDouble:
		t.Length = int(d.uint8())
	case disk.TypeBlob, disk.TypeGeometry, disk.TypeJSON:
		t.Length = int(d.uint8())
		valid = t.Length >= 1 && t.Length <= 4
	case disk.TypeTimestamp2, disk.TypeDateTime2, disk.TypeTime2:
		t.Scale = int(d.uint8())
		valid = t.Scale <= 6
	case disk.TypeOldDate:
		t.Type = disk.TypeDate
	}
	d.bad = d.bad || !valid
	return t
}

// AppendTableMap appends the description of a table in the Dialect of 5.5.
func AppendTableMap(dst []byte, h Header, tableID uint64, t *disk.Table) []byte {
	return Dialect{}.AppendTableMap(dst, h, tableID, t)
}

// AppendTableMap appends the description of a table.
func (d Dialect) AppendTableMap(dst []byte, h Header, tableID uint64, t *disk.Table) []byte {
	start, columns, flags := len(dst), d.Columns(t), uint16(tableMapBitsExact)
	if d.Newer && t.HasGeneratedKey() { // without the flag, a MySQL replica stores each value one column further
		flags |= tableMapGeneratedKey
	}
	dst = append16(appendUint(appendHeader(dst, h, TableMapEvent), tableID, tableIDSize), flags)
	dst = append(appendShortString(append(appendShortString(dst, t.Schema), 0), t.Name), 0)
	dst = appendPacked(dst, len(columns))
	metadataSize := 0
	for i := range columns {
		var metadata [2]byte
		c := d.typeOf(&columns[i])
		dst = append(dst, c.code())
		metadataSize += len(c.appendMetadata(metadata[:0]))
	}
	dst = appendPacked(dst, metadataSize)
	for i := range columns {
		dst = d.typeOf(&columns[i]).appendMetadata(dst)
	}
	for i := range columns {
		if i%8 == 0 {
			dst = append(dst, 0)
		}
		if columns[i].Nullable() {
			dst[len(dst)-1] |= 1 << (i % 8)
		}
	}
	if d.Newer {
		dst = d.appendOptional(dst, t)
	}
	return endEvent(dst, start)
}

// Parse reads a TableMapEvent. It reuses m.Columns, and keeps no reference to the event.
func (m *TableMap) Parse(event []byte) error {
	d := decodeBody(event)
	m.ID = d.uint(tableIDSize)
	m.GeneratedKey = d.uint16()&tableMapGeneratedKey != 0
	setString(&m.Schema, d.prefixed(1))
	d.uint8()
	setString(&m.Name, d.prefixed(1))
	d.uint8()
	codes := d.bytes(d.packed())
	metadata := decoder{rest: d.bytes(d.packed())}
	nullable := Bitmap(d.bytes(bitmapSize(len(codes))))
	if d.bad = d.bad || len(codes) == 0 || len(codes) > columnsMax; d.bad {
		return d.err(TableMapEvent)
	}
	m.Columns = m.Columns[:0]
	for i, code := range codes {
		t := parseColumnType(code, &metadata)
		t.Nullable = nullable.Has(i)
		m.Columns = append(m.Columns, t)
	}
	return metadata.err(TableMapEvent)
}

// String returns the type as SQL, as far as it is known. Lengths are in bytes.
func (t ColumnType) String() string {
	name := columnTypeNames[t.Type]
	switch t.Type {
	case disk.TypeString, disk.TypeVarChar, disk.TypeBit:
		return fmt.Sprintf("%s(%d)", name, t.Length)
	case disk.TypeDecimal:
		return fmt.Sprintf("%s(%d,%d)", name, t.Length, t.Scale)
	case disk.TypeTimestamp2, disk.TypeDateTime2, disk.TypeTime2:
		return fmt.Sprintf("%s(%d)", name, t.Scale)
	case disk.TypeBlob:
		return [...]string{"tiny", "", "medium", "long"}[(t.Length-1)&3] + name
	}
	if name == "" {
		return fmt.Sprintf("<unknown type %d>", t.Type)
	}
	return name
}

var columnTypeNames = map[disk.Type]string{
	disk.TypeOldDecimal: "decimal /*old*/", disk.TypeTiny: "tinyint", disk.TypeShort: "smallint", disk.TypeInt24: "mediumint",
	disk.TypeLong: "int", disk.TypeLongLong: "bigint", disk.TypeFloat: "float", disk.TypeDouble: "double", disk.TypeDecimal: "decimal",
	disk.TypeTimestamp: "timestamp", disk.TypeDate: "date", disk.TypeTime: "time", disk.TypeDateTime: "datetime", disk.TypeYear: "year",
	disk.TypeTimestamp2: "timestamp", disk.TypeDateTime2: "datetime", disk.TypeTime2: "time", disk.TypeBit: "bit",
	disk.TypeString: "char", disk.TypeVarChar: "varchar", disk.TypeEnum: "enum", disk.TypeSet: "set", disk.TypeBlob: "blob",
	disk.TypeGeometry: "geometry", disk.TypeJSON: "json",
}
