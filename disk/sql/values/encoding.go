package values

import "encoding/binary"

// AppendHashKey appends an encoding of the value. Two values have the same encoding only if they are identical.
func (v *Value) AppendHashKey(dst []byte) []byte {
	dst = append(dst, byte(v.Kind))
	switch v.Kind {
	case Null:
		return dst
	case String:
		if v.isEnum {
			dst = binary.LittleEndian.AppendUint64(dst, v.bits)
		}
		dst = binary.AppendUvarint(dst, uint64(len(v.text)))
		return append(dst, v.text...)
	case DecimalKind:
		return append(v.Text(dst), 0)
	case DateTime:
		dst = append(dst, v.detail)
	}
	return binary.LittleEndian.AppendUint64(dst, v.bits)
}

// Flags in the first byte of an encoded value. That byte also holds the value's Kind.
const (
	encodedKindMask  = 0x0f
	encodedEnum      = 0x10
	encodedNoWarning = 0x20
	encodedString    = 0x40
	encodedDecimal   = 0x80
)

// Kinds that occur only in encoded values.
const (
	encodedJSON     = Time + 1 + iota // the text is followed by the document
	encodedFraction                   // a prefix: the digits and the value follow
	encodedDetail                     // a prefix: Value.detail and the value follow
)

// AppendEncoded appends a lossless encoding of the value, which Decode reads.
func (v *Value) AppendEncoded(dst []byte) []byte {
	if v.detail != 0 && (v.Kind != String || v.isJSON) {
		dst = append(dst, byte(encodedDetail), v.detail)
	}
	if v.fraction > 0 {
		dst = append(dst, byte(encodedFraction), v.fraction)
	}
	head := byte(v.Kind)
	if v.isJSON {
		head = byte(encodedJSON)
	}
	if v.isEnum {
		head |= encodedEnum
	}
	if v.noWarning {
		head |= encodedNoWarning
	}
	if v.text != nil {
		head |= encodedString
	}
	if v.decimal != nil {
		head |= encodedDecimal
	}
	dst = append(dst, head)
	dst = binary.AppendUvarint(dst, v.bits)
	if v.text != nil {
		dst = binary.AppendUvarint(dst, uint64(len(v.text)))
		dst = append(dst, v.ownedBytes()...)
	}
	if d := v.decimal; d != nil {
		dst = append(dst, byteOf(d.Negative), d.IntDigits, d.Scale)
		for _, w := range d.words {
			dst = binary.AppendUvarint(dst, uint64(w))
		}
	}
	return dst
}

func byteOf(b bool) byte {
	if b {
		return 1
	}
	return 0
}

// Decode reads a value written by AppendEncoded. A string points into src. Decode trusts its input, so bytes from
// another process must go through ReadMessage.
func Decode(src []byte) (v Value, rest []byte) {
	number := func() uint64 {
		n, size := binary.Uvarint(src)
		src = src[size:]
		return n
	}
	if Kind(src[0]) == encodedDetail {
		v.detail, src = src[1], src[2:]
	}
	if Kind(src[0]) == encodedFraction {
		v.fraction, src = src[1], src[2:]
	}
	head := src[0]
	src = src[1:]
	v.Kind, v.isEnum, v.noWarning = Kind(head&encodedKindMask), head&encodedEnum != 0, head&encodedNoWarning != 0
	v.bits = number()
	if head&encodedString != 0 {
		n := number()
		end := n
		if v.Kind == encodedJSON {
			v.Kind, v.isJSON, end = String, true, n+v.bits
		}
		v.text, src = src[:n:end], src[end:]
	}
	if head&encodedDecimal != 0 {
		v.decimal = &Decimal{Negative: src[0] != 0, IntDigits: src[1], Scale: src[2]}
		src = src[3:]
		for i := range v.decimal.words {
			v.decimal.words[i] = uint32(number())
		}
	}
	return v, src
}
