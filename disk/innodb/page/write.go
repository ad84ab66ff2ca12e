package page

import (
	"bytes"
	"encoding/binary"
)

// Logged lists the byte ranges of a page that the redo log covers. Checksums and LSNs are excluded: they are set
// when the page is written.
var Logged = [][2]int{{numberOffset, lsnOffset}, {typeOffset, flushLSNOffset}, {spaceOffset, Size - TrailerSize}}

// SetFlushLSN sets the LSN up to which the tablespace was flushed at shutdown. No checksum covers it.
func SetFlushLSN(p []byte, lsn uint64) { binary.BigEndian.PutUint64(p[flushLSNOffset:], lsn) }

const (
	lastInsertOffset = DataOffset + 10
	directionOffset  = DataOffset + 12
	noDirection      = 5
	ownedMax         = 8 // maximum records per directory slot
	slotSize         = 2
)

func put16(p []byte, at, n int) { binary.BigEndian.PutUint16(p[at:], uint16(n)) }

// A recordFormat holds the offsets in which COMPACT and REDUNDANT pages differ.
type recordFormat struct {
	head              int // header bytes before a record's origin, excluding the field lengths
	infimum, supremum int
	heap              int
	bounds            string // the infimum and supremum records: the bytes from indexData to heap
	relativeNext      bool   // next pointers are relative, not absolute
}

var (
	compactFormat = recordFormat{extraSize, infimumCompact, supremumCompact, heapCompact,
		"\x01\x00\x02\x00\x0dinfimum\x00\x01\x00\x0b\x00\x00supremum", true}
	redundantFormat = recordFormat{redundantExtra, infimumRedundant, supremumRedundant, heapRedundant,
		"\x08\x01\x00\x00\x03\x00\x74infimum\x00\x09\x01\x00\x08\x03\x00\x00supremum\x00", false}
)

func formatOf(p []byte) *recordFormat {
	if Compact(p) {
		return &compactFormat
	}
	return &redundantFormat
}

func (f *recordFormat) next(p []byte, origin int) int {
	next := u16(p, origin-2)
	if f.relativeNext {
		next = (next + origin) & 0xffff
	}
	return next
}

func (f *recordFormat) setNext(p []byte, origin, next int) {
	if f.relativeNext {
		next -= origin
	}
	put16(p, origin-2, next)
}

// setHeap sets a record's heap number.
func (f *recordFormat) setHeap(p []byte, origin, number int) {
	if f.relativeNext {
		put16(p, origin-4, number<<3|int(p[origin-3]&statusMask))
		return
	}
	put16(p, origin-5, number<<3|int(p[origin-4]&7)) // 13 bits; the number of fields follows
}

func (f *recordFormat) owned(p []byte, origin int) int { return int(p[origin-f.head] & 15) }
func (f *recordFormat) setOwned(p []byte, origin, owned int) {
	p[origin-f.head] = p[origin-f.head]&0xf0 | byte(owned)
}

// AppendCompact appends a COMPACT leaf record: a header of `extra` bytes, and then the values; nil is NULL. The slice
// `apart` marks the values that end in a Reference; the slice may be nil.
func (l *Layout) AppendCompact(dst []byte, values [][]byte, apart []bool) (_ []byte, extra int) {
	var few [8]byte // enough for most records
	var some [32]byte
	nulls, lengths := few[:min(l.NullBytes, len(few))], some[:0]
	if l.NullBytes > len(few) {
		nulls = make([]byte, l.NullBytes)
	}
	bit := 0
	for i, f := range l.Fields {
		if f.Nullable {
			if values[i] == nil {
				nulls[bit/8] |= 1 << (bit % 8)
			}
			bit++
		}
		if values[i] == nil || f.Fixed > 0 {
			continue
		}
		switch n := len(values[i]); {
		case apart != nil && apart[i]:
			lengths = append(lengths, byte(n>>8)|0xc0, byte(n))
		case f.Wide && n > 0x7f:
			lengths = append(lengths, byte(n>>8)|0x80, byte(n))
		default:
			lengths = append(lengths, byte(n))
		}
	}
	extra = len(lengths) + len(nulls) + extraSize
	for i := len(lengths) - 1; i >= 0; i-- { // the lengths and the NULL bitmap are stored backwards from the header
		dst = append(dst, lengths[i])
	}
	for i := len(nulls) - 1; i >= 0; i-- {
		dst = append(dst, nulls[i])
	}
	dst = append(dst, make([]byte, extraSize)...)
	for _, value := range values {
		dst = append(dst, value...)
	}
	return dst, extra
}

// RedundantFieldsMax is the maximum number of fields of a REDUNDANT record, whose header has 10 bits for it.
const RedundantFieldsMax = 1<<10 - 1

// AppendRedundant is AppendCompact for a REDUNDANT record.
func (l *Layout) AppendRedundant(dst []byte, values [][]byte, apart []bool) (_ []byte, extra int) {
	total := 0
	for i, value := range values {
		total += len(value)
		if value == nil {
			total += l.Fields[i].Null
		}
	}
	size, long := 1, total > 0x7f
	for _, b := range apart {
		long = long || b
	}
	if long {
		size = 2
	}
	extra = size*len(values) + redundantExtra
	start := len(dst)
	dst = append(dst, make([]byte, extra)...)
	origin := start + extra
	end := 0
	for i, value := range values {
		mark := 0
		if value == nil {
			mark, value = 0x80, make([]byte, l.Fields[i].Null)
		} else if apart != nil && apart[i] {
			mark = 0x40
		}
		dst = append(dst, value...)
		end += len(value)
		if long {
			put16(dst, origin-redundantExtra-2*(i+1), mark<<8|end)
		} else {
			dst[origin-redundantExtra-(i+1)] = byte(mark | end)
		}
	}
	fields := len(values) << 1
	if !long {
		fields |= 1
	}
	put16(dst, origin-4, fields)
	return dst, extra
}

// AppendRecord appends a record in the COMPACT or REDUNDANT format.
func (l *Layout) AppendRecord(dst []byte, values [][]byte, apart []bool, compact bool) (_ []byte, extra int) {
	if compact {
		return l.AppendCompact(dst, values, apart)
	}
	return l.AppendRedundant(dst, values, apart)
}

// DoublewritePages is the size of each of the doublewrite buffer's two blocks.
const DoublewritePages = doublewritePages

// Infimum returns the origin of the infimum record.
func Infimum(p []byte) int { return formatOf(p).infimum }

// Insert inserts a record after the record at the offset `previous`. It returns false if the page is full.
func (d *Draft) Insert(previous int, record []byte, extra int) bool {
	p := d.Data
	h, f := ParseIndex(p), formatOf(p)
	if !f.fits(h.HeapTop-f.heap+len(record), h.Heap-2+1) {
		return false
	}
	d.Load(h.HeapTop, h.HeapTop+len(record))
	copy(p[h.HeapTop:], record)
	put16(p, heapTopOffset, h.HeapTop+len(record))
	put16(p, heapOffset, u16(p, heapOffset)+1)
	d.link(previous, h.HeapTop+extra, h.Heap)
	return true
}

// InsertInFreed inserts a leaf record after the record at the offset `previous`, in the space of the record that was
// deleted last. It returns false if that space is too small. l has all fields of the index.
func (d *Draft) InsertInFreed(l *Layout, previous int, record []byte, extra int) bool {
	p := d.Data
	f, free := formatOf(p), u16(p, freeOffset)
	if free < f.heap+f.head || free > Size-TrailerSize {
		return false
	}
	start, end, err := d.LoadRecord(l, free)
	if err != nil || end-start < len(record) {
		return false
	}
	number, next := u16(p, free-f.head+1)>>3, 0
	if u16(p, free-2) != 0 {
		next = f.next(p, free)
	}
	copy(p[start:], record)
	put16(p, freeOffset, next)
	put16(p, garbageOffset, u16(p, garbageOffset)-len(record))
	d.link(previous, start+extra, number)
	return true
}

// link enters a new record into the page's list and directory.
func (d *Draft) link(previous, origin, heapNumber int) {
	p, f := d.Data, formatOf(d.Data)
	f.setNext(p, origin, f.next(p, d.loadHeader(previous)))
	f.setHeap(p, origin, heapNumber)
	f.setNext(p, previous, origin)
	put16(p, recordsOffset, u16(p, recordsOffset)+1)
	put16(p, lastInsertOffset, origin)
	put16(p, directionOffset, noDirection)
	put16(p, directionOffset+2, 0)
	d.own(origin)
}

// The method `own` counts a new record in its directory slot, and splits the slot if it has too many.
func (d *Draft) own(origin int) {
	p, f := d.Data, formatOf(d.Data)
	owner := origin
	for f.owned(p, owner) == 0 {
		owner = d.next(owner)
	}
	owned := f.owned(p, owner) + 1
	f.setOwned(p, owner, owned)
	if owned <= ownedMax {
		return
	}
	d.loadDirectory()
	slots, slot := Slots(p), 0
	for Slot(p, slot) != owner {
		slot++
	}
	middle, half := d.loadHeader(Slot(p, slot-1)), owned/2
	for range half {
		middle = d.next(middle)
	}
	copy(p[slotOffset(slots):slotOffset(slot)], p[slotOffset(slots-1):slotOffset(slot-1)])
	put16(p, slotOffset(slot), middle)
	put16(p, slotsOffset, slots+1)
	f.setOwned(p, middle, half)
	f.setOwned(p, owner, owned-half)
}

// A Record is a record copied out of a page.
type Record struct {
	Bytes []byte // the whole record, starting with its field lengths
	Extra int    // bytes before its origin
}

// MarkDeleted delete-marks the record.
func (r Record) MarkDeleted(compact bool) {
	head := redundantExtra
	if compact {
		head = extraSize
	}
	r.Bytes[r.Extra-head] |= infoDeleted
}

// redundantExtent is like `extent`, for a REDUNDANT record, which stores its own offsets.
func redundantExtent(p []byte, origin int) (start, end int, err error) {
	count := u16(p, origin-4) >> 1 & 0x3ff
	if p[origin-3]&1 != 0 {
		start = origin - redundantExtra - count
		end = origin + int(p[max(start, 0)]&0x7f)
	} else if start = origin - redundantExtra - 2*count; start >= indexData {
		end = origin + u16(p, start)&lengthMask
	}
	if start < indexData || end > Size-TrailerSize {
		return 0, 0, ErrRecord
	}
	return start, end, nil
}

// extent returns the start and end of a COMPACT record, including its list of field lengths. l has all fields of the
// index.
func (l *Layout) extent(p []byte, origin int) (start, end int, err error) {
	nulls := origin - extraSize - 1
	lengths := nulls - l.NullBytes
	end = origin
	bit := 0
	for i := range l.Fields {
		f := &l.Fields[i]
		if lengths < indexData {
			return 0, 0, ErrRecord
		}
		if f.Nullable {
			null := p[nulls-bit/8]>>(bit%8)&1 != 0
			bit++
			if null {
				continue
			}
		}
		n := f.Fixed
		if n == 0 {
			n = int(p[lengths])
			lengths--
			if f.Wide && n&0x80 != 0 {
				n = (n<<8 | int(p[lengths])) & lengthMask
				lengths--
			}
		}
		end += n
	}
	if end > Size-TrailerSize {
		return 0, 0, ErrRecord
	}
	return lengths + 1, end, nil
}

// Records copies a page's records in key order. For a leaf, l must have all fields of the index. For other pages it
// has the key fields, which are followed by the child's page number.
func (l *Layout) Records(p []byte) (records []Record, err error) {
	p, records = bytes.Clone(p), make([]Record, 0, min(u16(p, recordsOffset), recordsMax)+1)
	tail, compact := 0, Compact(p)
	if Level(p) > 0 && compact {
		tail = childBytes
	}
	origin, ok, err := First(p)
	for ; ok && err == nil && len(records) < recordsMax; origin, ok, err = NextRecord(p, origin, compact) {
		start, end := 0, 0
		if compact {
			start, end, err = l.extent(p, origin)
		} else {
			start, end, err = redundantExtent(p, origin)
		}
		if err != nil {
			return nil, err
		}
		records = append(records, Record{p[start:min(end+tail, len(p))], origin - start})
	}
	return records, err
}

const ownedRebuilt = 4 // records per directory slot in a rebuilt page

// fits reports whether a page has room for the records and a worst-case directory. MySQL reorganizes a page by
// copying its records into an empty one, and crashes if they do not fit.
func (f *recordFormat) fits(bytes, records int) bool {
	reserved := (slotSize*records + ownedRebuilt - 1) / ownedRebuilt
	return f.heap+bytes+reserved+2*slotSize <= Size-TrailerSize
}

// RoomAfterRebuild returns about how many bytes would be free if a page held these records.
func RoomAfterRebuild(p []byte, records []Record) int {
	room := Size - TrailerSize - formatOf(p).heap - slotSize*(2+len(records)/ownedRebuilt)
	for _, r := range records {
		room -= len(r.Bytes)
	}
	return room
}

// Rebuild reorganizes a page to hold exactly these records. It returns false if they do not fit.
func Rebuild(p []byte, records []Record) bool {
	f := formatOf(p)
	total := 0
	for _, r := range records {
		total += len(r.Bytes)
	}
	if !f.fits(total, len(records)) {
		return false
	}
	clear(p[f.heap : Size-TrailerSize])
	put16(p, freeOffset, 0)
	put16(p, freeOffset+2, 0)
	put16(p, recordsOffset, len(records))
	put16(p, heapOffset, (len(records)+2)|u16(p, heapOffset)&compactBit)
	put16(p, lastInsertOffset, 0)
	put16(p, directionOffset, noDirection)
	put16(p, directionOffset+2, 0)
	put16(p, slotsOffset, 0)
	top, last, owned := f.heap, f.infimum, 1
	slot := func(origin int) {
		f.setOwned(p, origin, owned)
		n := Slots(p)
		put16(p, slotOffset(n), origin)
		put16(p, slotsOffset, n+1)
		owned = 0
	}
	slot(f.infimum)
	for i, r := range records {
		copy(p[top:], r.Bytes)
		origin := top + r.Extra
		f.setOwned(p, origin, 0)
		f.setHeap(p, origin, i+2)
		f.setNext(p, last, origin)
		if owned++; owned == ownedRebuilt && i < len(records)-1 {
			slot(origin)
		}
		top, last = top+len(r.Bytes), origin
	}
	put16(p, heapTopOffset, top)
	f.setNext(p, last, f.supremum)
	put16(p, f.supremum-2, 0)
	owned++
	slot(f.supremum)
	return true
}

// NewNodePointer builds the node pointer to a child from the child's first key. The parameter `least` sets the minimum
// record flag.
func (l *Layout) NewNodePointer(key [][]byte, child uint32, least, compact bool) Record {
	to := binary.BigEndian.AppendUint32(nil, child)
	if !compact {
		with := Layout{Fields: append(l.Fields[:len(key):len(key)], Field{Fixed: childBytes})}
		b, extra := with.AppendRedundant(nil, append(key[:len(key):len(key)], to), nil)
		if least {
			b[extra-redundantExtra] |= infoMinimum
		}
		return Record{b, extra}
	}
	b, extra := l.AppendCompact(nil, key, nil)
	b[extra-3] |= 1 // REC_STATUS_NODE_PTR
	if least {
		b[extra-extraSize] |= infoMinimum
	}
	return Record{append(b, to...), extra}
}

// NewIndex initializes an empty B-tree page.
func NewIndex(p []byte, space, no uint32, index uint64, level int, compact bool) {
	clear(p)
	InitHeader(p, space, no, TypeIndex)
	binary.BigEndian.PutUint64(p[indexIDOffset:], index)
	put16(p, levelOffset, level)
	if compact {
		put16(p, heapOffset, compactBit)
	}
	copy(p[indexData:], formatOf(p).bounds)
	SetNeighbours(p, None, None)
	Rebuild(p, nil)
}

// InitHeader sets the tablespace, number and type of a newly allocated page.
func InitHeader(p []byte, space, no uint32, kind Type) {
	binary.BigEndian.PutUint32(p[numberOffset:], no)
	binary.BigEndian.PutUint32(p[spaceOffset:], space)
	put16(p, typeOffset, int(kind))
}

// SetNeighbours links a page to its siblings.
func SetNeighbours(p []byte, previous, next uint32) {
	binary.BigEndian.PutUint32(p[prevOffset:], previous)
	binary.BigEndian.PutUint32(p[nextOffset:], next)
}

// SetSegments writes the segment headers of a root page.
func SetSegments(p []byte, leaves, upper Segment) {
	for at, s := range map[int]Segment{leafSegOffset: leaves, upperSegOffset: upper} {
		s.Put(p[at:])
	}
}

// Put writes the segment header.
func (s Segment) Put(b []byte) {
	PutUint32(b, s.Space)
	PutUint32(b[4:], s.Page)
	put16(b, 8, s.Offset)
}

// SetLevel sets a root's height above the leaves.
func SetLevel(p []byte, level int) { put16(p, levelOffset, level) }

// SetLSN sets the LSN of a page's latest change.
func SetLSN(p []byte, lsn uint64) { binary.BigEndian.PutUint64(p[lsnOffset:], lsn) }

// MarkDeleted delete-marks a record.
func MarkDeleted(p []byte, origin int) { p[origin-formatOf(p).head] |= infoDeleted }

// SetMaxTransaction records the ID of a transaction that changed a secondary index leaf.
func SetMaxTransaction(p []byte, id uint64) {
	if id > u64(p, maxTrxOffset) {
		binary.BigEndian.PutUint64(p[maxTrxOffset:], id)
	}
}

// A BitmapEntry is the place of a page's free space bits in the change buffer bitmap.
type BitmapEntry struct {
	Page uint32
	at   int
	bits byte
}

// BitmapEntryOf returns the bitmap entry of a page. `size` is the page size on disk.
func BitmapEntryOf(no uint32, size int) BitmapEntry {
	covered := uint32(size)
	return BitmapEntry{no/covered*covered + 1, DataOffset + 56 + int(no%covered)/2, 3 << (no % 2 * 4)}
}

// HasRoom reports whether the bitmap shows free space in the page, so that changes to it may be buffered.
func (e BitmapEntry) HasRoom(bitmap []byte) bool { return bitmap[e.at]&e.bits != 0 }

// SetNoRoom marks the page as full, so that no changes to it are buffered.
func (e BitmapEntry) SetNoRoom(bitmap []byte) { bitmap[e.at] &^= e.bits }

// NextTransaction returns an upper bound of all transaction IDs. p is the transaction system page.
func NextTransaction(p []byte) uint64       { return u64(p, DataOffset) }
func SetNextTransaction(p []byte, n uint64) { binary.BigEndian.PutUint64(p[DataOffset:], n) }

// SetNextRow sets the next hidden row ID. p is the dictionary header page.
func SetNextRow(p []byte, n uint64) { binary.BigEndian.PutUint64(p[DataOffset:], n) }

// DoublewriteBlocks returns the first pages of the doublewrite buffer's two blocks. p is the transaction system
// page.
func DoublewriteBlocks(p []byte) (first, second uint32, ok bool) {
	return u32(p, doublewriteAt+4), u32(p, doublewriteAt+8), u32(p, doublewriteAt) == doublewriteMagic
}
