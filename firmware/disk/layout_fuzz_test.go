package disk

import (
	"bytes"
	"strings"
	"testing"
)

// FuzzSuperblock checks that only a whole superblock with ext4's magic number is accepted, and that its label is read
// without the padding.
func FuzzSuperblock(f *testing.F) {
	whole := []byte{4: 1, 0x18: 2, 0x38: 0x53, 0x39: 0xef, 1023: 0}
	copy(whole[0x78:], dataName)
	f.Add(whole)
	f.Add(whole[:1023])
	f.Add(make([]byte, 1024))
	f.Fuzz(func(t *testing.T, block []byte) {
		fs, err := readExt4(bytes.NewReader(append(make([]byte, 1024), block...)), 0)
		if (err == nil) != (len(block) >= 1024 && string(block[0x38:0x3a]) == "\x53\xef") {
			t.Fatalf("%+v, %v", fs, err)
		}
		if err == nil && (!bytes.HasPrefix(block[0x78:], []byte(fs.label)) || strings.HasSuffix(fs.label, "\x00") || fs.size%1024 != 0) {
			t.Fatalf("%+v", fs)
		}
	})
}
