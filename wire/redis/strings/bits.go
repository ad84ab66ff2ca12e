package strings

import (
	"math/bits"

	"github.com/pandabeardb/panda/internal/simd"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

const errBitOffset = "ERR bit offset is not an integer or out of range"

// bitOffset parses a bit offset. It returns false after writing an error.
func bitOffset(c *command.Call, text []byte) (at int64, ok bool) {
	at, ok = resp.ParseInt(text)
	if !ok || at < 0 || at>>3 >= stringLimit(c) {
		c.Error(errBitOffset)
		return 0, false
	}
	return at, true
}

// maxString is the longest string that the store holds.
const maxString = 512 << 20

// stringLimit returns the length to which a command may grow a string: proto-max-bulk-len.
func stringLimit(c *command.Call) int64 {
	if s, ok := c.Session.(interface{ MaxString() int64 }); ok {
		return min(s.MaxString(), maxString)
	}
	return maxString
}

func getBit(c *command.Call) {
	at, ok := bitOffset(c, c.Args[2])
	if !ok {
		return
	}
	v, _, err := c.Space.String(c.Args[1])
	if err != nil {
		c.Fail(err)
		return
	}
	bit := int64(0)
	if i := int(at >> 3); i < v.Len() {
		bit = int64(v.Range(i, i+1)[0] >> (7 - at&7) & 1)
	}
	c.Int(bit)
}

func setBit(c *command.Call) {
	at, ok := bitOffset(c, c.Args[2])
	if !ok {
		return
	}
	bit, ok := resp.ParseInt(c.Args[3])
	if !ok || bit != 0 && bit != 1 {
		c.Error("ERR bit is not an integer or out of range")
		return
	}
	key, i, mask := c.Args[1], int(at>>3), byte(0x80)>>(at&7)
	v, _, err := c.Space.String(key)
	if err != nil {
		c.Fail(err)
		return
	}
	old := byte(0)
	if i < v.Len() {
		old = v.Range(i, i+1)[0]
	}
	b := c.Scratch(1)
	b[0] = old &^ mask
	if bit == 1 {
		b[0] |= mask
	}
	if i >= v.Len() || b[0] != old {
		if _, err = c.Space.SetRange(key, i, b); err != nil {
			c.Fail(err)
			return
		}
		c.Notify(command.ClassString, "setbit", key)
	}
	if old&mask != 0 {
		c.Int(1)
	} else {
		c.Int(0)
	}
}

// A bitRange is the range argument of BITCOUNT or BITPOS.
type bitRange struct {
	first, last int64 // as given
	byBit       bool
	ended       bool // last was given
}

// parseBitRange parses [first [last [BYTE|BIT]]], starting at the given argument index. It returns false after writing
// an error.
func parseBitRange(c *command.Call, from int) (r bitRange, ok bool) {
	r.last = -1
	if len(c.Args) > from {
		if r.first, ok = c.IntArg(from); !ok {
			return r, false
		}
	}
	if len(c.Args) > from+2 {
		r.byBit = c.Is(from+2, "bit")
		if len(c.Args) > from+3 || !r.byBit && !c.Is(from+2, "byte") {
			c.Syntax()
			return r, false
		}
	}
	if len(c.Args) > from+1 {
		r.ended = true
		if r.last, ok = c.IntArg(from + 1); !ok {
			return r, false
		}
	}
	return r, true
}

// bits returns the range in bits, for a string of n bytes.
func (r *bitRange) bits(n int) (from, end int) {
	if r.byBit {
		return between(r.first, r.last, n*8)
	}
	from, end = between(r.first, r.last, n)
	return from * 8, end * 8
}

// If a position lies before the string, `clamp` moves it to the string's start, even if the range is reversed. This
// applies to BITPOS but not to BITCOUNT.
func (r *bitRange) clamp(n int) {
	if r.byBit {
		n *= 8
	}
	for _, at := range []*int64{&r.first, &r.last} {
		if *at < 0 {
			*at = max(0, *at+int64(n))
		}
	}
}

func countBits(c *command.Call) {
	v, ok, err := c.Space.String(c.Args[1])
	switch {
	case err != nil:
		c.Fail(err)
		return
	case !ok:
		c.Int(0)
		return
	case len(c.Args) == 3 || len(c.Args) > 5:
		c.Syntax()
		return
	}
	if len(c.Args) == 5 { // unlike BITPOS, BITCOUNT checks the range before the unit
		first, ok := c.IntArg(2)
		if !ok {
			return
		}
		last, ok := c.IntArg(3)
		if !ok {
			return
		}
		if first < 0 && last < first { // even if the unit is invalid
			c.Int(0)
			return
		}
	}
	r, ok := parseBitRange(c, 2)
	if !ok {
		return
	}
	from, end := r.bits(v.Len())
	if from == end {
		c.Int(0)
		return
	}
	first, last, n := from>>3, (end-1)>>3, 0
	for at := first; at <= last; {
		b := v.Piece(at)
		b = b[:min(len(b), last+1-at)]
		n += simd.OnesCount(b)
		at += len(b)
	}
	n -= bits.OnesCount8(v.Piece(first)[0] &^ (0xFF >> (from & 7)))
	if end&7 != 0 {
		n -= bits.OnesCount8(v.Piece(last)[0] & (0xFF >> (end & 7)))
	}
	c.Int(int64(n))
}

func findBit(c *command.Call) {
	bit, ok := c.IntArg(2)
	if !ok {
		return
	}
	if bit != 0 && bit != 1 {
		c.Error("ERR The bit argument must be 1 or 0.")
		return
	}
	v, ok, err := c.Space.String(c.Args[1])
	switch {
	case err != nil:
		c.Fail(err)
		return
	case !ok:
		c.Int(-bit)
		return
	}
	r, ok := parseBitRange(c, 3)
	if !ok {
		return
	}
	r.clamp(v.Len())
	from, end := r.bits(v.Len())
	if from == end {
		c.Int(-1)
		return
	}
	at := firstBit(v, from, end, byte(bit))
	switch {
	case at >= 0:
		c.Int(int64(at))
	case bit == 0 && !r.ended: // the bits after the string count as zeros
		c.Int(int64(v.Len() * 8))
	default:
		c.Int(-1)
	}
}

// firstBit returns the position of the first matching bit in [from, end), or -1.
func firstBit(v object.String, from, end int, bit byte) int {
	other := bit - 1 // a byte that contains no matching bit
	i, last := from>>3, (end-1)>>3
	x := (v.Piece(i)[0] ^ other) & (0xFF >> (from & 7))
	for x == 0 && i < last {
		b := v.Piece(i + 1)
		b = b[:min(len(b), last-i)]
		n := min(simd.Span(b, other), len(b)-1)
		i, x = i+1+n, b[n]^other
	}
	if at := i*8 + bits.LeadingZeros8(x); x != 0 && at < end {
		return at
	}
	return -1
}
