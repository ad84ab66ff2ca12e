package netio

import (
	"math/bits"
	"time"
)

// Latency is measured on one in every latencySample event batches, from the moment the poller returns the batch until
// the connection's turn has ended and its reply is written. The measurement includes the turns of earlier connections
// in the batch.
// It excludes the time that the batch waited for the loop, work deferred to the ready list, and waits for the barrier.
const (
	latencySample   = 64 // two clock readings take 0.1 µs, and a request on a single connection takes 6 µs, so the overhead is 0.03%
	latencyShiftMin = 10 // the first bucket ends at 1 µs
	latencyShiftMax = 30 // the second-to-last bucket ends at 1 s; the last one is unbounded
	latencyHalves   = 2  // buckets per power of two
	latencyBuckets  = (latencyShiftMax-latencyShiftMin)*latencyHalves + 2
)

// latency holds one loop's measurements.
type latency struct {
	began  time.Time // start of the measured batch
	on     bool      // the current batch is measured
	wait   int       // batches until the next measurement
	queued int64     // turns whose replies are not sent yet
	counts [latencyBuckets]Counter
	sumNS  Counter
}

// batch begins a batch of events.
func (l *latency) batch() {
	l.on = false
	if l.wait--; l.wait < 0 {
		l.wait = latencySample - 1
		l.on, l.began = true, time.Now()
	}
}

// endTurn records the end of a connection's turn in a measured batch. If its reply is queued, the turn is counted when
// the queue has been sent.
func (l *latency) endTurn(replyQueued bool) {
	if replyQueued {
		l.queued++
	} else {
		l.record(1)
	}
}

// record counts turns whose replies have just been written.
func (l *latency) record(turns int64) {
	ns := int64(time.Since(l.began))
	l.counts[latencyBucket(ns)].Add(turns)
	l.sumNS.Add(turns * ns)
}

// latencyBucket is the first bucket whose bound is at least ns.
func latencyBucket(ns int64) int {
	if ns <= 1<<latencyShiftMin {
		return 0
	}
	shift := bits.Len64(uint64(ns-1)) - 1 // 1<<shift < ns <= 2<<shift
	if shift >= latencyShiftMax {
		return latencyBuckets - 1
	}
	i := (shift-latencyShiftMin)*latencyHalves + 1
	if ns > 3<<shift/2 {
		i++
	}
	return i
}

// latencyBound returns a bucket's upper bound in ns, or 0 for the last bucket.
func latencyBound(bucket int) int64 {
	if bucket == latencyBuckets-1 {
		return 0
	}
	shift := latencyShiftMin + bucket/latencyHalves
	if bucket%latencyHalves == 1 {
		return 3 << shift / 2
	}
	return 1 << shift
}

// Latency is a histogram of the time until a connection's turn has ended and its replies are written. It is measured on
// one in every 64 batches of events.
type Latency struct {
	Buckets []LatencyBucket // in ascending order; the counts are not cumulative
	SumNS   int64
	Count   int64
}

// LatencyBucket is one bucket of the histogram.
type LatencyBucket struct {
	BoundNS int64 // inclusive upper bound; 0 for the last bucket, which is unbounded
	Count   int64
}

// Latency returns the combined histogram of all loops. Any goroutine may call it.
func (s *Server) Latency() Latency {
	sum := Latency{Buckets: make([]LatencyBucket, latencyBuckets)}
	for i := range sum.Buckets {
		b := &sum.Buckets[i]
		b.BoundNS = latencyBound(i)
		for _, l := range s.loops {
			b.Count += l.latency.counts[i].Load()
		}
		sum.Count += b.Count
	}
	for _, l := range s.loops {
		sum.SumNS += l.latency.sumNS.Load()
	}
	return sum
}
