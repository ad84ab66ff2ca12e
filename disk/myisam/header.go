package myisam

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// A Header is the start of a .MYI file: the table's state and the layout of its rows and keys.
type Header struct {
	overfilled bool // see hasCutPointers; the table can only be scanned

	Options uint16
	State   State
	Base    Base
	Keys    []Key
	Columns []Column
	Size    int // size of the header in bytes

	raw    []byte // the bytes that were parsed
	baseAt int    // offset of the immutable part
}

// State is the part of the header that changes with the rows.
type State struct {
	OpenCount     int // above 0: the table is open, or was open when its server crashed
	Changed       uint8
	Records       int64
	Deleted       int64
	Places        int64 // used and free blocks; with fixed-length rows, all row slots
	DeletedFirst  int64 // offset of the first free block in the .MYD; -1: none
	IndexBytes    int64
	DataBytes     int64
	FreeBytes     int64 // size of the deleted rows
	AutoIncrement uint64
	Checksum      uint64
	Roots         []int64 // one per key; -1: the tree is empty
	FreePages     []int64 // free list for each page size, in steps of 1024 bytes; -1: empty
	KeyMap        uint64  // bitmap of the enabled keys
	PerKey        []int64 // for each key part, the rows per value of the key up to that part; 0: unknown

	// MySQL overwrites these fields with its process ID and counters whenever it changes the table.
	stamp       uint64 // ties the table to its checksums
	overwritten uint32 // a bit for each region of the data file that has changed since the checksums were saved
	writes      uint32 // writes of the state since the checksums were saved; 0: the table is not in use

	// MySQL keeps these bytes (sec_index_changed and sec_index_used), and never uses them.
	digest uint64 // the data file's digest between two statements, combined with a tag; 0: none
}

func (s *State) appendStamp(dst []byte) []byte {
	b := builder(dst)
	b.u(8, s.stamp)
	b.u(4, uint64(s.overwritten), uint64(s.writes))
	return b
}

func (s *State) digestAt() int { return rootsAt + 8*(len(s.Roots)+len(s.FreePages)) }
func (s *State) keyMapAt() int { return s.digestAt() + digestBytes + 4 }

// Base is the immutable part of the header.
type Base struct {
	KeyStart                       int64
	RowBytes, PackedBytes          int
	PackedMin, PackedMax, BlockMin int
	PointerBytes, KeyPointerBytes  int
	PackBytes                      int // size of the bitmap of omitted columns
	Blobs                          int
	KeyBlockMax                    int
}

// A Key is one index.
type Key struct {
	Algorithm      uint8 // 1: B-tree, 2: R-tree, 4: FULLTEXT
	Flags          uint16
	BlockBytes     int
	KeyBytes       int
	KeyMin, KeyMax int
	Segments       []Segment
}

// A Segment is a column of a Key.
type Segment struct {
	Type      uint8
	Collation uint16
	Flags     uint16
	Length    int
	Start     int // offset in the row
	NullBit   uint8
	BitStart  uint8
	BitLength uint8
	NullAt    int // also locates the leftover bits of a BIT
	blob      int // for a BLOB, its index in Header.Columns
}

// A Column describes how one field of a row is packed. Columns are in row order.
type Column struct {
	Type    ColumnType
	Length  int
	NullBit uint8
	NullAt  int
}

// A ColumnType is a way of packing (en_fieldtype).
type ColumnType uint16

const (
	ColumnNormal      ColumnType = iota
	ColumnEndBlanks              // trailing spaces are omitted
	ColumnFirstBlanks            // leading spaces are omitted
	ColumnZero                   // the value is omitted if it is zero
	ColumnBlob
	ColumnConstant
	ColumnInterval
	ColumnZeros
	ColumnVarchar
	ColumnCheck
)

const (
	headBytes       = 24
	optionPacked    = 1
	optionCompress  = 4
	optionReadOnly  = 16
	optionChecksum  = 32
	optionSkipNulls = 1024 // checksums omit NULL columns; only MariaDB and its myisamchk set it
	magic           = 0xfefe0701
)

// ParseHeader reads the beginning of a .MYI.
func ParseHeader(data []byte) (h *Header, err error) {
	if len(data) < headBytes || binary.BigEndian.Uint32(data) != magic {
		return nil, ErrFormat
	}
	r := &reader{data: data}
	r.skip(4)
	h = &Header{Options: uint16(r.u(2)), Size: int(r.u(2))}
	stateBytes := int(r.u(2))
	r.skip(2)
	baseAt, keyParts := int(r.u(2)), int(r.u(2))
	r.skip(2)
	keys, uniques := int(r.u(1)), int(r.u(1))
	r.skip(1)
	blockSizes := int(r.u(1))
	r.at = headBytes
	h.parseState(r, keys, blockSizes)
	r.skip(perKeyAt)
	for range min(keyParts, len(data)) {
		h.State.PerKey = append(h.State.PerKey, int64(r.u(4)))
	}
	if stateBytes < headBytes || keyParts > len(data) {
		return nil, fmt.Errorf("%w: its header has no room for its state", ErrDamaged)
	}
	r.at = baseAt
	columns := h.parseBase(r)
	for range keys {
		h.Keys = append(h.Keys, parseKey(r))
		if r.failed {
			break
		}
	}
	r.skip(4 * uniques)
	for range columns {
		c := Column{Type: ColumnType(r.u(2)), Length: int(r.u(2)), NullBit: uint8(r.u(1)), NullAt: int(r.u(2))}
		h.Columns = append(h.Columns, c)
		if r.failed {
			break
		}
	}
	if r.failed {
		return nil, fmt.Errorf("%w: its header ends early", ErrDamaged)
	}
	h.overfilled = h.hasCutPointers()
	h.raw, h.baseAt = slices.Clone(data[:min(max(h.Size, rootsAt), len(data))]), baseAt
	return h, nil
}

func (h *Header) parseState(r *reader, keys, blockSizes int) {
	s := &h.State
	s.OpenCount, s.Changed = int(r.u(2)), uint8(r.u(1))
	r.skip(1)
	s.Records, s.Deleted, s.Places = int64(r.u(8)), int64(r.u(8)), int64(r.u(8))
	s.DeletedFirst, s.IndexBytes, s.DataBytes = int64(r.u(8)), int64(r.u(8)), int64(r.u(8))
	s.FreeBytes = int64(r.u(8))
	r.skip(8)
	s.AutoIncrement, s.Checksum = r.u(8), r.u(8)
	s.stamp, s.overwritten, s.writes = r.u(8), uint32(r.u(4)), uint32(r.u(4))
	for range keys {
		s.Roots = append(s.Roots, int64(r.u(8)))
	}
	for range blockSizes {
		s.FreePages = append(s.FreePages, int64(r.u(8)))
	}
	s.digest = r.u(digestBytes)
	r.skip(4)
	s.KeyMap = r.u(8)
}

func (h *Header) parseBase(r *reader) (columns int) {
	b := &h.Base
	b.KeyStart = int64(r.u(8))
	r.skip(4*8 + 4)
	b.RowBytes, b.PackedBytes, b.PackedMin, b.PackedMax, b.BlockMin = int(r.u(4)), int(r.u(4)), int(r.u(4)), int(r.u(4)), int(r.u(4))
	columns = int(r.u(4))
	r.skip(4)
	b.PointerBytes, b.KeyPointerBytes = int(r.u(1)), int(r.u(1))
	r.skip(2)
	b.PackBytes, b.Blobs, b.KeyBlockMax = int(r.u(2)), int(r.u(2)), int(r.u(2))
	r.skip(2 + 2 + 1 + 13)
	return columns
}

func parseKey(r *reader) Key {
	segments := int(r.u(1))
	k := Key{Algorithm: uint8(r.u(1)), Flags: uint16(r.u(2)), BlockBytes: int(r.u(2)), KeyBytes: int(r.u(2)), KeyMin: int(r.u(2)), KeyMax: int(r.u(2))}
	for range segments {
		s := Segment{Type: uint8(r.u(1)), Collation: uint16(r.u(1)), NullBit: uint8(r.u(1)), BitStart: uint8(r.u(1))}
		s.Collation |= uint16(r.u(1)) << 8
		s.BitLength, s.Flags, s.Length, s.Start, s.NullAt = uint8(r.u(1)), uint16(r.u(2)), int(r.u(2)), int(r.u(4)), int(r.u(4))
		k.Segments = append(k.Segments, s)
	}
	return k
}

// A reader reads big-endian numbers. Reading past the end marks the reader as failed and returns zeros.
type reader struct {
	data   []byte
	at     int
	failed bool
}

func (r *reader) skip(n int) { r.at += n }

func (r *reader) u(n int) (v uint64) {
	if r.at < 0 || r.at+n > len(r.data) {
		r.failed = true
		return 0
	}
	for _, b := range r.data[r.at : r.at+n] {
		v = v<<8 | uint64(b)
	}
	r.at += n
	return v
}
