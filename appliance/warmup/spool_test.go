package warmup

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
)

// keyOf returns key number i. The keys vary in length and content.
func keyOf(i int) []byte {
	return fmt.Appendf(bytes.Repeat([]byte{byte(i)}, i%200), "%d", i)
}

// drain takes blocks until it has seen all keys below number `last`, and returns the number of the next key. It fails
// the test unless all keys arrive in order.
func drain(t *testing.T, s *spool, first, last int) int {
	t.Helper()
	i := first
	for i < last {
		block, err := s.take()
		if block == nil || err != nil {
			t.Fatalf("key %d of %d: nothing to take, %v", i, last, err)
		}
		for key, rest := nextKey(block); key != nil; key, rest = nextKey(rest) {
			if !bytes.Equal(key, keyOf(i)) {
				t.Fatalf("key %d is %q, want %q", i, key, keyOf(i))
			}
			i++
		}
	}
	return i
}

const manyKeys = 100_000 // about 10 MB, of which 4 MB stay in memory

func TestSpoolKeepsOrderThroughTheFile(t *testing.T) {
	dir := t.TempDir()
	s := newSpool(dir)
	defer s.remove()
	for i := range manyKeys {
		s.put(keyOf(i))
	}
	if len(s.memory) != blocksInMemory || s.written == 0 || s.failure() != nil {
		t.Fatalf("%d blocks in memory, %d in the file (%v); want the file to be used", len(s.memory), s.written, s.failure())
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "*")); len(left) != 0 {
		t.Errorf("the file was not unlinked: %v", left)
	}
	next := drain(t, s, 0, manyKeys/2) // read part of the file
	for i := range manyKeys {
		s.put(keyOf(manyKeys + i))
	}
	next = drain(t, s, next, 2*manyKeys) // the file is empty now, and used again
	for i := range manyKeys {
		s.put(keyOf(2*manyKeys + i))
	}
	s.close()
	if drain(t, s, next, 3*manyKeys) != 3*manyKeys || s.read != s.written {
		t.Errorf("the spool returned more keys than were put")
	}
	if block, err := s.take(); block != nil || err != nil {
		t.Errorf("after the end: %d bytes, %v", len(block), err)
	}
}

func TestSpoolOfFewKeys(t *testing.T) {
	s := newSpool(filepath.Join(t.TempDir(), "nowhere")) // no file can be created, and none is needed
	s.put(keyOf(0))
	s.put(keyOf(1))
	next := drain(t, s, 0, 2) // a block that is not full
	s.put(keyOf(2))
	s.close()
	drain(t, s, next, 3)
	if block, err := s.take(); block != nil || err != nil || s.failure() != nil {
		t.Errorf("after the end: %d bytes, %v, %v", len(block), err, s.failure())
	}
}

// TestSpoolWithoutFile checks that, without a file, `put` waits for `take`, and memory stays bounded.
func TestSpoolWithoutFile(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "nowhere")
	synctest.Test(t, func(t *testing.T) {
		s := newSpool(dir)
		go func() {
			for i := range manyKeys {
				s.put(keyOf(i))
			}
			s.close()
		}()
		synctest.Wait()
		if len(s.memory) != blocksInMemory || s.failure() == nil {
			t.Fatalf("put waits with %d blocks in memory; spool error: %v", len(s.memory), s.failure())
		}
		drain(t, s, 0, manyKeys)
		if block, err := s.take(); block != nil || err != nil {
			t.Errorf("after the end: %d bytes, %v", len(block), err)
		}
	})
}

// TestSpoolStop checks that `stop` wakes all waiting calls.
func TestSpoolStop(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "nowhere")
	synctest.Test(t, func(t *testing.T) {
		full, empty := newSpool(dir), newSpool(dir)
		wanted := make(chan bool)
		taken := make(chan []byte)
		go func() {
			i := 0
			for full.put(keyOf(i)) {
				i++
			}
			wanted <- false
		}()
		go func() {
			block, _ := empty.take()
			taken <- block
		}()
		synctest.Wait()
		full.stop()
		empty.stop()
		if <-wanted || <-taken != nil {
			t.Error("a call succeeded after stop")
		}
	})
}
