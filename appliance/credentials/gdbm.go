package credentials

import "encoding/binary"

// Fedora's and Red Hat's saslpasswd2 writes a GDBM file, with the same keys and values
// as a Berkeley DB file has. Numbers are in the byte order of the machine that wrote them:
//
//	header     0 magic    8 directory: place (8)    16 its bytes    24 bytes of a bucket
//	           28 elements of a bucket
//	directory  places of buckets (8 each); several may be the same
//	bucket     104 bits   108 entries   112 elements, each
//	             0 hash, -1: none   8 place of the key (8), the value follows it
//	            16 bytes of the key   20 bytes of the value
const (
	gdbmMagic        = 0x13579acf // GDBM_MAGIC64
	gdbmMagicNumsync = 0x13579ad1 // GDBM_NUMSYNC_MAGIC64

	gdbmDirectory     = 8
	gdbmDirectorySize = 16
	gdbmBucketSize    = 24
	gdbmBucketElems   = 28
	gdbmHeaderEnd     = 32

	gdbmBucketHead  = 112
	gdbmElementSize = 24
	gdbmNone        = 1<<32 - 1
)

// gdbmOrder returns the byte order of a GDBM file, or nil if it is not one.
func gdbmOrder(text []byte) binary.ByteOrder {
	if len(text) < gdbmHeaderEnd {
		return nil
	}
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if magic := order.Uint32(text); magic == gdbmMagic || magic == gdbmMagicNumsync {
			return order
		}
	}
	return nil
}

// parseGDBM reads the users from a sasldb in GDBM format.
func parseGDBM(d *digester, text []byte, order binary.ByteOrder) (*accounts, error) {
	part := func(at, n uint64) []byte { // returns nil if the range is outside the file
		if size := uint64(len(text)); at > size || n > size-at {
			return nil
		}
		return text[at : at+n : at+n]
	}
	directory := part(order.Uint64(text[gdbmDirectory:]), uint64(order.Uint32(text[gdbmDirectorySize:])))
	size, elements := uint64(order.Uint32(text[gdbmBucketSize:])), uint64(order.Uint32(text[gdbmBucketElems:]))
	if len(directory) == 0 || elements == 0 || gdbmBucketHead+elements*gdbmElementSize > size {
		return nil, errDamaged
	}
	a := newAccounts()
	seen := map[uint64]bool{}
	for ; len(directory) >= 8; directory = directory[8:] {
		at := order.Uint64(directory)
		if seen[at] {
			continue
		}
		seen[at] = true
		bucket := part(at, size)
		if bucket == nil {
			return nil, errDamaged
		}
		for e := bucket[gdbmBucketHead : gdbmBucketHead+elements*gdbmElementSize]; len(e) > 0; e = e[gdbmElementSize:] {
			if order.Uint32(e) == gdbmNone {
				continue
			}
			keySize, valueSize := uint64(order.Uint32(e[16:])), uint64(order.Uint32(e[20:]))
			both := part(order.Uint64(e[8:]), keySize+valueSize)
			if both == nil || keySize+valueSize > entryMax {
				return nil, errDamaged
			}
			a.addProperty(d, both[:keySize], both[keySize:])
		}
		if len(a.accepted) > accountsMax {
			return nil, errTooMany
		}
	}
	return a, nil
}
