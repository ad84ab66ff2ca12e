package values

import (
	"bytes"
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/internal/varbin"
)

// Values and types travel between the nodes of a cluster without any conversion, so that a result or a user variable
// is the same on each of them. The binary log stores the same encoding, so it must stay readable.

// AppendMessage appends the value for ReadMessage.
func (v *Value) AppendMessage(dst []byte) []byte {
	plain := *v
	plain.detail = 0 // earlier releases do not recognize the prefix that encodes this field
	return varbin.AppendUints(plain.AppendEncoded(dst), uint64(v.detail), uint64(v.charset))
}

// ReadMessage reads a value, or NULL after an error. The value's text points into the message.
func (v *Value) ReadMessage(r *varbin.Reader) {
	defer func() {
		if recover() != nil || r.Err() != nil || !v.isWellFormed() { // Decode panics at a field that exceeds the message
			*v = Value{}
			r.Fail()
		}
	}()
	r.Consume(func(src []byte) (rest []byte) {
		*v, rest = Decode(src)
		return rest
	})
	v.detail, v.charset = uint8(r.Uint()), uint16(r.Uint())
}

// isWellFormed reports whether a decoded value has the parts that its kind needs.
func (v *Value) isWellFormed() bool {
	switch d := v.decimal; {
	case v.Kind > Time || v.fraction > disk.FractionMax:
		return false
	case d == nil && v.Kind == DecimalKind || d != nil && d.intWords()+d.fractionWords() > decimalWords:
		return false
	case v.isJSON:
		doc, err := jsondoc.Open(v.ownedBytes()[len(v.text):])
		return err == nil && uint64(doc.Size()) == v.bits // JSON would take trailing bytes for a part of the document
	case v.Kind == String && !v.isEnum:
		return v.bits <= math.MaxUint16 // the width of a CHAR; see Padded
	}
	return true
}

// AppendMessage appends the type for ReadMessage.
func (t *Type) AppendMessage(dst []byte) []byte {
	dst = varbin.AppendBytes(dst, t.Name)
	dst = varbin.AppendUints(dst, uint64(t.Column), uint64(t.Length), uint64(t.Decimals), uint64(t.Digits), uint64(t.Collation),
		uint64(t.Coercibility), uint64(t.class), uint64(t.Fraction), uint64(len(t.Values)))
	for _, member := range t.Values {
		dst = varbin.AppendBytes(dst, member)
	}
	return varbin.AppendFlags(dst, t.LengthInBytes, t.Merged, t.Textual, t.HoursMayOverflow, t.VariableScale, t.Unsigned, t.Nullable,
		t.Zerofill, t.Float32, t.ASCII, t.Boolean, t.WholeSeconds)
}

// ReadMessage reads a type, which keeps no reference to the message.
func (t *Type) ReadMessage(r *varbin.Reader) {
	r.Text(&t.Name)
	t.Column, t.Length, t.Decimals, t.Digits = disk.Type(r.Uint()), uint32(r.Uint()), uint8(r.Uint()), uint8(r.Uint())
	t.Collation, t.Coercibility, t.class, t.Values = uint16(r.Uint()), Coercibility(r.Uint()), uint8(r.Uint()), nil
	t.Fraction = uint8(r.Uint())
	for range r.Count() {
		t.Values = append(t.Values, bytes.Clone(r.Bytes()))
	}
	r.Flags(&t.LengthInBytes, &t.Merged, &t.Textual, &t.HoursMayOverflow, &t.VariableScale, &t.Unsigned, &t.Nullable,
		&t.Zerofill, &t.Float32, &t.ASCII, &t.Boolean, &t.WholeSeconds)
}
