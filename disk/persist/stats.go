package persist

import (
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// Stats holds the statistics of a keyspace.
type Stats struct {
	PendingBytes    int64         // buffered by the loops, and not yet in the log
	UndurableBytes  int64         // in the log, but not yet synced
	UndurableGroups uint64        // closed, but not yet durable
	UndurableFor    time.Duration // age of the oldest write that is not durable; 0 if there is none
	LogBytes        int64         // written to the log's files since Open
	Segments        int           // number of log files
	SegmentBytes    int64         // their total size
	Syncs           Histogram     // duration of the syncs
	Waits           Histogram     // with FsyncAlways, how long the first reply of each group waited
	Fulls           int64         // requests that were postponed because the log had fallen behind
	DiskFull        bool          // writes are waiting for disk space
	DisksFull       int64         // how often that has happened
	DiskFree        int64         // bytes
	DiskTotal       int64         // bytes
	DiskLow         bool          // the operator has been warned of low space
	Snapshot        SnapshotStats
}

// SnapshotStats holds the statistics of snapshots.
type SnapshotStats struct {
	Running  bool
	Done, Of int64 // progress of the running snapshot in items; Of is an estimate

	Taken    int64     // since Open
	Failures int64     // since Open
	Failing  bool      // the last attempt failed
	At       time.Time // time of the newest snapshot, even from an earlier run; zero if there is none
	Took     time.Duration
	Bytes    int64
	Items    int64
}

// Stats returns the current statistics. Any goroutine may call it, even after Close.
func (k *Keyspace) Stats() Stats {
	s := Stats{
		Snapshot: k.snapshots.stats(), DiskFull: k.full.held.Load(), DisksFull: k.full.times.Load(),
		DiskFree: k.space.free.Load(), DiskTotal: k.space.total.Load(), DiskLow: k.space.low.Load(),
	}
	if !k.logs() {
		return s
	}
	f := &k.logMetrics
	s.PendingBytes = k.stream.Pending()
	for i := range k.loops {
		s.Fulls += k.loops[i].fulls.Load()
	}
	durable := k.durable.Load() // loaded first, so that it cannot overtake the open group's number
	s.UndurableGroups = max(uint64(k.stream.Open())-1, durable) - durable
	if since := f.undurableNS.Load(); since != 0 {
		s.UndurableFor = max(time.Since(time.Unix(0, since)), 1)
	}
	s.UndurableBytes, s.LogBytes = f.undurableBytes.Load(), f.logBytes.Load()
	s.Segments, s.SegmentBytes = int(f.segments.Load()), f.segmentBytes.Load()
	s.Syncs, s.Waits = f.syncs.read(), f.waits.read()
	return s
}

// logMetrics holds the values that the writer goroutine publishes for Stats.
type logMetrics struct {
	undurableNS    atomic.Int64 // time of the oldest write that is not durable; 0 if there is none
	undurableBytes atomic.Int64
	logBytes       atomic.Int64
	segments       atomic.Int64
	segmentBytes   atomic.Int64
	begun          atomic.Uint64 // see effectlog.Stats
	syncs, waits   histogram

	askedNS int64 // when the first reply began to wait for the current group; 0 if none has
}

// begin is called before a group is closed.
func (f *logMetrics) begin(askedNS int64) { f.askedNS = askedNS }

// submitted is called before effects are passed to the log.
func (f *logMetrics) submitted() { f.undurableNS.CompareAndSwap(0, time.Now().UnixNano()) }

// synced is called when everything passed to the log is durable.
func (f *logMetrics) synced(took time.Duration) {
	f.syncs.note(took)
	f.undurableNS.Store(0)
}

// released is called when the replies of a group may be sent.
func (f *logMetrics) released() {
	if f.askedNS != 0 {
		f.waits.note(time.Duration(time.Now().UnixNano() - f.askedNS))
		f.askedNS = 0
	}
}

// publish copies the log's statistics to where Stats reads them.
func (k *Keyspace) publish() {
	f, s := &k.logMetrics, k.log.Stats()
	f.undurableBytes.Store(s.Pending)
	f.logBytes.Store(s.Written)
	f.segments.Store(int64(s.Segments))
	f.segmentBytes.Store(s.Bytes)
	if f.begun.Swap(s.Begun) != s.Begun {
		select {
		case k.segmentBegun <- struct{}{}:
		default:
		}
	}
	if durable := uint64(k.log.Durable()); durable > k.durable.Load() { // the log synced by itself at the end of a segment
		k.durable.Store(durable)
		if f.undurableNS.Load() != 0 {
			f.undurableNS.Store(k.undurableSince(record.Group(durable)))
		}
	}
}

// SyncedGroup returns the last group that is durable. Any goroutine may call it.
func (k *Keyspace) SyncedGroup() record.Group { return record.Group(k.durable.Load()) }

// undurableSince returns the new value of undurableNS after the given group has become durable.
func (k *Keyspace) undurableSince(durable record.Group) int64 {
	if uint64(durable) >= k.released.Load() {
		return 0
	}
	return time.Now().UnixNano()
}

// histogramBuckets is chosen so that the last bounded bucket ends at 4.2 s.
const histogramBuckets = 24

// histogram counts durations in buckets whose bounds are powers of two, in microseconds.
type histogram struct {
	counts [histogramBuckets]atomic.Int64
	sumUS  atomic.Int64
}

func (h *histogram) note(d time.Duration) {
	us := max(d.Microseconds(), 0)
	h.counts[min(bits.Len64(uint64(us)), histogramBuckets-1)].Add(1)
	h.sumUS.Add(us)
}

// Histogram is a distribution of durations. Counts[i] counts those below 2^i microseconds that are in no earlier
// bucket. The last bucket counts all the rest.
type Histogram struct {
	Counts [histogramBuckets]int64
	Sum    time.Duration
}

// Bound returns the exclusive upper bound of Counts[i], or 0 for the last bucket, which has none.
func (h *Histogram) Bound(i int) time.Duration {
	if i == histogramBuckets-1 {
		return 0
	}
	return time.Microsecond << i
}

func (h *histogram) read() (r Histogram) {
	for i := range h.counts {
		r.Counts[i] = h.counts[i].Load()
	}
	r.Sum = time.Duration(h.sumUS.Load()) * time.Microsecond
	return r
}
