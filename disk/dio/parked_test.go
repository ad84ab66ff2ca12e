package dio

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/internal/alloctest"
)

// concurrentFile returns a file of zeros on which every access tries to park, or skips the test.
func concurrentFile(t *testing.T, blocks int) *diskFile {
	disk, err := Folder(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	opened, err := disk.Open("file", New|Direct|Concurrent)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { opened.Close() })
	f, zeros := opened.(*diskFile), Aligned(blocks*BlockSize)
	if _, err := f.WriteAt(zeros, 0); err != nil {
		t.Fatal(err)
	}
	if !f.direct || len(parkingQueues()) == 0 || !f.transferParked(false, zeros[:BlockSize], 0) && !f.parks.Load() {
		t.Skip("the kernel does not support asynchronous direct I/O here")
	}
	accesses.begin()
	t.Cleanup(accesses.end)
	return f
}

// Each goroutine reads what it wrote last, also if there are more of them than a queue holds.
func TestParkedAccesses(t *testing.T) {
	const goroutines = 2 * parkedDepth
	f := concurrentFile(t, goroutines)
	var running sync.WaitGroup
	for i := range goroutines {
		running.Go(func() {
			random, offset := rand.NewChaCha8([32]byte{byte(i), byte(i >> 8)}), int64(i)*BlockSize
			want, have := Aligned(BlockSize), Aligned(BlockSize)
			for range 4 {
				random.Read(want)
				written, writeErr := f.WriteAt(want, offset)
				read, readErr := f.ReadVec([][]byte{have}, offset)
				if err := errors.Join(writeErr, readErr); err != nil || written != BlockSize || read != BlockSize || !bytes.Equal(have, want) {
					t.Errorf("block %d: wrote %d bytes, read %d, equal: %t, error: %v", i, written, read, bytes.Equal(have, want), err)
				}
			}
		})
	}
	running.Wait()
	for _, q := range parkingQueues() {
		if q.mu.Lock(); len(q.free) != parkedDepth || q.collecting {
			t.Errorf("an idle queue has %d free tags, and collecting is %t", len(q.free), q.collecting)
		}
		q.mu.Unlock()
	}
}

// A parked access fails like a blocking one.
func TestParkedErrors(t *testing.T) {
	f, two := concurrentFile(t, 1), Aligned(2*BlockSize)
	if n, err := f.ReadVec([][]byte{two}, 0); n != BlockSize || err != io.EOF {
		t.Errorf("across the end of the file: %d, %v", n, err)
	}
	f.Close()
	if _, err := f.ReadVec([][]byte{two}, 0); err == nil {
		t.Error("a closed file was read")
	}
	if _, err := f.WriteAt(two, 0); err == nil {
		t.Error("a closed file was written")
	}
}

func TestParkedReadAllocatesNothing(t *testing.T) {
	f, block := concurrentFile(t, 1), Aligned(BlockSize)
	alloctest.Zero(t, "a parked read", func() {
		if !f.transferParked(false, block, 0) {
			t.Fatal("the read did not park")
		}
	})
}

// The queues outlive a synctest bubble that opens them. The runtime ends the process if a bubble's channel is used outside it.
func TestParkingQueuesOpenedInBubble(t *testing.T) {
	f, block, usual := concurrentFile(t, 1), Aligned(BlockSize), parkingQueues
	defer func() { parkingQueues = usual }()
	parkingQueues = sync.OnceValue(openParkingQueues)
	read := func(t *testing.T) {
		if _, err := f.ReadVec([][]byte{block}, 0); err != nil {
			t.Error(err)
		}
	}
	synctest.Test(t, read)
	synctest.Test(t, read)
	read(t)
}
