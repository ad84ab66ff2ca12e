package effectlog

import (
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// Progress excludes a preallocated segment, and reaches the total.
func TestProgress(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	for group := Group(1); group <= 90 || w.spare == nil; group++ {
		must(t, w.Write(group, chunksOf(min(group, 90))))
		must(t, w.Sync())
	}
	must(t, w.Note())
	infos, err := disk.List(".")
	must(t, err)
	all := int64(0)
	for _, info := range infos {
		all += info.Size()
	}
	var last, total int64
	tail, err := Read(disk, ".", ReadOptions{chunk: 8 << 10, Progress: func(done, of int64) {
		if done < last || done > of || total != 0 && total != of {
			t.Errorf("progress %d of %d was reported after %d of %d", done, of, last, total)
		}
		last, total = done, of
	}}, wholeRecords)
	must(t, err)
	if len(tail.blank) != 1 || total >= all || total == 0 || last != total {
		t.Errorf("the final progress is %d of %d bytes; the files have %d, and %d are preallocated", last, total, all, len(tail.blank))
	}
}
