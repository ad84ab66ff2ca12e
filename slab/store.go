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

// Config configures a Store.
type Config struct {
	LimitBytes int64  // total memory for items, index and overhead; at least MinLimit
	Shards     int    // a power of two up to 16,384; 0: chosen from cores and limit
	Loops      int    // number of Handles
	Seed       uint64 // seeds the index hash and eviction; 0: random
	Groups     Groups // size groups for statistics; zero: one group
	Evict      bool   // if false, a full store refuses new items (memcached's -M)
	NoCache    bool   // no Evictable items will be stored, so no memory is reserved for them
	StartMS    int64  // start of the access clock, in milliseconds since the epoch

	// CapacityBytes is the hard bound on the store's memory. The part above the limit is the reserve of Handle.Admit. 0
	// means the limit.
	CapacityBytes int64

	// Refused is called once, by the populator, if the kernel grants less memory than the limit. The store continues
	// with the memory that it has. Refused may be nil.
	Refused func(haveBytes int64, err error)

	// Mapped receives the arena before any of it is touched, so that the caller can set a NUMA policy. Mapped may be nil.
	Mapped func(arena []byte)

	// File optionally names a file that backs the arena and survives the process; see Save and Restart. The file is as
	// large as the limit, and should be on a tmpfs or DAX file system, because its pages are the store's memory. New
	// restores any data saved there, with its shards, seed and clock, provided that FileSettings are unchanged. New fails
	// if another process is using the file.
	File         string
	FileSettings []Field
	// Tier announces that UseTier will be called. Data that was saved with a tier can only be restored with one.
	Tier bool

	// Handover, if not nil, holds the data that another process's HandOver wrote. New moves that data into the store's
	// memory, provided that FileSettings are unchanged. Handover cannot be combined with File.
	Handover *Handover

	MustFit bool // if saved data is incompatible, New fails and changes nothing instead of starting empty

	domains int     // for tests: the number of domains, regardless of the limit
	system  *system // for tests: replaces the system calls
}

const (
	// MinLimit is the smallest limit: 16 runs, of which the index takes two. Another one, run 0, is never used.
	MinLimit = 1 << 20

	// MaxLimit is the amount of memory that both a reference in an index slot and the 32-bit number of an index segment
	// can address: 4 TiB.
	MaxLimit = 1 << min(refBits+refShift, 32+segShift)
	// MaxCapacity is the largest limit that a caller should derive from the machine's memory. Only race builds lower it.
	MaxCapacity = min(MaxLimit, pages.CheapMax)

	// shardsPerCore keeps the chance that two cores contend for a shard near 1 in 100. shardBytes keeps the smallest
	// index (one segment per shard) near 2 % of a small limit.
	shardsPerCore = 256
	shardBytes    = 256 << 10
	minShards     = 4
)

// Store is the keyspace.
type Store struct {
	// Fixed after New, read by every request.
	base         unsafe.Pointer
	mapped       func([]byte) // Config.Mapped
	memory       pages.Mapping
	table        pages.Mapping // the memory of arena.runs
	system       *system
	refused      func(haveBytes int64, err error)
	classes      *sizeClasses
	groups       *groups
	shards       []shard
	shardMask    uint16
	evicts       bool
	lockFree     bool // Peek and Foresee may read without a lock
	seed         uint64
	startMS      atomic.Int64  // start of the access clock; see StepClock
	loggedKinds  atomic.Uint32 // the Kinds that the log receives
	emittedKinds atomic.Uint32 // the Kinds that the log or the Observer receives
	observer     atomic.Pointer[Observer]
	log          EffectLog
	objects      Objects
	databases    atomic.Pointer[databases] // nil: every database maps to itself
	swaps        atomic.Uint32             // see Swaps
	lastDB       uint16                    // the last result of emptyDatabase, or 0; guarded by the locks of all shards
	policy       atomic.Uint32             // Scope and Order
	own          func(slot uint16) bool    // see FlushOwn; nil means all slots
	flushTo      func(slot uint16, seq uint64) uint64
	ownerMS      atomic.Pointer[func(slot uint16) int64] // see UseOwnerClocks; nil means OwnClock

	snapshots    atomic.Int64                     // number of running snapshots
	reportEnd    atomic.Pointer[func(Item, Kind)] // see ReportEnds
	selecting    sync.Mutex                       // held to change loggedKinds, emittedKinds and observer
	hasObjects   atomic.Bool                      // the saved data includes containers
	stepsBackMS  atomic.Int64                     // see BeforeStepBack
	keepsEnded   atomic.Bool                      // see KeepEnded
	recovers     atomic.Bool                      // see SetRecovering
	oldPeers     atomic.Bool                      // see SetOldPeers
	wholeStrings atomic.Bool                      // see SetOldPeers
	cache        cacheState
	zeroSeg      uint32 // an index segment that stays empty
	domains      []domain
	handles      []Handle
	flushes      atomic.Uint32 // number of FlushAll calls; read whenever a shard is locked

	_         [64]byte
	widening  seqLock     // a shard's holder must take this before it waits for another shard; see Held
	widens    atomic.Bool // the holder of Store.widening excludes confined commands; see LockConfined
	everyHeld atomic.Bool // one caller holds all shards
	_         [64]byte
	arena     arena

	_              [64]byte
	nowMS          atomic.Int64 // as of the last tick
	outOfMemory    atomic.Int64
	failedSearches [queueCount]atomic.Int32 // failed searches since the last tick, by queue
	idle           atomic.Int32             // runs that are completely free but kept for their class
	evicting       atomic.Bool              // a search for memory has run since the last tickGhosts
	reclaiming     sync.RWMutex             // see Handle.reclaim
	compactor      compactor                // guarded by reclaiming
	flushedRuns    atomic.Int32             // number of fixed runs still to be searched after a flush
	victim         victim                   // used by ticks
	chunksScanned  atomic.Int64             // total chunks that searches have scanned
	turnover       turnover                 // guarded by the arena's lock
	evictTally     tally                    // counts the evictions made with the field `victim`
	evictedIdle    evictedIdles
	weights        shardWeights
	tiering        tiering
	crawler        crawler
	purges         purges
	census         census
	segments       segments
	populator      populator

	// State of a file-backed arena; see restart.go.
	file          *arenaFile
	handover      *Handover // set while New restores from it
	fileSettings  []Field
	withTier      bool      // Config.Tier
	saved         *metadata // set while New restores from it
	dirty         bool      // unused runs may hold arbitrary bytes
	restart       Restart
	restoredTally tally // the counts of restored items
	ghosts        ghosts
	deadTrees     deadTrees
}

// Handle is one event loop's access to the store. Other goroutines may call only Key, Look, LookDatabases, Release, and
// the methods that read a locked object's nodes.
type Handle struct {
	s      *Store
	domain *domain
	id     int
	sweep  sweep

	// Patience is called repeatedly, with the number of attempts so far, while the Handle waits for a lock. It may
	// sleep. If it returns false, locking a Held fails. If Patience is nil, the Handle blocks.
	Patience func(times int) bool

	// The field `spare` caches one free chunk. A set command frees the item that it replaces, so the next set command of
	// that size need not lock a free list. A tick returns the chunk to its free list.
	spare      ref
	spareClass uint8
	cache      *chunkCache // nil if the store is too small for chunk caches

	victim     victim // used by this loop's evictions
	evictTally tally  // counts the evictions made with the field `victim`

	confined atomic.Bool // see LockConfined

	admitted  *Held // see Held.AllowOverdraft
	restoring bool  // Restore is running

	every bool // the Handle holds all shards; see LockEvery
	spent int  // chunks scanned without success for the current reservation

	longestHold atomic.Int64 // in nanoseconds, see NoteHold
	tickMS      atomic.Int64 // the time of the last Tick

	tally     tally
	deadlines deadlineCursor
	_         [64]byte
}

// New creates a Store. It reserves address space, and touches memory only as it is used.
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

// open initializes a Store, or restores it from saved data.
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
	s.startMS.Store(c.StartMS)
	if s.seed = c.Seed; s.seed == 0 {
		s.seed = rand.Uint64()
	}
	if s.system = c.system; s.system == nil {
		s.system = theSystem()
	}
	// Lock-free reads would trigger the race detector, and reading a hole in a full file system raises SIGBUS.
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

// openArena reserves the address space. If a reservation costs nothing, openArena reserves as much as the machine's
// physical memory, so that SetLimit can raise the limit. Otherwise it reserves only the limit.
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
		size = max(size, min(pages.Physical(), MaxLimit)&^(runSize-1))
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

// releaseArena releases what openArena reserved.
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
		idle := int64(s.classes.Count) * runSize // maximum waste per domain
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
		s.handles[i].tickMS.Store(s.startMS.Load())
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

// Close unmaps the arena. No Handle may be used afterwards.
func (s *Store) Close() error {
	s.stopPopulator()
	return s.releaseArena()
}

// Handle returns loop i's handle.
func (s *Store) Handle(i int) *Handle { return &s.handles[i] }

// seconds converts a time to the access clock.
func (s *Store) seconds(nowMS int64) uint32 {
	return uint32((nowMS-s.startMS.Load())/1000) & accessMask
}

// SetLimit changes the memory limit. If it is lowered, ticks evict the excess.
func (s *Store) SetLimit(limitBytes int64) error {
	if limitBytes < MinLimit || limitBytes > MaxLimit || limitBytes>>runShift > int64(len(s.arena.runs)) {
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

// LockMemory prevents the store's memory, up to the limit, from being swapped out. The whole limit counts against
// RLIMIT_MEMLOCK. A later SetLimit locks any added memory, or fails.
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
