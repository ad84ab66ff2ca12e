package script

import (
	"encoding/binary"
	"math"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// newPackLibrary returns the library cmsgpack (https://github.com/msgpack/msgpack/blob/master/spec.md).
func newPackLibrary(s *lua.State) *lua.Table {
	t := s.NewLibrary([]lua.Export{
		{Name: "pack", Function: packValues},
		{Name: "unpack", Function: func(s *lua.State) int { return unpackValues(s, math.MaxInt, 0) }},
		{Name: "unpack_one", Function: func(s *lua.State) int { return unpackSome(s, 1, s.OptInt(2, 0)) }},
		{Name: "unpack_limit", Function: func(s *lua.State) int { return unpackSome(s, s.CheckInt(2), s.OptInt(3, 0)) }},
	})
	s.SetField(t, "_NAME", s.NewString("cmsgpack"))
	s.SetField(t, "_VERSION", s.NewString("lua-cmsgpack 0.4.0"))
	return t
}

const (
	maxPackDepth   = 16 // deeper tables are packed as nil
	maxUnpackDepth = 1000
)

func packValues(s *lua.State) int {
	if s.ArgCount() == 0 {
		s.ArgError(0, "MessagePack pack needs input.")
	}
	b := s.Buffer()
	for _, v := range s.Args() {
		b = appendPacked(s, b, v, 0)
	}
	return s.Return(s.Finish(b))
}

func appendPacked(s *lua.State, b []byte, v lua.Value, depth int) []byte {
	s.Spend(1)
	switch {
	case v.IsString():
		return s.AppendText(appendHead(b, len(s.Bytes(v)), 0xa0, 32, 0xd9, 0xda, 0xdb), v)
	case v.IsNumber():
		return appendPackedNumber(b, v.Float())
	case v == lua.True:
		return append(b, 0xc3)
	case v == lua.False:
		return append(b, 0xc2)
	case v.IsTable() && depth < maxPackDepth:
		s.CheckLength(len(b))
		return appendPackedTable(s, b, s.Table(v), depth+1)
	}
	return append(b, 0xc0)
}

// appendHead appends the header of a value of length n. If n is below `most`, the header is the single byte `few | n`.
// Otherwise it uses the format for 8, 16 or 32 bits; in8 is 0 if there is no 8-bit format.
func appendHead(b []byte, n int, few byte, most int, in8, in16, in32 byte) []byte {
	switch {
	case n < most:
		return append(b, few|byte(n))
	case n <= math.MaxUint8 && in8 != 0:
		return append(b, in8, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, in16), uint16(n))
	}
	return binary.BigEndian.AppendUint32(append(b, in32), uint32(n))
}

func appendPackedNumber(b []byte, v float64) []byte {
	be := binary.BigEndian
	if v != math.Trunc(v) || v < math.MinInt64 || v >= math.MaxInt64 {
		if f := float32(v); float64(f) == v {
			return be.AppendUint32(append(b, 0xca), math.Float32bits(f))
		}
		return be.AppendUint64(append(b, 0xcb), math.Float64bits(v))
	}
	n := int64(v)
	switch {
	case n >= 0 && n <= 127, n < 0 && n >= -32:
		return append(b, byte(n))
	case n > 0 && n <= math.MaxUint8:
		return append(b, 0xcc, byte(n))
	case n > 0 && n <= math.MaxUint16:
		return be.AppendUint16(append(b, 0xcd), uint16(n))
	case n > 0 && n <= math.MaxUint32:
		return be.AppendUint32(append(b, 0xce), uint32(n))
	case n > 0:
		return be.AppendUint64(append(b, 0xcf), uint64(n))
	case n >= math.MinInt8:
		return append(b, 0xd0, byte(n))
	case n >= math.MinInt16:
		return be.AppendUint16(append(b, 0xd1), uint16(n))
	case n >= math.MinInt32:
		return be.AppendUint32(append(b, 0xd2), uint32(n))
	}
	return be.AppendUint64(append(b, 0xd3), uint64(n))
}

func appendPackedTable(s *lua.State, b []byte, t *lua.Table, depth int) []byte {
	if highest, count := arrayShape(t); highest == count {
		b = appendHead(b, count, 0x90, 16, 0, 0xdc, 0xdd)
		for i := 1; i <= count; i++ {
			b = appendPacked(s, b, t.GetInt(i), depth)
		}
		return b
	}
	b = appendHead(b, countEntries(s, t), 0x80, 16, 0, 0xde, 0xdf)
	for key, v, next := t.Next(0); key != lua.Nil; key, v, next = t.Next(next) {
		b = appendPacked(s, appendPacked(s, b, key, depth), v, depth)
	}
	return b
}

// unpackSome returns the offset of the next value, or -1 at the end, and then up to `limit` values.
func unpackSome(s *lua.State, limit, offset int) int {
	size := len(s.CheckBytes(1))
	switch {
	case offset < 0 || limit < 0:
		s.Errorf("Invalid request to unpack with offset of %d and limit of %d.", offset, size)
	case offset > size:
		s.Errorf("Start offset %d greater than input length %d.", offset, size)
	case offset == 0 && limit == 0: // as in Redis, this is cmsgpack.unpack
		return unpackValues(s, math.MaxInt, 0)
	}
	return 1 + unpackValues(s, limit, offset)
}

// unpackValues pushes the next offset and then up to `limit` values. It returns the number of values.
func unpackValues(s *lua.State, limit, offset int) (n int) {
	text := s.CheckBytes(1)
	r := unpacker{s, text[offset:]}
	s.SetArgCount(1)
	s.Push(lua.Int(-1))
	for ; len(r.rest) > 0 && n < limit; n++ {
		if !s.HasRoom(1) {
			s.Errorf("too many return values at once; use unpack_one or unpack_limit instead.")
		}
		s.Push(r.value(0))
	}
	if len(r.rest) > 0 {
		s.Args()[1] = lua.Int(len(text) - len(r.rest))
	}
	return n
}

// unpacker decodes MessagePack.
type unpacker struct {
	s    *lua.State
	rest []byte
}

func (r *unpacker) take(n int) []byte {
	if n > len(r.rest) {
		r.s.Errorf("Missing bytes in input.")
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

// The method `unsigned` reads a big-endian number of `size` bytes.
func (r *unpacker) unsigned(size int) (n uint64) {
	for _, c := range r.take(size) {
		n = n<<8 | uint64(c)
	}
	return n
}

func (r *unpacker) value(depth int) lua.Value {
	switch c := r.take(1)[0]; {
	case depth > maxUnpackDepth:
	case c <= 0x7f || c >= 0xe0:
		return lua.Int(int(int8(c)))
	case c <= 0x9f:
		return r.table(int(c&15), c <= 0x8f, depth)
	case c <= 0xbf:
		return r.s.NewBytes(r.take(int(c & 31)))
	case c == 0xc0:
		return lua.Nil
	case c == 0xc2 || c == 0xc3:
		return lua.Bool(c == 0xc3)
	case c >= 0xc4 && c <= 0xc6:
		return r.s.NewBytes(r.take(int(r.unsigned(1 << (c - 0xc4)))))
	case c == 0xca:
		return lua.Number(float64(math.Float32frombits(uint32(r.unsigned(4)))))
	case c == 0xcb:
		return lua.Number(math.Float64frombits(r.unsigned(8)))
	case c >= 0xcc && c <= 0xcf:
		return lua.Number(float64(r.unsigned(1 << (c - 0xcc))))
	case c >= 0xd0 && c <= 0xd3:
		size := 1 << (c - 0xd0)
		unused := 64 - 8*size
		return lua.Int(int(r.unsigned(size)<<unused) >> unused)
	case c >= 0xd9 && c <= 0xdb:
		return r.s.NewBytes(r.take(int(r.unsigned(1 << (c - 0xd9)))))
	case c >= 0xdc:
		return r.table(int(r.unsigned(2<<(c&1))), c >= 0xde, depth)
	}
	r.s.Errorf("Bad data format in input.")
	return lua.Nil
}

// table reads an array or a map. The table grows entry by entry as in Redis, because that determines the result of the
// length operator for an array with nils.
func (r *unpacker) table(n int, keyed bool, depth int) lua.Value {
	t := r.s.NewTable(0, 0)
	for i := 1; i <= n; i++ {
		key := lua.Int(i)
		if keyed {
			key = r.value(depth + 1)
		}
		r.s.Set(t, key, r.value(depth+1))
	}
	return t.Value()
}
