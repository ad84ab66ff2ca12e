package redo

import (
	"errors"
	"reflect"
	"testing"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

// FuzzRecords applies any records to pages of both sizes. Replay receives a record in pieces, so each prefix of a
// record must be incomplete, and the bytes after a record must not matter.
func FuzzRecords(f *testing.F) {
	var g Group
	image := make([]byte, 1024)
	copy(image[page.DataOffset:], "head")
	copy(image[1020:], "tail")
	g.Write(1, 1<<20, 100, []byte("change"))
	g.PackedPage(1<<30, 200, image, true)
	f.Add(append(g.records, kindEnd))
	pages := [][]byte{make([]byte, page.Size), make([]byte, 1024)}
	f.Fuzz(func(t *testing.T, log []byte) {
		for {
			var r, alone Record
			kind, n, err := parse(log, &r)
			if n == 0 {
				if err != nil && !errors.Is(err, ErrForeign) {
					t.Fatal(err)
				}
				return
			}
			for size := range n + 1 {
				if _, m, err := parse(log[:size:size], &alone); err != nil || m != size/n*n {
					t.Fatalf("%d of %d bytes are read as %d, %v", size, n, m, err)
				}
			}
			if !reflect.DeepEqual(alone, r) {
				t.Fatalf("the record is %+v, but %+v at the end of the log", r, alone)
			}
			for _, p := range pages {
				if err := r.Apply(p); kind != kindEnd && err != nil && !errors.Is(err, ErrForeign) {
					t.Fatal(err)
				}
			}
			log = log[n:]
		}
	})
}
