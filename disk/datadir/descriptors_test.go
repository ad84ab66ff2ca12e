package datadir

import (
	"fmt"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
)

// TestEvictedFilesStayTheSame checks that a handle still refers to the same file after its descriptor was evicted, even
// if the file was renamed or removed.
func TestEvictedFilesStayTheSame(t *testing.T) {
	folder, err := dio.Folder(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Error(err)
		}
	}
	d := newDescriptorCache(folder)
	d.setLimits(2, 1)
	files := make([]dio.File, 10)
	for i := range files {
		if files[i], err = d.Open(fmt.Sprint(i, ".ibd"), dio.New); err != nil {
			t.Fatal(err)
		}
		_, err = files[i].WriteAt([]byte{byte(i)}, 0)
		must(err)
	}
	if n := d.innodb.open.Len(); n != 2 {
		t.Errorf("%d descriptors", n)
	}
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for n := range 500 {
				got, i := []byte{0}, n*7%len(files)
				if _, err := files[i].ReadAt(got, 0); err != nil || got[0] != byte(i) {
					t.Errorf("file %d contains %d: %v", i, got[0], err)
					return
				}
			}
		})
	}
	must(d.Rename("0.ibd", "new.ibd"))
	must(d.Rename("1.ibd", "2.ibd"))
	must(d.Remove("3.ibd"))
	must(d.Rename("4.ibd", "3.ibd"))
	readers.Wait()
	for _, f := range files {
		must(f.Sync())
		must(f.Close())
		if _, err := f.Size(); err == nil {
			t.Error("a closed file was reopened")
		}
	}
	if d.innodb.open.Len()+len(d.named) > 0 {
		t.Errorf("%d descriptors and %d names are left", d.innodb.open.Len(), len(d.named))
	}
}
