package slots

import (
	"bytes"

	"github.com/pandabeardb/panda/internal/simd"
)

const (
	Bits  = 14
	Count = 1 << Bits
)

// Of returns the slot of a key. If the key has a non-empty hash tag between the first '{' and the next '}', only the
// tag is hashed.
func Of(key []byte) uint16 {
	if open := bytes.IndexByte(key, '{'); open >= 0 {
		if n := bytes.IndexByte(key[open+1:], '}'); n > 0 {
			key = key[open+1 : open+1+n]
		}
	}
	return simd.CRC16(key) & (Count - 1)
}
