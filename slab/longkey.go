package slab

import "encoding/binary"

// A key longer than InlineKeyMax does not fit into its item's chunk. It is stored in a list of fixed chunks:
//
//	 0  zero   8   as in a reserved item, so eviction and compaction leave the chunk alone
//	 8  next   8
//	16  bytes      keyPieceBytes of the key, or the rest
//
// In the key's place the item has a stub with the key's length and a reference to the first chunk, and externalKey is
// set in the stub's length. The chunks are freed when the item leaves the index, or is discarded before it has entered
// the index.
const (
	// MaxKeyLen is the longest key, in bytes, as in Redis.
	MaxKeyLen = 512 << 20
	// InlineKeyMax is the longest key that fits into a chunk together with the largest small value.
	InlineKeyMax = 16_000

	externalKey   = 1 << 31
	keyPieceNext  = 8
	keyPieceHead  = 16
	keyPieceBytes = maxChunk - keyPieceHead

	// bitWritten is set in the result of `reserve` if that method has already written the item. The bit is never stored in
	// an item.
	bitWritten = 1 << 31
)

// SetOldPeers records whether the store is replicated to nodes that run older releases. While `any` is set, clients
// cannot create keys longer than InlineKeyMax or hash fields that expire. While `needWholeStrings` is set, an edit that
// lengthens a string or has several patches logs the whole value.
func (s *Store) SetOldPeers(any, needWholeStrings bool) {
	s.oldPeers.Store(any)
	s.wholeStrings.Store(needWholeStrings)
}

// HasOldPeers and PeersNeedWholeStrings return the values last passed to SetOldPeers.
func (s *Store) HasOldPeers() bool           { return s.oldPeers.Load() }
func (s *Store) PeersNeedWholeStrings() bool { return s.wholeStrings.Load() }

// reserveWithExternalKey is like reserve, but for a key longer than InlineKeyMax.
func (h *Handle) reserveWithExternalKey(k *Key, spec *Spec) (Item, uint32, error) {
	if len(k.Bytes) > MaxKeyLen || len(k.Bytes) > h.s.limitRuns()<<runShift {
		return Item{}, 0, ErrTooLarge
	}
	first, err := h.storeKey(k.Bytes, h.domainFor(spec))
	if err != nil {
		return Item{}, 0, h.refused(k, spec, err)
	}
	var stub [longKey]byte
	binary.LittleEndian.PutUint64(stub[:], uint64(len(k.Bytes)))
	binary.LittleEndian.PutUint64(stub[8:], uint64(first))
	short := Key{DB: k.DB, Slot: k.Slot, Hash: k.Hash, Bytes: stub[:]}
	it, bits, err := h.reserve(&short, spec)
	if err != nil {
		h.s.freeKeyPieces(first)
		return Item{}, 0, err
	}
	if bits&bitLarge == 0 {
		it.write(&short, spec, bits)
	}
	it.markExternalKey()
	return it, bits | bitWritten, nil
}

// storeKey copies a key into a list of chunks, evicting as an allocation in d would.
func (h *Handle) storeKey(key []byte, d *domain) (first ref, err error) {
	s := h.s
	for at := (len(key) - 1) / keyPieceBytes * keyPieceBytes; at >= 0; at -= keyPieceBytes {
		piece := key[at:min(len(key), at+keyPieceBytes)]
		r, err := h.allocFixedFor(s.classes.For(keyPieceHead+len(piece)), d)
		if err != nil {
			s.freeKeyPieces(first)
			return 0, err
		}
		chunk := s.item(r)
		*chunk.u64(keyPieceNext), first = uint64(first), r
		copy(chunk.bytes(keyPieceHead, len(piece)), piece)
	}
	return first, nil
}

func (s *Store) freeKeyPieces(r ref) {
	for r != 0 {
		next := ref(*s.item(r).u64(keyPieceNext))
		s.freeChunk(r)
		r = next
	}
}

// releaseKey frees the chunks of an item's key, if it has any.
func (s *Store) releaseKey(it Item) {
	if it.hasExternalKey() {
		_, first := it.keyStub()
		s.freeKeyPieces(first)
	}
}

func (it Item) hasExternalKey() bool {
	return it.lengths()>>keyShift == longKey && it.longKeyField()&externalKey != 0
}

func (it Item) longKeyField() uint32 {
	return binary.LittleEndian.Uint32(it.bytes(it.keyOffset(), longKeySize))
}

func (it Item) markExternalKey() {
	binary.LittleEndian.PutUint32(it.bytes(it.keyOffset(), longKeySize), longKey|externalKey)
}

// storedKey returns the key bytes in the item's chunk. For an external key, those bytes are the stub.
func (it Item) storedKey() []byte { return it.bytes(it.valueOffset()-it.keyLen(), it.keyLen()) }

func (it Item) keyStub() (length int, first ref) {
	stub := it.storedKey()
	return int(binary.LittleEndian.Uint64(stub)), ref(binary.LittleEndian.Uint64(stub[8:]))
}

// externalKeyLen returns the length of a key that is stored outside the item, or 0.
func (it Item) externalKeyLen() (length int) {
	if it.hasExternalKey() {
		length, _ = it.keyStub()
	}
	return length
}

// keyPieces yields the parts of an external key.
func (it Item) keyPieces(yield func([]byte) bool) {
	left, r := it.keyStub()
	for ; left > 0; left -= keyPieceBytes {
		chunk := it.s.item(r)
		if !yield(chunk.bytes(keyPieceHead, min(left, keyPieceBytes))) {
			return
		}
		r = ref(*chunk.u64(keyPieceNext))
	}
}

// longKeyBytes implements Key for a key of at least longKey bytes.
func (it Item) longKeyBytes() []byte {
	if !it.hasExternalKey() {
		return it.storedKey()
	}
	key := make([]byte, 0, it.externalKeyLen())
	for piece := range it.keyPieces {
		key = append(key, piece...)
	}
	return key
}

// hasLongKey compares a key of at least longKey bytes without copying it.
func (it Item) hasLongKey(key []byte) bool {
	if !it.hasExternalKey() {
		return string(it.storedKey()) == string(key)
	}
	if it.externalKeyLen() != len(key) {
		return false
	}
	for piece := range it.keyPieces {
		if string(piece) != string(key[:len(piece)]) {
			return false
		}
		key = key[len(piece):]
	}
	return true
}
