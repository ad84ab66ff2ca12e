package frm

import "encoding/binary"

// A reader consumes a byte slice. Reading past the end marks the reader as failed and returns zeros.
type reader struct {
	data   []byte
	failed bool
}

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(r.data) {
		r.failed = true
		r.data = nil
		return make([]byte, min(max(n, 0), takeMax))
	}
	b := r.data[:n:n]
	r.data = r.data[n:]
	return b
}

// takeMax limits how many zeros are returned in place of missing bytes. All fixed-size fields are smaller.
const takeMax = 1 << 16

func (r *reader) u8() int  { return int(r.take(1)[0]) }
func (r *reader) u16() int { return int(binary.LittleEndian.Uint16(r.take(2))) }
func (r *reader) u24() int { b := r.take(3); return int(b[0]) | int(b[1])<<8 | int(b[2])<<16 }
func (r *reader) u32() int { return int(binary.LittleEndian.Uint32(r.take(4))) }

// until returns the bytes before the next occurrence of the byte `end`, and consumes that byte too.
func (r *reader) until(end byte) []byte {
	for i, b := range r.data {
		if b == end {
			text := r.data[:i:i]
			r.data = r.data[i+1:]
			return text
		}
	}
	r.failed, r.data = true, nil
	return nil
}

// at returns a reader that starts at an offset of data.
func at(data []byte, offset int) *reader {
	if offset < 0 || offset > len(data) {
		return &reader{failed: true}
	}
	return &reader{data: data[offset:]}
}
