package rdb

import (
	"bytes"
	"errors"
	"testing"
)

// The reader accepts the length of any string that the store can hold. The files end early, to keep the test small.
func TestLongestString(t *testing.T) {
	for length, want := range map[uint64]error{512<<20 + 1: ErrEnd, 1 << 30: ErrEnd, 1<<30 + 1: ErrTooLong} {
		plain, packed := appendLength(nil, length), appendLength(appendLength([]byte{lengthSpecial | encodedLZF}, length/2), length)
		for _, file := range [][]byte{plain, packed} {
			in := input{file: bytes.NewReader(file), buf: make([]byte, 0, inputBytes)}
			if in.string(nil); !errors.Is(in.err, want) {
				t.Errorf("%x: %v, want %v", file, in.err, want)
			}
		}
	}
}
