package keyrange

import (
	"bytes"
	"cmp"
	"math"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An Op is the operator of a Condition.
type Op uint8

const (
	And Op = iota
	Or
	Equal
	NullSafeEqual
	NotEqual
	Less
	LessOrEqual
	Greater
	GreaterOrEqual
	NotNull
	InSubquery
)

// A Condition is a predicate that an index can serve: a comparison of a column, or an AND or OR of Conditions.
type Condition struct {
	Op       Op
	Column   int
	Value    eval.Expression // what the column is compared with
	Subquery eval.Subquery   // of InSubquery
	Items    []Condition     // of And and Or
	OfLike   bool            // a bound of LIKE, which compares character by character
}

// Restricts reports whether the condition excludes some values of a column, whatever the other columns contain.
func (c *Condition) Restricts(column int) bool {
	if c.Op > Or {
		return c.Column == column
	}
	for i := range c.Items {
		if c.Items[i].Restricts(column) == (c.Op == And) {
			return c.Op == And
		}
	}
	return c.Op == Or
}

// Walk calls visit for each comparison.
func (c *Condition) Walk(visit func(*Condition)) {
	if c.Op > Or {
		visit(c)
	}
	for i := range c.Items {
		c.Items[i].Walk(visit)
	}
}

// A Key describes which entries of an index are read.
type Key struct {
	Parts []Part
	Equal []Condition // one Equal or NullSafeEqual for each leading part
	Range *Condition  // restricts the parts after those of Equal; nil if they are unrestricted
	// Points is the number of leading parts on which an unordered index requires equality. If a range has fewer, the
	// whole index is read.
	Points int
}

// A Part is a column of an index.
type Part struct {
	Column     int
	Definition *disk.Column
	Prefix     int  // indexed prefix length in bytes; 0 for the whole value
	uneven     bool // a prefix in an uneven collation; see unevenprefix.go
	form       disk.Form
	compare    func(a, b []byte) int
}

// NewPart describes a key part of a table whose values have the given form.
func NewPart(t *disk.Table, k disk.KeyPart, form disk.Form) Part {
	c := &t.Columns[k.Column]
	p := Part{Column: k.Column, Definition: c, form: form, compare: bytes.Compare}
	if k.Prefix {
		p.Prefix = k.Length
	}
	switch {
	case c.Type.IsString() && c.IsText():
		p.compare, p.uneven = collation.StoredComparer(c.Collation, c.Type == disk.TypeString), k.Prefix && isUneven(c.Collation)
	case c.Type == disk.TypeFloat:
		p.compare = compareFloats
	case c.Type == disk.TypeDouble:
		p.compare = compareDoubles
	case form == disk.FormIndex, c.Type.IsString(), c.Type == disk.TypeDecimal, c.Type == disk.TypeBit, c.Type.IsFractional():
	case c.Type == disk.TypeTime, c.Type.IsInteger() && c.Type != disk.TypeYear && !c.Unsigned():
		p.compare = compareSigned
	default:
		p.compare = compareUnsigned
	}
	return p
}

func compareSigned(a, b []byte) int   { return cmp.Compare(disk.FormRow.Int(a), disk.FormRow.Int(b)) }
func compareUnsigned(a, b []byte) int { return cmp.Compare(disk.FormRow.Uint(a), disk.FormRow.Uint(b)) }

func compareFloats(a, b []byte) int {
	return cmp.Compare(math.Float32frombits(uint32(disk.FormRow.Uint(a))), math.Float32frombits(uint32(disk.FormRow.Uint(b))))
}

func compareDoubles(a, b []byte) int {
	return cmp.Compare(math.Float64frombits(disk.FormRow.Uint(a)), math.Float64frombits(disk.FormRow.Uint(b)))
}

// A fit describes how well a stored value represents the original value.
type fit uint8

const (
	exact      fit = iota
	nearest        // no value of the column's type lies between the stored value and the original
	outOfRange     // like `nearest`, but no value of the column can equal the original
	unordered      // the comparison does not follow the index order, and only the stored value can be equal
	unequal        // like `unordered`, but no value of the column can equal the original
	unknown        // any value of the column may be equal
)

// encode converts a value that is not NULL to the part's storage format, and appends it to dst.
func (p *Part) encode(dst []byte, v *values.Value, t *values.Type, zone *time.Location) ([]byte, fit) {
	c := p.Definition
	if v.IsTemporal() && (c.Type.IsInteger() || c.Type == disk.TypeFloat || c.Type == disk.TypeDouble || c.Type == disk.TypeBit) {
		*v = v.AsInteger()
	}
	if c.Type == disk.TypeYear && c.Length != 2 && v.Kind == values.Uint { // a comparison with a full year ignores the century of a YEAR(2)
		*v = v.AsInteger()
	}
	if c.Type == disk.TypeYear && t.Column == disk.TypeBit { // its bytes would be read as digits
		*v = v.AsInteger()
	}
	if c.Type == disk.TypeBit {
		switch {
		case v.IsEnum():
			*v = v.AsInteger()
		case v.Kind == values.String: // it would be stored as bytes, but is compared as a number
			return nil, unknown
		case v.Kind == values.Int && v.Int() < 0: // it would be stored as the maximum value
			return nil, unequal
		}
	}
	stored, problem, err := values.Store(dst, v, t, c, p.form, values.StoreOptions{Zone: zone, DateMode: values.AllowInvalid})
	switch dated := hasDate(c.Type); {
	case err != nil || stored == nil:
		return nil, unknown
	case (dated || c.Type.WholeSeconds() == disk.TypeTime || c.Type == disk.TypeYear) && problem.Code != 0 && !problem.Note:
		return stored, unordered // a string that is not a date can equal the zero date
	case problem.Code == errno.WarnDataOutOfRange && c.Type.IsInteger():
		return stored, outOfRange
	case p.losesOrder(stored, v, problem.Code != 0):
		if p.Prefix > 0 {
			stored = collation.CharsetOf(c.Collation).Prefix(stored, p.Prefix)
		}
		return stored, unordered
	case p.Prefix > 0:
		id := uint16(collation.Binary)
		if c.IsText() {
			id = c.Collation
		}
		return collation.CharsetOf(id).Prefix(stored, p.Prefix), nearest
	case c.Type.IsString() && problem.Code != 0 && problem.Code != errno.WarnDataTruncated && problem.Code != errno.DataTooLong:
		return stored, unordered
	case problem.Code == 0 && p.represents(stored, v, zone):
		return stored, exact
	case c.Type == disk.TypeYear && v.Int() > 0 && v.Int() < 100: // a comparison adds the century to a two-digit year only if that year is a constant
		return stored, unordered
	}
	return stored, nearest
}

// The method `represents` reports whether a value was stored without rounding.
func (p *Part) represents(stored []byte, v *values.Value, zone *time.Location) bool {
	switch c := p.Definition; {
	case c.Type.IsString():
		return v.Kind == values.String
	case c.Type.IsInteger() && c.Type != disk.TypeYear:
		return v.Kind == values.Int || v.Kind == values.Uint
	case c.Type == disk.TypeDecimal && (v.Kind == values.Int || v.Kind == values.Uint || v.Kind == values.DecimalKind):
		return v.Kind != values.DecimalKind || int(v.Decimal().Scale) <= c.Decimals()
	case hasDate(c.Type):
		if v.Kind != values.String && v.Kind != values.Date && v.Kind != values.DateTime {
			return false
		}
		given, _, _ := v.ToFractionalDateTime(values.AllowZeroParts | values.AllowInvalid)
		kept := values.FromColumn(c, p.form, stored, zone)
		return kept.AsTemporal() == given
	}
	return false
}

func hasDate(t disk.Type) bool {
	return t == disk.TypeDate || t.WholeSeconds() == disk.TypeDateTime || t.IsTimestamp()
}
