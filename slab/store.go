package slab

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/slab/pages"
)

// Config of a Store.
type Config struct {
	LimitBytes int64  // what items, index and overhead may use together; at least MinLimit
	Shards     int    // a power of two up to 16,384; 0: chosen from cores and limit
	Loops      int    // how many Handles there will be
	Seed       uint64 // of the index's hash and of eviction's choices; 0: random
	Groups     Groups // of sizes, for statistics; zero: one group
	Evict      bool   // false: a full store refuses (memcached's -M)
	NoCache    bool   // nothing Evictable will be stored, so that nothing is kept for it
	StartMS    int64  // milliseconds since the epoch: the time at which the access clock begins

	// CapacityBytes is the memory that the store may use at all. What exceeds the limit is the reserve of
	// Handle.Admit. 0: the limit.
	CapacityBytes int64

	// Refused is told once, by the populator, if the kernel gives less memory than
	// the limit: the store is then full with what it has, and goes on. May be nil.
	Refused func(haveBytes int64, err error)

	// Mapped receives the arena before any of it is touched, to set a NUMA policy. It may be nil.
	Mapped func(arena []byte)

	// File is the name of the file in which the arena lies, as large as the limit: a
	// tmpfs or DAX file system's, since its pages are the memory. "": none. It
	// survives the process, see Save and Restart. It takes what another store has
	// saved there, whose shards, seed and clock then hold; FileSettings must be as
	// they were. A file that another process has is refused.
	File         string
	FileSettings []Field
	// Tier says that UseTier will come. What was saved with one is taken with one only.
	Tier bool

	// Handover is what HandOver of another process's store filled: the store takes it
	// into its own memory. FileSettings must be as they were. Not with File; nil: none.
	Handover *Handover

	MustFit bool // New fails, and changes nothing, where it would begin empty since what was saved does not fit

	domains int     // for tests: how many, whatever the limit
	system  *system // for tests: a kernel that refuses
}

const (
	// MinLimit is the smallest store: 16 runs of memory, of which the index has
	// two and the arena's first, unused one is another.
	MinLimit = 1 << 20

	// MaxLimit is what an index slot's reference can name.
	MaxLimit = 1 << (refBits + refShift)

	// shardsPerCore keeps the chance that two cores want the same shard at the
	// same moment near 1 in 100; shardBytes keeps the smallest index (a segment a
	// shard) near 2 % of a small limit.
	shardsPerCore = 256
	shardBytes    = 256 << 10
	minShards     = 4
)

// Store is the keyspace.
type Store struct {
	// Fixed after New, read by every request.
	base      unsafe.Pointer
	mapped    func([]byte) // Config.Mapped
	memory    pages.Mapping
	table     pages.Mapping // of arena.runs
	system    *system
	refused   func(haveBytes int64, err error)
	classes   *sizeClasses
	groups    *groups
	shards    []shard
	shardMask uint16
	evicts    bool
	lockFree  bool // Peek and Foresee may read without a lock
	seed      uint64
	startMS   int64
	told      atomic.Uint32 // Kinds that the log is told of
	log       EffectLog
	objects   Objects
	databases atomic.Pointer[databases] // nil: clients have their own
	policy    atomic.Uint32             // Scope and Order
	own       func(slot uint16) bool    // see FlushOwn; nil: all are
	flushTo   func(slot uint16, seq uint64) uint64

	snapshots  atomic.Int64                     // that are neither done nor abandoned
	reportEnd  atomic.Pointer[func(Item, Kind)] // see ReportEnds
	hasObjects atomic.Bool                      // what is saved, or was
	keepsEnded atomic.Bool                      // see KeepEnded
	oldPeers   atomic.Bool                      // see SetOldPeers
	cache      cacheState
	zeroSeg    uint32 // an index segment that stays empty
	domains    []domain
	handles    []Handle
	flushes    atomic.Uint32 // FlushAlls, read with every lock of a shard

	_         [64]byte
	widening  seqLock     // of who waits for shards while it has some, see Held
	widens    atomic.Bool // its holder excludes confined commands, see LockConfined
	everyHeld atomic.Bool // LockEvery has all
	_         [64]byte
	arena     arena

	_              [64]byte
	nowMS          atomic.Int64 // as of the last tick
	outOfMemory    atomic.Int64
	failedSearches [queueCount]atomic.Int32 // searches since the last tick that found nothing, by what they were for
	idle           atomic.Int32             // runs that are wholly free but kept for their class
	evicting       atomic.Bool              // memory was searched for since the ghosts were last looked at
	reclaiming     sync.RWMutex             // see Handle.reclaim
	compactor      compactor                // guarded by reclaiming
	flushedRuns    atomic.Int32             // fixed runs that searches have yet to look at since a flush
	victim         victim                   // of ticks
	looked         atomic.Int64             // chunks that searches ever looked at
	turnover       turnover                 // guarded by the arena's lock
	evictTally     tally                    // of that victim
	evictedIdle    evictedIdles
	weights        shardWeights
	tiering        tiering
	crawler        crawler
	purges         purges
	census         census
	segments       segments
	populator      populator

	// Of an arena in a file, see restart.go.
	file          *arenaFile
	handover      *Handover // while New takes it
	fileSettings  []Field
	withTier      bool      // Config.Tier
	saved         *metadata // while New restores it
	dirty         bool      // runs that were never used may hold anything
	restart       Restart
	restoredTally tally // what a restart took over
	ghosts        ghosts
	deadTrees     deadTrees
}

// Handle is one loop's way into the store. It is not safe for concurrent use,
// except Release.
type Handle struct {
	s      *Store
	domain *domain
	id     int
	sweep  sweep

	// Patience is called again and again while a lock is wanted that somebody has, with how often it was, and
	// may sleep. false: a Held gives up. nil: they wait.
	Patience func(times int) bool

	// spare is one free chunk that is not in its run's list: a set frees the item
	// it replaces, and the next one of that size needs no lock. A tick gives it back.
	spare      ref
	spareClass uint8
	cache      *chunkCache // nil: the store is too small

	victim     victim // of its own evictions
	evictTally tally  // of that victim

	confined atomic.Bool // see LockConfined

	admitted  *Held // see Held.AllowOverdraft
	restoring bool  // Restore is running

	every bool // LockEvery: it has all shards
	spent int  // patience that searches for the reservation at hand have used up

	longestHold atomic.Int64 // in nanoseconds, see NoteHold

	tally tally
	_     [64]byte
}

// New makes a Store. Its memory is reserved, and touched only as it is used.
func New(c Config) (*Store, error) {
	if c.LimitBytes < MinLimit {
		return nil, ErrLimit
	}
	if c.LimitBytes > MaxLimit {
		return nil, ErrBounds
	}
	groups, err := newGroups(c.Groups)
	if err != nil {
		return nil, err
	}
	s := &Store{
		classes: newSizeClasses(), groups: groups, evicts: c.Evict, refused: c.Refused, mapped: c.Mapped,
		fileSettings: c.FileSettings, withTier: c.Tier,
	}
	s.nowMS.Store(c.StartMS)
	if err := s.open(&c); err != nil {
		return nil, errors.Join(err, s.releaseArena())
	}
	s.startPopulator()
	return s, nil
}

// open makes the parts of a Store, or takes them from its file.
func (s *Store) open(c *Config) error {
	if c.File != "" {
		if err := s.openFile(c); err != nil {
			return err
		}
	} else if c.Handover != nil {
		if err := s.openHandover(c); err != nil {
			return err
		}
	}
	if r := &s.restart; c.MustFit && (r.Field != "" || r.Reason == reasonDamaged) {
		return fmt.Errorf("%w: %s %s, saved: %q, wanted: %q", ErrMisfit, r.Reason, r.Field, r.Saved, r.Wanted)
	}
	if c.Shards == 0 {
		c.Shards = chooseShards(c.LimitBytes)
	}
	if c.Shards > Slots || bits.OnesCount(uint(c.Shards)) != 1 {
		return ErrShards
	}
	s.shards, s.shardMask = make([]shard, c.Shards), uint16(c.Shards-1)
	if s.seed, s.startMS = c.Seed, c.StartMS; s.seed == 0 {
		s.seed = rand.Uint64()
	}
	if s.system = c.system; s.system == nil {
		s.system = theSystem()
	}
	// The race detector would report every such read, and a hole in a full file system raises SIGBUS.
	s.lockFree = hasFence && !invariant.On && s.file == nil
	s.openDomains(c)
	s.arena.capacityMax, s.arena.loops = int(min(c.CapacityBytes, MaxLimit)>>runShift), len(s.handles)
	if err := s.openArena(c.LimitBytes, c.NoCache); err != nil {
		return err
	}
	return s.openShards()
}

func chooseShards(limit int64) int {
	n := min(int64(runtime.NumCPU())*shardsPerCore, limit/shardBytes, Slots)
	return max(minShards, 1<<(bits.Len64(uint64(n))-1))
}

// openArena reserves the address space: the machine's memory where that costs
// nothing, so that SetLimit can raise the limit, else the limit.
func (s *Store) openArena(limit int64, noCache bool) error {
	err := s.reserveArena(limit)
	if err != nil {
		return err
	}
	a := &s.arena
	if a.runs, s.table, err = newRuns(len(s.memory.Bytes) >> runShift); err != nil {
		return err
	}
	a.runs[0].class = classReserve
	a.noCache = noCache
	a.fresh, a.inUse, a.limit, a.ceiling = 1, 1, int(limit>>runShift), int(limit>>runShift)
	if s.saved != nil {
		return s.restoreRuns(s.saved)
	}
	return s.openFirst()
}

func (s *Store) reserveArena(limit int64) error {
	if s.file != nil {
		return s.openMapped(limit)
	}
	if s.saved != nil {
		limit = max(limit, int64(len(s.saved.runs))<<runShift)
	}
	least := (limit + runSize - 1) &^ (runSize - 1)
	size := least
	if pages.Growable {
		size = max(size, pages.Physical()&^(runSize-1))
	}
	m, err := pages.Reserve(int(size))
	if err != nil && size > least { // address space may be limited, too
		m, err = pages.Reserve(int(least))
	}
	s.setMemory(m)
	return err
}

func (s *Store) setMemory(m pages.Mapping) {
	s.memory, s.base = m, unsafe.Pointer(unsafe.SliceData(m.Bytes))
	if s.mapped != nil {
		s.mapped(m.Bytes)
	}
}

// releaseArena gives back what openArena reserved.
func (s *Store) releaseArena() error {
	m, table, spare := s.memory, s.table, s.arena.spare
	s.memory, s.table, s.base, s.arena.runs, s.arena.spare = pages.Mapping{}, pages.Mapping{}, nil, nil, pages.Mapping{}
	err := errors.Join(m.Release(), table.Release(), spare.Release())
	if s.file != nil {
		err = errors.Join(err, s.file.Close())
		s.file = nil
	}
	return err
}

func (s *Store) openDomains(c *Config) {
	loops := max(c.Loops, 1)
	n := max(c.domains, 1)
	if c.LimitBytes >= sharedBelow {
		idle := int64(s.classes.Count) * runSize // of one domain, at most
		n = max(1, min(loops, maxDomains, int(c.LimitBytes/idleShare/idle)))
	}
	s.domains = make([]domain, domainLoops+n)
	for i := range s.domains {
		s.domains[i].id = uint8(i)
		if !c.Evict {
			s.domains[i].queue = queueMain
		}
	}
	s.domains[domainMain].queue, s.domains[domainFixed].queue = queueMain, queueFixed
	s.handles = make([]Handle, loops)
	s.evictTally.source, s.restoredTally.source = uint16(loops), uint16(loops)
	s.victim.tally, s.victim.random = &s.evictTally, s.newRandom(loops)
	for i := range s.handles {
		s.handles[i] = Handle{s: s, tally: tally{source: uint16(i)}, domain: &s.domains[domainLoops+i%n], id: i, sweep: sweep{shard: i, items: make([]Item, 0, sweepDeads)}}
		h := &s.handles[i]
		h.victim.tally, h.evictTally.source = &h.evictTally, s.evictTally.source
		h.victim.random = s.newRandom(i)
		if c.LimitBytes >= int64(loops)*cacheLimitMin {
			h.cache = newChunkCache(s.classes)
		}
	}
}

func (s *Store) openShards() error {
	per := Slots / len(s.shards)
	stride := max(2*per, 8) // a cache line for each shard
	words := make([]uint64, stride*len(s.shards))
	s.zeroSeg = zeroSegment
	s.census.open(len(s.shards))
	s.weights.sums = make([]atomic.Int64, len(s.shards))
	for i := range s.shards {
		sh := &s.shards[i]
		sh.store, sh.first, sh.bits = s, uint16(i), uint8(bits.Len16(s.shardMask))
		sh.seqs, sh.marks, words = words[:per:per], words[per:2*per:2*per], words[stride:]
		sh.index.store, sh.firstEndMS = s, math.MaxInt64
		if s.saved != nil {
			continue
		}
		seg := s.takeSegment()
		if seg == 0 {
			return ErrLimit
		}
		sh.index.cur = table{n: segBuckets, segs: []uint32{seg}}
		sh.index.hint.Store(&table{sh.index.cur.segs, segBuckets})
		s.clearSegment(seg)
		sh.index.phase = uint32(i)
		sh.index.setGrow()
	}
	if s.saved != nil {
		if s.file != nil {
			if err := s.file.consume(); err != nil {
				return err
			}
		}
		s.restoreShards(s.saved)
		for i := range s.shards {
			s.shards[i].uncounted = true
		}
		s.saved = nil
	}
	return nil
}

// Close unmaps the arena. No handle may be used any more.
func (s *Store) Close() error {
	s.stopPopulator()
	return s.releaseArena()
}

// Handle returns loop i's handle.
func (s *Store) Handle(i int) *Handle { return &s.handles[i] }

// seconds is the access clock.
func (s *Store) seconds(nowMS int64) uint32 { return uint32((nowMS-s.startMS)/1000) & accessMask }

// SetLimit changes the memory limit. When it shrinks, ticks evict what is over.
func (s *Store) SetLimit(limitBytes int64) error {
	if limitBytes < MinLimit || limitBytes>>runShift > int64(len(s.arena.runs)) {
		return ErrBounds
	}
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	limit := int(limitBytes >> runShift)
	if a.locked > 0 {
		if err := s.lockTo(limit); err != nil {
			return err
		}
	}
	a.limit = limit
	a.ceiling, a.overdraft = max(a.limit, a.inUse+a.kept()), 0
	a.shrunkFrom = a.ceiling
	a.noteCacheExcess()
	a.notePressure()
	s.wakePopulator()
	return nil
}

// LockMemory keeps the store's memory, up to the limit, from being swapped out. So much counts
// for RLIMIT_MEMLOCK. What SetLimit adds is locked, too, or refused.
func (s *Store) LockMemory() error {
	s.arena.mu.Lock()
	defer s.arena.mu.Unlock()
	return s.lockTo(s.arena.limit)
}

// lockTo locks the memory of runs below limit. The arena is locked.
func (s *Store) lockTo(limit int) error {
	a := &s.arena
	if limit <= a.locked {
		return nil
	}
	err := pages.Lock(s.memory.Bytes[a.locked<<runShift : limit<<runShift])
	if err == nil {
		a.locked = limit
	}
	return err
}
