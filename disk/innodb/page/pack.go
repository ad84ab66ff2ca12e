package page

import (
	"bytes"
	"cmp"
	"compress/flate"
	"encoding/binary"
	"hash/adler32"
	"slices"
)

// A Packer compresses index pages into the layout that zip.go describes, with all records in the stream and an empty
// modification log.
type Packer struct {
	flate  *flate.Writer
	out    bytes.Buffer
	in     []byte // the uncompressed stream
	walker Unpacker
	tail   []byte // the bytes that are stored uncompressed, ordered from the end of the page backwards
}

// zipSpare is the zero that ends the modification log, and one more byte that MySQL requires to be unused.
const zipSpare = 2

// NeedsRebuild reports whether a page contains freed space. Pack does not support such pages.
func NeedsRebuild(p []byte) bool {
	return u16(p, garbageOffset) > 0 || u16(p, freeOffset) > 0 || u16(p, heapOffset)&^compactBit != u16(p, recordsOffset)+2
}

// SameRecords reports whether two images of an index page differ at most in their headers. The same is then true of
// their compressed forms.
func SameRecords(a, b []byte) bool {
	return TypeOf(a) == TypeIndex && IndexID(a) == IndexID(b) && Level(a) == Level(b) && bytes.Equal(a[slotsOffset:lastInsertOffset], b[slotsOffset:lastInsertOffset]) &&
		bytes.Equal(a[indexData:Size-TrailerSize], b[indexData:Size-TrailerSize])
}

// CopyIndexHeader gives a packed page the header of an uncompressed one.
func CopyIndexHeader(z, p []byte) { copy(z, p[:indexData]) }

// Pack compresses the COMPACT index page p into z, and returns the number of bytes needed. If that exceeds len(z), the
// contents of z are undefined. l has the fields of the page's records, except for a child pointer. trx is the position
// of DB_TRX_ID among them, or 0.
func (k *Packer) Pack(z, p []byte, l *Layout, trx int) (need int, err error) {
	u := &k.walker
	u.p, u.node, u.places = p, Level(p) > 0, u.places[:0]
	k.in, k.tail = appendZipFields(k.in[:0], l, trx, u.node), k.tail[:0]
	fields := len(k.in)
	if !u.parseFields(k.in) {
		return 0, ErrTooManyFields
	}
	directory, err := k.listRecords(p)
	if err != nil {
		return 0, err
	}
	if !k.gather(p) {
		return 0, ErrRecord
	}
	stream := k.deflate(fields)
	if need = indexData + len(stream) + zipSpare + len(k.tail) + len(directory); need > len(z) {
		return need, nil
	}
	clear(z)
	CopyIndexHeader(z, p)
	copy(z[indexData:], stream)
	copy(z[len(z)-len(directory):], directory)
	slices.Reverse(k.tail)
	copy(z[len(z)-len(directory)-len(k.tail):], k.tail)
	return need, nil
}

// appendZipFields describes the fields as parseFields expects them. Adjacent fixed-length fields that cannot be NULL count as
// one, except that DB_TRX_ID begins a new one.
func appendZipFields(dst []byte, l *Layout, trx int, node bool) []byte {
	const wide, fixedMax = 126, 768
	count, run, last := 0, 0, 0
	put := func(v int, long bool) {
		if count++; long {
			dst = append(dst, 0x80|byte(v>>8))
		}
		dst = append(dst, byte(v))
	}
	for i, f := range l.Fields {
		joins := f.Fixed > 0 && !f.Nullable
		if run > 0 && (!joins || i == trx || run+f.Fixed > fixedMax) {
			put(run<<1|1, run<<1|1 >= wide)
			run = 0
		}
		if i == trx {
			last = count
		}
		switch {
		case joins:
			run += f.Fixed
		case f.Fixed > 0:
			put(f.Fixed<<1, f.Fixed<<1 >= wide)
		default:
			put(pick(f.Wide, wide, 0)|pick(f.Nullable, 0, 1), false)
		}
	}
	if run > 0 {
		put(run<<1|1, run<<1|1 >= wide)
	}
	if node {
		last = l.Nulls
	}
	put(last, last >= 0x80)
	return dst
}

// listRecords returns the dense directory, and lists the records in k.walker, in heap order.
func (k *Packer) listRecords(p []byte) (directory []byte, err error) {
	u, count := &k.walker, u16(p, recordsOffset)
	directory = make([]byte, 2*count)
	origin, ok, err := First(p)
	for ; ok && len(u.places) < count; origin, ok, err = NextRecord(p, origin, true) {
		u.places = append(u.places, zipPlace{origin: origin})
		entry := origin | pick(compactFormat.owned(p, origin) > 0, zipOwned, 0) | pick(Deleted(p, origin, true), zipDeleted, 0)
		put16(directory, len(directory)-2*len(u.places), entry)
	}
	if err == nil && (ok || len(u.places) < count) {
		err = ErrList
	}
	slices.SortFunc(u.places, func(a, b zipPlace) int { return cmp.Compare(a.origin, b.origin) })
	return directory, err
}

// gather divides the heap between the stream and the tail.
func (k *Packer) gather(p []byte) bool {
	u, at := &k.walker, heapCompact
	var references []byte
	for _, place := range u.places {
		if place.origin-extraSize < at || !u.measurePlaced(place.origin) {
			return false
		}
		k.in = append(k.in, p[at:place.origin-extraSize]...)
		if !u.gaps(place.origin, func(from, to int) bool {
			k.in = append(k.in, p[from:max(from, to)]...)
			return from <= to
		}) {
			return false
		}
		if at = u.dataEnd; u.node {
			k.tail = appendReversed(k.tail, p[at-childBytes:at])
		} else if u.trx >= 0 {
			k.tail = appendReversed(k.tail, p[u.trxAt:u.trxAt+trxBytes])
		}
		for _, end := range u.extern {
			references = appendReversed(references, p[end-ReferenceLen:end])
		}
	}
	k.tail = append(k.tail, references...)
	return at == u16(p, heapTopOffset)
}

func appendReversed(dst, b []byte) []byte {
	dst = append(dst, b...)
	slices.Reverse(dst[len(dst)-len(b):])
	return dst
}

// deflate returns the zlib stream. MySQL accepts only a window of 16 KiB. It also expects the first block to contain
// exactly the field descriptions, which are the first bytes of the input.
func (k *Packer) deflate(fields int) []byte {
	k.out.Reset()
	k.out.Write([]byte{0x68, 0x81, 0, byte(fields), byte(fields >> 8), ^byte(fields), ^byte(fields >> 8)}) // a stored block
	k.out.Write(k.in[:fields])
	k.out.WriteByte(0)
	k.out.Write(fullFlush)
	if k.flate == nil {
		k.flate, _ = flate.NewWriter(&k.out, flate.DefaultCompression) // the level is valid
	} else {
		k.flate.Reset(&k.out)
	}
	k.flate.Write(k.in[fields:]) // a bytes.Buffer has no errors
	k.flate.Close()
	return binary.BigEndian.AppendUint32(k.out.Bytes(), adler32.Checksum(k.in))
}

// PackedRecordMax returns the maximum size of a record with the given number of fields. A record of that size fits a
// compressed page even if its data is incompressible.
func PackedRecordMax(size, fields int) int {
	const streamOverhead = 32
	return size - indexData - streamOverhead - 2*(fields+1) - zipSpare
}

// StampCompressed sets the checksum of a page in its compressed size.
func StampCompressed(z []byte) { PutUint32(z[checksumOffset:], CompressedChecksum(z)) }
