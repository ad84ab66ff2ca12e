package myisam

const (
	keyBlockUnit  = 1024 // the unit of page pointers (MI_MIN_KEY_BLOCK_LENGTH)
	keyLevelsMax  = 32
	keyBinaryPack = 32 // a key's flags
	keyVarLength  = 8
	keyNode       = 0x8000 // flag of a non-leaf page, in its first 2 bytes
	longLength    = 255    // two bytes follow with the length
)

// A keyEntry is one key of a page.
type keyEntry struct {
	start, end int   // range of its values in the page's text
	row        int64 // offset of its row in the data file
	child      int64 // the page with the following keys; 0: none
}

// A keyPage is a page of an index, with its keys unpacked.
type keyPage struct {
	first   int64 // the child page before the first key
	entries []keyEntry
	text    []byte
	at      int // the next key to be returned
	bytes   int // bytes in use
}

// A keyReader reads the pages of one index.
type keyReader struct {
	header *Header
	key    *Key
	window window
	cur    []byte // the key that was unpacked last
	next   []byte
}

func (r *keyReader) fail(offset int64) error { return &PlaceError{r.window.name, offset, ErrDamaged} }

// read reads a page into p, reusing p's memory.
func (r *keyReader) read(p *keyPage, offset int64) error {
	head, err := r.window.at(offset, 2)
	if err != nil {
		return err
	}
	length, node := int(head[0])<<8|int(head[1]), 0
	if length&keyNode != 0 {
		length, node = length&^keyNode, r.header.Base.KeyPointerBytes
	}
	if length < 2+node || length > r.key.BlockBytes {
		return r.fail(offset)
	}
	data, err := r.window.at(offset, length)
	if err != nil {
		return err
	}
	data = data[2:]
	p.entries, p.text, p.at, p.first, p.bytes = p.entries[:0], p.text[:0], 0, 0, length
	r.cur = r.cur[:0]
	if node > 0 {
		p.first, data = pagePointer(data[:node]), data[node:]
	}
	pointer := r.header.Base.PointerBytes
	for len(data) > 0 {
		rest, ok := r.unpackKey(data, pointer+node)
		if !ok {
			return r.fail(offset)
		}
		values := len(r.cur) - pointer - node
		e := keyEntry{start: len(p.text), row: r.rowPointer(r.cur[values : values+pointer])}
		p.text = append(p.text, r.cur[:values+pointer]...)
		e.end = len(p.text) - pointer
		if node > 0 {
			e.child = pagePointer(r.cur[values+pointer:])
		}
		p.entries = append(p.entries, e)
		data = rest
	}
	return nil
}

func pagePointer(b []byte) int64 {
	r := reader{data: b}
	return int64(r.u(len(b))) * keyBlockUnit
}

func (r *keyReader) rowPointer(b []byte) int64 {
	p := reader{data: b}
	n := int64(p.u(len(b)))
	if r.header.Options&(optionPacked|optionCompress) == 0 {
		n *= int64(r.header.Base.PackedBytes)
	}
	return n
}

// unpackKey unpacks the first key in `data` into cur, which holds the previous key. A key's values are followed by
// `tail` bytes: the row pointer and, in a non-leaf page, the child pointer.
func (r *keyReader) unpackKey(data []byte, tail int) (rest []byte, ok bool) {
	switch {
	case r.key.Flags&keyBinaryPack != 0:
		return r.unpackBinary(data, tail)
	case r.key.Flags&keyVarLength != 0:
		return r.unpackPrefixed(data, tail)
	}
	n := r.key.KeyBytes - r.header.Base.PointerBytes + tail
	if n < tail || len(data) < n {
		return nil, false
	}
	r.cur = append(r.cur[:0], data[:n]...)
	return data[n:], true
}

// unpackBinary unpacks a key with binary prefix compression. Such a key begins with the number of bytes, including
// pointers, that it shares with the previous key.
func (r *keyReader) unpackBinary(data []byte, tail int) (rest []byte, ok bool) {
	shared, data, ok := keyLength(data)
	if !ok || shared > len(r.cur) {
		return nil, false
	}
	r.next = append(append(r.next[:0], r.cur[:shared]...), data...)
	end, ok := r.walk(r.next)
	end += tail
	if !ok || end < shared || end > len(r.next) {
		return nil, false
	}
	r.cur, r.next = r.next[:end], r.cur
	return data[end-shared:], true
}

// walk finds the end of a key's values.
func (r *keyReader) walk(key []byte) (end int, ok bool) {
	rest := key
	for i := range r.key.Segments {
		s := &r.key.Segments[i]
		if _, rest, ok = s.take(rest); !ok {
			return 0, false
		}
	}
	return len(key) - len(rest), true
}

// take returns a segment's value, or nil for NULL, and the rest of the key.
func (s *Segment) take(key []byte) (value, rest []byte, ok bool) {
	if s.Flags&segmentNullable != 0 {
		if len(key) == 0 {
			return nil, nil, false
		}
		null := key[0] == 0
		if key = key[1:]; null {
			return nil, key, true
		}
	}
	n := s.Length
	if s.varies() {
		if n, key, ok = keyLength(key); !ok || n > s.Length {
			return nil, nil, false
		}
	}
	if n > len(key) {
		return nil, nil, false
	}
	return key[:n:n], key[n:], true
}

// keyLength reads a length of 1 or 3 bytes.
func keyLength(b []byte) (n int, rest []byte, ok bool) {
	switch {
	case len(b) >= 1 && b[0] != longLength:
		return int(b[0]), b[1:], true
	case len(b) >= 3:
		return int(b[1])<<8 | int(b[2]), b[3:], true
	}
	return 0, nil, false
}

func appendKeyLength(dst []byte, n int) []byte {
	if n < longLength {
		return append(dst, byte(n))
	}
	return append(dst, longLength, byte(n>>8), byte(n))
}

// unpackPrefixed unpacks a key whose first segment may share a prefix with the previous key.
func (r *keyReader) unpackPrefixed(data []byte, tail int) (rest []byte, ok bool) {
	key := r.next[:0]
	for i := range r.key.Segments {
		s := &r.key.Segments[i]
		if s.Flags&segmentPrefixed != 0 {
			if i > 0 { // MySQL never creates such keys
				return nil, false
			}
			if key, data, ok = r.unpackShared(s, r.cur, key, data); !ok {
				return nil, false
			}
			continue
		}
		_, after, ok := s.take(data)
		if !ok {
			return nil, false
		}
		key = append(key, data[:len(data)-len(after)]...)
		data = after
	}
	if len(data) < tail {
		return nil, false
	}
	r.cur, r.next = append(key, data[:tail]...), r.cur
	return data[tail:], true
}

// unpackShared reads a first segment, which is either a length and a value, or the length of the shared prefix and a
// suffix.
func (r *keyReader) unpackShared(s *Segment, before, key, data []byte) (_, rest []byte, ok bool) {
	if len(data) < 2 {
		return nil, nil, false
	}
	packed, n := data[0]&0x80 != 0, int(data[0]&0x7f)
	data = data[1:]
	if s.Length >= 127 {
		n, data = n<<8|int(data[0]), data[1:]
	}
	if !packed {
		if s.Flags&segmentNullable != 0 {
			if n == 0 {
				return append(key, 0), data, true
			}
			key, n = append(key, 1), n-1
		}
		if n > s.Length || n > len(data) {
			return nil, nil, false
		}
		return append(appendKeyLength(key, n), data[:n]...), data[n:], true
	}
	old, _, ok := s.take(before)
	if !ok || n > len(old) && n > 0 {
		return nil, nil, false
	}
	var more []byte
	if n == 0 { // the whole segment is shared
		n = len(old)
	} else {
		m := 0
		if m, data, ok = keyLength(data); !ok || m > len(data) || n+m > s.Length {
			return nil, nil, false
		}
		more, data = data[:m], data[m:]
	}
	if s.Flags&segmentNullable != 0 {
		key = append(key, 1)
	}
	key = append(appendKeyLength(key, n+len(more)), old[:n]...)
	return append(key, more...), data, true
}
