package redis

import (
	"sync/atomic"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/stats"
)

// commandStats returns the command statistics of all loops, indexed by Spec.ID.
func (srv *Server) commandStats() []stats.CommandStat {
	sum := make([]stats.CommandStat, len(srv.table.Rows()))
	for _, w := range srv.workers {
		w.stats.AddTo(sum)
	}
	return sum
}

// commandsDone returns the number of commands that have run.
func (srv *Server) commandsDone() (n int64) {
	for _, w := range srv.workers {
		n += w.stats.Done()
	}
	return n
}

// The method `reads` returns the numbers of keyspace hits and misses.
func (srv *Server) reads() (hits, misses int64) {
	for _, w := range srv.workers {
		h, m := w.stats.Reads()
		hits, misses = hits+h, misses+m
	}
	return hits, misses
}

func (srv *Server) resetStats() {
	for _, w := range srv.workers {
		w.stats.Reset()
	}
	srv.errors.Reset()
	srv.counts.reset()
	srv.eventLoops.reset(srv.loopWork())
	srv.env.Objects.ExpiredFields.Store(0)
	srv.env.Store.ForgetHolds()
}

// serverCounts holds the INFO counters that belong to no other component.
type serverCounts struct {
	resetAtMS atomic.Int64
	opsBase   atomic.Int64 // commandsDone at the last sample; opsAtMS is the time of that sample
	opsAtMS   atomic.Int64
	opsRate   atomic.Int64
	peak      atomic.Int64
	denied    [acl.ByAuth + 1]atomic.Int64 // by acl.Reason
	evicted   atomic.Int64                 // keys evicted by holdLimit
	store     atomic.Pointer[slab.Stats]   // cached by storeStats; at most a second old
}

// sample computes instantaneous_ops_per_sec, once a second, and reports whether it did.
func (x *serverCounts) sample(nowMS, done int64) bool {
	took := nowMS - x.opsAtMS.Load()
	if took < 1000 {
		return false
	}
	x.opsRate.Store(max(0, (done-x.opsBase.Load())*1000/took))
	x.opsAtMS.Store(nowMS)
	x.opsBase.Store(done)
	return true
}

func (x *serverCounts) reset() {
	x.opsBase.Store(0)
	for i := range x.denied {
		x.denied[i].Store(0)
	}
}
