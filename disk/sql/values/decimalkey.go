package values

import (
	"encoding/binary"
	"math"
)

// AppendSortKey appends bytes that compare in the same way as the numbers, which must have at most the given scale. No
// key is a prefix of another.
func (d *Decimal) AppendSortKey(dst []byte, scale int) []byte {
	whole := d.intWords()
	for whole > 0 && d.word(whole-1) == 0 {
		whole--
	}
	var sign uint32
	if d.Negative && !d.IsZero() {
		sign = math.MaxUint32
	}
	dst = append(dst, byte(0x80+whole)^byte(sign))
	for place := whole - 1; place >= -wordsFor(scale); place-- {
		dst = binary.BigEndian.AppendUint32(dst, d.word(place)^sign)
	}
	return dst
}
