package tablespace

import (
	"io/fs"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
)

// emptyFolder counts how often it is listed.
type emptyFolder struct {
	dio.FS
	listed int
}

func (f *emptyFolder) List(string) ([]fs.FileInfo, error) {
	f.listed++
	return nil, nil
}

// The log may have millions of records for tables that were dropped, with no .ibd file left.
func TestRecoveryScansFolderOnce(t *testing.T) {
	folder := &emptyFolder{}
	r := &recovery{folder: folder, spaces: map[uint32]*Files{0: nil}}
	for _, id := range []uint32{3, 3, 4} {
		if files, err := r.space(id); files != nil || err != nil {
			t.Fatal(files, err)
		}
	}
	if folder.listed != 1 {
		t.Errorf("the folder was listed %d times", folder.listed)
	}
}
