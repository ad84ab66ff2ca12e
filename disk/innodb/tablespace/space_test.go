package tablespace

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"github.com/pandabeardb/panda/disk/disktest"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// TestSeveralFiles reads across the boundaries of the system tablespace's files.
func TestSeveralFiles(t *testing.T) {
	var all []byte
	for i := range 6 {
		all = append(all, bytes.Repeat([]byte{byte(i + 1)}, page.Size)...)
	}
	folder := disktest.Folder{"ibdata1": all[:2*page.Size], "ibdata2": all[2*page.Size : 3*page.Size], "ibdata3": all[3*page.Size:]}
	files, err := OpenFiles(folder.FS(), []string{"ibdata1", "ibdata2", "ibdata3"}, 0)
	if err != nil {
		t.Fatal(err)
	}
	for first := range 6 {
		have := make([]byte, len(all)-first*page.Size)
		for _, buffers := range [][][]byte{{have}, {have[:page.Size], have[page.Size:]}} {
			clear(have)
			if n, err := files.ReadVec(buffers, int64(first*page.Size)); n != len(have) || err != nil || !bytes.Equal(have, all[first*page.Size:]) {
				t.Errorf("from page %d, %d buffers: read %d bytes, %v; or the contents differ", first, len(buffers), n, err)
			}
		}
	}
	if _, err := files.ReadVec([][]byte{make([]byte, page.Size)}, int64(len(all))); !errors.Is(err, io.EOF) {
		t.Errorf("reading past the end: %v", err)
	}
}
