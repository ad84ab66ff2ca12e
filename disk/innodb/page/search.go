package page

import (
	"cmp"
	"math/bits"
)

// PrefetchDirectory loads the page directory into the processor's cache while the caller reads the header.
func PrefetchDirectory(p []byte) { prefetch(p, Size-TrailerSize-lineSize) }

const (
	slotParts = 4 // records per directory slot after sequential inserts
)

type integerKey struct {
	value   uint64
	shift   uint
	nullBit byte // of the first field; 0 if that is NOT NULL
}

// exceeds returns 1 if a record sorts before the key, and otherwise 0. It has no branch.
func (k integerKey) exceeds(p []byte, origin int) uint64 {
	_, lower := bits.Sub64(u64(p, origin)>>(k.shift%64), k.value, 0)
	return lower | uint64(p[origin-extraSize-1]&k.nullBit)
}

// SearchInteger returns the last record of a COMPACT page whose integer key is below `key`. The integer is in the
// record's first `size` bytes, at most 8. If there is no such record, it returns the first record, and `found` is
// false. If the first field is `nullable`, a record in which it is NULL is below every key.
func SearchInteger(p []byte, size int, nullable bool, key uint64) (last int, found bool, err error) {
	const few = 16 // slots probed at once, so that their cache misses overlap
	k := integerKey{value: key, shift: uint(64 - 8*size)}
	if nullable {
		k.nullBit = 1
	}
	low, high := 0, Slots(p)-1 // the slots of infimum and supremum
	if high < 1 || high > (Size-TrailerSize-heapCompact)/slotSize {
		return 0, false, ErrList
	}
	for high-low > few {
		middle := int(uint(low+high) / 2)
		origin := Slot(p, middle)
		if origin == 0 {
			return 0, false, ErrList
		}
		if k.exceeds(p, origin) != 0 {
			low = middle
		} else {
			high = middle
		}
	}
	less := uint64(0)
	for slot := low + 1; slot < high; slot++ {
		origin := Slot(p, slot)
		if origin == 0 {
			return 0, false, ErrList
		}
		less += k.exceeds(p, origin)
	}
	if low += int(less); low > 0 {
		last = Slot(p, low)
	} else {
		last = infimumCompact
	}
	if after := Slot(p, low+1); low > 0 && after > last { // sequentially inserted records are stored between `last` and `after`
		for part := 1; part < slotParts; part++ {
			prefetch(p, last+(after-last)*part/slotParts)
		}
	}
	for range recordsMax {
		next, ok, err := NextRecord(p, last, true)
		if err != nil || !ok && last == infimumCompact {
			return 0, false, cmp.Or(err, ErrList)
		}
		switch {
		case last == infimumCompact && IsMinRecord(p, next, true): // the key of the minimum record is ignored
		case ok && k.exceeds(p, next) != 0:
		case last == infimumCompact:
			return next, false, nil
		default:
			return last, true, nil
		}
		last = next
	}
	return 0, false, ErrList
}

// PrefetchAhead is called when a scan moves from one record to the next. It prefetches bytes further on in the page,
// where later records are stored if they were inserted in order.
func PrefetchAhead(p []byte, from, to int) {
	const distance, most = 16 * lineSize, 8 * lineSize
	for at, end := (from+distance)&^(lineSize-1), min(min(to, from+most)+distance, Size); at+lineSize <= end; at += lineSize {
		prefetch(p, at)
	}
}
