package effects

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// Config configures a Stream.
type Config struct {
	Loops int // the store's number of loops
	// Memory allocates page-aligned buffers for records, for direct I/O. The parameter `stays` is true if the buffer
	// will never be freed. If Memory is nil, buffers come from the Go heap.
	Memory func(bytes int, stays bool) []byte
}

// Stream delivers a store's changes to its readers.
type Stream struct {
	store   *slab.Store
	group   atomic.Uint64 // the open group
	given   atomic.Uint64 // the last group delivered to readers
	closing sync.Mutex    // held to close the group, or to keep it open
	blocks  blocks
	sources []Source // one per loop, one for other goroutines, and one for Keep
	slots   []Slot   // nil unless TrackSlots was called
	flush   atomic.Pointer[record.Record]
	own     func(slot uint16) bool // see Own; nil: all slots

	readers  atomic.Pointer[[]attached]
	changing sync.Mutex  // serializes changes to readers
	evicted  atomic.Bool // a reader has requested EvictedItems
	hurry    func()      // wakes the log's writer, which is then the only caller of Cut; nil if there is no log

	flushing atomic.Bool // a goroutine of FlushEventually is running
	cutting  sync.Mutex  // serializes Flush
	chunks   []record.Chunk

	evictions replicaEvictions

	packedMost int // maximum size of one part of a container; tests lower it
}

// New creates the stream of a store that is not in use yet. The stream records nothing until there is a reader.
func New(store *slab.Store, c Config) *Stream {
	s := &Stream{store: store, sources: make([]Source, c.Loops+2), packedMost: packedMost}
	s.blocks.loops = c.Loops
	if s.blocks.memory = c.Memory; c.Memory == nil {
		s.blocks.memory = func(bytes int, _ bool) []byte { return make([]byte, bytes) }
	}
	for i := range s.sources {
		s.sources[i].open(s)
	}
	s.group.Store(1)
	store.LogEffects(s)
	store.SetLoggedKinds(0)
	return s
}

// GoOn sets the open group, to continue the numbering of an earlier process. It is called before the loops run.
func (s *Stream) GoOn(group record.Group) { s.group.Store(uint64(group)) }

// Log attaches the log. All effects are then recorded, and only the log's writer closes groups, by calling Cut. The
// callback `hurry` asks the writer to call Cut soon. Log is called before the loops run.
func (s *Stream) Log(hurry func()) {
	s.hurry = hurry
	s.blocks.prepare()
	s.updateLoggedKinds(nil)
}

// Slot tracks the latest effects of a slot. It is guarded by the shard lock.
type Slot struct {
	Last    uint64       // sequence of the last effect
	Touched uint64       // sequence of the last touch, which does not change the item's stamp
	Group   record.Group // the group of Last
}

// TrackSlots enables the methods Slot and Stamps. It is called before the loops run.
func (s *Stream) TrackSlots() {
	if s.slots != nil {
		return
	}
	s.slots = make([]Slot, slab.Slots)
	for slot, seq := range s.store.Sequences() {
		s.slots[slot].Last = seq
	}
}

// Slot returns the state of a slot. Its shard is locked.
func (s *Stream) Slot(slot uint16) *Slot { return &s.slots[slot] }

// Source returns a loop's Source.
func (s *Stream) Source(loop int) *Source { return &s.sources[loop] }

// Given returns the last group that all readers have received.
func (s *Stream) Given() record.Group { return record.Group(s.given.Load()) }

// Open returns the open group.
func (s *Stream) Open() record.Group { return record.Group(s.group.Load()) }

// Append implements slab.EffectLog.
func (s *Stream) Append(e slab.Effect) {
	b := &s.sources[e.Source]
	if !b.kept {
		b.mu.Lock()
	}
	group := b.pinned
	if group == 0 {
		group = s.openFor(b)
	}
	h := &b.halves[group&1]
	if s.slots != nil {
		h.stamps = append(h.stamps, e.Stamp())
		slot := &s.slots[e.Slot]
		if slot.Last, slot.Group = e.Seq, group; e.Kind == slab.KindTouch {
			slot.Touched = e.Seq
		}
	}
	if s.own != nil && ownRemovals>>e.Kind&1 != 0 && !s.own(e.Slot) {
		if e.Seq = 0; e.Kind == slab.KindEvict && s.hurry != nil {
			s.logReplicaEviction(e.Item)
		}
	}
	b.appended += int64(h.effect(&e))
	b.touched = group
	if b.turn || b.atomic {
		b.kept = true
	} else {
		b.unlock()
	}
}

// ownRemovals are the removals that a store makes without a client's request.
const ownRemovals = 1<<slab.KindExpire | 1<<slab.KindEvict | 1<<slab.KindFlush

// Own identifies the slots that this store owns. The other slots are replicas and carry their owner's sequences, which
// cannot be compared with local ones. An expiry, eviction or flush in such a slot is therefore logged with sequence 0.
// Replay ignores such a record; evictions.go logs a second, replayable record for each eviction. Own is called before
// the loops run.
func (s *Stream) Own(own func(slot uint16) bool) { s.own = own }

// Keep appends records to the log, in call order. The caller has already applied them to the store. Other
// readers do not receive them.
func (s *Stream) Keep(records []byte) {
	b := &s.sources[len(s.sources)-1]
	b.mu.Lock()
	defer b.unlock()
	h := &b.halves[s.group.Load()&1]
	for len(records) > 0 {
		_, _, n := record.Peek(records)
		to := h.room(n, 0)
		to.bytes = append(to.bytes, records[:n]...)
		to.records++
		records = records[n:]
		b.appended += int64(n)
	}
}

// Kept returns the total bytes passed to Keep, and how many of them the log has taken.
func (s *Stream) Kept() (given, logged int64) {
	b := &s.sources[len(s.sources)-1]
	b.mu.Lock()
	defer b.unlock()
	return b.appended, b.read.Load()
}

// openFor returns the group for an effect. For an atomic command it pins that group for the remaining effects.
func (s *Stream) openFor(b *Source) record.Group {
	if !b.atomic {
		return s.Open()
	}
	if b.widens {
		s.closing.Lock()
	}
	b.pinned = s.Open()
	return b.pinned
}

// BeginAtomic implements slab.EffectLog. A command has normally locked all its shards before its first effect, so it
// cannot depend on a change in a later group. If the command may lock more shards afterwards, the group is kept open
// instead.
func (s *Stream) BeginAtomic(source uint16, widens bool) {
	b := &s.sources[source]
	b.atomic, b.widens = true, widens
}

// HoldGroup keeps the open group from closing until a loop's widening command ends, as the command's first effect would.
// The records that the command passes to Put then share a group with its effects.
func (s *Stream) HoldGroup(loop int) {
	b := &s.sources[loop]
	if !b.atomic || b.pinned != 0 {
		return
	}
	if !b.kept {
		b.mu.Lock()
		b.kept = true
	}
	s.openFor(b)
}

// EndAtomic implements slab.EffectLog.
func (s *Stream) EndAtomic(source uint16) {
	b := &s.sources[source]
	pinned := b.pinned != 0
	b.atomic, b.pinned = false, 0
	if !pinned {
		return
	}
	if b.widens {
		s.closing.Unlock()
	}
	if !b.turn {
		b.release()
	}
}

// AppendFlush implements slab.EffectLog.
func (s *Stream) AppendFlush(marks []uint64) {
	flush := FlushRecord(marks)
	if with := s.flush.Swap(nil); with != nil {
		s.Put(flush, with)
	} else {
		s.Put(flush)
	}
}

// FlushAll flushes the store, and logs the flush in one group with another record, so that recovery applies both or
// neither.
func (s *Stream) FlushAll(with *record.Record) {
	s.flush.Store(with)
	s.store.FlushAll() // calls AppendFlush, if there is a reader
	s.flush.Store(nil)
}

// FlushRecord returns the record of a flush with these marks. See slab.EffectLog.
func FlushRecord(marks []uint64) *record.Record {
	value := make([]byte, 0, 8*len(marks))
	for _, mark := range marks {
		value = binary.LittleEndian.AppendUint64(value, mark)
	}
	return &record.Record{Kind: record.KindFlushAll, Value: value}
}

// Put adds records that do not change a key, all in one group. Any goroutine may call it.
func (s *Stream) Put(records ...*record.Record) {
	b := &s.sources[len(s.sources)-2]
	b.mu.Lock()
	h := &b.halves[s.group.Load()&1]
	for _, r := range records {
		b.appended += int64(h.Put(r))
	}
	b.unlock()
}

// Pending returns the number of bytes that some reader has yet to consume.
func (s *Stream) Pending() (n int64) {
	for i := range s.sources {
		n += s.sources[i].pending()
	}
	return n
}

// Idle reports whether the open group is empty. Only the goroutine that calls Cut may call it.
func (s *Stream) Idle() bool {
	for i := range s.sources {
		if !s.sources[i].idle() {
			return false
		}
	}
	return true
}

// Cut closes the open group and delivers it to the readers. The returned chunks are borrowed until Done.
func (s *Stream) Cut() (record.Group, []record.Chunk) {
	s.closing.Lock()
	group := record.Group(s.group.Add(1) - 1)
	s.closing.Unlock()
	s.chunks = s.chunks[:0]
	last := len(s.sources) - 1
	for i := range last {
		s.chunks = s.sources[i].take(group).AppendChunks(s.chunks)
	}
	if list := s.readers.Load(); list != nil && len(s.chunks) > 0 {
		for _, r := range *list {
			r.Take(group, s.chunks)
		}
	}
	s.chunks = s.sources[last].take(group).AppendChunks(s.chunks)
	s.given.Store(uint64(group))
	return group, s.chunks
}

// Stamps calls f with the stamp of each effect in the group that was cut. It requires TrackSlots.
func (s *Stream) Stamps(f func(stamp uint64)) {
	for i := range s.sources {
		for _, stamp := range s.sources[i].taken.stamps {
			f(stamp)
		}
	}
}

// Done releases the chunks that Cut returned, and returns their size in bytes.
func (s *Stream) Done() (bytes int64) {
	clear(s.chunks)
	for i := range s.sources {
		bytes += s.sources[i].done()
	}
	return bytes
}

// FlushSoon is like Flush, but for an event loop, which must not wait for a script or transaction on another loop. It
// returns false if such a command is holding the group open, or if another flush is in progress. With a log it returns
// true at once, because the writer calls Cut within a few milliseconds.
func (s *Stream) FlushSoon() bool {
	if s.hurry != nil {
		return true
	}
	if !s.cutting.TryLock() {
		return false
	}
	defer s.cutting.Unlock()
	for i := range s.sources {
		if !s.sources[i].mu.TryLock() {
			return false
		}
		s.sources[i].unlock()
	}
	s.Cut()
	s.Done()
	return true
}

// FlushEventually is like FlushSoon. If that fails, it also starts a goroutine that waits for the running scripts and
// transactions, because on a busy server the next attempt would meet other ones.
func (s *Stream) FlushEventually() bool {
	if s.FlushSoon() {
		return true
	}
	if !s.flushing.Swap(true) {
		go func() {
			defer s.flushing.Store(false)
			s.Flush()
		}()
	}
	return false
}

// Flush closes the open group and delivers it. With a log, it only wakes the writer and does not wait. It returns the
// last group that all readers have received. Any goroutine that holds no shard may call it.
func (s *Stream) Flush() (group record.Group) {
	if s.hurry != nil {
		s.hurry()
		return s.Given()
	}
	s.cutting.Lock()
	defer s.cutting.Unlock()
	group, _ = s.Cut()
	s.Done()
	return group
}

// settleEvery is the polling interval of Settle.
const settleEvery = 200 * time.Microsecond

// Settle waits until the readers have received all earlier changes. It returns false if the given timeout expires, for
// example because the log's disk is full and no group can close.
func (s *Stream) Settle(most time.Duration) bool {
	for open, end := s.Open(), time.Now().Add(most); s.Flush() < open; time.Sleep(settleEvery) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}
