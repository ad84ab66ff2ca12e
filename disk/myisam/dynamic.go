package myisam

// A block is a part of a dynamic row, or free space.
type block struct {
	deleted     bool
	first, last bool
	rowBytes    int   // length of the whole row; set only in its first block
	dataAt      int64 // offset of the block's data
	dataBytes   int
	next        int64 // the row's next block
	end         int64 // offset of the following block in the file
}

const (
	blockHeadMax = 20 // size of the longest header, which is that of a free block
	blockUnit    = 4  // alignment of block offsets and lengths
)

// headBytesOf holds the header size of each kind of block; 0 marks an invalid kind.
var headBytesOf = [14]int{20, 3, 4, 4, 5, 13, 15, 3, 4, 4, 5, 11, 12, 16}

// readBlock reads the header of the block at an offset (_mi_get_block_info).
func readBlock(w *window, offset int64) (b block, err error) {
	head, err := w.upTo(offset, blockHeadMax)
	if err != nil {
		return b, err
	}
	if len(head) == 0 || int(head[0]) >= len(headBytesOf) || len(head) < headBytesOf[head[0]] {
		return b, &PlaceError{w.name, offset, ErrDamaged}
	}
	kind := head[0]
	r := &reader{data: head, at: 1}
	unused := 0
	switch kind {
	case 0:
		n := int64(r.u(3))
		if n < blockHeadMax {
			return b, &PlaceError{w.name, offset, ErrDamaged}
		}
		return block{deleted: true, end: offset + n}, nil
	case 1, 2, 3, 4, 7, 8, 9, 10:
		b.last, b.first = true, kind < 7
		b.dataBytes = int(r.u(2 + int(kind+1)%2))
		if kind == 3 || kind == 4 || kind >= 9 {
			unused = int(r.u(1))
		}
		b.rowBytes = b.dataBytes
	case 5, 6:
		b.first = true
		b.rowBytes, b.dataBytes, b.next = int(r.u(int(kind)-3)), int(r.u(int(kind)-3)), int64(r.u(8))
	case 11, 12:
		b.dataBytes, b.next = int(r.u(int(kind)-9)), int64(r.u(8))
	case 13:
		b.first = true
		b.rowBytes, b.dataBytes, b.next = int(r.u(4)), int(r.u(3)), int64(r.u(8))
	}
	b.dataAt = offset + int64(headBytesOf[kind])
	b.end = b.dataAt + int64(b.dataBytes+unused)
	if b.end > w.size || b.first && b.rowBytes < b.dataBytes {
		return b, &PlaceError{w.name, offset, ErrDamaged}
	}
	return b, nil
}

// gather returns the packed row that begins with block b. If the row has only one block, the result points into the
// window; a row that spans several blocks is assembled in a scratch buffer.
func gather(w *window, b block, scratch *[]byte) ([]byte, error) {
	if b.last {
		return w.at(b.dataAt, b.dataBytes)
	}
	if int64(b.rowBytes) > w.size {
		return nil, &PlaceError{w.name, b.dataAt, ErrDamaged}
	}
	row := (*scratch)[:0]
	wanted := b.rowBytes
	for {
		part, err := w.at(b.dataAt, b.dataBytes)
		if err != nil {
			return nil, err
		}
		row = append(row, part...)
		*scratch = row
		if b.last || len(row) >= wanted {
			break
		}
		at := b.next
		w = w.aside()
		if b, err = readBlock(w, at); err != nil {
			return nil, err
		}
		if b.deleted || b.first || b.dataBytes == 0 {
			return nil, &PlaceError{w.name, at, ErrDamaged}
		}
	}
	if len(row) != wanted {
		return nil, &PlaceError{w.name, b.dataAt, ErrDamaged}
	}
	return row, nil
}

// unpack expands a packed row into the server's row format. BLOB values are not copied: `blobs` receives a slice of
// `packed` for each such column. It returns false if the row is malformed.
func (h *Header) unpack(row, packed []byte, blobs [][]byte) bool {
	if len(packed) < h.Base.PackBytes {
		return false
	}
	r := packer{from: packed[h.Base.PackBytes:]}
	bit := 0
	for i := range h.Columns {
		c := &h.Columns[i]
		if c.Length > len(row) {
			return false
		}
		to := row[:c.Length]
		row = row[c.Length:]
		switch c.Type {
		case ColumnNormal, ColumnCheck:
			copy(to, r.take(c.Length))
			continue
		case ColumnVarchar:
			r.varchar(to)
			continue
		}
		if bit/8 >= h.Base.PackBytes {
			return false
		}
		left := packed[bit/8]>>(bit%8)&1 != 0
		bit++
		switch {
		case c.Type == ColumnBlob:
			blobs[i] = nil
			clear(to)
			if !left {
				blobs[i] = r.blob(c.Length - pointerBytes)
			}
		case !left:
			copy(to, r.take(c.Length))
		case c.Type == ColumnZero:
			clear(to)
		case c.Type == ColumnEndBlanks:
			text := r.text(c.Length)
			blank(to[copy(to, text):])
		case c.Type == ColumnFirstBlanks:
			text := r.text(c.Length)
			if len(text) > len(to) {
				return false
			}
			blank(to[:len(to)-len(text)])
			copy(to[len(to)-len(text):], text)
		default:
			return false
		}
	}
	return !r.failed
}

const pointerBytes = 8 // size of a BLOB pointer in the server's row

func blank(b []byte) {
	for i := range b {
		b[i] = ' '
	}
}

// A packer reads the values of a packed row in order.
type packer struct {
	from   []byte
	failed bool
}

func (r *packer) take(n int) []byte {
	if n < 0 || n > len(r.from) {
		r.failed = true
		return nil
	}
	b := r.from[:n:n]
	r.from = r.from[n:]
	return b
}

func (r *packer) byte() int {
	if b := r.take(1); b != nil {
		return int(b[0])
	}
	return 0
}

// text reads a value that is stored without its padding spaces.
func (r *packer) text(room int) []byte {
	n := r.byte()
	if room > 255 && n&128 != 0 {
		n = n&127 | r.byte()<<7
	}
	return r.take(n)
}

func (r *packer) varchar(to []byte) {
	n, head := r.byte(), 1
	if len(to)-1 > 255 {
		head = 2
		if n == 255 {
			n = r.byte()<<8 | r.byte()
		}
	}
	text := r.take(n)
	if head+len(text) > len(to) {
		r.failed = true
		return
	}
	to[0] = byte(n)
	if head == 2 {
		to[1] = byte(n >> 8)
	}
	copy(to[head:], text)
}

func (r *packer) blob(lengthBytes int) []byte {
	n := 0
	for i, b := range r.take(lengthBytes) {
		n |= int(b) << (8 * i)
	}
	value := r.take(n)
	if value == nil {
		return []byte{}
	}
	return value
}
