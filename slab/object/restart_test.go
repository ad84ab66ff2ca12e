package object

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/slab"
)

// TestMemoryFile checks that containers are restored from a memory file, and that nothing is restored from a damaged
// one.
func TestMemoryFile(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		c := slab.Config{LimitBytes: 64 << 20, Seed: 1, StartMS: 1, Shards: 4, File: filepath.Join(t.TempDir(), "memory")}
		store, err := slab.New(c)
		must(t, err)
		s, r := NewSpace(store, store.Handle(0), NewShared()), rand.New(rand.NewPCG(1, 9))
		names := []string{"h", "s", "z", "l", "x", "text"}
		for i := range 3000 {
			name := []byte(names[i%len(names)])
			s.Lock(name, now)
			changeAny(t, s, r, name)
			s.Unlock()
		}
		dumps := map[string]string{}
		for _, name := range names {
			dumps[name] = dump(t, s, []byte(name))
		}
		s.Lock([]byte("z"), now)
		s.Remove([]byte("z")) // its nodes are freed in steps
		s.Unlock()
		dumps["z"] = "nothing"
		must(t, store.Save(now, nil, nil))
		must(t, store.Close())
		if damaged {
			damage(t, c.File)
		}
		c.StartMS = now
		store, err = slab.New(c)
		must(t, err)
		s = NewSpace(store, store.Handle(0), NewShared())
		for _, name := range names {
			if damaged {
				want(t, name, dump(t, s, []byte(name)), "nothing")
			} else {
				wantSame(t, name, dump(t, s, []byte(name)), dumps[name])
			}
		}
		must(t, store.Close())
	}
}

// damage changes a byte of each run of memory.
func damage(t *testing.T, name string) {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	must(t, err)
	defer f.Close()
	const runSize = 64 << 10
	for at := int64(runSize); at < 4<<20; at += runSize {
		b := make([]byte, 1)
		_, err = f.ReadAt(b, at+100)
		must(t, err)
		b[0]++
		_, err = f.WriteAt(b, at+100)
		must(t, err)
	}
}
