package memcache

import (
	"github.com/pandabeardb/panda/disk/tier"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	base "github.com/pandabeardb/panda/wire/worker"
)

// This file handles values on flash for get, gat and mg. wire/worker does the reading.

// The method `fetched` returns the value of a locked item that is in the tier. The caller must finish the returned
// fetch.
func (w *worker) fetched(l *slab.Locked, it slab.Item) (*base.Fetch, outcome) {
	f, err := w.Value(l, it)
	switch err {
	case base.ErrAwaited:
		return nil, awaited
	case nil:
		w.count(getExtstore)
		return f, done
	case tier.ErrDamaged:
		w.count(badCRCExtstore)
	}
	w.count(getExtstore)
	w.count(missExtstore)
	return nil, notFound
}

// abortFetches cancels the session's fetches after an overlong key has failed the request. It counts the reads that
// memcached would have aborted: all values on flash before that key.
func (s *session) abortFetches(list []byte) {
	w, n := s.worker, uint64(0)
	if !w.Drop(&s.fetches) {
		return
	}
	for key, rest := ascii.Key(list); len(key) <= ascii.MaxKey; key, rest = ascii.Key(rest) {
		k := w.Handle.Key(w.DB, key)
		if _, ok := w.Handle.OnTier(&k, w.NowMS); ok {
			n++
		}
	}
	w.countN(abortedExtstore, n)
}

// lookUp looks up a key for a request that needs the value. It calls find, or findAgain if the request is running again
// after a fetch. A container counts as a miss.
func (w *worker) lookUp(l *slab.Locked) (it slab.Item, found bool) {
	if w.Again {
		w.Again = false
		var again slab.Lookup
		it, again = w.findAgain(l)
		found = again == slab.Hit
	} else {
		it, found = w.find(l)
	}
	return it, found && !it.IsObject()
}

// appendFetched appends a value from the tier, followed by \r\n if `line` is set. A small value is copied, and a large
// one is pinned.
func (w *worker) appendFetched(f *base.Fetch, line bool) {
	if v := f.Bytes(); len(v) < wire.PinMin {
		w.Out.Buf = append(w.Out.Buf, v...)
	} else {
		w.Out.Pin(v, w.server.env.Tier, f.Keep())
	}
	if line {
		w.Out.Buf = append(w.Out.Buf, '\r', '\n')
	}
}

// planRefill decides whether a locked item's value moves back into memory. That happens once in every ext_recache_rate
// reads, and for items that are read repeatedly. The access must not have been recorded yet.
func (w *worker) planRefill(l *slab.Locked, it slab.Item, f *base.Fetch) base.Refill {
	rate := w.server.knobs.recacheRate.Load()
	if rate == 0 {
		return w.Plan(it, f, false)
	}
	w.recacheHits++
	return w.Plan(it, f, w.recacheHits%uint64(rate) == 0 || l.Recalls(it, w.NowMS))
}

// refillDone finishes a fetch after the reply has been appended. The caller must hold no shard lock.
func (w *worker) refillDone(hk *slab.Key, p *base.Refill) {
	if w.EndFetch(hk, p) {
		w.count(recacheExtstore)
	}
}
