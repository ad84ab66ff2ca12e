package myisam

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"testing"
)

// FuzzSumFile checks that a checksum file is refused or written again byte for byte. The file's own checksum is valid.
func FuzzSumFile(f *testing.F) {
	seed := (&sumFile{[]byte("header"), blockSums{dataBlockBytes + 1, []uint32{1, 2}}, blockSums{1, []uint32{3}}}).append(nil)
	if parseSumFile(seed) == nil {
		f.Fatal("the seed is refused")
	}
	f.Add(seed[:len(seed)-4])
	f.Fuzz(func(t *testing.T, body []byte) {
		file := binary.BigEndian.AppendUint32(bytes.Clone(body), crc32.Checksum(body, castagnoli))
		if s := parseSumFile(file); s != nil && !bytes.Equal(s.append(nil), file) {
			t.Fatalf("the file is read as %+v", s)
		}
	})
}
