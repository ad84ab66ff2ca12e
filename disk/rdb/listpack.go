package rdb

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab/object"
)

// listpack builds a Redis listpack.
type listpack struct {
	b []byte
	n int // number of elements
}

func (p *listpack) begin() { p.b, p.n = append(p.b[:0], make([]byte, listpackHead)...), 0 }

// integer appends an integer, in the fewest bytes.
func (p *listpack) integer(v int64) {
	at, le := len(p.b), binary.LittleEndian
	switch {
	case v >= 0 && v < 1<<7:
		p.b = append(p.b, byte(v))
	case v >= -1<<12 && v < 1<<12:
		p.b = append(p.b, 0xc0|byte(v>>8)&0x1f, byte(v))
	case v == int64(int16(v)):
		p.b = le.AppendUint16(append(p.b, 0xf1), uint16(v))
	case v >= -1<<23 && v < 1<<23:
		p.b = append(p.b, 0xf2, byte(v), byte(v>>8), byte(v>>16))
	case v == int64(int32(v)):
		p.b = le.AppendUint32(append(p.b, 0xf3), uint32(v))
	default:
		p.b = le.AppendUint64(append(p.b, 0xf4), uint64(v))
	}
	p.close(at)
}

// text appends a string. It uses an integer encoding if the string is a canonical integer.
func (p *listpack) text(b []byte) {
	if v, ok := object.ParseInt(b); ok {
		p.integer(v)
		return
	}
	at, n := len(p.b), len(b)
	switch {
	case n < 1<<6:
		p.b = append(p.b, 0x80|byte(n))
	case n < 1<<12:
		p.b = append(p.b, 0xe0|byte(n>>8), byte(n))
	default:
		p.b = binary.LittleEndian.AppendUint32(append(p.b, 0xf0), uint32(n))
	}
	p.b = append(p.b, b...)
	p.close(at)
}

// close appends the back length of the element that starts at the offset `at`. The length has 7 bits per byte, most
// significant first, and every byte but the first has its top bit set.
func (p *listpack) close(at int) {
	n := len(p.b) - at
	for i := backLength(n) - 1; i >= 0; i-- {
		b := byte(n>>(7*i)) & 0x7f
		if i != backLength(n)-1 {
			b |= 0x80
		}
		p.b = append(p.b, b)
	}
	p.n++
}

// finish completes a stream's listpack, whose first element is its number of entries.
func (p *listpack) finish(entries int) {
	p.b[listpackHead] = byte(entries) // a value below 128 is encoded as a single byte
	p.b = append(p.b, packedEnd)
	binary.LittleEndian.PutUint32(p.b, uint32(len(p.b)))
	binary.LittleEndian.PutUint16(p.b[4:], uint16(min(p.n, 1<<16-1)))
}
