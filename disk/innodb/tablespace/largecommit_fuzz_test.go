package tablespace

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
)

// FuzzLargeCommit recovers from a changed and shortened file with one page. Damage to the page must be refused before
// anything is written, and a refused file must be kept.
func FuzzLargeCommit(f *testing.F) {
	whole := make([]byte, largePages+page.Size)
	binary.BigEndian.PutUint64(whole, largeMagic)
	binary.BigEndian.PutUint32(whole[16:], 1)
	page.NewLog(whole[largeHeads:], page.FirstLSN)
	page.InitHeader(whole[largePages:], 0, 1, page.TypeBitmap)
	page.Stamp(whole[largePages:], 1)
	binary.BigEndian.PutUint32(whole[20:], crc32.Checksum(whole[largeHeads:], castagnoli))
	for _, at := range []uint16{0, 8, 16, 19, 20, largeHeads, largePages + 100} {
		f.Add(at, uint8(1), uint16(0))
		f.Add(at, uint8(0), at)
	}
	f.Fuzz(func(t *testing.T, at uint16, mask uint8, cut uint16) {
		data := bytes.Clone(whole)
		data[int(at)%len(data)] ^= mask
		data = data[:len(data)-int(cut)%len(data)]
		folder := diotest.New()
		storeFile(t, folder, LargeName, data)
		storeFile(t, folder, redo.FirstFile, make([]byte, page.LogHead))
		system, written := storeFile(t, folder, "ibdata1", make([]byte, 2*page.Size)), make([]byte, page.Size)
		refusal := RecoverLarge(folder, []string{"ibdata1"})
		if _, err := system.ReadAt(written, page.Size); err != nil {
			t.Fatal(err)
		}
		fenced, _ := redo.Fenced(folder)
		_, missing := folder.Open(LargeName, 0)
		if refusal == nil && (fenced || !bytes.Equal(written, whole[largePages:])) {
			t.Fatal("the file is accepted, but the commit is incomplete")
		}
		if refusal != nil && (!fenced || missing != nil || !page.IsZero(written) || bytes.Equal(data, whole)) {
			t.Fatalf("after %v: fenced %v, file %v, page unchanged %v", refusal, fenced, missing, page.IsZero(written))
		}
	})
}
