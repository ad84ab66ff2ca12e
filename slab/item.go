package slab

import (
	"encoding/binary"
	"sync/atomic"
	"unsafe"
)

// The field sizes of an item; doc.go shows the layout. An item has only the optional fields that it uses.
const (
	headerSize  = 8 + 4 + 4 // stamp, lengths, bits and access
	largeSize   = 4 + 4     // references, value length
	casSize     = 8
	expirySize  = 6 // milliseconds since the epoch: good for 8,900 years
	flagsSize   = 4
	dbSize      = 2
	tablePtr    = 8   // one piece reference
	longKey     = 255 // in the lengths field: the real key length precedes the key
	longKeySize = 4
	groupShift  = 16
	valueMask   = 1<<groupShift - 1 // selects a small item's value length
	groupMask   = 63
	heatShift   = 22
	heatMask    = 3
	keyShift    = 24
	accessShift = 14
	accessMask  = 1<<(32-accessShift) - 1

	// AccessRoundMS is the period after which the access clock wraps around.
	AccessRoundMS = (accessMask + 1) * 1000
)

// Compile-time checks that the bit fields of `lengths` are wide enough.
const (
	_ = uint(valueMask - (largeMin - 1))
	_ = uint(groupMask - (MaxGroups - 1))
)

// The low bits of an item's bits field. The first five select the optional fields, and so determine the key's offset.
const (
	bitLarge = 1 << iota
	bitCAS
	bitExpiry
	bitFlags
	bitDB
	bitEvictable
	bitStale
	bitTokenSent
	bitFetched
	bitType0      // the item's value is in a tier (tier.go)
	bitObject     // the item's value is a container (node.go)
	bitPadded     // a number that memcached's decr padded with spaces
	bitEdited     // a string that was partly modified
	bitKeyEncoded // the key was sent in base64 and is reported that way (meta flag b)

	presence = bitLarge | bitCAS | bitExpiry | bitFlags | bitDB
	marked   = (1<<accessShift - 1) &^ (bitFetched | bitCAS | bitExpiry | bitDB)
)

// keyOffsets[bits & presence] is the offset of the key.
var keyOffsets = func() (t [presence + 1]uint8) {
	for b := range t {
		t[b] = uint8(flagsOffset(uint32(b)) + sizeIf(uint32(b), bitFlags, flagsSize) + sizeIf(uint32(b), bitDB, dbSize))
	}
	return t
}()

func sizeIf(bits, bit uint32, size int) int {
	if bits&bit != 0 {
		return size
	}
	return 0
}

func casOffset(bits uint32) int    { return headerSize + sizeIf(bits, bitLarge, largeSize) }
func expiryOffset(bits uint32) int { return casOffset(bits) + sizeIf(bits, bitCAS, casSize) }
func flagsOffset(bits uint32) int  { return expiryOffset(bits) + sizeIf(bits, bitExpiry, expirySize) }

// Item refers to an item's memory. An item from Find is valid until Unlock, and one from Reserve until Put or Discard.
type Item struct {
	p unsafe.Pointer
	s *Store
}

// IsNil reports whether there is no item.
func (it Item) IsNil() bool { return it.p == nil }

func (it Item) u32(off int) *uint32 { return (*uint32)(unsafe.Add(it.p, off)) }
func (it Item) u64(off int) *uint64 { return (*uint64)(unsafe.Add(it.p, off)) }

func (it Item) bytes(off, n int) []byte {
	return unsafe.Slice((*byte)(unsafe.Add(it.p, off)), n)
}

// The stamp (sequence << 14 | slot) is the item's first word. It is zero unless the item is in the index, and changes
// only under the shard lock. Eviction reads it without the lock, so every write is atomic.
func (it Item) stamp() uint64       { return *it.u64(0) }
func (it Item) setStamp(v uint64)   { atomic.StoreUint64(it.u64(0), v) }
func (it Item) loadStamp() uint64   { return atomic.LoadUint64(it.u64(0)) }
func (it Item) lengths() uint32     { return *it.u32(8) }
func (it Item) bits() uint32        { return *it.u32(12) }
func (it Item) has(bit uint32) bool { return *it.u32(12)&bit != 0 }
func (it Item) set(bit uint32)      { *it.u32(12) |= bit }
func (it Item) clear(bit uint32)    { *it.u32(12) &^= bit }

func (it Item) setIf(bit uint32, on bool) {
	if on {
		it.set(bit)
	} else {
		it.clear(bit)
	}
}

func (it Item) accessed() uint32 { return *it.u32(12) >> accessShift }
func (it Item) setAccessed(seconds uint32) {
	w := it.u32(12)
	*w = *w&(1<<accessShift-1) | seconds<<accessShift
}

// markAccessed records a read. It writes only if the word changes, so that other cores keep their copies of the cache
// line.
func (it Item) markAccessed(seconds uint32) {
	w := it.u32(12)
	if marked := *w&(1<<accessShift-1) | bitFetched | seconds<<accessShift; marked != *w {
		*w = marked
	}
}

func (it Item) keyOffset() int { return int(keyOffsets[it.bits()&presence]) }

func (it Item) keyLen() int {
	if n := int(it.lengths() >> keyShift); n != longKey {
		return n
	}
	return int(it.longKeyField() &^ externalKey)
}

// group returns the item's zero-based group.
func (it Item) group() int { return int(it.lengths() >> groupShift & groupMask) }

func (it Item) setGroup(group int) {
	w := it.u32(8)
	*w = *w&^(groupMask<<groupShift) | uint32(group)<<groupShift
}

// Heat returns the item's classification by age and use.
func (it Item) Heat() Heat     { return Heat(it.lengths() >> heatShift & heatMask) }
func (it Item) setHeat(h Heat) { w := it.u32(8); *w = *w&^(heatMask<<heatShift) | uint32(h)<<heatShift }

// Key returns the item's key. The result points into the item, unless the key is longer than InlineKeyMax.
func (it Item) Key() []byte {
	if n := int(it.lengths() >> keyShift); n != longKey {
		return it.bytes(it.keyOffset(), n)
	}
	return it.longKeyBytes()
}

// DB returns the key's internal database.
func (it Item) DB() uint16 {
	if !it.has(bitDB) {
		return 0
	}
	return binary.LittleEndian.Uint16(it.bytes(it.keyOffset()-dbSize, dbSize))
}

// ValueLen returns the length of the value in bytes.
func (it Item) ValueLen() int {
	switch bits := it.bits(); {
	case bits&(bitLarge|bitTier) == 0:
		return int(it.lengths() & valueMask)
	case bits&bitLarge != 0:
		return int(*it.u32(headerSize + 4))
	}
	return it.tierLen()
}

// Large reports whether the value is stored in pieces outside the item's chunk. Such a value can be pinned.
func (it Item) Large() bool { return it.has(bitLarge) }

func (it Item) valueOffset() int {
	if n := int(it.lengths() >> keyShift); n != longKey {
		return it.keyOffset() + n
	}
	return it.keyOffset() + longKeySize + it.keyLen()
}

// Value returns a small item's value without copying it.
func (it Item) Value() []byte {
	if it.has(bitLarge | bitTier) {
		panic("BUG: Value called on a large item or a tier stub")
	}
	return it.bytes(it.valueOffset(), int(it.lengths()&valueMask))
}

// KeyValue returns a small item's key and value as one slice, normally without copying them.
func (it Item) KeyValue() (both []byte, keyLen int) {
	bits, lengths := it.bits(), it.lengths()
	if bits&(bitLarge|bitTier) != 0 {
		panic("BUG: KeyValue called on a large item or a tier stub")
	}
	if keyLen = int(lengths >> keyShift); keyLen == longKey {
		if it.hasExternalKey() {
			return append(it.Key(), it.Value()...), it.externalKeyLen()
		}
		keyLen = it.keyLen()
		return it.bytes(it.keyOffset()+longKeySize, keyLen+int(lengths&valueMask)), keyLen
	}
	return it.bytes(int(keyOffsets[bits&presence]), keyLen+int(lengths&valueMask)), keyLen
}

// IsObject reports whether the value is a container, which memcache clients cannot use.
func (it Item) IsObject() bool { return it.has(bitObject) }

// Plain reports whether the value is an unpadded string in memory. Bare reports whether the item is small and plain,
// and has no expiry, flags or marks.
func (it Item) Plain() bool { return !it.has(bitObject | bitTier | bitPadded) }
func (it Item) Bare() bool  { return !it.has(marked) && it.ExpiresAtMS() == 0 }

// Size returns the bytes that the item needs for its header, key and value.
func (it Item) Size() int {
	return it.headSize() + it.pieceBytes() + it.nodeBytes() + it.externalKeyLen()
}

// alike reports whether two items have the same size, group, weight and heat. It may return false even if these are all
// equal.
func (it Item) alike(other Item) bool {
	return it.lengths() == other.lengths() && (it.bits()^other.bits())&(presence|typeMask) == 0 && !it.has(bitLarge|bitObject)
}

func (it Item) headSize() int {
	n := it.valueOffset()
	if it.has(bitLarge) {
		return tableOffset(n) + pieceTableSize(it.ValueLen())
	}
	return n + int(it.lengths()&valueMask)
}

func (it Item) pieceBytes() int {
	if it.has(bitLarge) {
		return it.ValueLen()
	}
	return 0
}

// Flags returns the client's flags.
func (it Item) Flags() uint32 {
	if !it.has(bitFlags) {
		return 0
	}
	return binary.LittleEndian.Uint32(it.bytes(flagsOffset(it.bits()), flagsSize))
}

// CAS returns the item's CAS token, which is its stamp unless a client chose one.
func (it Item) CAS() uint64 {
	if it.has(bitCAS) {
		if cas := *it.u64(casOffset(it.bits())); cas != 0 {
			return cas
		}
	}
	return it.stamp()
}

// Version returns a number that changes whenever the item is modified, even if clients choose the CAS tokens. A new
// expiry alone does not change the number.
func (it Item) Version() uint64 { return it.stamp() }

// expired reports whether the item has expired by nowMS.
func (it Item) expired(nowMS int64) bool {
	at := it.ExpiresAtMS()
	return at != 0 && at <= nowMS
}

// ExpiresAtMS returns the expiry time in milliseconds since the epoch, or 0 if there is none.
func (it Item) ExpiresAtMS() int64 {
	if !it.has(bitExpiry) {
		return 0
	}
	return expiryOf(it.bytes(expiryOffset(it.bits()), expirySize))
}

func expiryOf(b []byte) int64 {
	return int64(uint64(binary.LittleEndian.Uint32(b)) | uint64(binary.LittleEndian.Uint16(b[4:]))<<32)
}

func (it Item) setExpiry(ms int64) {
	b := it.bytes(expiryOffset(it.bits()), expirySize)
	binary.LittleEndian.PutUint32(b, uint32(ms))
	binary.LittleEndian.PutUint16(b[4:], uint16(ms>>32))
}

// IdleMS returns the milliseconds since the item was last read or stored. The result has a resolution of one second and
// is capped at two days.
func (it Item) IdleMS(nowMS int64) int64 {
	return int64(min(idleSeconds(it.s.seconds(nowMS), it.accessed()), idleMax)) * 1000
}

// Fetched reports whether the item was read since it was stored.
func (it Item) Fetched() bool { return it.has(bitFetched) }

// SetFetched changes the mark that Fetched reports. The item must be locked or reserved.
func (it Item) SetFetched(on bool) { it.setIf(bitFetched, on) }

// Evictable reports whether the item is a cache item, which may be evicted under any policy.
func (it Item) Evictable() bool { return it.has(bitEvictable) }

// Stale and TokenSent return the meta protocol's stale and win bits. The bits may be changed only while the item is
// locked or reserved.
func (it Item) Stale() bool          { return it.has(bitStale) }
func (it Item) TokenSent() bool      { return it.has(bitTokenSent) }
func (it Item) SetStale(on bool)     { it.setIf(bitStale, on) }
func (it Item) SetTokenSent(on bool) { it.setIf(bitTokenSent, on) }

// KeyEncoded and SetKeyEncoded access the mark of a key that was sent in base64 and is reported that way to all
// clients. The mark may be changed only while the item is locked or reserved.
func (it Item) KeyEncoded() bool      { return it.has(bitKeyEncoded) }
func (it Item) SetKeyEncoded(on bool) { it.setIf(bitKeyEncoded, on) }

// Padded and SetPadded access the mark of a number that became shorter and was padded with spaces. The spaces are not
// part of the value. The mark may be changed only while the item is locked or reserved.
func (it Item) Padded() bool      { return it.has(bitPadded) }
func (it Item) SetPadded(on bool) { it.setIf(bitPadded, on) }

// Edited and SetEdited access the mark of a partly modified string. The mark is not persisted, and may be changed only
// while the item is locked or reserved.
func (it Item) Edited() bool      { return it.has(bitEdited) }
func (it Item) SetEdited(on bool) { it.setIf(bitEdited, on) }

// Segment returns the contiguous bytes of the value from offset `off` to the end of the value or of its piece.
func (it Item) Segment(off int) []byte {
	if it.has(bitLarge) {
		return it.pieces().segment(off)
	}
	return it.Value()[off:]
}

// AppendValue appends the value to dst.
func (it Item) AppendValue(dst []byte) []byte {
	if !it.has(bitLarge) {
		return append(dst, it.Value()...)
	}
	for off, v := 0, it.pieces(); off < v.n; {
		seg := v.segment(off)
		dst = append(dst, seg...)
		off += len(seg)
	}
	return dst
}

// WriteAt copies p into a reserved item's value at offset `off`.
func (it Item) WriteAt(p []byte, off int) {
	for len(p) > 0 {
		n := copy(it.Segment(off), p)
		p = p[n:]
		off += n
	}
}

// CopyPinned copies the whole of a pinned value into a reserved item at offset `off`.
func (it Item) CopyPinned(off int, from Pinned) {
	for at := 0; at < from.n; {
		seg := from.segment(at)
		it.WriteAt(seg, off+at)
		at += len(seg)
	}
}

// CopyValue copies the whole value of another item into a reserved item at offset `off`.
func (it Item) CopyValue(off int, from Item) {
	for at, n := 0, from.ValueLen(); at < n; {
		seg := from.Segment(at)
		it.WriteAt(seg, off+at)
		at += len(seg)
	}
}

// presenceOf returns the bits for the optional fields that spec needs, and bitObject for a container.
func (spec *Spec) presenceOf(db uint16) uint32 {
	return bitIf(bitCAS, spec.CAS != 0) | bitIf(bitExpiry, spec.ExpiresAtMS != 0) | bitIf(bitFlags, spec.Flags != 0) |
		bitIf(bitDB, db != 0) | bitIf(bitObject, spec.Object)
}

func bitIf(bit uint32, on bool) uint32 {
	if on {
		return bit
	}
	return 0
}

// write fills the header and the key of freshly allocated memory. The stamp
// stays zero: the item is not in the index.
func (it Item) write(k *Key, spec *Spec, bits uint32) {
	n := uint32(spec.ValueLen)
	if bits&bitLarge != 0 {
		n = 0
	}
	heat := Fixed
	if spec.Evictable {
		bits |= bitEvictable
		heat = Hot
	}
	g := it.s.groups
	group := g.find(g.weight(len(k.Bytes), spec.ValueLen, spec.Flags))
	*it.u32(8) = uint32(min(len(k.Bytes), longKey))<<keyShift | uint32(heat)<<heatShift | uint32(group)<<groupShift | n
	*it.u32(12) = bits
	if bits&presence != 0 {
		it.writeOptional(k.DB, spec, bits)
	}
	if len(k.Bytes) >= longKey {
		binary.LittleEndian.PutUint32(it.bytes(it.keyOffset(), longKeySize), uint32(len(k.Bytes)))
	}
	copy(it.Key(), k.Bytes)
}

func (it Item) writeOptional(db uint16, spec *Spec, bits uint32) {
	if bits&bitLarge != 0 {
		*it.u32(headerSize) = 1
		*it.u32(headerSize + 4) = uint32(spec.ValueLen)
	}
	if bits&bitCAS != 0 {
		*it.u64(casOffset(bits)) = spec.CAS
	}
	if bits&bitExpiry != 0 {
		it.setExpiry(spec.ExpiresAtMS)
	}
	if bits&bitFlags != 0 {
		binary.LittleEndian.PutUint32(it.bytes(flagsOffset(bits), flagsSize), spec.Flags)
	}
	if bits&bitDB != 0 {
		binary.LittleEndian.PutUint16(it.bytes(int(keyOffsets[bits&presence])-dbSize, dbSize), db)
	}
}

// matches reports whether the item has key k.
func (it Item) matches(k *Key) bool {
	if n := int(it.lengths() >> keyShift); n != longKey {
		return string(it.bytes(it.keyOffset(), n)) == string(k.Bytes) && it.DB() == k.DB
	}
	return it.hasLongKey(k.Bytes) && it.DB() == k.DB
}
