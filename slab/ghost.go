package slab

import (
	"sync/atomic"
	"unsafe"

	"github.com/pandabeardb/panda/slab/pages"
)

// The type `ghosts` remembers the hashes of items that were evicted from the small queue. If such a key is stored
// again, its read count starts at one. An entry consists of 16 bits of the hash. Other bits of the hash select a word
// of the table, and each word holds its four most recent entries. About one lookup in 8,000 matches falsely, which only
// gives that item an extra chance.
type ghosts struct {
	table atomic.Pointer[ghostTable]
	// The field `unused` holds the runs of a replaced table until no goroutine can still be reading that table.
	unused []uint32
}

// ghostTable holds the ghost words in runs. Its size follows the number of items, because a longer history would favour
// keys that only a larger cache could hold. A table is replaced rather than resized, and is read under a shard lock.
type ghostTable struct {
	s     *Store
	runs  []uint32
	words uint64
}

const (
	ghostsPerWord = 4
	wordsPerRun   = runSize / 8
	ghostLows     = 0x0001000100010001
	ghostHighs    = 0x8000800080008000
)

func (t *ghostTable) word(hash uint64) *uint64 {
	i := wide(hash, t.words)
	return (*uint64)(unsafe.Add(t.s.at(runRef(t.runs[i/wordsPerRun])), i%wordsPerRun*8))
}

func ghostOf(hash uint64) uint64 { return hash&0xffff | 1 }

// add remembers a hash.
func (g *ghosts) add(hash uint64) {
	if t := g.table.Load(); t != nil {
		w := t.word(hash)
		atomic.StoreUint64(w, atomic.LoadUint64(w)<<16|ghostOf(hash))
	}
}

// frequency returns freqOne for a remembered hash, and 0 otherwise.
func (g *ghosts) frequency(hash uint64) uint64 {
	t := g.table.Load()
	if t == nil {
		return 0
	}
	x := atomic.LoadUint64(t.word(hash)) ^ ghostOf(hash)*ghostLows
	if (x-ghostLows)&^x&ghostHighs != 0 {
		return freqOne
	}
	return 0
}

// foresee prefetches the word that the method `frequency` will read.
func (g *ghosts) foresee(hash uint64) {
	if t := g.table.Load(); t != nil {
		pages.Prefetch(unsafe.Pointer(t.word(hash)))
	}
}

const (
	// ghostRunsMax is the number of runs that one call of fitGhosts may add. Clearing them takes 0.1 ms.
	ghostRunsMax = 16
	// The table is not resized if its size is within 1/ghostSlack of the target.
	ghostSlack = 4
)

// fitGhosts resizes the table by one step towards n entries. Resizing discards the history. The caller holds
// Store.reclaiming.
func (s *Store) fitGhosts(n int64) {
	want := uint64(n / ghostsPerWord)
	t := &ghostTable{s: s}
	if old := s.ghosts.table.Load(); old != nil {
		if old.words <= want+want/ghostSlack && want <= old.words+old.words/ghostSlack {
			return
		}
		t.runs = append(t.runs, old.runs...)
	}
	runs := int((want + wordsPerRun - 1) / wordsPerRun)
	for range ghostRunsMax {
		if len(t.runs) >= runs {
			break
		}
		id := s.takeRun(classGhost, 0, queueNone, 0, true)
		if id == 0 {
			break
		}
		for i := range ref(wordsPerRun) {
			atomic.StoreUint64((*uint64)(s.at(runRef(id)+i)), 0)
		}
		t.runs = append(t.runs, id)
	}
	if len(t.runs) > runs {
		s.ghosts.unused = append(s.ghosts.unused, t.runs[runs:]...)
		t.runs = t.runs[:runs]
	}
	if t.words = min(want, uint64(len(t.runs))*wordsPerRun); t.words == 0 {
		t = nil
	}
	s.ghosts.table.Store(t)
}

// freeGhosts frees the runs that the current table no longer uses. The caller holds Store.reclaiming, and has locked
// every shard at least once since the table was replaced.
func (s *Store) freeGhosts() {
	for _, id := range s.ghosts.unused {
		s.giveRun(id)
	}
	s.ghosts.unused = s.ghosts.unused[:0]
}
