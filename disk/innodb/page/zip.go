package page

import (
	"bytes"
	"cmp"
	"compress/flate"
	"errors"
	"io"
	"slices"
)

// Layout of a compressed index page, of 1 to 16 KiB:
//
//	0     94 bytes as in any index page
//	94    a zlib stream: the field descriptions, then the records in heap order, without
//	      their 5-byte headers, DB_TRX_ID, DB_ROLL_PTR, off-page references and child pointers
//	      the modification log, terminated by a zero
//	      …
//	      off-page references, growing downwards
//	      each record's DB_TRX_ID and DB_ROLL_PTR, or its child pointer, growing downwards
//	end   the dense directory, growing downwards: each record's offset and two flags in 2 bytes,
//	      in key order, followed by the offsets of the free records
const (
	zipOwned   = 0x4000 // the record owns a directory slot
	zipDeleted = 0x8000
	zipAddress = 0x3fff

	trxBytes   = 13
	childBytes = 4
	zipHeader  = 2 // size of the zlib header
	zipSum     = 4
)

// fullFlush is zlib's full flush marker, which separates the field descriptions from the records.
var fullFlush = []byte{0, 0, 0xff, 0xff}

// An Unpacker decompresses pages, one at a time.
type Unpacker struct {
	p, z    []byte
	in      bytes.Reader
	flate   io.ReadCloser
	stream  [Size]byte
	fields  []zipField
	nulls   int // size of the NULL bitmap
	trx     int // the field that begins with DB_TRX_ID; -1: none
	node    bool
	places  []zipPlace
	extra   [2 * (fieldsMax + 1)]byte
	extern  []int // end offsets of the off-page values in the record measured last
	trxAt   int
	dataEnd int
	extraN  int
}

const fieldsMax = 1023 + 64

type zipField struct {
	fixed    int
	wide     bool
	nullable bool
}

type zipPlace struct {
	origin int
	free   bool
}

// Unpack decompresses the page z into p, in MySQL's in-memory format.
func (u *Unpacker) Unpack(p, z []byte) error {
	clear(p)
	if TypeOf(z) != TypeIndex {
		copy(p, z)
		return nil
	}
	copy(p, z[:indexData])
	u.p, u.z, u.node = p, z, Level(z) > 0
	if !Compact(z) {
		return ErrCompressed
	}
	if err := u.directory(); err != nil {
		return err
	}
	records, log, err := u.inflate()
	if err != nil {
		return err
	}
	if !u.spread(records) || !u.applyLog(log) || !u.restore() {
		return ErrCompressed
	}
	return u.link()
}

func (u *Unpacker) entry(i int) int { return u16(u.z, len(u.z)-2*(i+1)) }

// directory reads the records' offsets and builds the page directory.
func (u *Unpacker) directory() error {
	count, live := u16(u.z, heapOffset)&^compactBit-2, u16(u.z, recordsOffset)
	if count < 0 || live > count || 2*count >= len(u.z)-indexData {
		return ErrCompressed
	}
	u.places = u.places[:0]
	slot := Size - TrailerSize - 2
	put := func(origin int) {
		u.p[slot], u.p[slot+1] = byte(origin>>8), byte(origin)
		slot -= 2
	}
	put(infimumCompact)
	for i := range count {
		e := u.entry(i)
		if e&zipAddress < heapCompact+extraSize || e&zipAddress > Size-TrailerSize {
			return ErrCompressed
		}
		if i < live && e&zipOwned != 0 {
			put(e & zipAddress)
		}
		u.places = append(u.places, zipPlace{e & zipAddress, i >= live})
	}
	put(supremumCompact)
	slices.SortFunc(u.places, func(a, b zipPlace) int { return cmp.Compare(a.origin, b.origin) })
	return nil
}

// inflate returns the records' bytes, and the modification log that follows the stream.
func (u *Unpacker) inflate() (records, log []byte, err error) {
	stream := u.z[indexData:]
	end := bytes.Index(stream, fullFlush)
	if end < 0 {
		return nil, nil, ErrCompressed
	}
	end += len(fullFlush)
	n, err := u.read(stream[zipHeader:end])
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) || !u.parseFields(u.stream[:n]) {
		return nil, nil, ErrCompressed
	}
	if n, err = u.read(stream[end:]); err != nil {
		return nil, nil, ErrCompressed
	}
	rest := u.in.Len() - zipSum
	if rest < 0 {
		return nil, nil, ErrCompressed
	}
	return u.stream[:n], stream[len(stream)-rest:], nil
}

func (u *Unpacker) read(from []byte) (n int, err error) {
	u.in.Reset(from)
	if u.flate == nil {
		u.flate = flate.NewReader(&u.in)
	} else if err = u.flate.(flate.Resetter).Reset(&u.in, nil); err != nil {
		return 0, err
	}
	n, err = io.ReadFull(u.flate, u.stream[:])
	if err == nil { // the records must be smaller than a page
		return n, ErrCompressed
	}
	if errors.Is(err, io.ErrUnexpectedEOF) { // either the stream is truncated or the buffer was not filled
		if _, err = u.flate.Read(u.stream[n:]); errors.Is(err, io.EOF) {
			err = nil
		}
	} else if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// parseFields parses the field lengths, of one or two bytes each. A final number gives the position of DB_TRX_ID or, in
// a non-leaf page, the count of nullable fields.
func (u *Unpacker) parseFields(info []byte) bool {
	u.fields, u.trx, u.nulls = u.fields[:0], -1, 0
	last := 0
	for len(info) > 0 {
		v, two := int(info[0]), info[0]&0x80 != 0
		info = info[1:]
		if two {
			if len(info) == 0 {
				return false
			}
			v, info = v&0x7f<<8|int(info[0]), info[1:]
		}
		last = v
		f := zipField{nullable: v&1 == 0, fixed: v >> 1}
		if !two && v >= 126 {
			f.fixed, f.wide = 0, true
		}
		u.fields = append(u.fields, f)
	}
	if len(u.fields) < 2 || len(u.fields) > fieldsMax {
		return false
	}
	u.fields = u.fields[:len(u.fields)-1]
	nulls := 0
	for _, f := range u.fields {
		if f.nullable {
			nulls++
		}
	}
	switch {
	case u.node:
		nulls = last
	case last >= len(u.fields):
		return false
	case last > 0:
		u.trx = last
	}
	u.nulls = (nulls + 7) / 8
	return u.nulls <= fieldsMax
}

// measure finds which parts of the record at `origin` are stored outside the stream. `extra` holds the bytes before
// its header, in reverse order.
func (u *Unpacker) measure(origin int, extra []byte) bool {
	u.extern, u.trxAt = u.extern[:0], 0
	at, bit, next := origin, 0, u.nulls
	for i, f := range u.fields {
		if i == u.trx {
			u.trxAt = at
		}
		if f.nullable {
			if bit/8 >= len(extra) {
				return false
			}
			null := extra[bit/8]>>(bit%8)&1 != 0
			bit++
			if null {
				continue
			}
		}
		n := f.fixed
		if n == 0 {
			if next+1 >= len(extra) {
				return false
			}
			n = int(extra[next])
			next++
			if f.wide && n&0x80 != 0 {
				n = n<<8 | int(extra[next])
				next++
				if n&externBit != 0 {
					u.extern = append(u.extern, at+n&lengthMask)
				}
				n &= lengthMask
			}
		}
		at += n
	}
	if u.node {
		at += childBytes
	}
	u.dataEnd, u.extraN = at, next
	return at <= Size-TrailerSize && (u.trx < 0 || u.trxAt+trxBytes <= at)
}

// measurePlaced is like `measure`, for a record that is already in the page.
func (u *Unpacker) measurePlaced(origin int) bool {
	n := min(len(u.extra), origin-extraSize-indexData)
	for i := range n {
		u.extra[i] = u.p[origin-extraSize-1-i]
	}
	return u.measure(origin, u.extra[:n])
}

// The method `gaps` calls the callback with those pieces of the measured record that are stored in the stream or the
// log.
func (u *Unpacker) gaps(origin int, part func(from, to int) bool) bool {
	at, trx := origin, u.trx >= 0
	for _, end := range u.extern {
		if trx && u.trxAt < end-ReferenceLen {
			if !part(at, u.trxAt) {
				return false
			}
			at, trx = u.trxAt+trxBytes, false
		}
		if end-ReferenceLen < at || !part(at, end-ReferenceLen) {
			return false
		}
		at = end
	}
	if trx {
		if !part(at, u.trxAt) {
			return false
		}
		at = u.trxAt + trxBytes
	}
	end := u.dataEnd
	if u.node {
		end -= childBytes
	}
	return at <= end && part(at, end)
}

// spread copies the stream's bytes to their places in the page. The stream may end before the last records, which
// are then in the modification log.
func (u *Unpacker) spread(stream []byte) bool {
	at := heapCompact
	fill := func(from, to int) bool {
		if to < from {
			return false
		}
		n := copy(u.p[from:to], stream)
		stream = stream[n:]
		return true
	}
	for _, place := range u.places {
		if len(stream) == 0 {
			return true
		}
		if !fill(at, place.origin-extraSize) {
			return false
		}
		if len(stream) == 0 && u.trx < 0 && !u.node {
			return true
		}
		at = place.origin
		if u.trx < 0 && !u.node {
			continue // a secondary index leaf: no fields are omitted
		}
		if !u.measurePlaced(place.origin) || !u.gaps(place.origin, fill) {
			return false
		}
		at = u.dataEnd
	}
	return fill(at, min(at+len(stream), Size-TrailerSize))
}

// applyLog applies the modification log to the records.
func (u *Unpacker) applyLog(log []byte) bool {
	for len(log) > 0 && log[0] != 0 {
		v := int(log[0])
		log = log[1:]
		if v&0x80 != 0 {
			if len(log) == 0 {
				return false
			}
			v, log = v&0x7f<<8|int(log[0]), log[1:]
		}
		if v>>1 < 1 || v>>1 > len(u.places) {
			return false
		}
		origin := u.places[v>>1-1].origin
		if v&1 != 0 { // the record was deleted
			if !u.measurePlaced(origin) {
				return false
			}
			clear(u.p[origin:u.dataEnd])
			continue
		}
		if !u.measure(origin, log) || origin-extraSize-u.extraN < indexData {
			return false
		}
		for i := range u.extraN {
			u.p[origin-extraSize-1-i] = log[i]
		}
		log = log[u.extraN:]
		if !u.gaps(origin, func(from, to int) bool {
			if to < from || to-from > len(log) {
				return false
			}
			copy(u.p[from:to], log)
			log = log[to-from:]
			return true
		}) {
			return false
		}
	}
	return len(log) > 0
}

// restore copies the uncompressed parts: child page numbers, or DB_TRX_ID, DB_ROLL_PTR and BLOB references.
func (u *Unpacker) restore() bool {
	if u.trx < 0 && !u.node {
		return true
	}
	at := len(u.z) - 2*len(u.places)
	extern := at - trxBytes*len(u.places)
	for _, place := range u.places {
		if !u.measurePlaced(place.origin) {
			return false
		}
		if u.node {
			if at -= childBytes; at < indexData {
				return false
			}
			copy(u.p[u.dataEnd-childBytes:u.dataEnd], u.z[at:])
			continue
		}
		if at -= trxBytes; at < indexData {
			return false
		}
		copy(u.p[u.trxAt:u.trxAt+trxBytes], u.z[at:])
		for _, end := range u.extern {
			if place.free || end-ReferenceLen < place.origin {
				continue
			}
			if extern -= ReferenceLen; extern < indexData {
				return false
			}
			copy(u.p[end-ReferenceLen:end], u.z[extern:])
		}
	}
	return true
}

// link writes the record headers: the list in key order, and the flags.
func (u *Unpacker) link() error {
	for i, place := range u.places {
		head := (i+2)<<3 | pick(u.node, 1, 0)
		u.p[place.origin-4], u.p[place.origin-3] = byte(head>>8), byte(head)
	}
	info, owned, last := 0, 1, infimumCompact
	if u.node && Prev(u.p) == None {
		info = infoMinimum
	}
	u.p[infimumCompact-extraSize], u.p[infimumCompact-3] = 1, 2
	point := func(to int) {
		u.p[last-2], u.p[last-1] = byte((to-last)>>8), byte(to-last)
	}
	for i := range u16(u.z, recordsOffset) {
		e := u.entry(i)
		origin := e & zipAddress
		if e&zipDeleted != 0 {
			info |= infoDeleted
		}
		if e&zipOwned != 0 {
			info |= owned
			owned = 0
		}
		owned++
		point(origin)
		u.p[origin-extraSize] = byte(info)
		last, info = origin, 0
	}
	point(supremumCompact)
	u.p[supremumCompact-extraSize], u.p[supremumCompact-3] = byte(owned), 11
	copy(u.p[infimumCompact:], "infimum\x00")
	copy(u.p[supremumCompact:], "supremum")
	return nil
}

func pick(first bool, a, b int) int {
	if first {
		return a
	}
	return b
}
