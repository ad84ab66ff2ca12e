package disk

// A Type is a column type, numbered as in MySQL's files.
type Type uint8

const (
	TypeOldDecimal Type = 0 // stored as a string, before 5.0
	TypeTiny       Type = 1
	TypeShort      Type = 2
	TypeLong       Type = 3
	TypeFloat      Type = 4
	TypeDouble     Type = 5
	TypeNull       Type = 6
	TypeTimestamp  Type = 7
	TypeLongLong   Type = 8
	TypeInt24      Type = 9
	TypeOldDate    Type = 10 // 4 bytes, from before 3.23
	TypeTime       Type = 11
	TypeDateTime   Type = 12
	TypeYear       Type = 13
	TypeDate       Type = 14
	TypeVarChar    Type = 15
	TypeBit        Type = 16
	TypeTimestamp2 Type = 17 // with fractional seconds, since 5.6, like the next two
	TypeDateTime2  Type = 18
	TypeTime2      Type = 19
	TypeJSON       Type = 245 // since 5.7; stored like LONGBLOB, in the format of disk/jsondoc
	TypeDecimal    Type = 246
	TypeEnum       Type = 247
	TypeSet        Type = 248
	TypeTinyBlob   Type = 249
	TypeMediumBlob Type = 250
	TypeLongBlob   Type = 251
	TypeBlob       Type = 252
	TypeVarString  Type = 253 // VARCHAR before 5.0.3: stored padded, read without trailing spaces
	TypeString     Type = 254
	TypeGeometry   Type = 255
)

// IsInteger reports whether values are integers.
func (t Type) IsInteger() bool {
	switch t {
	case TypeTiny, TypeShort, TypeInt24, TypeLong, TypeLongLong, TypeYear:
		return true
	}
	return false
}

// IsBlob reports whether values may be stored outside their row: TEXT, BLOB, GEOMETRY and JSON.
func (t Type) IsBlob() bool {
	switch t {
	case TypeTinyBlob, TypeMediumBlob, TypeLongBlob, TypeBlob, TypeGeometry, TypeJSON:
		return true
	}
	return false
}

// IsString reports whether values are byte or character strings, however they are stored.
func (t Type) IsString() bool {
	return t == TypeVarChar || t == TypeVarString || t == TypeString || t.IsBlob()
}

// IsFractional reports whether the type is one of MySQL 5.6's, which can hold fractional seconds.
func (t Type) IsFractional() bool { return t >= TypeTimestamp2 && t <= TypeTime2 }

// WholeSeconds returns MySQL 5.5's counterpart of a fractional type, and any other type unchanged.
func (t Type) WholeSeconds() Type {
	switch t {
	case TypeTimestamp2:
		return TypeTimestamp
	case TypeDateTime2:
		return TypeDateTime
	case TypeTime2:
		return TypeTime
	}
	return t
}

// IsTimestamp reports whether the type is TIMESTAMP, with or without fractional seconds.
func (t Type) IsTimestamp() bool { return t == TypeTimestamp || t == TypeTimestamp2 }

// Flags are a column's attributes in the .frm file.
type Flags uint16

const (
	FlagSigned    Flags = 1 // FIELDFLAG_DECIMAL; before 4.1 it also marks a binary string
	FlagNumber    Flags = 2
	FlagZerofill  Flags = 4
	FlagEnum      Flags = 0x100 // these four share bits with a number's decimals
	FlagSet       Flags = 0x200
	FlagBlob      Flags = 0x400
	FlagGeometry  Flags = 0x800
	FlagBitAsChar Flags = 0x1000 // a BIT column's leftover bits are stored in the value, not with the NULL bits
	FlagJSON      Flags = 0x1000
	FlagNoDefault Flags = 0x4000
	FlagNullable  Flags = 0x8000

	// FlagDecimals is the mask of a number's scale; see Decimals.
	FlagDecimals Flags = decimalsMax << flagDecimalsShift

	flagDecimalsShift = 8
	decimalsMax       = 31 // for FLOAT and DOUBLE: no fixed scale
)

// Decimals returns the flags of a number with n digits after the decimal point; 31 means as many as needed.
func Decimals(n int) Flags { return Flags(n) << flagDecimalsShift }

// Check is the server's automatic treatment of a column (unireg_check).
type Check uint8

const (
	CheckNone            Check = 0
	CheckAutoIncrement   Check = 15
	CheckTimestampOld    Check = 18 // the first TIMESTAMP of a table from before 4.1
	CheckTimestampInsert Check = 21 // DEFAULT CURRENT_TIMESTAMP
	CheckTimestampUpdate Check = 22 // ON UPDATE CURRENT_TIMESTAMP
	CheckTimestampAlways Check = 23 // both DEFAULT and ON UPDATE CURRENT_TIMESTAMP
	CheckBlobField       Check = 20
	collationBinary            = 63
	daysOfMonthMask            = 31
	monthsMask                 = 15
	yearOffsetInDate           = 9
	monthOffsetInDate          = 5
	yearOfZero                 = 1900
	hoursOfTimeFactor          = 10000
	minutesOfTimeFactor        = 100
	dateOfDateTimeFactor       = 1000000
)
