package binlog

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

func TestStoredGTIDsHaveChecksum(t *testing.T) {
	set := gtid.Set{}.With(gtid.ID{Source: gtid.NewUUID(), Number: 123}).With(gtid.ID{Source: gtid.NewUUID(), Number: 45})
	content := EncodeGTIDs(set, "log.000002")
	if read, file, err := decodeGTIDs(content); err != nil || read.String() != set.String() || file != "log.000002" {
		t.Fatal(read, file, err)
	}
	for i := range content {
		flipped := bytes.Clone(content)
		flipped[i] ^= 1
		for _, damaged := range [][]byte{flipped, content[:i]} {
			if _, _, err := decodeGTIDs(damaged); err == nil {
				t.Errorf("%q was accepted", damaged)
			}
		}
	}
}

// The input is also tried with a valid checksum, which the fuzzer would not find.
func FuzzDecodeGTIDs(f *testing.F) {
	f.Add("log.000002\n11111111-1111-1111-1111-111111111111:1-5:9,\n22222222-2222-2222-2222-222222222222:7\n")
	f.Add(string(EncodeGTIDs(gtid.Set{}, "")))
	f.Fuzz(func(t *testing.T, text string) {
		for _, content := range [][]byte{[]byte(text), withChecksumLine(text)} {
			set, file, err := decodeGTIDs(content)
			if err != nil {
				continue
			}
			if again, same, err := decodeGTIDs(EncodeGTIDs(set, file)); err != nil || same != file || !again.Contains(set) || !set.Contains(again) {
				t.Fatalf("%s in %q was read back as %s in %q: %v", set, file, again, same, err)
			}
		}
	})
}
