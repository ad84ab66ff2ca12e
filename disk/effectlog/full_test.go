package effectlog

import (
	"errors"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// On a file system without preallocation, writes may run out of space even in the middle of a group. They are retried,
// and a crash in between leaves a valid log.
func TestWritesRunOutOfSpace(t *testing.T) {
	disk := diotest.New()
	w := start(t, disk, &Tail{})
	r := rand.New(rand.NewPCG(1, 1))
	found := 0
	full := func(e diotest.Event) error {
		if e.Call == "write" && e.Size > dio.BlockSize && r.IntN(3) == 0 { // a write of one block is atomic
			found++
			return syscall.ENOSPC
		}
		return nil
	}
	again := func(f func() error) {
		t.Helper()
		for {
			disk.Before(full)
			err := f()
			disk.Before(nil)
			if err == nil {
				return
			}
			if !errors.Is(err, ErrFull) {
				t.Fatal(err)
			}
			if found%5 == 0 {
				tail, last, err := readAll(disk.Crash(diotest.Tears(uint64(found))[found%3]), ReadOptions{})
				if err != nil || last < w.mark {
					t.Fatalf("after a crash: read up to group %d of %d, %+v, %v", last, w.mark, tail, err)
				}
			}
		}
	}
	const groups = 300
	for group := Group(1); group <= groups; group++ {
		again(func() error { return w.Write(group, chunksOf(group)) })
		if r.IntN(2) == 0 {
			again(w.Flush)
		}
		if r.IntN(10) == 0 {
			again(w.Sync)
		}
	}
	must(t, w.Close())
	if _, last, err := readAll(disk, ReadOptions{}); err != nil || last != groups || found < 50 {
		t.Errorf("read up to group %d, %v, out of space %d times", last, err, found)
	}
}
