//go:build !race

package slab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// smallTmpfs mounts a file system of the given size, and returns a restarter in it.
func smallTmpfs(t *testing.T, bytes int64, c Config) (*restarter, string) {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d", bytes)); err != nil {
		t.Skipf("skipped: a tmpfs cannot be mounted: %v", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	})
	r := newRestarter(t, c)
	r.config.File = filepath.Join(dir, "arena")
	return r, dir
}

// TestTmpfsThatIsTooSmall checks that New fails with ErrFileSpace.
func TestTmpfsThatIsTooSmall(t *testing.T) {
	r, _ := smallTmpfs(t, 32<<20, Config{LimitBytes: 64 << 20})
	if _, err := New(r.config); !errors.Is(err, ErrFileSpace) {
		t.Errorf("64 MB in 32 MB: %v", err)
	}
	r.config.LimitBytes = 24 << 20
	s := r.open()
	set(t, s.Handle(0), "a", []byte("1"), Spec{})
	r.save(s)
	r.config.LimitBytes = 64 << 20
	if _, err := New(r.config); !errors.Is(err, ErrFileSpace) {
		t.Errorf("reopening a saved store of 64 MB on a tmpfs of 32 MB: %v", err)
	}
	r.config.LimitBytes = 24 << 20
	s = r.reopen() // the failed start has not destroyed the data
	if get(s.Handle(0), "a", testStartMS) == nil {
		t.Error("the item is gone")
	}
	r.close(s)
}

// TestTmpfsThatFillsUp checks that the store continues with the memory that it has when the file system fills up, and
// that Save reports an error if the metadata does not fit.
func TestTmpfsThatFillsUp(t *testing.T) {
	refusals := make(chan int64, 1)
	r, dir := smallTmpfs(t, 128<<20, Config{
		LimitBytes: 100 << 20, Evict: true, Loops: 1,
		Refused: func(have int64, err error) {
			if errors.Is(err, unix.ENOSPC) {
				refusals <- have
			}
		},
	})
	s := r.open()
	hog := filepath.Join(dir, "hog")
	fillFile(t, hog)
	for i := range 150_000 {
		set(t, s.Handle(0), fmt.Sprint(i), value(1, 1000), Spec{Evictable: true})
	}
	if st := s.Stats(); st.Evictions == 0 || st.UsedBytes > 80<<20 {
		t.Errorf("%d bytes used, %d evictions", st.UsedBytes, st.Evictions)
	}
	await(t, s, "the refusal is reported", func(*arena) bool { return len(refusals) == 1 })
	fillFile(t, hog+"2") // fills the space that openAhead and the page tables have left
	if err := s.Save(testStartMS, nil, nil); !errors.Is(err, unix.ENOSPC) {
		t.Errorf("a save without room: %v", err)
	}
	r.close(s)
	for _, name := range []string{metadataSuffix, temporaryName} {
		if _, err := os.Stat(r.config.File + name); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s exists: %v", name, err)
		}
	}
	if err := errors.Join(os.Remove(hog), os.Remove(hog+"2")); err != nil {
		t.Fatal(err)
	}
	s = r.open()
	if s.Restart().Restored {
		t.Error("restored data that was not saved")
	}
	set(t, s.Handle(0), "a", []byte("1"), Spec{})
	r.save(s)
	r.close(r.reopen())
}

// fillFile writes until the file system has no room left.
func fillFile(t *testing.T, name string) {
	t.Helper()
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for b := make([]byte, 4096); ; {
		if _, err = f.Write(b); err != nil {
			break
		}
	}
	if !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
}

// TestSmallerLimitFreesFileSpace checks that lowering the limit frees file space, and that raising it allocates
// the space again.
func TestSmallerLimitFreesFileSpace(t *testing.T) {
	r, _ := smallTmpfs(t, 128<<20, Config{LimitBytes: 64 << 20, Evict: true, Loops: 1})
	s := r.open()
	fill := func(name string) {
		for i := range 60_000 {
			set(t, s.Handle(0), fmt.Sprint(name, i), value(1, 1000), Spec{Evictable: true})
		}
	}
	fill("a")
	for round := range 2 {
		if err := s.SetLimit(16 << 20); err != nil {
			t.Fatal(err)
		}
		await(t, s, "memory is within the smaller limit", func(a *arena) bool {
			a.mu.Unlock()
			s.Handle(0).Tick(testStartMS)
			a.mu.Lock()
			return a.inUse <= a.limit && a.over() <= 0
		})
		if _, have, _ := s.file.Space(); have > 20<<20 {
			t.Errorf("round %d: the file has %d bytes at a limit of 16 MB", round, have)
		}
		if round == 1 {
			break
		}
		if err := s.SetLimit(64 << 20); err != nil {
			t.Fatal(err)
		}
		fill("b")
		if _, have, _ := s.file.Space(); have < 60<<20 {
			t.Errorf("the file has %d bytes at a limit of 64 MB", have)
		}
	}
	r.save(s)
	s = r.reopen()
	checkMemory(t, s)
	fill("c")
	r.close(s)
}
