package rdb

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
)

func saverOf(k *keyspace, folder string) *Saver {
	return &Saver{
		Keyspace: Keyspace{
			Store: k.store, Objects: k.shared,
			Changes: func() int64 { return 0 }, Plain: func() bool { return false }, UsedBytes: func() int64 { return 0 },
		},
		File: func() (dio.FS, string, error) {
			disk, err := dio.Folder(folder)
			return disk, "dump.rdb", err
		},
	}
}

// A dump holds each key as it was at one point in time.
func TestSaveWhileKeysChange(t *testing.T) {
	k, dir := newKeyspace(t), t.TempDir()
	const keys, fields = 300, 40
	change := func(round int) {
		for i := range keys {
			name := fmt.Append(nil, "key", i)
			k.Lock(name, nowMS)
			h, err := k.EditHash(name)
			must(t, err)
			for f := range fields * (1 + i%20) {
				_, err := h.Put(fmt.Append(nil, "field", f), fmt.Append(nil, round))
				must(t, err)
			}
			k.Unlock()
		}
	}
	change(0)
	s, ended := saverOf(k, dir), atomic.Bool{}
	s.Ended = func(State) { ended.Store(true) }
	must(t, s.Start(false))
	if err := s.Save(false); !errors.Is(err, ErrBusy) && !ended.Load() {
		t.Errorf("two dumps at a time: %v", err)
	}
	for round := 1; !ended.Load(); round++ {
		change(round)
	}
	s.Stop()
	must(t, s.State().Err)
	f, err := os.Open(filepath.Join(dir, "dump.rdb"))
	must(t, err)
	defer f.Close()
	r, err := NewReader(f, nil)
	must(t, err)
	loaded, n := newKeyspace(t), 0
	loaded.load(t, r)
	for i := range keys {
		name := fmt.Append(nil, "key", i)
		loaded.Lock(name, nowMS)
		h, _ := loaded.ReadHash(name)
		_, first := h.At(0)
		round := string(first)
		for e := h.All(); e.Next(); n++ {
			if string(e.Value()) != round {
				t.Fatalf("%s has fields of rounds %s and %s", name, round, e.Value())
			}
		}
		loaded.Unlock()
	}
	if n != fields*keys*21/2 {
		t.Errorf("%d fields", n)
	}
}

func TestSaveThatFails(t *testing.T) {
	k, dir := newKeyspace(t), t.TempDir()
	s := saverOf(k, dir)
	must(t, os.Mkdir(filepath.Join(dir, "dump.rdb"), 0o755)) // makes the rename fail
	if err := s.Save(true); err == nil || s.State().Err == nil {
		t.Error("no error")
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("files were left behind: %v", left)
	}
}
