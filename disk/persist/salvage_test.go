package persist

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object/objecttest"
)

// damageText changes each occurrence of a text in the log.
func damageText(t *testing.T, disk *diotest.FS, text string) {
	t.Helper()
	for _, name := range logFiles(t, disk) {
		f, err := disk.Open(name, 0)
		if err != nil {
			t.Fatal(err)
		}
		size, _ := f.Size()
		data := make([]byte, size)
		if _, err = f.ReadAt(data, 0); err == nil {
			_, err = f.WriteAt(bytes.ReplaceAll(data, []byte(text), bytes.ToUpper([]byte(text))), 0)
		}
		if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// The changes that follow a lost one may not fit their container, or leave it empty.
func TestSalvageOfContainers(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeLog, FsyncAlways)
	r := openContainers(t, c)
	s := r.node.Spaces[0]
	for _, command := range []string{"push list first", "push list lost", "push list third", "push list fourth",
		"push drained first", "push drained lost", "pop drained -", "add set first", "add set lost", "remove set first"} {
		words := bytes.Fields([]byte(command))
		key, element := words[1], words[2]
		r.k.Loop(0).BeginTurn()
		s.Lock(key, objecttest.NowMS)
		switch string(words[0]) {
		case "push":
			l, _ := s.EditList(key)
			l.Insert(l.Len(), element)
		case "pop":
			l, _ := s.EditList(key)
			l.Delete(0, 1)
		case "add":
			x, _ := s.EditSet(key)
			x.Add(element)
		case "remove":
			x, _ := s.EditSet(key)
			x.Delete(element)
		}
		s.Unlock()
		r.wait(0)
	}
	if err := r.k.Close(); err != nil {
		t.Fatal(err)
	}
	damageText(t, disk, "lost")
	var reports string
	for _, c.Salvage = range []func(error){func(err error) { reports += err.Error() }, nil} {
		r = openContainers(t, c)
		if have := r.node.Text([]byte("list")); !strings.HasSuffix(have, `["first" "third" "fourth"]`) || r.store.Stats().Items != 1 {
			t.Errorf("%d keys; the list is %s", r.store.Stats().Items, have)
		}
		if err := r.k.Close(); err != nil {
			t.Fatal(err)
		}
	}
	for _, key := range []string{`"list"`, `"drained"`, `"set"`} {
		if strings.Count(reports, key) != 1 {
			t.Errorf("%s is not named once in: %s", key, reports)
		}
	}
}

// The writes that follow a lost append keep their offsets, and zeros replace the lost bytes.
func TestSalvageOfLongStrings(t *testing.T) {
	for _, offsets := range [][]int{{2000, 2004, 2008}, {2000, 2000}} { // appends, and a write into the lost bytes
		disk := diotest.New()
		c := testConfig(disk, ModeLog, FsyncAlways)
		r := openContainers(t, c)
		key, start := []byte("string"), strings.Repeat("x", 2000)
		write := func(offset int, text string) {
			s := r.node.Spaces[0]
			r.k.Loop(0).BeginTurn()
			s.Lock(key, objecttest.NowMS)
			if _, err := s.SetRange(key, offset, []byte(text)); err != nil {
				t.Error(err)
			}
			s.Unlock()
			r.wait(0)
		}
		write(0, start)
		write(offsets[0], "lost")
		want := start + strings.Repeat("\x00", offsets[1]-len(start))
		for _, offset := range offsets[1:] {
			write(offset, "kept")
			want += "kept"
		}
		if err := r.k.Close(); err != nil {
			t.Fatal(err)
		}
		damageText(t, disk, "lost")
		var reports string
		c.Salvage = func(err error) { reports += err.Error() }
		r = openContainers(t, c)
		s := r.node.Spaces[0]
		s.Lock(key, objecttest.NowMS)
		if have, _, _ := s.ReadString(key); string(have) != want || !strings.Contains(reports, `"string"`) {
			t.Errorf("the string ends in %q; the reports are: %s", bytes.TrimLeft(have, "x"), reports)
		}
		s.Unlock()
		if err := r.k.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSalvageKeepsTheIntactSnapshot(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeSnapshot, FsyncNo)
	for seed := range uint64(2) {
		r := open(t, c)
		r.fill(seed, 20)
		r.close()
	}
	damageNewestSnapshot(t, disk)
	c.Salvage = func(error) {}
	r := open(t, c)
	defer r.close()
	const intact = "0000000000000001.snapshot"
	if _, _, err := snapshot.ReadEnds(disk, intact); err != nil {
		t.Error(err)
	}
	if err := r.k.Snapshot(); err != nil {
		t.Fatal(err)
	}
	if _, _, err := snapshot.ReadEnds(disk, intact); err == nil {
		t.Error("the next snapshot has not removed it")
	}
}

// The power fails before each call of a salvage. A second salvage must give the same keys as an uninterrupted one.
func TestSalvageCanBeRepeated(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeLog, FsyncAlways)
	r := open(t, c)
	for i, value := range strings.Fields(strings.Repeat("kept kept lost ", 8)) { // several segments
		r.set(0, fmt.Sprint(i), []byte(value), slab.Spec{})
		r.wait(0)
	}
	r.close()
	damageText(t, disk, "lost")
	var mu sync.Mutex
	var crashes []*diotest.FS
	disk.Before(func(e diotest.Event) error {
		mu.Lock()
		defer mu.Unlock()
		if e.Call != "read" {
			crashes = append(crashes, disk.Crash(diotest.Tears(1)[len(crashes)%3]))
		}
		return nil
	})
	c.Salvage = func(error) {}
	r = open(t, c)
	want := r.contents()
	r.close()
	if len(want) != 16 {
		t.Fatalf("%d keys", len(want))
	}
	for _, c.Disk = range crashes {
		r = open(t, c)
		sameContents(t, r.contents(), want)
		r.close()
	}
}

// Salvage removes the signs of some kinds of damage before it takes its snapshot. If the power fails meanwhile, the next
// start must not take the folder for intact. With a saved store, the folder is complete once it has that snapshot.
func TestInterruptedSalvageIsNoticed(t *testing.T) {
	for _, mode := range []Mode{ModeLog, ModeSnapshot} {
		for _, isHeld := range []bool{false, true} {
			disk := diotest.New()
			c := testConfig(disk, mode, FsyncAlways)
			r := open(t, c)
			r.set(0, "key", []byte("value"), slab.Spec{})
			if err := r.k.Close(); err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(disk.Remove(append(logFiles(t, disk), "0000000000000001.snapshot")[0]), disk.SyncFolder(".")); err != nil {
				t.Fatal(err)
			}
			var mu sync.Mutex
			var crashes []*diotest.FS
			disk.Before(func(e diotest.Event) error {
				mu.Lock()
				defer mu.Unlock()
				if e.Call != "read" {
					crashes = append(crashes, disk.Crash(diotest.Tears(1)[len(crashes)%3]))
				}
				return nil
			})
			salvaging := c
			salvaging.Salvage, salvaging.Salvaged = func(error) {}, func(k *Keyspace) { k.SetState("salvaged", []byte("yes")) }
			if isHeld {
				salvaging.Held = r.k.Mark()
				r.reopen(salvaging)
			} else {
				r.store.Close()
				r = open(t, salvaging)
			}
			r.close()
			for i, crashed := range append(crashes, disk) {
				crashed.Before(nil)
				c.Disk = crashed
				r, err := tryOpen(t, c)
				if IsDamage(err) && crashed != disk {
					continue
				} else if err != nil {
					t.Fatal(err)
				}
				if len(r.contents()) == 0 && r.k.State("salvaged") == nil {
					t.Errorf("mode %d, saved store %v, call %d: the key is lost without a sign", mode, isHeld, i)
				}
				r.close()
			}
		}
	}
}

// Without the mapping of the databases, the intact keys would have the wrong database number.
func TestSalvageOfATruncatedSnapshotKeepsTheMapping(t *testing.T) {
	const keys = 50_000
	disk := diotest.New()
	c := testConfig(disk, ModeSnapshot, FsyncNo)
	r := open(t, c)
	var x slab.Held
	r.store.Handle(0).LockEvery(&x)
	for i := range keys {
		r.put(&x, 1, fmt.Sprint(i), i)
	}
	err := x.SwapDatabases(1, 2, testNowMS)
	x.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	want := r.store.Databases()
	r.close()

	name, _, _, err := snapshot.Newest(disk, ".")
	if err != nil {
		t.Fatal(err)
	}
	f, err := disk.Open(name, 0)
	if err != nil {
		t.Fatal(err)
	}
	size, _ := f.Size()
	if err := errors.Join(f.Truncate(size/2), f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
	c.Salvage = func(error) {}
	r = open(t, c)
	defer r.close()
	r.store.LoadDatabases()
	if n, got := r.store.Handle(0).Count(2), r.store.Databases(); n == 0 || n == keys || !slices.Equal(got, want) {
		t.Errorf("%d of %d keys with the mapping %v, want some with %v", n, keys, got, want)
	}
}
