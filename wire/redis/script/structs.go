package script

import (
	"bytes"
	"math"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// structExports is the library struct (http://www.inf.puc-rio.br/~roberto/struct/).
var structExports = []lua.Export{{Name: "pack", Function: packStruct}, {Name: "unpack", Function: unpackStruct}, {Name: "size", Function: sizeOfStruct}}

// layout iterates over a format string of the library struct. The sizes of its letters are those of 64-bit C.
type layout struct {
	s      *lua.State
	format []byte
	at     int
	big    bool // big-endian
	align  int
	offset int

	letter byte
	size   int
}

const structIntegerMax = 32 // the largest size of an integer, in bytes

func newLayout(s *lua.State) layout {
	return layout{s: s, format: s.CheckBytes(1), align: 1}
}

// number parses the optional number after a letter. If there is none, it returns the given default.
func (f *layout) number(without int) int {
	if f.at == len(f.format) || f.format[f.at]-'0' > 9 {
		return without
	}
	n := 0
	for ; f.at < len(f.format) && f.format[f.at]-'0' <= 9; f.at++ {
		if n = 10*n + int(f.format[f.at]-'0'); n > math.MaxInt32 {
			f.s.Errorf("integral size overflow")
		}
	}
	return n
}

// next advances to the next value. It returns false at the end of the format.
func (f *layout) next() bool {
	for f.at < len(f.format) {
		f.letter = f.format[f.at]
		f.at++
		f.size = 1
		switch f.letter {
		case ' ':
			continue
		case '>':
			f.big = true
			continue
		case '<', '=':
			f.big = false
			continue
		case '!':
			if f.align = f.number(8); f.align <= 0 || f.align&(f.align-1) != 0 {
				f.s.Errorf("alignment %d is not a power of 2", f.align)
			}
			continue
		case 'b', 'B', 'x':
		case 'h', 'H':
			f.size = 2
		case 'f':
			f.size = 4
		case 'l', 'L', 'T', 'd', 'n':
			f.size = 8
		case 'i', 'I':
			if f.size = f.number(4); f.size > structIntegerMax {
				f.s.Errorf("integral size %d is larger than limit of %d", f.size, structIntegerMax)
			}
		case 'c':
			f.size = f.number(1)
		case 's':
			f.size = 0
		default:
			f.s.ArgError(1, "invalid format option '"+string(f.letter)+"'")
		}
		return true
	}
	return false
}

// padding returns the number of alignment bytes before the next value.
func (f *layout) padding() int {
	align := min(f.size, f.align)
	if f.letter == 'c' || align <= 1 || align&(align-1) != 0 {
		return 0
	}
	return -f.offset & (align - 1)
}

func packStruct(s *lua.State) int {
	f, b, arg := newLayout(s), s.Buffer(), 2
	for f.next() {
		f.offset = len(b)
		b = append(b, make([]byte, f.padding())...)
		if f.letter == 'x' {
			b = append(b, 0)
			continue
		}
		b = f.append(b, arg)
		s.CheckLength(len(b))
		arg++
	}
	return s.Return(s.Finish(b))
}

func (f *layout) append(b []byte, arg int) []byte {
	switch f.letter {
	case 's':
		return append(append(b, f.s.CheckBytes(arg)...), 0)
	case 'c':
		text := f.s.CheckBytes(arg)
		if f.size == 0 {
			f.size = len(text)
		}
		if len(text) < f.size {
			f.s.ArgError(arg, "string too short")
		}
		return append(b, text[:f.size]...)
	case 'f':
		return f.appendBits(b, uint64(math.Float32bits(float32(f.s.CheckNumber(arg)))), false)
	case 'd', 'n':
		return f.appendBits(b, math.Float64bits(f.s.CheckNumber(arg)), false)
	}
	v := f.s.CheckNumber(arg)
	n := uint64(lua.Truncate(v))
	if v >= math.MaxInt64 {
		n = uint64(lua.Truncate(v-(1<<63))) ^ 1<<63
	}
	return f.appendBits(b, n, v < 0)
}

// appendBits appends n in the current size and byte order. Beyond 8 bytes it extends the sign.
func (f *layout) appendBits(b []byte, n uint64, negative bool) []byte {
	for i := range f.size {
		shift := 8 * i
		if f.big {
			shift = 8 * (f.size - 1 - i)
		}
		c := byte(0)
		if shift < 64 {
			c = byte(n >> shift)
		} else if negative {
			c = 0xff
		}
		b = append(b, c)
	}
	return b
}

func unpackStruct(s *lua.State) int {
	f, data := newLayout(s), s.CheckBytes(2)
	if f.offset = s.OptInt(3, 1); f.offset < 1 {
		s.ArgError(3, "offset must be 1 or greater")
	}
	f.offset--
	s.SetArgCount(2)
	for f.next() {
		if f.offset > len(data) || f.padding()+f.size > len(data)-f.offset {
			s.ArgError(2, "data string too short")
		}
		f.offset += f.padding()
		if f.letter == 'c' && f.size == 0 {
			f.size = popSize(s, len(data)-f.offset)
		}
		if !s.HasRoom(2) {
			s.Errorf("stack overflow (too many results)")
		}
		if f.letter != 'x' {
			s.Push(f.read(data[f.offset:]))
		}
		f.offset += f.size
	}
	s.Push(lua.Int(f.offset + 1))
	return s.ArgCount() - 2
}

// popSize removes the last result, which is the size of a "c0".
func popSize(s *lua.State, available int) int {
	size, ok := s.ToNumber(s.Arg(s.ArgCount()))
	if s.ArgCount() == 2 || !ok {
		s.Errorf("format 'c0' needs a previous size")
	}
	if !(size >= 0 && size <= float64(available)) { // it may be a NaN
		s.ArgError(2, "data string too short")
	}
	s.Pop()
	return int(size)
}

func (f *layout) read(b []byte) lua.Value {
	switch f.letter {
	case 'c':
		return f.s.NewBytes(b[:f.size])
	case 's':
		end := bytes.IndexByte(b, 0)
		if end < 0 {
			f.s.Errorf("unfinished string in data")
		}
		f.size = end + 1
		return f.s.NewBytes(b[:end])
	}
	n := uint64(0)
	for i := range min(f.size, 8) {
		if f.big {
			n = n<<8 | uint64(b[max(0, f.size-8)+i])
		} else {
			n |= uint64(b[i]) << (8 * i)
		}
	}
	switch f.letter {
	case 'f':
		return lua.Number(float64(math.Float32frombits(uint32(n))))
	case 'd', 'n':
		return lua.Number(math.Float64frombits(n))
	case 'b', 'h', 'l', 'i':
		unused := 64 - 8*min(f.size, 8)
		return lua.Int(int(n<<unused) >> unused)
	}
	return lua.Number(float64(n))
}

func sizeOfStruct(s *lua.State) int {
	f := newLayout(s)
	for f.next() {
		if f.letter == 's' {
			s.ArgError(1, "option 's' has no fixed size")
		} else if f.letter == 'c' && f.size == 0 {
			s.ArgError(1, "option 'c0' has no fixed size")
		}
		f.offset += f.padding() + f.size
	}
	return s.Return(lua.Int(f.offset))
}
