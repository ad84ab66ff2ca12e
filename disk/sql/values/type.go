package values

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// Type is the static type of an expression. Clients receive it as result metadata.
type Type struct {
	Name             string    // of a column, for warnings
	Column           disk.Type // the type code used by the protocol and by .frm files
	Length           uint32    // maximum display length; see CharLength and ByteLength
	Decimals         uint8     // NotFixedDecimals: as many as needed
	Digits           uint8     // digits of a numeric literal, whose Length excludes the sign; 0: derived from Length
	Fraction         uint8     // the fractional digits of DATETIME(n), TIMESTAMP(n) and TIME(n); see SetFraction
	Boolean          bool      // a condition, which JSON holds as true or false
	LengthInBytes    bool      // Length counts bytes, as for a BLOB that a function returns
	Merged           bool      // merged from several types; a DATE is then reported as NEWDATE
	Textual          bool      // a TIME that is compared with dates as a string, not by its digits
	WholeSeconds     bool      // a string that is the MIN or MAX of dates or times without a fraction
	HoursMayOverflow bool      // a DATETIME whose hour may exceed 23; clients then receive zeros
	VariableScale    bool      // DECIMAL values keep their own scale (Value.SetDisplayScale), and members are stored as text, as in the result of IF
	Unsigned         bool
	Nullable         bool
	Zerofill         bool
	Float32          bool   // a FLOAT, printed with six digits
	ASCII            bool   // a pure ASCII string, which converts to any character set
	Collation        uint16 // collation.Binary if the value is not a string
	Coercibility     Coercibility
	Values           [][]byte // of ENUM and SET
	class            uint8    // the Class that values are computed in, plus 1; 0: that of Column
}

// DisplayWidthMax is the largest display width of a numeric column.
const DisplayWidthMax = 255

// The reply to a prepare command announces which parameters are integers. Some drivers send all other numbers as DOUBLE.
const (
	ExpectsSigned   = byte(disk.TypeLongLong)
	ExpectsUnsigned = ExpectsSigned | 0x80
)

// Coercibility decides which collation applies when two strings are combined. The lower value wins.
type Coercibility uint8

const (
	CoercibilityExplicit  Coercibility = iota // COLLATE
	CoercibilityNone                          // two incompatible collations
	CoercibilityImplicit                      // a column, a variable of a program
	CoercibilitySystem                        // USER(), VERSION()
	CoercibilityCoercible                     // a literal
	CoercibilityNumeric                       // a number or a date
	CoercibilityIgnorable                     // NULL
)

// Class is the domain in which MySQL computes with a type (Item_result), such as integer, decimal, double or string.
type Class uint8

const (
	ClassString Class = iota
	ClassDouble
	ClassInt
	ClassRow
	ClassDecimal
)

// SetClass overrides the Class in which values are computed. Functions that merge several numeric types report one
// type to clients and compute in another.
func (t *Type) SetClass(k Class) {
	if t.class = 0; t.Class() != k {
		t.class = 1 + uint8(k)
	}
}

// ResetClass undoes SetClass.
func (t *Type) ResetClass() { t.class = 0 }

// NeedsOutputConversion reports whether some values must be converted before they are sent to clients. Merged dates
// without a time are sent unchanged.
func (t *Type) NeedsOutputConversion() bool {
	if t.Merged && t.Column == disk.TypeDate {
		return false
	}
	return t.HoursMayOverflow && t.HasDate() || t.Textual && (t.HasDate() || t.Column.IsInteger() && (t.Class() == ClassDecimal || t.Class() == ClassDouble))
}

// Zero returns the value of a column that was never set. That value is NULL if the type is nullable.
func (t *Type) Zero() Value {
	switch class := t.Class(); {
	case t.Nullable:
		return Value{}
	case t.Column == disk.TypeDate:
		return OfDate(&Temporal{})
	case t.Fraction > 0:
		return OfTemporal(t.TemporalKind(), &Temporal{}).WithFraction(t.Fraction)
	case t.Column == disk.TypeTime:
		return OfTime(&Temporal{})
	case t.IsTemporal():
		return OfDateTime(&Temporal{})
	case class == ClassString:
		return OfString([]byte{})
	case class == ClassDecimal:
		d := DecimalOfInt(0)
		d = d.Round(int(t.Decimals))
		return OfDecimal(&d)
	case class == ClassDouble:
		return OfDouble(0)
	}
	return OfInteger(0, t.Unsigned)
}

// Class returns the class in which values are computed. Dates and times are strings.
func (t *Type) Class() Class {
	if t.class > 0 {
		return Class(t.class - 1)
	}
	switch t.Column {
	case disk.TypeTiny, disk.TypeShort, disk.TypeLong, disk.TypeLongLong, disk.TypeInt24, disk.TypeYear, disk.TypeBit:
		return ClassInt
	case disk.TypeFloat, disk.TypeDouble:
		return ClassDouble
	case disk.TypeDecimal, disk.TypeOldDecimal:
		return ClassDecimal
	}
	return ClassString
}

// SortsByNumber reports whether values are strings that sort by an associated number, as ENUM, SET and BIT do.
func (t *Type) SortsByNumber() bool {
	return t.Column == disk.TypeEnum || t.Column == disk.TypeSet || t.Column == disk.TypeBit
}

// HoldsDates reports whether values are dates or times, or their text, which DATE_ADD() of a string returns.
func (t *Type) HoldsDates() bool {
	return t.IsTemporal() || t.Column == disk.TypeString && t.Coercibility == CoercibilityNumeric
}

// IsTemporal reports whether values are dates or times.
func (t *Type) IsTemporal() bool {
	switch t.Column {
	case disk.TypeDate, disk.TypeOldDate, disk.TypeDateTime, disk.TypeTimestamp, disk.TypeTime:
		return true
	}
	return false
}

// CharLength returns the maximum length in characters.
func (t *Type) CharLength() int {
	if !t.LengthInBytes {
		return int(t.Length)
	}
	info, _ := collation.Lookup(t.Collation)
	return int(t.Length) / info.CharMax
}

// ByteLength returns the maximum length in bytes.
func (t *Type) ByteLength() int {
	if t.LengthInBytes || t.Class() != ClassString || t.IsTemporal() && t.Collation == collation.Binary {
		return int(t.Length)
	}
	info, _ := collation.Lookup(t.Collation)
	return int(t.Length) * info.CharMax
}

// InheritLength gives a BLOB, TEXT, ENUM or SET column of a derived table the length of the expression that computes
// it.
func (t *Type) InheritLength(from *Type) {
	if t.Column.IsBlob() && from.Class() == ClassString || t.Column == disk.TypeEnum || t.Column == disk.TypeSet {
		t.Length, t.LengthInBytes = from.Length, from.LengthInBytes
	}
}

// HasDate reports whether values are dates, with or without a time.
func (t *Type) HasDate() bool { return t.IsTemporal() && t.Column != disk.TypeTime }

// Precision is how many digits a number may have.
func (t *Type) Precision() int {
	if t.Digits > 0 {
		return int(t.Digits)
	}
	n := int(t.Length)
	if class := t.Class(); class == ClassDecimal || class == ClassInt {
		if t.Decimals > 0 {
			n--
		}
		if !t.Unsigned && t.Length > 0 {
			n--
		}
	}
	return min(n, PrecisionMax)
}

// NumberLengthMax limits the length that an integer inherits from a string. With the length of a LONGTEXT, adding a sign
// or decimals would overflow Type.Length, and give a type that is too small for the values.
const NumberLengthMax = 1 << 30

// Widen gives an integer or a TIME the length of its longest value, so that no type derived from it loses digits. A display
// width, as in TINYINT(1), does not limit the values.
func (t *Type) Widen() {
	digits := 0
	switch t.Column {
	case disk.TypeTime:
		t.Length = max(t.Length, uint32(len("-838:59:59")))
	case disk.TypeTiny:
		digits = 3
	case disk.TypeShort:
		digits = 5
	case disk.TypeInt24:
		digits = 8
	case disk.TypeLong:
		digits = 10
	case disk.TypeLongLong:
		if digits = 19; t.Unsigned {
			digits++
		}
	}
	switch {
	case digits <= max(t.Precision(), 0):
	case t.Zerofill: // its length determines its text
		t.Digits = uint8(digits)
	default:
		t.SetPrecision(digits, 0)
	}
}

// SetPrecision sets the length of a number with the given precision and scale.
func (t *Type) SetPrecision(precision int, decimals uint8) {
	t.Decimals = decimals
	if decimals > 0 {
		precision++
	}
	if !t.Unsigned && precision > 0 {
		precision++
	}
	t.Length = uint32(max(precision, 0))
}

// TypeOf is the type of a column's values.
func TypeOf(c *disk.Column) Type {
	t := Type{Name: c.Name, Column: c.Type, Length: uint32(c.Length), Nullable: c.Nullable(), Collation: collation.Binary, Coercibility: CoercibilityNumeric}
	switch c.Type {
	case disk.TypeTiny, disk.TypeShort, disk.TypeLong, disk.TypeLongLong, disk.TypeInt24:
		t.Unsigned, t.Zerofill = c.Unsigned(), c.Zerofill()
	case disk.TypeFloat, disk.TypeDouble, disk.TypeDecimal, disk.TypeOldDecimal:
		t.Unsigned, t.Zerofill, t.Decimals = c.Unsigned(), c.Zerofill(), uint8(c.Decimals())
		t.Float32 = c.Type == disk.TypeFloat
	case disk.TypeYear:
		t.Unsigned, t.Zerofill = true, true
	case disk.TypeBit:
		t.Unsigned, t.Coercibility = true, CoercibilityImplicit
	case disk.TypeDate, disk.TypeOldDate, disk.TypeTime, disk.TypeDateTime, disk.TypeTimestamp:
		t.Unsigned = c.Type == disk.TypeTimestamp
		t.Column = temporalType(c.Type)
		t.Length, t.Decimals = temporalLength(t.Column), NotFixedDecimals
		if t.Column == disk.TypeDateTime {
			t.Decimals = microsDigits
		}
	case disk.TypeTimestamp2, disk.TypeDateTime2, disk.TypeTime2:
		t.Column, t.Length = c.Type.WholeSeconds(), temporalLength(c.Type.WholeSeconds())
		if n := c.Fraction(); n > 0 {
			t.SetFraction(t.Column, uint8(n))
		}
	case disk.TypeJSON:
		t = JSONType(t.Nullable)
		t.Name = c.Name
	default:
		t.setStringType(c)
	}
	return t
}

// microsDigits is the number of decimals of a DATETIME in numeric context.
const microsDigits = 6

func temporalType(t disk.Type) disk.Type {
	if t == disk.TypeOldDate {
		return disk.TypeDate
	}
	return t
}

func temporalLength(t disk.Type) uint32 {
	switch t {
	case disk.TypeDate:
		return 10
	case disk.TypeTime:
		return 8
	}
	return 19
}

func (t *Type) setStringType(c *disk.Column) {
	t.Collation, t.Coercibility, t.Values, t.Decimals = max(c.Collation, 1), CoercibilityImplicit, c.Values, NotFixedDecimals
	info, _ := collation.Lookup(t.Collation)
	if !c.Type.IsBlob() {
		t.Length /= uint32(max(info.CharMax, 1))
	}
	switch c.Type {
	case disk.TypeTinyBlob:
		t.Length = 1<<8 - 1
	case disk.TypeBlob:
		t.Length = 1<<16 - 1
	case disk.TypeMediumBlob:
		t.Length = 1<<24 - 1
	case disk.TypeLongBlob, disk.TypeGeometry:
		t.Length = 1<<32 - 1
	}
	if c.Type.IsBlob() && c.Type != disk.TypeGeometry {
		t.Column = disk.TypeBlob
	}
}
