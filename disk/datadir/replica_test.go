package datadir

import (
	"testing"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

func TestTemporaryTableDoesNotDamageAReplica(t *testing.T) {
	d, err := OpenFolder(diotest.New(), Options{Write: true, Replica: true, LogFiles: 2, LogFileBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	scratch, err := OpenScratch(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer scratch.Close()
	for pool, want := range map[*buffer.Pool]bool{d.pool: true, scratch.dir.pool: false} {
		if d.OwnsBadPage(&buffer.PageError{File: "ibdata1", Err: buffer.ErrDamaged, Pool: pool}) != want {
			t.Errorf("the result is not %t", want)
		}
	}
}
