package strings

import (
	"slices"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A field is an integer of up to 64 bits at any bit offset in a string.
type field struct {
	signed bool
	bits   uint // 1 to 64, or 1 to 63 if unsigned
	at     int64
}

// overflow selects how a value that does not fit is handled.
type overflow uint8

const (
	overflowWrap overflow = iota
	overflowSaturate
	overflowFail
)

type fieldChange uint8

const (
	fieldGet fieldChange = iota
	fieldSet
	fieldIncrease
)

// A fieldStep is one operation of a BITFIELD request.
type fieldStep struct {
	field
	change   fieldChange
	value    int64
	overflow overflow
}

const errFieldType = "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."

// parseField parses a type and an offset. It returns false after writing an error.
func parseField(c *command.Call, kind, at []byte) (f field, ok bool) {
	if len(kind) > 1 && (kind[0] == 'i' || kind[0] == 'u') {
		n, numeric := resp.ParseInt(resp.CText(kind[1:]))
		f.signed = kind[0] == 'i'
		ok = numeric && n >= 1 && (n <= 63 || f.signed && n == 64)
		f.bits = uint(n)
	}
	if !ok {
		c.Error(errFieldType)
		return f, false
	}
	scale := int64(1)
	if len(at) > 0 && at[0] == '#' {
		scale, at = int64(f.bits), at[1:]
	}
	n, ok := resp.ParseInt(at)
	if !ok || n < 0 || n >= maxString*8 || n*scale>>3 >= stringLimit(c) {
		c.Error(errBitOffset)
		return f, false
	}
	f.at = n * scale
	return f, true
}

func bitfield(c *command.Call)         { runFields(c, false) }
func bitfieldReadOnly(c *command.Call) { runFields(c, true) }

// stackSteps is the number of steps that need no allocation.
const stackSteps = 8

func runFields(c *command.Call, readOnly bool) {
	steps, ok := parseFields(c, readOnly, make([]fieldStep, 0, stackSteps))
	if !ok {
		return
	}
	key := c.Args[1]
	v, _, err := c.Space.String(key)
	if err != nil {
		c.Fail(err)
		return
	}
	edited := window{v, copyParts(c, v, steps, make([]object.Patch, 0, stackSteps))}
	mark, changed := c.Mark(), edited.end() > v.Len()
	c.Array(len(steps))
	for i := range steps {
		changed = steps[i].run(c, &edited) || changed
	}
	if !changed {
		return
	}
	if _, err := c.Space.PatchString(key, edited.parts); err != nil {
		c.Buf = c.Buf[:mark]
		c.Fail(err)
		return
	}
	c.Notify(command.ClassString, "setbit", key)
}

// fieldBytesMax is the number of bytes that a field can touch.
const fieldBytesMax = 9

// copyParts copies the bytes that the steps may change. The parts are sorted and do not overlap. Fields can be far apart,
// as in a Bloom filter, so the bytes between them are left out.
func copyParts(c *command.Call, v object.String, steps []fieldStep, parts []object.Patch) []object.Patch {
	room := c.Scratch(len(steps) * fieldBytesMax)
	for i := range steps {
		if s := &steps[i]; s.change != fieldGet {
			parts = append(parts, object.Patch{Offset: int(s.at >> 3), Bytes: room[:(int(s.at&7)+int(s.bits)+7)>>3]})
		}
	}
	slices.SortFunc(parts, func(a, b object.Patch) int { return a.Offset - b.Offset })
	merged := parts[:0]
	for i := 0; i < len(parts); {
		first, end := parts[i].Offset, parts[i].Offset
		for ; i < len(parts) && parts[i].Offset <= end; i++ {
			end = max(end, parts[i].Offset+len(parts[i].Bytes))
		}
		b := room[:end-first]
		clear(b[copy(b, v.Range(first, min(end, v.Len()))):])
		merged, room = append(merged, object.Patch{Offset: first, Bytes: b}), room[len(b):]
	}
	return merged
}

// A window is a string with copies of the parts that are being changed.
type window struct {
	stored object.String
	parts  []object.Patch
}

// end returns the offset that follows the last part, or 0.
func (w *window) end() int {
	if len(w.parts) == 0 {
		return 0
	}
	last := w.parts[len(w.parts)-1]
	return last.Offset + len(last.Bytes)
}

// from returns the copied bytes from an offset to the end of their part, or nil if the offset is in no part.
func (w *window) from(offset int) []byte {
	i, _ := slices.BinarySearchFunc(w.parts, offset, func(p object.Patch, offset int) int { return p.Offset + len(p.Bytes) - 1 - offset })
	if i == len(w.parts) || offset < w.parts[i].Offset {
		return nil
	}
	return w.parts[i].Bytes[offset-w.parts[i].Offset:]
}

// byteAt returns a byte of the changed string. Beyond its end there are zeros.
func (w *window) byteAt(i int) byte {
	if b := w.from(i); b != nil {
		return b[0]
	}
	if i < w.stored.Len() {
		return w.stored.Piece(i)[0]
	}
	return 0
}

// parseFields parses a request's operations. It returns false after writing an error.
func parseFields(c *command.Call, readOnly bool, steps []fieldStep) (_ []fieldStep, ok bool) {
	behavior := overflowWrap
	for i := 2; i < len(c.Args); {
		left, s := len(c.Args)-i-1, fieldStep{overflow: behavior}
		switch {
		case c.Is(i, "get") && left >= 2:
		case c.Is(i, "set") && left >= 3:
			s.change = fieldSet
		case c.Is(i, "incrby") && left >= 3:
			s.change = fieldIncrease
		case c.Is(i, "overflow") && left >= 1:
			switch {
			case c.Is(i+1, "wrap"):
				behavior = overflowWrap
			case c.Is(i+1, "sat"):
				behavior = overflowSaturate
			case c.Is(i+1, "fail"):
				behavior = overflowFail
			default:
				c.Error("ERR Invalid OVERFLOW type specified")
				return nil, false
			}
			i += 2
			continue
		default:
			c.Syntax()
			return nil, false
		}
		if s.field, ok = parseField(c, c.Args[i+1], c.Args[i+2]); !ok {
			return nil, false
		}
		i += 3
		if s.change != fieldGet {
			if readOnly {
				c.Error("ERR BITFIELD_RO only supports the GET subcommand")
				return nil, false
			}
			if s.value, ok = c.IntArg(i); !ok {
				return nil, false
			}
			i++
		}
		steps = append(steps, s)
	}
	return steps, true
}

// run executes one step and writes its reply. It reports whether the string has changed.
func (s *fieldStep) run(c *command.Call, b *window) bool {
	old := s.read(b)
	if s.change == fieldGet {
		c.Int(old)
		return false
	}
	var value int64
	var fits bool
	if s.change == fieldIncrease {
		value, fits = s.add(old, s.value)
	} else {
		value, fits = s.add(0, s.value)
		if !s.signed && s.value < 0 { // interpreted as a large unsigned number
			value, fits = s.limit(uint64(s.value))
		}
	}
	if !fits && s.overflow == overflowFail {
		c.Null()
		return false
	}
	s.write(b, value)
	if s.change == fieldSet {
		c.Int(old)
	} else {
		c.Int(value)
	}
	return value != old
}

// read returns the field's value.
func (f *field) read(b *window) int64 {
	v := uint64(0)
	for at, end := f.at, f.at+int64(f.bits); at < end; {
		n := min(8-at&7, end-at)
		v = v<<n | uint64(b.byteAt(int(at>>3))<<(at&7)>>(8-n))
		at += n
	}
	return f.extend(v)
}

// extend converts the field's bits to an integer, with sign extension if the field is signed.
func (f *field) extend(v uint64) int64 {
	if f.signed {
		return int64(v<<(64-f.bits)) >> (64 - f.bits)
	}
	return int64(v << (64 - f.bits) >> (64 - f.bits))
}

func (f *field) write(w *window, v int64) {
	b := w.from(int(f.at >> 3))
	for i := range int64(f.bits) {
		at := f.at&7 + i
		mask := byte(0x80) >> (at & 7)
		if uint64(v)>>(int64(f.bits)-1-i)&1 != 0 {
			b[at>>3] |= mask
		} else {
			b[at>>3] &^= mask
		}
	}
}

// The method `add` computes `a + n` under the step's overflow mode. The result `fits` is false if the sum is out of the
// field's range.
func (s *fieldStep) add(a, n int64) (sum int64, fits bool) {
	if !s.signed {
		if n < 0 && uint64(-n) > uint64(a) {
			if s.overflow == overflowSaturate {
				return 0, false
			}
			return s.extend(uint64(a + n)), false
		}
		return s.limit(uint64(a) + uint64(n))
	}
	high := int64(1)<<(s.bits-1) - 1
	low := -high - 1
	switch {
	case n > 0 && a > high-n || a > high:
		sum = high
	case n < 0 && a < low-n || a < low:
		sum = low
	default:
		return a + n, true
	}
	if s.overflow == overflowSaturate {
		return sum, false
	}
	return s.extend(uint64(a) + uint64(n)), false
}

// limit brings an unsigned number into the field's range.
func (s *fieldStep) limit(v uint64) (int64, bool) {
	high := uint64(1)<<s.bits - 1
	if v <= high {
		return int64(v), true
	}
	if s.overflow == overflowSaturate {
		return int64(high), false
	}
	return s.extend(v), false
}
