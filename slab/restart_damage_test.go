package slab

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
)

// image is a saved store that tests can damage repeatedly.
type image struct {
	*restarter
	arena, metadata []byte
	used            int // bytes of the arena that were in use
	items           map[string]keptItem
}

func newImage(t *testing.T, limit int64, n int) *image {
	t.Helper()
	r := newRestarter(t, Config{LimitBytes: limit, Loops: 2, Evict: true, Shards: 16, Groups: Groups{Bounds: []int{64, 512, 1 << 20}}})
	s := r.open()
	items := storeAllKinds(t, s, n)
	for i := 0; i < n; i += 3 {
		key := fmt.Sprint("key:", i)
		remove(s.Handle(0), key)
		delete(items, key)
	}
	im := &image{restarter: r, items: items, used: int(s.arena.fresh) << runShift}
	if st := s.Stats(); st.Evictions > 0 || st.Items != int64(len(items)) {
		t.Fatalf("%d items of %d, %d evictions", st.Items, len(items), st.Evictions)
	}
	r.save(s)
	im.arena, im.metadata = im.read(r.config.File), im.read(r.config.File+metadataSuffix)
	return im
}

func (im *image) read(name string) []byte {
	b, err := os.ReadFile(name)
	if err != nil {
		im.t.Fatal(err)
	}
	return b
}

// write writes the arena and metadata files, intact or damaged.
func (im *image) write(arena, metadata []byte) {
	for name, b := range map[string][]byte{im.config.File: arena, im.config.File + metadataSuffix: metadata} {
		if err := os.WriteFile(name, b, 0o600); err != nil {
			im.t.Fatal(err)
		}
	}
}

// checkCounts compares a store's statistics with its contents.
func checkCounts(t *testing.T, s *Store) {
	t.Helper()
	var items, bytes int64
	sums := make([]groupSums, len(s.groups.bounds))
	h := s.Handle(0)
	for c := (Cursor{}); !h.Walk(&c, 0, 1<<20, func(it Item) bool {
		items++
		bytes += int64(it.Size())
		sums[it.group()][it.Heat()]++
		sums[it.group()][countWeight] += int64(it.Weight())
		return true
	}); {
	}
	for i := range s.handles {
		s.handles[i].PublishStats()
	}
	st := s.Stats()
	if st.Items != items || st.Bytes != bytes {
		t.Errorf("Stats reports %d items of %d bytes; found %d of %d", st.Items, st.Bytes, items, bytes)
	}
	for i, g := range s.GroupStats(nil) {
		if got := (groupSums{g.Hot, g.Warm, g.Cold, g.Fixed, g.Weight}); got != sums[i] {
			t.Errorf("group %d: reported %v, found %v", i+1, got, sums[i])
		}
	}
}

// The function `use` makes a store use all of its memory.
func use(t *testing.T, s *Store, seed uint64) {
	t.Helper()
	rnd := rand.New(rand.NewPCG(seed, 3))
	limit := s.Stats().LimitBytes
	for n := int64(0); n < limit*3/2; {
		size := rnd.IntN(2000)
		if rnd.IntN(50) == 0 {
			size = rnd.IntN(100_000)
		}
		set(t, s.Handle(rnd.IntN(2)), fmt.Sprint("use:", rnd.IntN(1<<20)), value(seed, size), Spec{Evictable: true})
		n += int64(size) + 64
	}
	for range 5 {
		s.Handle(0).Tick(testStartMS)
		s.Handle(1).Tick(testStartMS)
	}
}

// TestRestartOfDamagedFiles flips bits anywhere in the used data. The store must start empty and work normally.
func TestRestartOfDamagedFiles(t *testing.T) {
	starts := testenv.Scale(30, 600)
	if invariant.On { // a race build copies the file and checksums it slowly
		starts = 10
	}
	im := newImage(t, 8<<20, 500)
	m, err := parseMetadata(im.metadata)
	if err != nil {
		t.Fatal(err)
	}
	for i := range starts {
		rnd := rand.New(rand.NewPCG(uint64(i), 2))
		arena, id := bytes.Clone(im.arena), 0
		for id == 0 || !m.runs[id].holdsItems() {
			id = rnd.IntN(len(m.runs))
		}
		arena[id<<runShift+rnd.IntN(runSize)] ^= 1 << rnd.IntN(8)
		im.write(arena, im.metadata)
		s := im.open()
		if r := s.Restart(); r.Restored || r.Reason != reasonMemory || s.Stats().Items != 0 {
			t.Fatalf("start %d, run %d: %+v, %d items", i, id, r, s.Stats().Items)
		}
		if i%10 == 0 {
			use(t, s, uint64(i))
			checkCounts(t, s)
			checkMemory(t, s)
			im.save(s)
			s = im.reopen()
		}
		im.close(s)
	}
}

// TestRestartOfDamagedKinds damages each kind of run. Only damage to unused memory may be ignored.
func TestRestartOfDamagedKinds(t *testing.T) {
	im := newImage(t, 16<<20, 900)
	m, err := parseMetadata(im.metadata)
	if err != nil {
		t.Fatal(err)
	}
	for name, is := range map[string]func(r *savedRun) bool{
		"index":  func(r *savedRun) bool { return r.class == classIndex },
		"pieces": func(r *savedRun) bool { return r.class == classPiece },
		"fixed":  func(r *savedRun) bool { return r.class < maxClasses && r.domain == domainFixed },
		"small":  func(r *savedRun) bool { return r.class < maxClasses && r.domain != domainFixed },
		"free":   func(r *savedRun) bool { return r.class == classFree || r.class == classBare },
	} {
		arena := bytes.Clone(im.arena)
		for id := range m.runs {
			for at := 0; at < runSize && is(&m.runs[id]); at += segSize / 2 {
				arena[id<<runShift+at] ^= 4
			}
		}
		im.write(arena, im.metadata)
		s := im.open()
		if r := s.Restart(); r.Restored != (name == "free") {
			t.Errorf("%s: %+v", name, r)
		}
		if missing := checkItems(t, s, im.items); (missing == 0) != (name == "free") {
			t.Errorf("%s: %d of %d items are missing", name, missing, len(im.items))
		}
		use(t, s, 7)
		checkCounts(t, s)
		checkMemory(t, s)
		im.close(s)
	}
}

// TestRestartOfTruncatedFiles checks that the store starts empty unless all used data is intact.
func TestRestartOfTruncatedFiles(t *testing.T) {
	im := newImage(t, 8<<20, 200)
	for _, n := range []int{0, 1, runSize, im.used - 1, len(im.arena) - 1} {
		im.write(im.arena[:n], im.metadata)
		s := im.open()
		if r := s.Restart(); r.Restored != (n >= im.used) {
			t.Errorf("%d of %d bytes: %+v", n, len(im.arena), r)
		}
		use(t, s, 1)
		im.close(s)
	}
	for n := range len(im.metadata) {
		if n > 40 && n < len(im.metadata)-20 && n%9973 != 0 {
			continue
		}
		im.write(im.arena, im.metadata[:n])
		s, err := New(im.config)
		if n < len(magic) {
			if err == nil {
				t.Fatalf("%d bytes of metadata were accepted as a metadata file", n)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if r := s.Restart(); r.Restored || r.Reason != reasonDamaged || s.Stats().Items != 0 {
			t.Fatalf("%d of %d bytes of metadata: %+v", n, len(im.metadata), r)
		}
		im.close(s)
	}
}
