package diotest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
)

// A Tear decides which unsynced changes survive a crash.
type Tear struct {
	Name   string
	Sector int64 // the unit that a disk writes atomically: 512, 4096 or 16384 bytes
	// Keep reports whether a sector of a pending write survives. `write` is the index among the pending changes of all
	// files, and `sector` is the index within the write.
	Keep func(write, sector, sectors int) bool
	// Sizes keeps changes of a file's size, even if the written bytes are lost.
	Sizes bool
	// Names is the fraction of pending directory changes that survives, from 0 to 1.
	Names float64
}

// Tears returns the kinds of tears. Some lose or keep all pending writes. For each sector size, others keep the first
// half of each write, the second half, every other sector, or a random selection based on seed.
func Tears(seed uint64) []Tear {
	all := func(int, int, int) bool { return true }
	none := func(int, int, int) bool { return false }
	tears := []Tear{
		{Name: "lost", Sector: 512, Keep: none},
		{Name: "lost, sizes kept", Sector: 512, Keep: none, Sizes: true, Names: 1},
		{Name: "kept", Sector: 512, Keep: all, Sizes: true, Names: 1},
		{Name: "kept, names lost", Sector: 512, Keep: all, Sizes: true},
	}
	for _, sector := range []int64{512, 4096, 16384} {
		random := rand.New(rand.NewPCG(seed, uint64(sector)))
		named := func(name string) string { return fmt.Sprintf("%s of %d", name, sector) }
		tears = append(tears,
			Tear{named("first half"), sector, func(_, s, n int) bool { return s < (n+1)/2 }, true, 1},
			Tear{named("second half"), sector, func(_, s, n int) bool { return s >= n/2 }, true, 1},
			Tear{named("every other"), sector, func(w, s, _ int) bool { return (w+s)%2 == 0 }, false, 0.5},
			Tear{named("some"), sector, func(int, int, int) bool { return random.IntN(2) == 0 }, random.IntN(2) == 0, random.Float64()},
		)
	}
	return tears
}

// Crash returns the file system as it would be after a power failure at this moment. m is unaffected.
func (m *FS) Crash(t Tear) *FS {
	m.lock.Lock()
	defer m.lock.Unlock()
	names := maps.Clone(m.durable)
	for _, r := range m.pending[:int(t.Names*float64(len(m.pending)))] {
		r.apply(names)
	}
	after := New()
	after.space = m.space
	writes := 0
	for _, name := range slices.Sorted(maps.Keys(names)) { // sorts a folder before its entries
		if after.names[path.Dir(name)] == nil || name == "." {
			continue // its folder is lost
		}
		n := names[name]
		data := n.durable.clone()
		for _, c := range n.pending {
			t.apply(&data, c, writes)
			writes++
		}
		after.names[name] = &node{folder: n.folder, data: data.clone(), durable: data.clone()}
	}
	after.durable = maps.Clone(after.names)
	return after
}

// Kill returns the file system as it would be after the process has died at this moment. Every change is visible, but the
// unsynced ones can still be lost in a later Crash. m is unaffected.
func (m *FS) Kill() *FS {
	m.lock.Lock()
	defer m.lock.Unlock()
	copies := map[*node]*node{nil: nil}
	copyOf := func(n *node) *node {
		if _, known := copies[n]; !known {
			copies[n] = &node{folder: n.folder, data: n.data.clone(), durable: n.durable.clone(), pending: slices.Clone(n.pending)}
		}
		return copies[n]
	}
	after := New()
	after.space = m.space
	for name, n := range m.names {
		after.names[name] = copyOf(n)
	}
	for name, n := range m.durable {
		after.durable[name] = copyOf(n)
	}
	for _, r := range m.pending {
		after.pending = append(after.pending, rename{r.source, r.target, copyOf(r.node)})
	}
	return after
}

// apply applies the surviving part of c to data.
func (t Tear) apply(data *content, c change, write int) {
	if c.bytes == nil {
		if t.Sizes {
			c.apply(data)
		}
		return
	}
	end := c.offset + int64(len(c.bytes))
	first := c.offset / t.Sector
	sectors := int((end-1)/t.Sector - first + 1)
	if t.Sizes {
		data.resize(max(data.size, end))
	}
	for i := range sectors {
		if !t.Keep(write, i, sectors) {
			continue
		}
		from := max((first+int64(i))*t.Sector, c.offset)
		to := min((first+int64(i)+1)*t.Sector, end)
		data.write(c.bytes[from-c.offset:to-c.offset], from)
	}
}
