package memcache

import (
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// metaDelete implements md.
func metaDelete(w *worker, _ *session) wire.Next {
	if !w.metaShape(2) {
		return w.replyAlways(replyFormat)
	}
	if text, inFlags := w.metaStart(2, replyFlagsTooMany); text != "" {
		if w.dialect == ascii.Old && inFlags {
			text = replyFlags
		}
		return w.replyAlways(text)
	}
	if w.badOpaque(2) < w.request.Len() {
		return w.replyAlways(replyOpaque)
	}
	hk := w.Key(w.flags.Key)
	o := retry
	for o == retry {
		o = w.deleteOnce(hk)
	}
	switch {
	case o == noMemory:
		return w.replyAlways(replyOutOfMemory)
	case o == done && w.flags.Quiet:
		return finished
	}
	w.Out.Buf = append(w.appendEcho(append(w.Out.Buf, metaOutcomes[o]...), 2), '\r', '\n')
	return finished
}

// deleteOnce makes one attempt to remove, empty or invalidate an item.
func (w *worker) deleteOnce(hk *slab.Key) outcome {
	f := &w.flags
	l := w.Handle.Lock(hk)
	it, found := w.find(&l)
	var o outcome
	switch {
	case !found:
		o = notFound
		l.Gone()
	case f.HasCAS && f.CAS != w.cas(it):
		o = exists
	case f.RemoveValue:
		return w.clearValue(hk, &l, it)
	case f.Invalidate:
		return w.invalidate(&l, it)
	default:
		w.countItem(it, deleteHits)
		w.removeTraced(&l, it, "md")
		l.Unlock()
		return done
	}
	l.Unlock()
	w.count(deleteMisses)
	return o
}

func (w *worker) invalidate(l *slab.Locked, it slab.Item) outcome {
	f := &w.flags
	ok := true
	if f.HasTTL {
		it, ok = l.Touch(it, w.server.expiresAtMS(f.TTL, w.NowMS))
	}
	if ok {
		_, ok = l.MarkStale(it, f.NewCAS)
	}
	if !ok {
		return w.roomAndRetry(l)
	}
	l.Unlock()
	return done
}

// clearValue implements md with the flag x, which replaces an item with an empty one. The client flags and the expiry
// are not kept. The CAS token is kept unless E or I is given.
func (w *worker) clearValue(hk *slab.Key, l *slab.Locked, it slab.Item) outcome {
	f := &w.flags
	seen, cas := versionOf(it), it.CAS()
	l.Unlock()
	spec := slab.Spec{Flags: f.ClientFlags, CAS: f.NewCAS}
	if f.HasTTL {
		spec.ExpiresAtMS = w.server.expiresAtMS(f.TTL, w.NowMS)
	}
	if !f.HasNewCAS && !f.Invalidate {
		spec.CAS = cas
	}
	spec.Evictable = w.evictable(spec.ExpiresAtMS)
	empty, err := w.Handle.Reserve(hk, spec)
	if err != nil {
		return w.deleteInsteadOfClear(hk, seen, spec)
	}
	return w.putEmpty(hk, seen, empty)
}

// putEmpty stores the empty item if the key still has the version in `seen`.
func (w *worker) putEmpty(hk *slab.Key, seen itemVersion, empty slab.Item) outcome {
	f := &w.flags
	empty.SetStale(f.Invalidate)
	again := w.Handle.Lock(hk)
	now, found := w.find(&again) // memcached counts this as a separate store
	if !found || versionOf(now) != seen {
		again.Unlock()
		w.Handle.Discard(empty)
		return retry
	}
	class := int(w.server.classOf(empty))
	o, _ := w.putMade(&again, empty, modeSet)
	if !f.Invalidate {
		w.countClass(class, deleteHits)
		if w.trace.streams&streamDeletions != 0 && o == done {
			w.traceDelete(empty, "md")
		}
	}
	again.Unlock()
	return o
}

// deleteInsteadOfClear handles md x when there is no memory for the empty item. The old value must not survive, so the
// item is deleted. That may free enough memory for the empty item; if not, the key behaves as if it had been evicted.
func (w *worker) deleteInsteadOfClear(hk *slab.Key, seen itemVersion, spec slab.Spec) outcome {
	l := w.Handle.Lock(hk)
	now, found := w.findAgain(&l)
	if found != slab.Hit || versionOf(now) != seen {
		l.Unlock()
		return retry
	}
	w.countItem(now, deleteHits)
	w.removeTraced(&l, now, "md")
	l.Unlock()
	empty, err := w.Handle.Reserve(hk, spec)
	if err != nil {
		return done
	}
	empty.SetStale(w.flags.Invalidate)
	again := w.Handle.Lock(hk)
	if _, found := w.findAgain(&again); found == slab.Hit { // another client has stored the key meanwhile
		again.Unlock()
		w.Handle.Discard(empty)
		return done
	}
	again.Put(empty, w.NowMS)
	again.Unlock()
	return done
}

// metaArithmetic implements ma.
func metaArithmetic(w *worker, _ *session) wire.Next {
	if !w.metaShape(2) {
		return w.replyAlways(replyFormat)
	}
	if text, inFlags := w.metaStart(2, replyFlagsTooMany); text != "" {
		if w.dialect == ascii.New || inFlags {
			text = replyFlags
		}
		return w.replyAlways(text)
	}
	f := &w.flags
	d := delta{by: f.Delta, wanted: f.CAS, newCAS: f.NewCAS}
	switch f.Mode {
	case 0, 'I', '+':
	case 'D', '-':
		d.down = true
	default:
		return w.replyAlways("CLIENT_ERROR invalid mode for ma M token\r\n")
	}
	end := w.badOpaque(2)
	for i := 2; i < end; i++ {
		d.touch = d.touch || w.request.Token(i)[0] == 'T'
	}
	if d.touch {
		d.newMS = w.server.expiresAtMS(f.TTL, w.NowMS)
	}
	hk := w.Key(f.Key)
	return w.answerArithmetic(hk, &d, end)
}

func (w *worker) answerArithmetic(hk *slab.Key, d *delta, end int) wire.Next {
	f := &w.flags
	o := w.add(hk, d)
	created := false
	if o == notFound && f.Vivify {
		if o, created = w.vivifyNumber(hk, d, end); o == exists {
			return w.answerArithmetic(hk, d, end) // another client has created the key meanwhile
		}
	}
	switch {
	case o == notNumeric:
		return w.replyAlways(replyNonNumeric)
	case o == noMemory && created:
		return w.replyAlways("SERVER_ERROR Out of memory allocating new item\r\n")
	case o == noMemory:
		return w.replyAlways(replyOutOfMemory)
	case o == notFound:
		w.countNoDelta(d.down)
	}
	if end < w.request.Len() {
		return w.replyAlways(replyOpaque)
	}
	if o != done {
		w.Out.Buf = append(w.appendEcho(append(w.Out.Buf, metaOutcomes[o]...), 2), '\r', '\n')
		return finished
	}
	if f.Quiet && !(created && w.dialect == ascii.Old) {
		return finished
	}
	w.appendNumber(d, created)
	return finished
}

// vivifyNumber creates a missing key from ma's N and J flags.
func (w *worker) vivifyNumber(hk *slab.Key, d *delta, end int) (o outcome, created bool) {
	f, r := &w.flags, &w.request
	spec := slab.Spec{CAS: f.NewCAS}
	for i := 2; i < end; i++ {
		switch r.Token(i)[0] {
		case 'N':
			spec.ExpiresAtMS = w.server.expiresAtMS(f.VivifyTTL, w.NowMS)
		case 'T':
			spec.ExpiresAtMS = d.newMS
		}
	}
	return w.storeInitialNumber(hk, d, f.Initial, spec)
}

// storeInitialNumber creates a missing key with an initial value. It returns the outcome `exists` if another client has
// created the key meanwhile. Otherwise the result `created` is true. If the outcome is then noMemory, the new item
// could not be stored.
func (w *worker) storeInitialNumber(hk *slab.Key, d *delta, initial uint64, spec slab.Spec) (o outcome, created bool) {
	digits := ascii.AppendUint(w.scratch[:0], initial)
	w.scratch = digits
	spec.ValueLen, spec.Evictable = len(digits), w.evictable(spec.ExpiresAtMS)
	it, err := w.Handle.Reserve(hk, spec)
	if err != nil {
		return noMemory, true
	}
	it.WriteAt(digits, 0)
	l := w.Handle.Lock(hk)
	if _, found := w.find(&l); found {
		l.Unlock()
		w.Handle.Discard(it)
		return exists, false
	}
	o, cas := w.putMade(&l, it, modeAdd)
	l.Unlock()
	d.value, d.cas, d.beforeMS = initial, w.visibleCAS(cas), 0
	return o, true
}

// appendNumber appends the reply to ma. The flag t shows the expiry as set by the flags that precede t.
func (w *worker) appendNumber(d *delta, created bool) {
	f, r := &w.flags, &w.request
	var number [numberMax]byte
	digits := ascii.AppendUint(number[:0], d.value)
	b := append(w.Out.Buf, "HD"...)
	if f.Value {
		b = ascii.AppendUint(append(b[:len(b)-2], "VA "...), uint64(len(digits)))
	}
	expiresAtMS := d.beforeMS
	for i := 2; i < r.Len(); i++ {
		switch t := r.Token(i); t[0] {
		case 'c':
			b = ascii.AppendFlag(b, 'c', d.cas)
		case 't':
			b = w.appendTTL(b, expiresAtMS)
		case 'T':
			expiresAtMS = d.newMS
		case 'N':
			if created {
				expiresAtMS = w.server.expiresAtMS(f.VivifyTTL, w.NowMS)
			}
		case 'O':
			b = append(append(b, ' '), t...)
		case 'k':
			b = ascii.AppendFlagKey(b, f.Key, f.KeyEncoded)
		}
	}
	b = append(b, '\r', '\n')
	if f.Value {
		b = append(append(b, digits...), '\r', '\n')
	}
	w.Out.Buf = b
}
