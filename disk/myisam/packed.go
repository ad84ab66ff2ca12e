package myisam

import "encoding/binary"

// A table compressed by myisampack is read-only. Its .MYD file begins with a 32-byte header, the packing of each
// column, and Huffman trees, which columns may share. Each row then has its length, the length of its BLOB values if
// the table has such columns, and a bit stream.
const (
	packedHead    = 32
	packedPointer = 27       // offset of the size of row pointers in keys
	packedMagic   = 0xfefe08 // followed by a version byte
	packedHeadMax = 64 << 20 // limit for the trees and the columns' distinct values; myisampack writes less

	packedSelected = 1 // a bit says whether spaces were removed
	packedBlanks   = 2 // a bit says whether the value is all spaces
	packedZeros    = 4 // the last bytes are always zero
)

// A packing describes the encoding of a compressed table's rows.
type packing struct {
	version byte
	first   int64 // offset of the first row
	columns []packedColumn
}

type packedColumn struct {
	kind   ColumnType
	flags  uint64
	bits   uint // the width of a length field in bits, or the number of bytes that are always zero
	length int  // in the server's row
	codes  *codes
}

// codes is a Huffman tree. Each bit selects one of two adjacent nodes. A node holds a byte value or the distance to the
// next pair. `quick` is a lookup table with the length and byte of each code of up to 8 bits.
type codes struct {
	nodes  []uint16
	quick  [256]uint16
	values []byte // all values of a column that has few distinct ones
}

const codeLeaf = 0x8000

// A bitReader reads bits, the most significant first.
type bitReader struct {
	rest   []byte
	cached uint64 // its lowest `count` bits are read next
	count  uint
	beyond uint // cached bits that are past the end of the data
}

func (r *bitReader) fill() {
	for r.count <= 56 {
		r.cached <<= 8
		r.count += 8
		if len(r.rest) > 0 {
			r.cached |= uint64(r.rest[0])
			r.rest = r.rest[1:]
		} else {
			r.beyond += 8
		}
	}
}

// take returns up to 32 bits.
func (r *bitReader) take(n uint) uint64 {
	if r.count < n {
		r.fill()
	}
	r.count -= n
	return r.cached >> r.count & (1<<n - 1)
}

func (r *bitReader) bit() bool { return r.take(1) != 0 }

// failed reports whether the reader has read past the end.
func (r *bitReader) failed() bool { return r.beyond > r.count }

// align skips the rest of the current byte, and returns the following bytes.
func (r *bitReader) align() []byte {
	r.count &^= 7
	return r.rest
}

// left returns the number of unread bits.
func (r *bitReader) left() int { return 8*len(r.rest) + int(r.count) - int(r.beyond) }

// bytes reads n whole bytes. The reader must be aligned.
func (r *bitReader) bytes(n int) []byte {
	if r.failed() || n > r.left()/8 {
		r.beyond, r.count = r.count+1, 0
		return nil
	}
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(r.take(8))
	}
	return b
}

// parsePacking parses the header of a compressed .MYD file. `columns` lists the columns from the .MYI file.
func parsePacking(data []byte, columns []Column) (p *packing, ok bool) {
	if len(data) < packedHead {
		return nil, false
	}
	p = &packing{version: data[3], first: int64(binary.LittleEndian.Uint32(data[4:]))}
	count := int(binary.LittleEndian.Uint16(data[24:]))
	if p.first > int64(len(data)) || p.first < packedHead {
		return nil, false
	}
	r := &bitReader{rest: data[packedHead:p.first]}
	trees := make([]codes, count)
	treeBits := uint(1)
	for n := max(count-1, 0) >> 1; n > 0; n >>= 1 {
		treeBits++
	}
	for _, c := range columns {
		column := packedColumn{kind: ColumnType(r.take(5)), flags: r.take(6), bits: uint(r.take(5)), length: c.Length}
		tree := int(r.take(treeBits))
		if tree >= count && (column.kind != ColumnZeros && column.kind != ColumnCheck) {
			return nil, false
		}
		if tree < count {
			column.codes = &trees[tree]
		}
		p.columns = append(p.columns, column)
	}
	r.align()
	for i := range trees {
		if !trees[i].parse(r) {
			return nil, false
		}
	}
	for i := range p.columns {
		if !p.columns[i].check() {
			return nil, false
		}
	}
	return p, !r.failed()
}

// check reports whether a column has the data that its packing needs.
func (c *packedColumn) check() bool {
	switch c.kind {
	case ColumnZeros, ColumnCheck:
		return true
	case ColumnConstant:
		return len(c.codes.values) >= c.length
	case ColumnInterval:
		return len(c.codes.values) > 0 && len(c.codes.nodes) > 0
	case ColumnBlob:
		return c.length > pointerBytes && len(c.codes.nodes) > 0
	case ColumnZero, ColumnNormal:
		if c.flags&packedZeros != 0 && int(c.bits) > c.length {
			return false
		}
	case ColumnEndBlanks, ColumnFirstBlanks, ColumnVarchar:
	default:
		return false
	}
	return len(c.codes.values) == 0 && len(c.codes.nodes) > 0
}

func (t *codes) parse(r *bitReader) bool {
	var least, elements, values uint64
	if r.bit() {
		elements, values = r.take(15), r.take(16)
	} else {
		least, elements = r.take(8), r.take(9)
	}
	valueBits, stepBits := uint(r.take(5)), uint(r.take(5))
	if r.failed() || stepBits > 15 {
		return false
	}
	t.nodes = make([]uint16, max(2*int(elements)-2, 0))
	for i := range t.nodes {
		if r.bit() {
			step := int(r.take(stepBits))
			if step == 0 || i+step+1 >= len(t.nodes) { // steps lead only forward, so there are no cycles
				return false
			}
			t.nodes[i] = uint16(step)
		} else {
			t.nodes[i] = codeLeaf | uint16(r.take(valueBits)+least)
		}
		if r.failed() {
			return false
		}
	}
	r.align()
	if t.values = nil; values > 0 {
		t.values = r.bytes(int(values))
		return t.values != nil
	}
	t.makeQuick()
	return true
}

func (t *codes) makeQuick() {
	if len(t.nodes) == 0 {
		return
	}
	for code := range t.quick {
		at := 0
		for length := 1; length <= 8; length++ {
			at += code >> (8 - length) & 1
			if node := t.nodes[at]; node&codeLeaf != 0 {
				t.quick[code] = uint16(length)<<8 | node&0xff
				break
			}
			at += int(t.nodes[at])
		}
	}
}

// value decodes the next value with the tree.
func (t *codes) value(r *bitReader) int {
	at := 0
	for {
		if r.bit() {
			at++
		}
		if node := t.nodes[at]; node&codeLeaf != 0 {
			return int(node &^ codeLeaf)
		}
		at += int(t.nodes[at])
	}
}

// decode fills `to` with decoded bytes.
func (t *codes) decode(r *bitReader, to []byte) {
	for i := range to {
		if r.count < 8 {
			r.fill()
		}
		if q := t.quick[r.cached>>(r.count-8)&0xff]; q != 0 {
			r.count -= uint(q >> 8)
			to[i] = byte(q)
		} else {
			to[i] = byte(t.value(r))
		}
	}
}

// unpack expands a compressed row into the server's row format. BLOB values are allocated from the buffer `long`. It
// returns false if the row is malformed.
func (p *packing) unpack(row, packed []byte, blobs [][]byte, long *[]byte) bool {
	r := &bitReader{rest: packed}
	memory := (*long)[:0]
	for i := range p.columns {
		c := &p.columns[i]
		if c.length > len(row) {
			return false
		}
		to := row[:c.length]
		row = row[c.length:]
		ok := true
		if c.kind == ColumnBlob {
			blobs[i] = nil
			clear(to)
			if !r.bit() {
				n := int(r.take(c.bits))
				if n > r.left() { // each byte takes at least one bit
					return false
				}
				start := len(memory)
				memory = append(memory, make([]byte, n)...)
				blobs[i] = memory[start : start+n : start+n]
				c.codes.decode(r, blobs[i])
			}
		} else {
			ok = c.unpack(r, to)
		}
		if !ok || r.failed() {
			return false
		}
	}
	*long = memory
	return r.left() < 8
}

func (c *packedColumn) unpack(r *bitReader, to []byte) bool {
	switch c.kind {
	case ColumnZeros, ColumnCheck:
		clear(to)
	case ColumnConstant:
		copy(to, c.codes.values)
	case ColumnInterval:
		at := c.codes.value(r) * len(to)
		if at+len(to) > len(c.codes.values) {
			return false
		}
		copy(to, c.codes.values[at:])
	case ColumnVarchar:
		return c.unpackVarchar(r, to)
	case ColumnEndBlanks, ColumnFirstBlanks:
		return c.unpackBlanks(r, to)
	case ColumnZero, ColumnNormal:
		switch {
		case c.kind == ColumnZero && r.bit():
			clear(to)
		case c.kind == ColumnNormal && c.flags&packedBlanks != 0 && r.bit():
			blank(to)
		default:
			if c.flags&packedZeros != 0 && (c.kind == ColumnZero || c.flags&packedBlanks == 0) {
				zeros := to[len(to)-int(c.bits):]
				clear(zeros)
				to = to[:len(to)-len(zeros)]
			}
			c.codes.decode(r, to)
		}
	}
	return true
}

func (c *packedColumn) unpackVarchar(r *bitReader, to []byte) bool {
	n, head := 0, 1
	if len(to) > 256 {
		head = 2
	}
	if !r.bit() {
		n = int(r.take(c.bits))
	}
	if head+n > len(to) {
		return false
	}
	to[0] = byte(n)
	if head == 2 {
		to[1] = byte(n >> 8)
	}
	c.codes.decode(r, to[head:head+n])
	return true
}

func (c *packedColumn) unpackBlanks(r *bitReader, to []byte) bool {
	if c.flags&packedBlanks != 0 && r.bit() {
		blank(to)
		return true
	}
	n := 0
	if c.flags&packedSelected == 0 || r.bit() {
		n = int(r.take(c.bits))
	}
	if n > len(to) {
		return false
	}
	if c.kind == ColumnFirstBlanks {
		blank(to[:n])
		c.codes.decode(r, to[n:])
	} else {
		blank(to[len(to)-n:])
		c.codes.decode(r, to[:len(to)-n])
	}
	return true
}

// packedRow returns the bits of the row at an offset, and the offset of the next row.
func (p *packing) packedRow(w *window, offset int64, long bool) (packed []byte, next int64, err error) {
	head, err := w.upTo(offset, 10)
	if err != nil {
		return nil, 0, err
	}
	n, at := p.length(head, 0)
	if long {
		_, at = p.length(head, at)
	}
	if at < 0 {
		return nil, 0, &PlaceError{w.name, offset, ErrDamaged}
	}
	start := offset + int64(at)
	packed, err = w.at(start, n)
	return packed, start + int64(n), err
}

// length reads a length of 1 to 5 bytes at an offset. `next` is the offset after the length, or -1 if b is too short.
func (p *packing) length(b []byte, at int) (n, next int) {
	if at < 0 || at >= len(b) {
		return 0, -1
	}
	width := 0
	switch {
	case b[at] < 254:
		return int(b[at]), at + 1
	case b[at] == 254:
		width = 2
	case p.version == 1:
		width = 3
	default:
		width = 4
	}
	if at+1+width > len(b) {
		return 0, -1
	}
	for i := range width {
		n |= int(b[at+1+i]) << (8 * i)
	}
	return n, at + 1 + width
}
