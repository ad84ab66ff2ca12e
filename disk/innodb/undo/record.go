package undo

import (
	"encoding/binary"
	"errors"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A Pointer locates an undo record (DB_ROLL_PTR).
type Pointer uint64

// NoHistory is the pointer of a row without an older version or an undo record.
const NoHistory Pointer = 1 << 55

func newPointer(insert bool, no uint32, offset int) Pointer {
	p := Pointer(no)<<16 | Pointer(offset)
	if insert {
		p |= NoHistory
	}
	return p
}

// IsInsert reports whether the row had no older version.
func (p Pointer) IsInsert() bool { return p&NoHistory != 0 }

// Page returns the number of the record's page in the system tablespace.
func (p Pointer) Page() uint32 { return uint32(p >> 16) }

func (p Pointer) offset() int { return int(uint16(p)) }

// A Type says what a record undoes.
type Type byte

const (
	Insert     Type = 11 // TRX_UNDO_INSERT_REC
	Update     Type = 12 // TRX_UNDO_UPD_EXIST_REC
	Reinsert   Type = 13 // TRX_UNDO_UPD_DEL_REC: an insert in the place of a delete-marked record
	DeleteMark Type = 14 // TRX_UNDO_DEL_MARK_REC

	typeMask      = 15
	flagKeepsKeys = 16 // UPD_NODE_NO_ORD_CHANGE
	flagOffPage   = 128
	infoDeleted   = 0x20

	lengthNull    = 1<<32 - 1
	lengthOffPage = lengthNull - page.Size // added to the length of a prefix with a reference
)

// A Field is the old value of a field of the clustered index.
type Field struct {
	Position int
	Value    []byte // nil: NULL
	OffPage  bool   // the value ends in a page.Reference
}

// A Record describes how to undo one change of a row. An Insert has only a Number, a TableID and a Key.
type Record struct {
	Type      Type
	KeepsKeys bool   // an Update that changed no indexed column
	OffPage   bool   // a field in Changed is off-page; set by Parse
	Number    uint64 // its position among the transaction's changes, from 0
	TableID   uint64

	Deleted  bool    // the old version was delete-marked
	TrxID    uint64  // of the old version
	Previous Pointer // of the old version

	Key     [][]byte
	Changed []Field
	Indexed []Field // all indexed columns, unless KeepsKeys; purge uses them to find the old index entries

	parsedKey [][]byte // memory for Parse, which must not overwrite a Key that the caller has set
}

// ErrCorrupt means that an undo log is damaged.
var ErrCorrupt = errors.New("the undo log is damaged")

// NeedsPurge reports whether the change leaves obsolete data that purge must remove.
func (r *Record) NeedsPurge() bool {
	return r.OffPage || r.Type == DeleteMark || r.Type == Update && !r.KeepsKeys
}

// encode appends the record without its two offsets.
func (r *Record) encode(dst []byte) []byte {
	flags := byte(r.Type)
	if r.KeepsKeys {
		flags |= flagKeepsKeys
	}
	r.OffPage = false
	for _, f := range r.Changed {
		if f.OffPage {
			r.OffPage, flags = true, flags|flagOffPage
		}
	}
	dst = appendLong(appendLong(append(dst, flags), r.Number), r.TableID)
	if r.Type != Insert {
		info := byte(0)
		if r.Deleted {
			info = infoDeleted
		}
		dst = appendID(appendID(append(dst, info), r.TrxID), uint64(r.Previous))
	}
	for _, value := range r.Key {
		dst = appendValue(dst, value, false)
	}
	if r.Type == Update || r.Type == Reinsert {
		dst = appendFields(appendNumber(dst, uint32(len(r.Changed))), r.Changed)
	}
	if r.Type != Insert && !r.KeepsKeys {
		start := len(dst)
		dst = appendFields(append(dst, 0, 0), r.Indexed)
		binary.BigEndian.PutUint16(dst[start:], uint16(len(dst)-start))
	}
	return dst
}

func appendFields(dst []byte, fields []Field) []byte {
	for _, f := range fields {
		dst = appendValue(appendNumber(dst, uint32(f.Position)), f.Value, f.OffPage)
	}
	return dst
}

func appendValue(dst, value []byte, offPage bool) []byte {
	length := uint32(len(value))
	switch {
	case value == nil:
		length = lengthNull
	case offPage:
		length += lengthOffPage
	}
	return append(appendNumber(dst, length), value...)
}

// ValuesMax is how many bytes the key and the fields of any record may have, with their positions and lengths.
const ValuesMax = recordsEnd - pageRecords - headMax

// headMax is the size of a record without its key and fields: two offsets, the type, the change number, the table ID,
// the info bits, DB_TRX_ID, DB_ROLL_PTR, and the lengths of two lists.
const headMax = 2*2 + 1 + 11 + 11 + 1 + 7 + 8 + 2*2

// FieldHeadMax is the maximum size of a field's position and length.
const FieldHeadMax = 2 + 5

// FieldHeadSize returns an upper bound of the size of a field's position and length. An off-page value needs FieldHeadMax.
func FieldHeadSize(value []byte) int {
	switch {
	case value == nil:
		return FieldHeadMax
	case len(value) < 1<<7:
		return 2 + 1
	}
	return 2 + 2
}

// appendNumber appends a number in 1 to 5 bytes (mach_write_compressed).
func appendNumber(dst []byte, n uint32) []byte {
	switch {
	case n < 1<<7:
		return append(dst, byte(n))
	case n < 1<<14:
		return append(dst, byte(n>>8)|0x80, byte(n))
	case n < 1<<21:
		return append(dst, byte(n>>16)|0xc0, byte(n>>8), byte(n))
	case n < 1<<28:
		return binary.BigEndian.AppendUint32(dst, n|0xe0<<24)
	}
	return binary.BigEndian.AppendUint32(append(dst, 0xf0), n)
}

// appendLong appends a 64-bit number that is usually small (mach_ull_write_much_compressed).
func appendLong(dst []byte, n uint64) []byte {
	if n>>32 != 0 {
		dst = appendNumber(append(dst, 0xff), uint32(n>>32))
	}
	return appendNumber(dst, uint32(n))
}

// appendID appends a 64-bit number whose low half is not compressed (mach_ull_write_compressed).
func appendID(dst []byte, n uint64) []byte {
	return binary.BigEndian.AppendUint32(appendNumber(dst, uint32(n>>32)), uint32(n))
}

// A decoder reads a record. After the end of its bytes it returns zeros and sets its field `short`.
type decoder struct {
	rest  []byte
	short bool
}

func (d *decoder) take(n int) []byte {
	if n < 0 || n > len(d.rest) {
		d.rest, d.short = nil, true
		return nil
	}
	b := d.rest[:n:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) fixed(size int) (n uint64) {
	for _, b := range d.take(size) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (d *decoder) number() uint64 {
	switch first := d.fixed(1); {
	case first < 0x80:
		return first
	case first < 0xc0:
		return first&0x3f<<8 | d.fixed(1)
	case first < 0xe0:
		return first&0x1f<<16 | d.fixed(2)
	case first < 0xf0:
		return first&0x0f<<24 | d.fixed(3)
	}
	return d.fixed(4)
}

func (d *decoder) long() (n uint64) {
	if len(d.rest) > 0 && d.rest[0] == 0xff {
		d.take(1)
		n = d.number() << 32
	}
	return n | d.number()
}

func (d *decoder) id() uint64 { return d.number()<<32 | d.fixed(4) }

func (d *decoder) value() (value []byte, offPage bool) {
	switch length := d.number(); {
	case length == lengthNull:
		return nil, false
	case length >= lengthOffPage+page.ReferenceLen:
		return d.take(int(length - lengthOffPage)), true
	default:
		return d.take(int(min(length, page.Size))), false
	}
}

func (d *decoder) field(fields int) Field {
	position := d.number()
	d.short = d.short || position >= uint64(fields)
	value, offPage := d.value()
	return Field{int(position), value, offPage}
}

// ParseHead parses the record at a pointer up to its TableID. p is the record's page.
func (r *Record) ParseHead(p []byte, at Pointer) error {
	d := r.parseHead(p, at)
	if d.short {
		return ErrCorrupt
	}
	return nil
}

func (r *Record) parseHead(p []byte, at Pointer) decoder {
	start := at.offset()
	if page.TypeOf(p) != page.TypeUndo || start < pageRecords || start > recordsEnd {
		return decoder{short: true}
	}
	end := get16(p, start) - 2
	if end < start+2 || end > recordsEnd || get16(p, end) != start {
		return decoder{short: true}
	}
	d := decoder{rest: p[start+2 : end]}
	flags := d.fixed(1)
	r.Type, r.KeepsKeys, r.OffPage = Type(flags&typeMask), flags&flagKeepsKeys != 0, flags&flagOffPage != 0
	r.Number, r.TableID = d.long(), d.long()
	d.short = d.short || r.Type < Insert || r.Type > DeleteMark
	return d
}

// Parse parses the record at a pointer, for a clustered index with the given number of key fields and total number of
// fields. The values point into the record's page p.
func (r *Record) Parse(p []byte, at Pointer, keyFields, fields int) error {
	d := r.parseHead(p, at)
	r.Key, r.Changed, r.Indexed = r.parsedKey[:0], r.Changed[:0], r.Indexed[:0]
	if r.Type != Insert {
		r.Deleted, r.TrxID, r.Previous = d.fixed(1)&infoDeleted != 0, d.id(), Pointer(d.id())
	}
	for range keyFields {
		value, _ := d.value()
		r.Key = append(r.Key, value)
	}
	r.parsedKey = r.Key
	if r.Type == Update || r.Type == Reinsert {
		for n := d.number(); n > 0 && !d.short; n-- {
			r.Changed = append(r.Changed, d.field(fields))
		}
	}
	if r.Type != Insert && !r.KeepsKeys {
		for d.take(2); len(d.rest) > 0 && !d.short; {
			r.Indexed = append(r.Indexed, d.field(fields))
		}
	}
	if d.short || len(d.rest) > 0 {
		return ErrCorrupt
	}
	return nil
}
