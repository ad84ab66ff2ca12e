package overlay

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
)

func newFolder(t *testing.T) dio.FS {
	dir := t.TempDir()
	folder, err := dio.Folder(dir)
	for _, name := range []string{"a", "b"} {
		err = errors.Join(err, os.WriteFile(dir+"/"+name, bytes.Repeat([]byte(name+"xy"), 5000), 0o600))
	}
	if err = errors.Join(err, os.Mkdir(dir+"/folder", 0o700)); err != nil {
		t.Fatal(err)
	}
	return folder
}

// change makes a random change, and describes its outcome.
func change(folder dio.FS, r *rand.Rand) string {
	name := func() string { return []string{"a", "b", "c", "d"}[r.IntN(4)] }
	var err error
	var f dio.File
	offset, data := r.Int64N(4*blockSize), bytes.Repeat([]byte{byte(r.Int())}, 1+r.IntN(2*blockSize))
	switch step := r.IntN(8); step {
	case 0:
		err = folder.Remove(name())
	case 1:
		err = folder.Rename(name(), name())
	default:
		if f, err = folder.Open(name(), []dio.Mode{0, dio.Create, dio.New}[r.IntN(3)]); err != nil {
			break
		}
		defer f.Close()
		switch step {
		case 2:
			err = f.Truncate(offset)
		case 3:
			err = f.Allocate(offset, int64(len(data)))
		case 4:
			n, err := f.ReadAt(data, offset)
			return fmt.Sprint(n, err, crc32.ChecksumIEEE(data[:n]))
		default:
			_, err = f.WriteVec([][]byte{data, data[:1]}, offset)
		}
	}
	return fmt.Sprint(err == nil, errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrExist))
}

func describe(folder dio.FS) (text string) {
	files, _ := folder.List(".")
	for _, info := range files {
		if f, err := folder.Open(info.Name(), dio.ReadOnly); err == nil {
			data := make([]byte, info.Size())
			_, err = f.ReadAt(data, 0)
			text += fmt.Sprintln(info.Name(), len(data), crc32.ChecksumIEEE(data), err, f.Close())
		}
	}
	return text
}

func TestBehavesAsAFolderAndChangesNone(t *testing.T) {
	for seed := range uint64(40) {
		base, model := newFolder(t), newFolder(t)
		o, before := New(base, 1<<30, 1<<30), describe(base)
		for step := range uint64(30) {
			run := func(folder dio.FS) string {
				return change(folder, rand.New(rand.NewPCG(seed, step))) + describe(folder)
			}
			if have, want := run(o), run(model); have != want {
				t.Fatalf("seed %d, step %d:\n%swant\n%s", seed, step, have, want)
			}
		}
		if !o.End() || describe(base) != before {
			t.Fatalf("seed %d: the overlay gave up, or changed the folder", seed)
		}
	}
}

func TestGivesUp(t *testing.T) {
	for name, call := range map[string]func(*FS, dio.File) error{
		"read":   func(_ *FS, f dio.File) error { _, err := f.ReadAt(make([]byte, 3*blockSize), 0); return err },
		"write":  func(_ *FS, f dio.File) error { _, err := f.WriteAt(make([]byte, 2*blockSize), 0); return err },
		"folder": func(o *FS, _ dio.File) error { return o.Remove("folder") },
	} {
		o := New(newFolder(t), 2*blockSize, blockSize)
		if f, err := o.Open("a", 0); err != nil || call(o, f) == nil || o.End() {
			t.Errorf("%s: it did not give up: %v", name, err)
		}
	}
}
