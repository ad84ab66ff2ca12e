package memcache

import (
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// numberMax is the length of the longest number, 2^64-1 (INCR_MAX_STORAGE_LEN).
const numberMax = 20

func deleteKey(w *worker, _ *session) wire.Next {
	r := &w.request
	key := r.Token(1)
	if w.dialect == ascii.New {
		w.noteNoreply()
	} else if r.Len() > 2 {
		w.noteNoreply()
		zero := string(r.Token(2)) == "0"
		if !(r.Len() == 3 && (zero || w.noreply) || r.Len() == 4 && zero && w.noreply) {
			return w.reply("CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]\r\n")
		}
	}
	if len(key) > ascii.MaxKey {
		return w.reply(replyFormat)
	}
	if w.deleteNamed(key, 0, "delete") == done {
		return w.reply("DELETED\r\n")
	}
	return w.reply(replyNotFound)
}

// deleteNamed removes a key if its CAS token equals `wanted`, or if `wanted` is 0. It returns the outcome done,
// notFound or exists. `name` is the command name for the trace; if it is "", no trace line is written.
func (w *worker) deleteNamed(key []byte, wanted uint64, name string) (o outcome) {
	if w.server.prefixes.enabled.Load() {
		w.server.prefixes.delete(w.server.config.StatsPrefix, key)
	}
	l := w.Handle.Lock(w.Key(key))
	it, found := w.find(&l)
	switch {
	case !found:
		o = notFound
		w.count(deleteMisses)
		l.Gone()
	case wanted != 0 && wanted != w.cas(it):
		o = exists
	default:
		w.countItem(it, deleteHits)
		w.removeTraced(&l, it, name)
	}
	l.Unlock()
	return o
}

// removeTraced removes a locked item, and traces the deletion unless `command` is "".
func (w *worker) removeTraced(l *slab.Locked, it slab.Item, command string) {
	if w.trace.streams&streamDeletions != 0 && command != "" {
		w.traceDelete(it, command)
	}
	l.Remove(it)
}

func touch(w *worker, _ *session) wire.Next {
	r := &w.request
	w.noteNoreply()
	key := r.Token(1)
	if len(key) > ascii.MaxKey {
		return w.reply(replyFormat)
	}
	exptime, ok := w.dialect.Int32(r.Token(2))
	if !ok {
		return w.reply(replyExptime)
	}
	switch o, _, _ := w.touchKey(key, w.server.expiresAtMS(exptime, w.NowMS)); o {
	case done:
		return w.reply("TOUCHED\r\n")
	case noMemory:
		return w.reply(replyNoMemory)
	}
	return w.reply(replyNotFound)
}

// touchKey sets a key's expiry. It returns done, notFound or noMemory.
func (w *worker) touchKey(key []byte, expiresAtMS int64) (o outcome, flags uint32, cas uint64) {
	hk := w.Key(key)
	for {
		l := w.Handle.Lock(hk)
		it, found := w.find(&l)
		if !found {
			l.Unlock()
			w.count(touchMisses)
			return notFound, 0, 0
		}
		if it, ok := l.Touch(it, expiresAtMS); ok {
			l.Accessed(it, w.NowMS)
			w.countItem(it, touchHits)
			flags, cas = it.Flags(), w.cas(it)
			l.Unlock()
			return done, flags, cas
		}
		l.Unlock()
		if w.Handle.MakeRoom() != nil {
			return noMemory, 0, 0
		}
	}
}

func increment(w *worker, _ *session) wire.Next { return w.arithmetic(false) }
func decrement(w *worker, _ *session) wire.Next { return w.arithmetic(true) }

func (w *worker) arithmetic(down bool) wire.Next {
	r := &w.request
	w.noteNoreply()
	key := r.Token(1)
	if len(key) > ascii.MaxKey {
		return w.reply(replyFormat)
	}
	by, ok := w.dialect.Uint64(r.Token(2))
	if !ok {
		return w.reply("CLIENT_ERROR invalid numeric delta argument\r\n")
	}
	d := delta{by: by, down: down}
	hk := w.Key(key)
	switch w.add(hk, &d) {
	case done:
		if !w.noreply {
			w.Out.Buf = append(ascii.AppendUint(w.Out.Buf, d.value), '\r', '\n')
		}
		return finished
	case notNumeric:
		return w.reply(replyNonNumeric)
	case noMemory:
		return w.reply(replyOutOfMemory)
	}
	w.countNoDelta(down)
	return w.reply(replyNotFound)
}

// countNoDelta counts an incr or decr miss.
func (w *worker) countNoDelta(down bool) {
	if down {
		w.count(decrMisses)
	} else {
		w.count(incrMisses)
	}
}

// delta holds the arguments and results of an incr or decr.
type delta struct {
	by     uint64
	down   bool
	wanted uint64 // the CAS token that the item must have; 0: any
	newCAS uint64 // the item's new CAS token; 0: the store chooses
	touch  bool   // also set the expiry
	newMS  int64  // the new expiry

	value    uint64
	cas      uint64
	beforeMS int64 // the item's previous expiry
}

// add applies d to a stored number. It returns done, notFound, exists, notNumeric or noMemory.
func (w *worker) add(hk *slab.Key, d *delta) outcome {
	for {
		if o := w.addOnce(hk, d); o != retry {
			return o
		}
	}
}

func (w *worker) addOnce(hk *slab.Key, d *delta) outcome {
	l := w.Handle.Lock(hk)
	it, found := w.find(&l)
	o := d.compute(w, it, found)
	if o != done {
		l.Unlock()
		return o
	}
	d.beforeMS = it.ExpiresAtMS()
	digits := ascii.AppendUint(w.scratch[:0], d.value)
	w.scratch = digits
	if it.Large() || len(digits) > it.ValueLen() {
		return w.addMoved(hk, d, &l, it)
	}
	var ok bool
	if d.touch {
		if it, ok = l.Touch(it, d.newMS); !ok {
			return w.roomAndRetry(&l)
		}
	}
	it.SetPadded(len(digits) < it.ValueLen())
	for len(w.scratch) < it.ValueLen() {
		w.scratch = append(w.scratch, ' ')
	}
	if it, ok = l.SetValue(it, w.scratch, d.newCAS); !ok {
		return w.roomAndRetry(&l)
	}
	read := it.Fetched()
	l.Accessed(it, w.NowMS)
	it.SetFetched(read) // as in memcached, this access does not count as a fetch
	d.cas = w.cas(it)
	w.countItem(it, d.counter())
	l.Unlock()
	return done
}

func (w *worker) roomAndRetry(l *slab.Locked) outcome {
	l.Unlock()
	if w.Handle.MakeRoom() != nil {
		return noMemory
	}
	return retry
}

// counter returns the hit counter for d.
func (d *delta) counter() classCounter {
	if d.down {
		return decrHits
	}
	return incrHits
}

// compute computes the new value of a locked item.
func (d *delta) compute(w *worker, it slab.Item, found bool) outcome {
	switch {
	case !found:
		return notFound
	case it.ValueLen() == 0 || it.OnTier() || it.IsObject() || w.server.itemTotal(len(it.Key()), it.Flags(), it.ValueLen()) > w.server.config.Settings.SlabChunkMax:
		return notNumeric // as in memcached, a value larger than a chunk is never a number
	case d.wanted != 0 && d.wanted != w.cas(it):
		return exists
	}
	v, ok := w.dialect.Strtoull(it.Segment(0))
	switch {
	case !ok:
		return notNumeric
	case !d.down:
		d.value = v + d.by
	case d.by > v:
		d.value = 0
	default:
		d.value = v - d.by
	}
	return done
}

// addMoved stores the result in a new item. That is necessary if the result is longer than the old value, or if the old
// item is large and may be pinned by a reply. addMoved imitates memcached in both cases. A number that grows keeps its
// old expiry and loses its marks. This is because memcached applies ma's T flag to the replaced item, although the
// reply shows the new TTL. A number that does not grow takes the new expiry and keeps its marks, since memcached
// changes it in place.
func (w *worker) addMoved(hk *slab.Key, d *delta, l *slab.Locked, it slab.Item) outcome {
	seen, oldLen := versionOf(it), it.ValueLen()
	spec := slab.Spec{
		ValueLen: max(oldLen, len(w.scratch)), Flags: it.Flags(), ExpiresAtMS: seen.expiresAtMS, CAS: d.newCAS,
	}
	inPlace := oldLen >= len(w.scratch)
	if d.touch && inPlace {
		spec.ExpiresAtMS = d.newMS
	}
	spec.Evictable = w.evictable(seen.expiresAtMS)
	if inPlace {
		spec.Evictable = it.Evictable()
	}
	l.Unlock()
	moved, err := w.Handle.Reserve(hk, spec)
	if err != nil {
		return noMemory
	}
	w.Copied(spec.ValueLen)
	moved.WriteAt(w.scratch, 0)
	moved.SetPadded(len(w.scratch) < spec.ValueLen)
	pad(moved, len(w.scratch))
	again := w.Handle.Lock(hk)
	now, found := w.findAgain(&again)
	if found != slab.Hit || versionOf(now) != seen {
		again.Unlock()
		w.Handle.Discard(moved)
		return retry
	}
	if inPlace {
		keepMarks(moved, now)
	}
	class := moved.Group()
	d.cas = again.Put(moved, w.NowMS)
	again.Unlock()
	if d.cas == 0 {
		return noMemory
	}
	d.cas = w.visibleCAS(d.cas)
	w.countClass(class, d.counter())
	return done
}

// pad fills a value with spaces, starting at the offset `off`.
func pad(it slab.Item, off int) {
	for n := it.ValueLen(); off < n; {
		piece := it.Segment(off)
		piece[0] = ' '
		for done := 1; done < len(piece); done *= 2 {
			copy(piece[done:], piece[:done])
		}
		off += len(piece)
	}
}

// keepMarks copies the marks of a replaced item to the new item.
func keepMarks(it, old slab.Item) {
	it.SetStale(old.Stale())
	it.SetTokenSent(old.TokenSent())
	it.SetKeyEncoded(old.KeyEncoded())
	it.SetFetched(old.Fetched())
}
