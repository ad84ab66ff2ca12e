package memcache

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// The trace is the stream of events that the watch command shows. A session formats its lines into its loop's buffer
// (tracer). At the end of a turn or on a tick, the loop copies them to the buffer of each watcher, and the watcher's
// own loop moves them to the watcher's output. A watcher that reads too slowly misses lines, and receives a count of
// the missed lines. A watcher never delays the server.
//
//	find, put, … -> tracer.lines -> deliver -> watcher.lines -> Session.Resume -> Out
//
// Usually there are no watchers. The cost is then one atomic load per turn and one bit test at each trace point. Only
// the watch command writes to that atomic word.

// stream is a set of the kinds of lines that the watch command shows.
type stream uint16

const (
	streamFetchers stream = 1 << iota
	streamMutations
	streamEvictions
	streamConnections
	streamDeletions
	streamSilent // kinds that produce no lines in this server: rawcmds (none in memcached either), sysevents and the proxy's kinds
)

const (
	watchersMax = 20 // WATCHER_LIMIT

	// traceHead is the size of the header before each line in a tracer: the total length, the stream and the line
	// number.
	traceHead = 2 + 2 + 8
	// traceLineMax has room for the longest URI-encoded key and 256 other bytes.
	traceLineMax = traceHead + 3*ascii.MaxKey + 256
	// Once traceDeliver bytes are buffered, the lines are delivered at the end of the turn. That is over
	// a hundred lines, so the lock and the wake-up cost a few ns per line.
	traceDeliver = 16 << 10
	// traceBufferMin is the minimum for worker_logbuf_size. The buffer must hold more than traceDeliver.
	traceBufferMin = 2 * traceDeliver
	// Once a watcher has buffered traceWake bytes, its loop is woken without waiting for the next tick. Writing to the
	// socket accounts for most of a line's cost, and one write of 64 KiB is cheaper than four of 16 KiB.
	traceWake = 4 * traceDeliver
	// watcherBufferMin is the minimum for watcher_logbuf_size. The buffer must hold the lines that arrive until the
	// watcher's loop has woken up.
	watcherBufferMin = 2 * traceWake
	// skippedRoom is the space that a watcher's buffer reserves for the line that reports skipped lines, as in
	// memcached.
	skippedRoom = 128
)

// trace is the trace state that all loops share.
type trace struct {
	streams atomic.Uint32 // the union of all watchers' streams; read in every turn
	_       [64]byte
	number  atomic.Uint64 // the number of the last line; adding a watcher also consumes a number
	_       [64]byte

	mu       sync.Mutex // guards the following fields
	watchers [watchersMax]*watcher
	counts   traceCounts

	evictions evictions
}

// traceCounts holds the log_* statistics.
type traceCounts struct {
	written, dropped uint64 // lines produced by the loops
	sent, skipped    uint64 // lines offered to watchers
}

// watcher is a session that has run watch. trace.mu guards all its fields.
type watcher struct {
	streams stream
	loop    int
	first   uint64 // the number of its first line
	lines   []byte // waiting to be moved to the session's output
	limit   int    // maximum of len(lines)
	skipped uint64 // lines skipped since the last buffered line
	woken   bool   // its loop has been woken
}

// tracer is a loop's part of the trace.
type tracer struct {
	streams  stream // the watched streams, as of the start of the turn
	fd       int32  // of the session whose turn it is
	at       int    // offset of the line being written
	lines    []byte // not yet delivered
	stamp    []byte // the turn's formatted timestamp; empty until first needed
	key      []byte // a copy, since the item may be freed before its line is written
	written  uint64 // number of lines in the buffer `lines`
	due      bool   // watchers have received lines, but their loops have not been woken
	expiryMS int64  // expiry of the item that a store command built
	flags    uint32 // flags of that item
}

// traceTurn prepares the tracer for a turn.
func (w *worker) traceTurn(fd int32) {
	w.trace.fd = fd
	if w.trace.streams = stream(w.server.trace.streams.Load()); w.trace.streams != 0 {
		w.trace.stamp = w.trace.stamp[:0]
	}
}

// traceEnd ends a turn during which there were watchers.
func (w *worker) traceEnd() {
	if len(w.trace.lines) >= traceDeliver || w.trace.due || w.evictionsWait() {
		w.deliver(traceWake)
	}
}

// evictionsWait reports whether so many evictions are pending that they should be delivered before the next tick.
func (w *worker) evictionsWait() bool {
	s := w.server
	return w.trace.streams&streamEvictions != 0 && (s.trace.evictions.waiting.Load() >= traceDeliver ||
		s.env.Effects != nil && s.env.Effects.Pending() >= traceDeliver)
}

// traceTick delivers all pending lines, so that none is delayed for long.
func (w *worker) traceTick() {
	if w.server.trace.streams.Load() != 0 || len(w.trace.lines) > 0 {
		w.deliver(1)
	}
}

// deliver passes all pending lines to the watchers. It wakes a watcher's loop if the watcher's buffer then holds at
// least the given number of bytes.
func (w *worker) deliver(least int) {
	t := &w.server.trace
	w.handOver()
	if stream(t.streams.Load())&streamEvictions != 0 && w.server.env.Effects != nil {
		w.server.env.Effects.Flush()
	}
	t.mu.Lock()
	t.deliver(t.evictions.take(&t.counts))
	var room [watchersMax]int
	loops := t.wake(room[:0], least)
	t.mu.Unlock()
	w.trace.due = false
	if f := w.server.env.Wake; f != nil {
		for _, loop := range loops {
			f(loop)
		}
	}
}

// handOver passes the loop's lines to the watchers. It is safe to call with a shard locked.
func (w *worker) handOver() {
	t := &w.server.trace
	t.mu.Lock()
	t.counts.written += w.trace.written
	t.deliver(w.trace.lines)
	t.mu.Unlock()
	w.trace.lines, w.trace.written, w.trace.due = w.trace.lines[:0], 0, true
}

// deliver passes each line to the watchers of its stream. t.mu is held.
func (t *trace) deliver(lines []byte) {
	for _, v := range t.watchers {
		if v == nil {
			continue
		}
		for rest := lines; len(rest) > 0; {
			n := int(binary.LittleEndian.Uint16(rest))
			if stream(binary.LittleEndian.Uint16(rest[2:]))&v.streams != 0 && binary.LittleEndian.Uint64(rest[4:]) >= v.first {
				v.take(rest[traceHead:n], &t.counts)
			}
			rest = rest[n:]
		}
	}
}

// The method `take` buffers a line, or counts it as skipped if there is no room.
func (v *watcher) take(line []byte, counts *traceCounts) {
	if len(v.lines)+len(line)+skippedRoom > v.limit {
		v.skipped++
		counts.skipped++
		return
	}
	if v.skipped > 0 {
		v.lines = append(ascii.AppendUint(append(v.lines, "skipped="...), v.skipped), '\n')
		v.skipped = 0
	}
	v.lines = append(v.lines, line...)
	counts.sent++
}

// wake appends the loop of each watcher that should be resumed. t.mu is held.
func (t *trace) wake(loops []int, least int) []int {
	for _, v := range t.watchers {
		if v != nil && len(v.lines) >= least && !v.woken {
			v.woken = true
			loops = append(loops, v.loop)
		}
	}
	return loops
}

// The type `evictions` buffers the lines for evicted items. These lines belong to no loop, since any goroutine that
// needs memory may evict. While evictions are being watched, this type is a reader of the stream of effects.
type evictions struct {
	server  *Server
	waiting atomic.Int64 // len(lines)

	mu      sync.Mutex // no other lock is acquired while it is held
	lines   []byte
	spare   []byte
	written uint64
	dropped uint64
}

// Take implements effects.Reader.
func (e *evictions) Take(_ record.Group, chunks []record.Chunk) {
	for i := range chunks {
		for entry := range chunks[i].All() {
			if entry.Kind == record.KindEvict {
				r, _ := record.ParseChecked(entry.Bytes(nil))
				if e.server.env.Store.CacheSees(uint16(r.DB), slab.Marks(r.Bits)&slab.MarkEvictable != 0) {
					e.add(&r)
				}
			}
		}
	}
}

func (e *evictions) add(r *record.Record) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if cap(e.lines) == 0 {
		e.lines = make([]byte, 0, e.server.traceBuffer())
	}
	if len(e.lines)+traceLineMax > cap(e.lines) {
		e.dropped++
		return
	}
	at := len(e.lines)
	gid := e.server.trace.number.Add(1)
	b := appendTraceHead(e.lines, streamEvictions, gid)
	b = ascii.AppendUint(appendStamp(b, time.Now()), gid)
	b = e.server.appendEviction(b, r, e.server.env.Store.NowMS())
	e.lines = endTraceLine(b, at)
	e.written++
	e.waiting.Store(int64(len(e.lines)))
}

// take returns the buffered lines, which are valid until the next call. trace.mu is held.
func (e *evictions) take(counts *traceCounts) (lines []byte) {
	e.mu.Lock()
	lines = e.lines
	e.lines, e.spare = e.spare[:0], lines
	counts.written += e.written
	counts.dropped += e.dropped
	e.written, e.dropped = 0, 0
	e.waiting.Store(0)
	e.mu.Unlock()
	return lines
}

// traceBuffer is the size of a loop's buffer.
func (s *Server) traceBuffer() int {
	return max(s.config.Settings.WorkerLogbufSize, traceBufferMin)
}

// The method `add` registers a watcher. It returns nil if there are too many.
func (t *trace) add(s *Server, loop int, streams stream) *watcher {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.watchers {
		if t.watchers[i] == nil {
			v := &watcher{streams: streams, loop: loop, first: t.number.Add(1), limit: max(s.config.Settings.WatcherLogbufSize, watcherBufferMin)}
			t.watchers[i] = v
			t.refresh(s)
			return v
		}
	}
	return nil
}

func (t *trace) remove(s *Server, v *watcher) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.watchers {
		if t.watchers[i] == v {
			t.watchers[i] = nil
		}
	}
	t.refresh(s)
}

// refresh publishes the set of watched streams. t.mu is held.
func (t *trace) refresh(s *Server) {
	var all stream
	for _, v := range t.watchers {
		if v != nil {
			all |= v.streams
		}
	}
	before := stream(t.streams.Swap(uint32(all)))
	switch changes := s.env.Effects; {
	case changes == nil:
	case all&^before&streamEvictions != 0:
		changes.Attach(&t.evictions, 1<<slab.KindEvict|effects.EvictedItems)
	case before&^all&streamEvictions != 0:
		changes.Detach(&t.evictions)
	}
}

// drain moves a watcher's lines to its output.
func (t *trace) drain(v *watcher, out *wire.Out) {
	t.mu.Lock()
	out.Buf = append(out.Buf, v.lines...)
	v.lines, v.woken = v.lines[:0], false
	t.mu.Unlock()
}

// count returns the counters and the number of watchers.
func (t *trace) count() (c traceCounts, watchers int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, v := range t.watchers {
		if v != nil {
			watchers++
		}
	}
	return t.counts, watchers
}

// The method `reset` clears the counts, as `stats reset` does.
func (t *trace) reset() {
	t.mu.Lock()
	t.counts = traceCounts{}
	t.mu.Unlock()
}

// appendStats appends the counts to `stats`.
func (t *trace) appendStats(l *statList) {
	c, watchers := t.count()
	l.u("log_worker_dropped", c.dropped)
	l.u("log_worker_written", c.written)
	l.u("log_watcher_skipped", c.skipped)
	l.u("log_watcher_sent", c.sent)
	l.u("log_watchers", uint64(watchers))
}
