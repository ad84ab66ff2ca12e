package persist

import (
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/internal/alloctest"
)

// Once the buffers have grown, effects cause no allocation on the loop or the writer.
func TestEffectsAllocateNothing(t *testing.T) {
	for _, fsync := range []Fsync{FsyncEverySecond, FsyncAlways} {
		disk, err := dio.Folder(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		c := testConfig(disk, ModeLog, fsync)
		c.SegmentBytes = 256 << 20 // so that no other segment is started
		r := open(t, c)
		s := newSetter(r, 1000)
		for range 200 { // grows the index fully, but stays below half a segment
			s.turn()
		}
		r.k.folderMu.Lock() // blocks the watch goroutine, which allocates every second
		alloctest.Zero(t, "a turn of 16 sets", s.turn)
		r.k.folderMu.Unlock()
		r.close()
	}
}
