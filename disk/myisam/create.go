package myisam

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// Sizes and flags of a header.
const (
	stateBytes      = 176
	baseBytes       = 100
	keyBytes        = 12
	segmentBytes    = 18
	columnBytes     = 7
	keyBlockMax     = 16384
	dataPointer     = 6 // size of a row pointer, unless MAX_ROWS changes it
	indexPointerMin = 3
	none            = math.MaxUint64 // a null pointer

	optionPackKeys  = 2
	optionDelayKeys = 64
	keyPrefixed     = 2 // a key's flags
	keySpacePacked  = 4
	keyAuto         = 16
	keyNullable     = 64
	packedLengthMin = 8
	longVarchar     = 257
	blobBytesMax    = math.MaxInt32
)

// A plan is the header of a new table while it is being computed.
type plan struct {
	t       *disk.Table
	options uint16
	columns []Column
	keys    []Key
	parts   int

	packed                 int // columns that a packed row may omit
	blobs                  int
	rowBytes, packedBytes  int
	packedMin, packedMax   int
	pointer                int
	keyBlockMax, keyMax    int
	maxRows, dataBytes     uint64
	indexBytes             uint64 // estimated size of the index file
	autoKey                int
	longVarchars, varchars int
	statistics             []uint32
}

// newHeader returns the .MYI file of an empty table. frm.Layout must have been applied to t.
func newHeader(t *disk.Table, next uint64) ([]byte, error) {
	p := &plan{t: t}
	p.planColumns()
	p.planRows()
	for i := range t.Indexes {
		if err := p.planKey(i); err != nil {
			return nil, err
		}
	}
	return p.write(next)
}

// planColumns lists the row's fields in order, each with its packing.
func (p *plan) planColumns() {
	var order []*disk.Column
	for i := range p.t.Columns {
		if c := &p.t.Columns[i]; c.Pack > 0 {
			order = append(order, c)
		}
	}
	slices.SortStableFunc(order, func(a, b *disk.Column) int { return a.Offset - b.Offset })
	at := 0
	for _, c := range order {
		if c.Offset > at { // the NULL bits
			p.columns = append(p.columns, Column{Length: c.Offset - at})
		}
		column := Column{Type: p.packing(c), Length: c.Pack}
		if c.NullBit >= 0 {
			column.NullBit, column.NullAt = 1<<(c.NullBit%8), c.NullBit/8
		}
		p.columns = append(p.columns, column)
		at = c.Offset + c.Pack
	}
	if at < p.t.RowLength {
		p.columns = append(p.columns, Column{Length: p.t.RowLength - at})
	}
}

// leavesZeros reports whether a dynamic row omits zero values of the type.
func leavesZeros(t disk.Type) bool {
	switch t {
	case disk.TypeOldDecimal, disk.TypeDecimal, disk.TypeTimestamp, disk.TypeTimestamp2, disk.TypeString, disk.TypeVarString, disk.TypeVarChar, disk.TypeEnum:
		return false
	}
	return true
}

func (p *plan) packing(c *disk.Column) ColumnType {
	switch {
	case c.Type.IsBlob():
		return ColumnBlob
	case c.Type == disk.TypeVarChar:
		return ColumnVarchar
	case p.t.Options&disk.OptionPackRecord == 0:
		return ColumnNormal
	case leavesZeros(c.Type):
		return ColumnZero
	case c.Pack <= 3 || c.Zerofill() && !c.Type.IsString() || c.Type == disk.TypeTimestamp: // MySQL treats TIMESTAMP as ZEROFILL
		return ColumnNormal
	case c.Type == disk.TypeString || c.Type == disk.TypeVarString || c.Type == disk.TypeEnum:
		return ColumnEndBlanks
	}
	return ColumnFirstBlanks
}

// planRows computes the minimum and maximum row lengths, as MySQL does.
func (p *plan) planRows() {
	for _, c := range p.columns {
		p.rowBytes += c.Length
		switch c.Type {
		case ColumnNormal:
			p.packedMin += c.Length
		case ColumnBlob:
			p.packed++
			p.blobs++
			if p.packedMax != blobBytesMax {
				p.packedMax += 1 << (8 * (c.Length - pointerBytes))
			}
			if c.Length == 4+pointerBytes {
				p.packedMax = blobBytesMax
			}
		case ColumnEndBlanks, ColumnFirstBlanks:
			p.packed++
			p.packedMin++
			p.grow(1)
			if c.Length > 255 {
				p.grow(1)
			}
		case ColumnVarchar:
			p.varchars += c.Length - 1
			p.packedMin++
			p.packedMax++ // even if it already equals blobBytesMax
			if c.Length >= longVarchar {
				p.longVarchars++
				p.packedMax += 2
			}
		case ColumnZero:
			p.packed++
		}
	}
	if p.packed%8 == 1 { // a one-byte column is not worth a bitmap byte of its own
		for i := len(p.columns) - 1; i >= 0; i-- {
			if c := &p.columns[i]; c.Type == ColumnZero && c.Length == 1 {
				c.Type = ColumnNormal
				p.packed--
				p.packedMin++
				break
			}
		}
	}
	if p.packed > 0 || p.t.Options&disk.OptionPackRecord != 0 {
		p.options |= optionPacked
	} else {
		p.packedMin += p.varchars
	}
	if p.t.Options&disk.OptionChecksum != 0 {
		p.options |= optionChecksum
		p.packedMin++
	}
	if p.t.Options&disk.OptionDelayKeyWrite != 0 {
		p.options |= optionDelayKeys
	}
	p.planPlaces()
}

func (p *plan) grow(n int) {
	if p.packedMax != blobBytesMax {
		p.packedMax += n
	}
}

// planPlaces chooses the size of row pointers.
func (p *plan) planPlaces() {
	packBytes := (p.packed + 7) / 8
	p.grow(p.rowBytes + packBytes)
	if p.options&(optionChecksum|optionPacked) == optionChecksum|optionPacked {
		p.grow(1)
	}
	p.packedMin += packBytes
	dynamic := p.options&optionPacked != 0
	p.maxRows = uint64(p.t.MaxRows)
	p.dataBytes = p.maxRows * uint64(p.t.AvgRowLength)
	if p.dataBytes == 0 && p.maxRows > 0 {
		p.dataBytes = p.maxRows * uint64(p.packedMax)
		if p.packedMax == blobBytesMax || math.MaxUint64/p.maxRows < uint64(p.packedMax) {
			p.dataBytes = math.MaxUint64
		}
	}
	if dynamic {
		p.pointer = pointerFor(p.dataBytes, dataPointer)
	} else {
		p.pointer = pointerFor(p.maxRows, dataPointer)
	}
	p.packedBytes = p.rowBytes
	if dynamic {
		p.packedBytes += p.longVarchars
	} else {
		p.packedBytes = max(p.packedBytes, p.pointer+1) // a deleted row holds a pointer to the next one
	}
}

// pointerFor returns the number of bytes needed to count up to n. If n is 0 (unspecified), it returns the default,
// `otherwise`.
func pointerFor(n uint64, otherwise int) int {
	if n == 0 {
		return otherwise
	}
	bytesCount := 2
	for ; bytesCount < 7 && n >= 1<<(8*bytesCount); bytesCount++ {
	}
	return bytesCount
}

// planKey computes the layout of one key.
func (p *plan) planKey(i int) error {
	x := &p.t.Indexes[i]
	if x.Flags&disk.IndexSpatial != 0 {
		p.planSpatial(x)
		return nil
	}
	k := Key{Algorithm: max(x.Algorithm, 1), Flags: x.Flags & (disk.IndexUnique | disk.IndexFulltext), BlockBytes: int(x.KeyBlockSize)}
	for j := range x.Parts {
		k.Segments = append(k.Segments, p.segment(&k, x, j))
	}
	auto := slices.IndexFunc(p.t.Columns, func(c disk.Column) bool { return c.Check == disk.CheckAutoIncrement })
	if auto >= 0 && p.counts(i, auto) {
		k.Flags |= keyAuto
		if p.t.Columns[x.Parts[0].Column].Offset == p.t.Columns[auto].Offset {
			p.autoKey = i + 1
		}
	}
	p.finishKey(&k, x)
	p.keys = append(p.keys, k)
	return nil
}

const (
	keyRTree   = 2  // the algorithm of spatial keys
	keyWords   = 4  // the algorithm of FULLTEXT keys
	boxBytes   = 32 // minimum and maximum of x and y
	latin1Swap = 7  // the collation that the server writes for the bounding box's coordinates
)

// planSpatial computes the layout of a spatial key. Its first segment is the column, and the others are the bounding
// box.
func (p *plan) planSpatial(x *disk.Index) {
	c := &p.t.Columns[x.Parts[0].Column]
	k := Key{Algorithm: keyRTree, Flags: disk.IndexSpatial, KeyBytes: p.pointer + boxBytes, BlockBytes: int(x.KeyBlockSize), Segments: []Segment{
		{Type: segmentVarBinary2, Collation: collation.Binary, BitStart: uint8(c.Pack - pointerBytes), Flags: segmentBlob | segmentPart, Length: boxBytes, Start: c.Offset},
	}}
	for at := 0; at < boxBytes; at += 8 {
		k.Segments = append(k.Segments, Segment{Type: segmentDouble, Collation: latin1Swap, Flags: segmentSwapped, Length: 8, Start: at})
	}
	p.placeKey(&k, 1+k.KeyBytes, boxBytes, 0)
	p.keys = append(p.keys, k)
}

// `counts` reports whether key i is the AUTO_INCREMENT key of a column: the first key that begins with the column, or
// else the first that contains it.
func (p *plan) counts(i, column int) bool {
	at := p.t.Columns[column].Offset // a preceding short BIT column has the same offset; MySQL does not tell the two apart either
	found := slices.IndexFunc(p.t.Indexes, func(x disk.Index) bool { return x.Ordered() && p.t.Columns[x.Parts[0].Column].Offset == at })
	if found < 0 {
		found = slices.IndexFunc(p.t.Indexes, func(x disk.Index) bool {
			return slices.ContainsFunc(x.Parts, func(part disk.KeyPart) bool { return part.Column == column })
		})
	}
	return found == i
}

// segment returns the layout of a key part.
func (p *plan) segment(k *Key, x *disk.Index, j int) Segment {
	part := &x.Parts[j]
	c := &p.t.Columns[part.Column]
	s := Segment{Type: segmentType(c), Collation: collation.Binary, Start: c.Offset, Length: part.Length}
	if c.Type.IsString() || c.Type == disk.TypeEnum || c.Type == disk.TypeSet {
		s.Collation = max(c.Collation, 1)
	}
	if part.Prefix || c.Type.IsBlob() {
		s.Flags |= segmentPart
	}
	if p.t.Options&disk.OptionPackKeys != 0 || x.Flags&(disk.IndexPackKey|disk.IndexBinary|keySpacePacked) != 0 {
		text := s.Type == segmentText || s.Type == segmentNumber || s.Type == segmentBinary && !leavesZeros(c.Type)
		if part.Length > packedLengthMin && text {
			if j == 0 {
				k.Flags |= keyPrefixed
			}
			decimals := 0
			if !c.Type.IsString() {
				decimals = c.Decimals()
			}
			if !(c.Zerofill() && !c.Type.IsString()) && (c.Type == disk.TypeString || c.Type == disk.TypeVarString || part.Length-decimals >= 4) {
				s.Flags |= segmentSpacePacked
			}
		} else if j == 0 && (!x.Unique || p.serverLength(x) > packedKeyMin) {
			k.Flags |= keyBinaryPack
		}
	}
	if c.NullBit >= 0 {
		s.NullBit, s.NullAt = 1<<(c.NullBit%8), c.NullBit/8
	}
	switch {
	case c.Type.IsBlob():
		s.Flags |= segmentBlob
		s.BitStart = uint8(c.Pack - pointerBytes)
	case c.Type == disk.TypeBit && c.Flags&disk.FlagBitAsChar == 0:
		bit := p.bitOf(part.Column)
		s.Flags |= segmentOddBits
		s.BitLength, s.BitStart = uint8(c.Length%8), uint8(bit%8)
		if c.NullBit < 0 {
			s.NullAt = bit / 8
		}
	}
	return s
}

// bitOf returns the row position of a BIT column's leftover bits, even if it has none.
func (p *plan) bitOf(column int) (bit int) {
	if p.t.Options&disk.OptionPackRecord == 0 {
		bit = 1
	}
	for i := range p.t.Columns[:column+1] {
		c := &p.t.Columns[i]
		if c.NullBit >= 0 {
			bit = c.NullBit + 1
		}
		if c.OddBits >= 0 && i < column {
			bit = c.OddBits + c.Length%8
		}
	}
	return bit
}

// packedKeyMin is the minimum length at which a unique key is packed.
const packedKeyMin = 16

// serverLength returns a key's length in the server's buffers, including NULL flags and length prefixes.
func (p *plan) serverLength(x *disk.Index) (n int) {
	for _, part := range x.Parts {
		c := &p.t.Columns[part.Column]
		n += part.Length
		if c.Nullable() {
			n++
		}
		if c.Type.IsBlob() || c.Type == disk.TypeVarChar {
			n += 2
		}
	}
	return n
}

const (
	segmentPart    = 4
	segmentOddBits = 1024
)

// segmentType returns the type by which a column is compared in keys.
func segmentType(c *disk.Column) uint8 {
	signed := func(number, unsigned uint8) uint8 {
		if c.Unsigned() {
			return unsigned
		}
		return number
	}
	binaryText := c.Collation == collation.Binary || c.Collation == 0
	switch c.Type {
	case disk.TypeTiny:
		return signed(segmentInt8, segmentBinary)
	case disk.TypeShort:
		return signed(segmentShort, segmentUshort)
	case disk.TypeInt24:
		return signed(segmentInt24, segmentUint24)
	case disk.TypeLong:
		return signed(segmentLong, segmentUlong)
	case disk.TypeLongLong:
		return signed(segmentLongLong, segmentUlongLong)
	case disk.TypeFloat:
		return segmentFloat
	case disk.TypeDouble:
		return segmentDouble
	case disk.TypeOldDecimal:
		if c.Zerofill() {
			return segmentBinary
		}
		return segmentNumber
	case disk.TypeTimestamp:
		return segmentUlong
	case disk.TypeDate:
		return segmentUint24
	case disk.TypeTime:
		return segmentInt24
	case disk.TypeDateTime:
		return segmentUlongLong
	case disk.TypeBit:
		if c.OddBits < 0 && c.Flags&disk.FlagBitAsChar != 0 {
			return segmentBinary
		}
		return segmentBit
	case disk.TypeEnum, disk.TypeSet:
		return [9]uint8{1: segmentBinary, 2: segmentUshort, 3: segmentUint24, 4: segmentUlong, 8: segmentUlongLong}[c.Pack]
	case disk.TypeVarChar:
		kind := uint8(segmentVarText1)
		if c.Length > 255 {
			kind = segmentVarText2
		}
		if binaryText {
			kind++
		}
		return kind
	case disk.TypeString, disk.TypeVarString:
		if !binaryText {
			return segmentText
		}
	}
	if c.Type.IsBlob() {
		if binaryText || c.Type == disk.TypeGeometry {
			return segmentVarBinary2
		}
		return segmentVarText2
	}
	return segmentBinary
}

// variesByType reports whether a segment type is a string with a length prefix.
func variesByType(kind uint8) bool { return kind >= segmentVarText1 && kind <= segmentVarBinary2 }

// finishKey computes a key's length limits and page size.
func (p *plan) finishKey(k *Key, x *disk.Index) {
	first := &k.Segments[0]
	length, skip, spare := 0, 0, 0
	k.KeyBytes = p.pointer
	if x.Flags&disk.IndexFulltext != 0 {
		k.Flags, k.Algorithm = disk.IndexFulltext|keyPrefixed|keyVarLength, keyWords
		p.options |= optionPackKeys
		k.KeyBytes += wordBytesMax + weightBytes
		length, skip, spare = 1, wordBytesMax, wordBytesMax-wordBytesSorted
	} else if k.Flags&keyPrefixed != 0 {
		if first.Type == segmentNumber {
			first.Flags &^= segmentSpacePacked
		}
		if first.Flags&(segmentSpacePacked|segmentBlob|segmentVarLength) == 0 {
			k.Flags = k.Flags&^keyPrefixed | keyBinaryPack | keyVarLength
		} else {
			first.Flags |= segmentPrefixed
			k.Flags |= keyVarLength
			p.options |= optionPackKeys
		}
	}
	if k.Flags&keyBinaryPack != 0 {
		p.options |= optionPackKeys
	}
	for i := range k.Segments {
		s := &k.Segments[i]
		if variesByType(s.Type) && s.Flags&segmentBlob == 0 {
			s.Flags |= segmentVarLength
			s.BitStart = 1
			if s.Type >= segmentVarText2 {
				s.BitStart = 2
			}
		}
		if x.Flags&disk.IndexFulltext != 0 {
			if s.NullBit != 0 {
				s.Flags |= segmentNullable
			}
			continue
		}
		if s.Type >= segmentShort && s.Type <= segmentInt8 && s.Type != segmentNumber {
			s.Flags |= segmentSwapped
		}
		if s.Flags&segmentSpacePacked != 0 {
			k.Flags |= keySpacePacked
		}
		if s.varies() {
			k.Flags |= keyVarLength
			p.options |= optionPackKeys
			length, skip = length+1, skip+s.Length
			if s.Length >= longLength {
				length, skip = length+2, skip+2
			}
		}
		k.KeyBytes += s.Length
		if s.NullBit != 0 {
			k.KeyBytes++
			p.options |= optionPackKeys
			s.Flags |= segmentNullable
			k.Flags |= keyVarLength | keyNullable
		}
	}
	p.placeKey(k, length+k.KeyBytes, skip, spare)
}

// placeKey chooses a key's page size, so that a page holds at least four keys.
func (p *plan) placeKey(k *Key, length, skip, spare int) {
	block := keyBlockUnit
	for block < min(k.BlockBytes, keyBlockMax) {
		block *= 2
	}
	const pagePointerMax = 5
	k.BlockBytes = ((length-spare+p.pointer+pagePointerMax)*4+pagePointerMax+2)/block*block + block
	k.KeyMin, k.KeyMax = length-skip, length
	p.keyBlockMax, p.keyMax = max(p.keyBlockMax, k.BlockBytes), max(p.keyMax, length)
	for range k.Segments {
		p.statistics = append(p.statistics, 0)
	}
	if k.Flags&(disk.IndexUnique|keyNullable) == disk.IndexUnique {
		p.statistics[len(p.statistics)-1] = 1
	}
	p.parts += len(k.Segments)
	rows := p.maxRows
	if rows == 0 {
		rows = (1<<(8*p.pointer) - 1) / uint64(max(p.packedMin, 1))
	}
	p.indexBytes += rows / uint64((k.BlockBytes-5)/(length*2)) * uint64(k.BlockBytes)
}

// A builder appends big-endian numbers.
type builder []byte

func (b *builder) u(n int, values ...uint64) {
	var all [8]byte
	for _, v := range values {
		binary.BigEndian.PutUint64(all[:], v)
		*b = append(*b, all[8-n:]...)
	}
}

func (p *plan) write(next uint64) ([]byte, error) {
	keys, blocks := len(p.keys), p.keyBlockMax/keyBlockUnit
	basePos := stateBytes + 8*keys + 8*blocks + 4*p.parts
	total := basePos + baseBytes + keys*keyBytes + p.parts*segmentBytes + len(p.columns)*columnBytes
	if total >= headerMax {
		return nil, fmt.Errorf("%s: %w: its header would be too long", p.t, disk.ErrFull)
	}
	if slices.ContainsFunc(p.t.Indexes, func(x disk.Index) bool { return len(x.Parser) > 0 }) {
		p.options |= 512 // HA_OPTION_RELIES_ON_SQL_LAYER
	}
	fulltext := 0
	for i := range p.t.Indexes {
		if p.t.Indexes[i].Flags&disk.IndexFulltext != 0 {
			fulltext++
		}
	}
	start := uint64(keyBlockUnit)
	for start < uint64(p.keyBlockMax) {
		start *= 2
	}
	start = (uint64(total) + start - 1) / start * start
	now := uint64(time.Now().Unix())
	b := make(builder, 0, start)
	b.u(4, magic)
	b.u(2, uint64(p.options), uint64(total), stateBytes, baseBytes, uint64(basePos), uint64(p.parts), 0)
	b.u(1, uint64(keys), 0, uint64(uint8(p.t.Collation)), uint64(blocks), uint64(fulltext), 0)
	b.u(2, 0)
	b.u(1, 0, 0xff)
	b.u(8, 0, 0, 0, none, start, 0, 0, 0, next, 0)
	b.u(4, 0, 0, 0, 0)
	for range keys + blocks {
		b.u(8, none)
	}
	b.u(4, 0, 0, now)
	b.u(8, 1<<keys-1, now, 0, 0, 0)
	for _, n := range p.statistics {
		b.u(4, uint64(n))
	}
	p.writeBase(&b, start)
	p.writeKeys(&b)
	if len(b) != total {
		panic(fmt.Sprintf("BUG: the header of %s has %d bytes, not %d", p.t, len(b), total))
	}
	return b[:start], nil
}

func (p *plan) writeBase(b *builder, start uint64) {
	sum := 0
	if p.options&optionChecksum != 0 {
		sum = 1
	}
	packedBytes := p.packedBytes + sum
	blockMin := blockHeadMax
	if packedBytes+3 < blockHeadMax && p.blobs == 0 {
		blockMin = max(packedBytes, blockHeadMax)
	}
	keyPointer := pointerFor((p.indexBytes+uint64(p.keyBlockMax*len(p.keys)*16))/keyBlockUnit, indexPointerMin)
	b.u(8, start, 0, 0, p.maxRows, uint64(p.t.MinRows))
	b.u(4, 0, uint64(p.rowBytes), uint64(packedBytes), uint64(p.packedMin), uint64(p.packedMax), uint64(blockMin), uint64(len(p.columns)), uint64((p.packed+7)/8))
	b.u(1, uint64(p.pointer), uint64(keyPointer), uint64(len(p.keys)), uint64(p.autoKey))
	b.u(2, uint64((p.packed+7)/8), uint64(p.blobs), uint64(p.keyBlockMax), uint64((p.keyMax+4+7)/8*8), 0)
	b.u(1, 0)
	*b = append(*b, make([]byte, 13)...)
}

func (p *plan) writeKeys(b *builder) {
	for i := range p.keys {
		k := &p.keys[i]
		b.u(1, uint64(len(k.Segments)), uint64(k.Algorithm))
		b.u(2, uint64(k.Flags), uint64(k.BlockBytes), uint64(k.KeyBytes), uint64(k.KeyMin), uint64(k.KeyMax))
		for j := range k.Segments {
			s := &k.Segments[j]
			b.u(1, uint64(s.Type), uint64(uint8(s.Collation)), uint64(s.NullBit), uint64(s.BitStart), uint64(s.Collation>>8), uint64(s.BitLength))
			b.u(2, uint64(s.Flags), uint64(s.Length))
			b.u(4, uint64(s.Start), uint64(s.NullAt))
		}
	}
	for _, c := range p.columns {
		b.u(2, uint64(c.Type), uint64(c.Length))
		b.u(1, uint64(c.NullBit))
		b.u(2, uint64(c.NullAt))
	}
}

// Sizes in a FULLTEXT key, whose entries are a word and its weight in the row.
const (
	wordBytesMax    = 254 // HA_FT_MAXBYTELEN
	wordBytesSorted = 31  // FT_MAX_WORD_LEN_FOR_SORT
	weightBytes     = 4
)
