package cipher

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"io"
)

const lengthPrefixBytes = 4 // the uncompressed length, which precedes the zlib stream

// Compress appends COMPRESS(text).
func Compress(dst, text []byte) []byte {
	if len(text) == 0 {
		return dst
	}
	b := bytes.NewBuffer(binary.LittleEndian.AppendUint32(dst, uint32(len(text))&0x3fffffff))
	w := zlib.NewWriter(b)
	w.Write(text)
	w.Close()
	packed := b.Bytes()
	if packed[len(packed)-1] == ' ' { // a CHAR column would drop a trailing space
		packed = append(packed, '.')
	}
	return packed
}

// UncompressedLength implements UNCOMPRESSED_LENGTH(). ok is false if the input is too short.
func UncompressedLength(text []byte) (n uint32, ok bool) {
	if len(text) == 0 {
		return 0, true
	}
	if len(text) <= lengthPrefixBytes {
		return 0, false
	}
	return binary.LittleEndian.Uint32(text) & 0x3fffffff, true
}

// Uncompress appends UNCOMPRESS(text), up to `limit` bytes. ok is false if the input is not compressed data.
func Uncompress(dst, text []byte, limit int) (_ []byte, ok bool) {
	n, ok := UncompressedLength(text)
	if !ok || int(n) > limit {
		return nil, false
	}
	if len(text) == 0 {
		return dst, true
	}
	r, err := zlib.NewReader(bytes.NewReader(text[lengthPrefixBytes:]))
	if err != nil {
		return nil, false
	}
	b := bytes.NewBuffer(dst)
	b.Grow(int(n) + bytes.MinRead)
	read, err := b.ReadFrom(io.LimitReader(r, int64(n)+1)) // zlib verifies the checksum at the end of the stream
	if err != nil || read > int64(n) {
		return nil, false
	}
	return b.Bytes(), true
}
