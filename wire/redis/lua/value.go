package lua

import "math"

// Value is a Lua value. The zero Value is nil. Two Values other than numbers are raw-equal exactly if they are ==.
//
// A number is the complement of its IEEE 754 bits. Every other value is a type tag in bits 32 to 35 and a handle
// in bits 0 to 31; when such a value is interpreted as a number, it is a NaN that no arithmetic produces.
type Value uint64

// The values that need no State.
const (
	Nil   Value = 0
	False Value = 1
	True  Value = 2
)

const (
	tagUserdata = 1 + iota
	tagDeadKey  // the key of a deleted table entry, after the collector has freed the key's object
	tagString
	tagTable
	tagFunction
	tagThread
	tagEnd
)

// Type is the type of a Value.
type Type uint8

// The eight types of Lua.
const (
	TypeNil Type = iota
	TypeBoolean
	TypeUserdata
	TypeNumber
	TypeString
	TypeTable
	TypeFunction
	TypeThread
)

var typeNames = [...]string{"nil", "boolean", "userdata", "number", "string", "table", "function", "thread"}

// String returns the name that Lua's type function gives.
func (t Type) String() string { return typeNames[t] }

var typeOfTag = [tagEnd]Type{
	TypeBoolean, tagUserdata: TypeUserdata, tagString: TypeString, tagTable: TypeTable, tagFunction: TypeFunction, tagThread: TypeThread,
}

// Type returns the type of v.
func (v Value) Type() Type {
	switch {
	case v.IsNumber():
		return TypeNumber
	case v == Nil:
		return TypeNil
	}
	return typeOfTag[v>>32]
}

// Number returns f as a Value. A NaN keeps its sign and loses its payload, because the payload could be mistaken for a
// handle.
func Number(f float64) Value {
	if f != f {
		const sign, quietNaN = 1 << 63, 0x7ff8 << 48
		return ^Value(math.Float64bits(f)&sign | quietNaN)
	}
	return number(f)
}

// The function `number` is like Number, for a float that is not a NaN.
func number(f float64) Value { return ^Value(math.Float64bits(f)) }

// Int returns n as a number.
func Int(n int) Value { return number(float64(n)) }

// Bool returns True or False.
func Bool(b bool) Value {
	if b {
		return True
	}
	return False
}

// Userdata returns a light userdata: a value that has nothing but its identity.
func Userdata(id uint32) Value { return tagged(tagUserdata, id) }

func tagged(tag Value, handle uint32) Value { return tag<<32 | Value(handle) }

// Float returns the number in v, or a NaN if v is not a number.
func (v Value) Float() float64 { return math.Float64frombits(uint64(^v)) }

// IsNumber reports whether v is a number.
func (v Value) IsNumber() bool { return v>>32 >= tagEnd }

// IsString reports whether v is a string.
func (v Value) IsString() bool { return v>>32 == tagString }

// IsText reports whether v is a string or a number, since numbers convert to strings.
func (v Value) IsText() bool { return v.IsString() || v.IsNumber() }

// IsTable reports whether v is a table.
func (v Value) IsTable() bool { return v>>32 == tagTable }

// IsFunction reports whether v is a function.
func (v Value) IsFunction() bool { return v>>32 == tagFunction }

// IsTrue reports whether v is neither nil nor false.
func (v Value) IsTrue() bool { return v > False }

// isObject reports whether the collector manages the object that v refers to.
func (v Value) isObject() bool { return v>>32-tagString < tagEnd-tagString }

func (v Value) handle() uint32 { return uint32(v) }

// rawEqual is == without metamethods.
func rawEqual(a, b Value) bool { return a.Float() == b.Float() || a == b && !a.IsNumber() }
