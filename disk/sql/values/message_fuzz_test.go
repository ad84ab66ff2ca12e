package values

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/internal/varbin"
)

// FuzzMessage reads a value and a type, as another node or the binary log supplies them. What is accepted must read
// back, and the value must be printable and convertible.
func FuzzMessage(f *testing.F) {
	decimal, _, _ := ParseDecimal([]byte("-12345678901.25"))
	moment := Temporal{Year: 2026, Month: 2, Day: 3, Hour: 4, Micros: 500000}
	typ := Type{Name: "e", Values: [][]byte{[]byte("a"), {}}, Nullable: true}
	for _, v := range []Value{
		{}, OfInt(-1), OfDouble(0.5), OfDecimal(&decimal), OfString([]byte("12x")).WithIgnoredSuffix(1), OfEnum([]byte("a"), 1),
		OfDateTime(&moment).WithFraction(3), OfJSON(nil, jsondoc.Trusted([]byte("\x0c\x02ab"))),
	} {
		message := v.AppendMessage(nil)
		in := varbin.NewReader(message)
		if new(Value).ReadMessage(&in); in.Err() != nil {
			f.Fatalf("%+v is refused", v)
		}
		f.Add(typ.AppendMessage(bytes.Clone(message)))
		f.Add(message[:len(message)/2])
	}
	f.Add([]byte("\x04\x00\x00\x00"))                                                 // a DECIMAL without digits
	f.Add([]byte("\x84\x00\x00\xff\x00\x01\x01\x01\x01\x01\x01\x01\x01\x01\x00\x00")) // a DECIMAL with 255 digits
	f.Add([]byte("\x0a\x09\x07\x01\x00\x00"))                                         // 9 fractional digits
	f.Add([]byte("\x49\x00\x01x\x00\x00"))                                            // JSON without a document
	f.Add([]byte("\x0f\x00\x00\x00"))                                                 // an unknown kind
	f.Add([]byte("\x45\x80\x80\x80\x01\x01x\x00\x00"))                                // a CHAR of 2 MB
	f.Add((&Type{Length: 1 << 17, Zerofill: true}).AppendMessage(new(OfInt(1)).AppendMessage(nil)))
	f.Fuzz(func(t *testing.T, message []byte) {
		var v, sameValue Value
		var typ, sameType Type
		in := varbin.NewReader(message)
		if v.ReadMessage(&in); in.Err() != nil {
			return
		}
		if v.Kind > Time {
			t.Fatalf("the kind %d is accepted", v.Kind)
		}
		if padding := len(v.Padded()) - len(v.Text(nil)); padding > 1<<16 {
			t.Fatalf("%d bytes of padding are accepted", padding)
		}
		v.ToDouble()
		v.RoundToSeconds()
		if v.IsJSON() {
			v.JSON().AppendStyled(nil, jsondoc.Style{})
		}
		if typ.ReadMessage(&in); in.Err() != nil {
			typ = Type{}
		}
		if v.Kind == Int && len(AppendText(nil, &v, &typ)) > 1<<16 {
			t.Fatalf("%+v is padded to its type's length, %d", v, typ.Length)
		}
		clone := v.Clone()
		encoded := typ.AppendMessage(clone.AppendMessage(nil))
		in = varbin.NewReader(encoded)
		sameValue.ReadMessage(&in)
		if sameType.ReadMessage(&in); in.Err() != nil || !bytes.Equal(sameType.AppendMessage(sameValue.AppendMessage(nil)), encoded) {
			t.Fatalf("%+v of %+v reads back as %+v of %+v, %v", v, typ, sameValue, sameType, in.Err())
		}
	})
}
