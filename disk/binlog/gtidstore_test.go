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
