package record

import (
	"encoding/binary"
	"iter"
)

// The value of a KindFlushAll is a list of marks in slot order, one for each affected slot. A mark is sequence << 14 |
// slot, and invalidates the slot's items up to that sequence.

const (
	markLen  = 8         // bytes
	slotMask = 1<<14 - 1 // selects the slot bits of a stamp
)

// AppendMark appends a mark. Its slot must be higher than those of the earlier marks.
func AppendMark(dst []byte, mark uint64) []byte {
	return binary.LittleEndian.AppendUint64(dst, mark)
}

// Marks yields the marks in the value of a checked record.
func Marks(value []byte) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for ; len(value) >= markLen; value = value[markLen:] {
			if !yield(binary.LittleEndian.Uint64(value)) {
				return
			}
		}
	}
}

// marksInOrder reports whether a value consists of complete marks with strictly increasing slots.
func marksInOrder(value []byte) bool {
	if len(value)%markLen != 0 {
		return false
	}
	last := -1
	for mark := range Marks(value) {
		slot := int(mark & slotMask)
		if slot <= last {
			return false
		}
		last = slot
	}
	return true
}
