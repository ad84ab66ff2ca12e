package stats

import (
	"math/bits"
	"sync"
	"time"
)

// A CommandStat holds the counters of one command.
type CommandStat struct {
	Calls, Failed, Rejected int64
	NS                      int64
	Took                    *Histogram // nil: it never ran
}

// A Histogram counts durations in nanoseconds, with eight buckets per power of two.
type Histogram [64 * 8]int64

func bucketOf(ns uint64) int {
	if ns < 8 {
		return int(ns)
	}
	top := bits.Len64(ns) - 4
	return top*8 + int(ns>>top)
}

// BucketEnd returns the longest duration in bucket i.
func BucketEnd(i int) int64 {
	if i < 16 {
		return int64(i)
	}
	top := i/8 - 1
	return int64(i%8+8+1)<<top - 1
}

// Percentile returns the duration that p percent of the commands did not exceed.
func (h *Histogram) Percentile(p float64) int64 {
	total := int64(0)
	for _, n := range h {
		total += n
	}
	want := int64(float64(total)*p/100 + 0.5)
	seen := int64(0)
	for i, n := range h {
		if seen += n; n > 0 && seen >= want {
			return BucketEnd(i)
		}
	}
	return 0
}

// CommandStats holds the counters of one event loop. Calls are buffered during an iteration and published at its
// end, so that a command takes no lock.
type CommandStats struct {
	notes  []noted
	Hits   int64 // keyspace hits since the last Publish
	Misses int64 // keyspace misses since the last Publish

	mu                       sync.Mutex
	shared                   []CommandStat // the published counters; guarded by mu
	sharedHits, sharedMisses int64         // guarded by mu
}

// The type `noted` is a buffered record of one or more calls.
type noted struct {
	ns    int64
	row   int32
	calls uint16
	outcome
}

type outcome uint8

const (
	ran       outcome = iota
	ranFailed         // its reply was an error
	rejected          // it did not run
)

// notesMax is how many records are buffered before they are published in the middle of a turn.
const notesMax = 128

// Open allocates counters for the given number of commands.
func (x *CommandStats) Open(rows int) {
	x.notes, x.shared = make([]noted, 0, notesMax), make([]CommandStat, rows)
}

// Note counts a command that has run. row is its Spec.ID.
func (x *CommandStats) Note(row int, took time.Duration, failed bool) {
	what := ran
	if failed {
		what = ranFailed
	}
	x.add(noted{int64(took), int32(row), 1, what})
}

// NoteMany counts successful calls of one command, and the time that they took together.
func (x *CommandStats) NoteMany(row, calls int, took time.Duration) {
	x.add(noted{int64(took), int32(row), uint16(calls), ran})
}

// Reject counts a command that was refused.
func (x *CommandStats) Reject(row int) { x.add(noted{row: int32(row), outcome: rejected}) }

func (x *CommandStats) add(n noted) {
	if x.notes = append(x.notes, n); len(x.notes) == notesMax {
		x.Publish()
	}
}

// Publish makes the buffered calls visible to other goroutines.
func (x *CommandStats) Publish() {
	if len(x.notes) == 0 {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, n := range x.notes {
		x.shared[n.row].count(n)
	}
	x.notes = x.notes[:0]
	x.sharedHits += x.Hits
	x.sharedMisses += x.Misses
	x.Hits, x.Misses = 0, 0
}

func (r *CommandStat) count(n noted) {
	switch n.outcome {
	case rejected:
		r.Rejected++
		return
	case ranFailed:
		r.Failed++
	}
	if r.Took == nil {
		r.Took = new(Histogram)
	}
	r.Calls += int64(n.calls)
	r.NS += n.ns
	r.Took[bucketOf(uint64(max(n.ns, 0))/uint64(n.calls))] += int64(n.calls)
}

func (r *CommandStat) add(from *CommandStat) {
	r.Calls += from.Calls
	r.Failed += from.Failed
	r.Rejected += from.Rejected
	r.NS += from.NS
	if from.Took == nil {
		return
	}
	if r.Took == nil {
		r.Took = new(Histogram)
	}
	for i, n := range from.Took {
		r.Took[i] += n
	}
}

// AddTo adds the counters of each command to `sum`.
func (x *CommandStats) AddTo(sum []CommandStat) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i := range sum {
		sum[i].add(&x.shared[i])
	}
}

// Done returns the number of commands that have run.
func (x *CommandStats) Done() (n int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i := range x.shared {
		n += x.shared[i].Calls
	}
	return n
}

// Duration returns the total time of the commands that have run.
func (x *CommandStats) Duration() (d time.Duration) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i := range x.shared {
		d += time.Duration(x.shared[i].NS)
	}
	return d
}

// Reads returns the numbers of keyspace hits and misses.
func (x *CommandStats) Reads() (hits, misses int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.sharedHits, x.sharedMisses
}

// Reset sets the published counters to zero.
func (x *CommandStats) Reset() {
	x.mu.Lock()
	defer x.mu.Unlock()
	clear(x.shared)
	x.sharedHits, x.sharedMisses = 0, 0
}
