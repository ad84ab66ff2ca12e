package memcache

import (
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// A mode says how a store command treats an existing item.
type mode uint8

const (
	modeSet mode = iota
	modeAdd
	modeReplace
	modeAppend
	modePrepend
	modeCAS
	modeNone // used only in trace lines
)

// outcome is the result of a command for one key.
type outcome uint8

const (
	done outcome = iota
	notStored
	exists
	notFound
	noMemory
	notNumeric
	tooLarge
	awaited // the value is being read from flash; the request will run again
	retry   // the item changed meanwhile; look it up again
)

// The type `store` holds a store command whose data is still arriving.
type store struct {
	item    slab.Item // reserved under the command's key
	hash    uint64    // of the key
	slot    uint16
	mode    mode
	noreply bool
	packet  bool // a binary request: no \r\n follows the value
	meta    bool // ms: the reply returns the flags in marks
	stale   bool // ms I with C: an older CAS token is accepted
	vivify  bool // ms N with MA or MP: create the item if it is missing
	marks   metaMarks
	end     [valueEndBytes]byte // the two bytes that followed the value
	len     int                 // of the value
	got     int                 // number of bytes received so far, including the two after the value
	cas     uint64              // 0: no CAS token was given
	newCAS  uint64              // the token from the flag E of ms; 0: the store chooses the token
}

func storeSet(w *worker, s *session) wire.Next     { return w.update(s, modeSet) }
func storeAdd(w *worker, s *session) wire.Next     { return w.update(s, modeAdd) }
func storeReplace(w *worker, s *session) wire.Next { return w.update(s, modeReplace) }
func storeAppend(w *worker, s *session) wire.Next  { return w.update(s, modeAppend) }
func storePrepend(w *worker, s *session) wire.Next { return w.update(s, modePrepend) }
func storeCAS(w *worker, s *session) wire.Next     { return w.update(s, modeCAS) }

// The method `update` starts a classic store command. After an invalid line, the new dialect skips the data block if
// the length is known, whereas the old dialect parses the data as commands.
func (w *worker) update(s *session, m mode) wire.Next {
	r := &w.request
	if w.dialect == ascii.Old {
		w.noteNoreply()
	}
	n, ok := w.valueLen(r.Token(4))
	if w.dialect == ascii.New {
		if !ok {
			return w.replyAlways(replyFormat)
		}
		w.noteNoreply()
	}
	key := r.Token(1)
	flags, flagsOK := w.dialect.Strtoul(r.Token(2))
	exptime, exptimeOK := ascii.Strtol(r.Token(3))
	var cas uint64
	casOK := true
	if m == modeCAS {
		cas, casOK = w.dialect.Uint64(r.Token(5))
		casOK = casOK && r.Len() > 5
	}
	if !ok || len(key) > ascii.MaxKey || !flagsOK || !exptimeOK || !casOK {
		w.reply(replyFormat)
		if w.dialect == ascii.Old {
			return finished
		}
		return s.skipData(n)
	}
	st := &s.store
	st.begin(m, cas)
	expiresAtMS := w.server.expiresAtMS(exptime, w.NowMS)
	return w.reserve(s, key, slab.Spec{
		ValueLen:    n,
		Flags:       flags,
		ExpiresAtMS: expiresAtMS,
		Evictable:   w.evictable(expiresAtMS),
	})
}

// begin resets st for a new store command.
func (st *store) begin(m mode, cas uint64) {
	st.mode, st.packet, st.meta, st.stale, st.vivify, st.cas, st.newCAS = m, false, false, false, false, cas, 0
}

// valueLen reads the length of a data block.
func (w *worker) valueLen(token []byte) (n int, ok bool) {
	v, ok := w.dialect.Int32(token)
	return int(v), ok && v >= 0 && v <= valueLenMax
}

// skipData discards the data block of a failed command.
func (s *session) skipData(n int) wire.Next {
	s.skip = n + valueEndBytes
	s.state = stateSkip
	return working
}

// reserve allocates the item for the store command in s.store.
func (w *worker) reserve(s *session, key []byte, spec slab.Spec) wire.Next {
	st := &s.store
	st.noreply = w.noreply
	o := w.allocate(st, key, spec, st.mode == modeSet || st.meta)
	switch {
	case o == done:
		s.state = stateBody
		return working
	case st.meta:
		w.replyAlways(outcomeReplies[o])
	default:
		w.reply(outcomeReplies[o])
	}
	return s.skipData(spec.ValueLen)
}

// refusals maps each way in which a text store command can fail to its counter.
var refusals = [...]counter{noMemory: storeNoMemory, tooLarge: storeTooLarge}

// allocate is like reserve, but writes no reply. It returns done, tooLarge or noMemory. If it fails and `replaces` is
// set, it removes the existing item. With CAS disabled, the request's CAS token is ignored.
func (w *worker) allocate(st *store, key []byte, spec slab.Spec, replaces bool) (o outcome) {
	if w.server.prefixes.enabled.Load() && !st.meta { // as in memcached
		w.server.prefixes.set(w.server.config.StatsPrefix, key)
	}
	hk := w.Key(key)
	if w.server.config.CASDisabled {
		st.cas = 0
	}
	if w.server.fits(len(key), spec.Flags, spec.ValueLen) {
		it, err := w.Handle.Reserve(hk, spec)
		if err == nil {
			st.item, st.hash, st.slot = it, hk.Hash, hk.Slot
			st.len, st.got = spec.ValueLen, 0
			return done
		}
		o = noMemory
	} else {
		o = tooLarge
	}
	if !st.packet { // as in memcached
		w.count(refusals[o])
	}
	if w.trace.streams&streamMutations != 0 {
		w.traceRefused(st, key, o)
	}
	if replaces {
		w.remove(hk)
	}
	return o
}

// remove deletes a key, and reports whether it existed.
func (w *worker) remove(hk *slab.Key) bool {
	l := w.Handle.Lock(hk)
	it, found := w.find(&l)
	if found {
		l.Remove(it)
	} else {
		l.Gone()
	}
	l.Unlock()
	return found
}

// room appends the buffers for the rest of the value to dst.
func (st *store) room(dst [][]byte) [][]byte {
	for off := st.got; off < st.len && len(dst) < cap(dst); {
		segment := st.item.Segment(off)
		dst = append(dst, segment)
		off += len(segment)
	}
	return dst
}

// body consumes the data of a store command as it arrives.
func (s *session) body(in []byte) (n int, p wire.Next) {
	st := &s.store
	s.worker.Copied(min(st.len-st.got, len(in)))
	for st.got < st.len {
		if n == len(in) {
			return n, wire.More
		}
		c := copy(st.item.Segment(st.got), in[n:])
		st.got += c
		n += c
	}
	if st.packet {
		return n, s.finishPacket()
	}
	c := copy(st.end[st.got-st.len:], in[n:])
	st.got += c
	n += c
	if st.got < st.len+valueEndBytes {
		return n, wire.More
	}
	s.state = stateLine
	return n, s.worker.finish(st)
}

// The method `finish` stores the received item, and replies.
func (w *worker) finish(st *store) wire.Next {
	w.countItem(st.item, setCommands)
	if st.end != [valueEndBytes]byte{'\r', '\n'} {
		w.Handle.Discard(st.item)
		st.item = slab.Item{}
		w.noreply = st.noreply && !st.meta
		return w.reply(replyBadData)
	}
	hk := slab.Key{DB: st.item.DB(), Bytes: st.item.Key(), Hash: st.hash, Slot: st.slot}
	if st.meta {
		return w.finishMeta(st, &hk)
	}
	o, _, _ := w.put(st, &hk)
	st.item = slab.Item{}
	if st.noreply {
		return finished
	}
	return w.replyAlways(outcomeReplies[o])
}

var outcomeReplies = [...]string{
	done:      replyStored,
	notStored: replyNotStored,
	exists:    replyExists,
	notFound:  replyNotFound,
	noMemory:  replyNoMemory,
	tooLarge:  replyTooLarge,
}

// put stores a filled item according to the command's mode, or discards the item. cas and size describe the stored
// item.
func (w *worker) put(st *store, hk *slab.Key) (o outcome, cas uint64, size int) {
	if w.trace.streams&streamMutations == 0 {
		return w.place(st, hk)
	}
	t := &w.trace
	t.key = append(t.key[:0], hk.Bytes...) // copy the key, because w.place may free the item
	t.expiryMS, t.flags = st.item.ExpiresAtMS(), st.item.Flags()
	o, cas, size = w.place(st, hk)
	class := w.server.class(w.server.itemTotal(len(t.key), t.flags, size))
	w.traceStore(t.key, st.mode, traceOutcomes[o], t.expiryMS, class, size)
	return o, cas, size
}

// place is like the method `put`, but writes no trace line.
func (w *worker) place(st *store, hk *slab.Key) (o outcome, cas uint64, size int) {
	if hk.DB != w.DB || w.hasPartialKeys() { // the keyspaces were separated or joined, or a load began, while the data was arriving
		w.Handle.Discard(st.item)
		return notStored, 0, st.len
	}
	if st.mode == modeAppend || st.mode == modePrepend {
		return w.extend(st, hk)
	}
	for {
		l := w.Handle.Lock(hk)
		keepMS := int64(0)
		o = done
		if st.mode != modeSet || w.trace.streams&streamFetchers != 0 {
			o, keepMS = w.admit(st, &l)
		}
		if o == done {
			cas = l.Put(st.item, w.NowMS)
			l.Unlock()
			return placed(cas), cas, st.len
		}
		l.Unlock()
		if o == retry {
			if w.remake(st, hk, keepMS) {
				continue
			}
			o = noMemory
		}
		w.Handle.Discard(st.item)
		return o, 0, st.len
	}
}

// putMade stores an item that a command has built itself. m is the mode for the trace line.
func (w *worker) putMade(l *slab.Locked, it slab.Item, m mode) (o outcome, cas uint64) {
	expiresAtMS, class, size := it.ExpiresAtMS(), int(w.server.classOf(it)), it.ValueLen()
	cas = l.Put(it, w.NowMS)
	if w.trace.streams&streamMutations != 0 {
		w.traceStore(l.Key(), m, traceOutcomes[placed(cas)], expiresAtMS, class, size)
	}
	return placed(cas), cas
}

// The function `placed` converts the result of a Put to an outcome. Put returns 0 if the index is full.
func placed(cas uint64) outcome {
	if cas == 0 {
		return noMemory
	}
	return done
}

// admit decides whether a filled item may be stored. The outcome `retry` means that the item must first be rebuilt with
// the expiry keepMS.
func (w *worker) admit(st *store, l *slab.Locked) (o outcome, keepMS int64) {
	old, found := w.find(l)
	if found && old.IsObject() && st.mode != modeSet {
		return w.refuseContainer(st, old), 0
	}
	switch st.mode {
	case modeAdd:
		if found {
			return notStored, 0
		}
	case modeReplace:
		if !found {
			return notStored, 0
		}
	case modeCAS:
		if !found {
			w.count(casMisses)
			return notFound, 0
		}
		have := w.cas(old)
		switch {
		case st.cas == 0:
		case st.cas == have:
			w.countItem(old, casHits)
			return done, 0
		case st.stale && st.cas < have:
			return w.admitStale(st, old)
		}
		w.countItem(old, casBadValue)
		return exists, 0
	}
	return done, 0
}

// admitStale admits an item with an outdated CAS token. The item is marked stale, and keeps the expiry of the item that
// it replaces.
func (w *worker) admitStale(st *store, old slab.Item) (o outcome, keepMS int64) {
	if keepMS = old.ExpiresAtMS(); keepMS != st.item.ExpiresAtMS() {
		return retry, keepMS
	}
	st.item.SetStale(true)
	st.item.SetTokenSent(old.TokenSent())
	w.countItem(old, casHits)
	return done, 0
}

// remake copies the filled item into a new one with a different expiry.
func (w *worker) remake(st *store, hk *slab.Key, expiresAtMS int64) bool {
	it, err := w.Handle.Reserve(hk, slab.Spec{
		ValueLen: st.len, Flags: st.item.Flags(), ExpiresAtMS: expiresAtMS, CAS: st.newCAS, Evictable: w.evictable(expiresAtMS),
	})
	if err != nil {
		return false
	}
	it.SetKeyEncoded(st.item.KeyEncoded())
	w.trace.expiryMS = expiresAtMS
	w.Copied(st.len)
	it.CopyValue(0, st.item)
	hk.Bytes = it.Key()
	w.Handle.Discard(st.item)
	st.item = it
	return true
}

// itemVersion detects whether an item has changed since it was seen. The CAS token is not enough, because clients may
// choose the same token twice.
type itemVersion struct {
	version     uint64
	expiresAtMS int64
}

func versionOf(it slab.Item) itemVersion { return itemVersion{it.Version(), it.ExpiresAtMS()} }

// extension is the state of an append or prepend between its two lookups.
type extension struct {
	seen   itemVersion
	len    int         // of the existing value
	spec   slab.Spec   // of the combined item
	value  slab.Pinned // the existing value, if it is large
	pinned bool
}

// extend appends or prepends the filled item's value to the existing one. The combined item is reserved without a lock,
// so extend retries if the existing item changes meanwhile.
func (w *worker) extend(st *store, hk *slab.Key) (o outcome, cas uint64, size int) {
	for {
		var x extension
		o, cas = w.extendLookup(st, hk, &x)
		if o != retry {
			return o, cas, st.len
		}
		o, cas = w.extendPut(st, hk, &x)
		if x.pinned {
			w.Handle.Release(x.value.Token())
		}
		switch o {
		case done:
			w.Handle.Discard(st.item)
			w.trace.expiryMS, w.trace.flags = x.spec.ExpiresAtMS, x.spec.Flags
			return o, cas, x.spec.ValueLen
		case retry:
		default:
			w.Handle.Discard(st.item)
			return o, 0, st.len
		}
	}
}

// extendLookup looks up the existing item, and returns the outcome `retry` if extendPut should follow. Any other
// outcome is final, and the filled item has been stored or discarded.
func (w *worker) extendLookup(st *store, hk *slab.Key, x *extension) (o outcome, cas uint64) {
	l := w.Handle.Lock(hk)
	old, found := w.find(&l)
	switch {
	case !found && st.vivify:
		cas = l.Put(st.item, w.NowMS)
		l.Unlock()
		return placed(cas), cas
	case !found:
		o = notStored
	case old.OnTier(), old.IsObject():
		o = notStored // as in memcached
	case st.cas != 0 && st.cas != w.cas(old):
		o = exists
	default:
		x.seen, x.len, x.pinned = versionOf(old), old.ValueLen(), old.Large()
		x.spec = slab.Spec{
			ValueLen: x.len + st.len, Flags: old.Flags(), ExpiresAtMS: x.seen.expiresAtMS, CAS: st.newCAS,
			Evictable: w.evictable(x.seen.expiresAtMS),
		}
		if x.pinned {
			x.value = l.Pin(old)
		}
		l.Unlock()
		return retry, 0
	}
	l.Unlock()
	w.Handle.Discard(st.item)
	return o, 0
}

// extendPut builds the combined item, and stores it if the existing item is unchanged. A pinned value is copied without
// the lock.
func (w *worker) extendPut(st *store, hk *slab.Key, x *extension) (o outcome, cas uint64) {
	if !w.server.fits(len(hk.Bytes), x.spec.Flags, x.spec.ValueLen) {
		return notStored, 0
	}
	longer, err := w.Handle.Reserve(hk, x.spec)
	if err != nil {
		return notStored, 0
	}
	oldAt, addedAt := st.around(x.len)
	w.Copied(x.spec.ValueLen)
	longer.CopyValue(addedAt, st.item)
	if x.pinned {
		longer.CopyPinned(oldAt, x.value)
	}
	l := w.Handle.Lock(hk)
	old, found := w.findAgain(&l)
	if found != slab.Hit || versionOf(old) != x.seen || old.OnTier() && !x.pinned { // reserving the combined item may have moved the old value to the tier
		l.Unlock()
		w.Handle.Discard(longer)
		return retry, 0
	}
	if !x.pinned {
		longer.CopyValue(oldAt, old)
	}
	cas = l.Put(longer, w.NowMS)
	l.Unlock()
	return placed(cas), cas
}

// The method `around` returns where the old value and the added value begin in the combined value. n is the old value's
// length.
func (st *store) around(n int) (old, added int) {
	if st.mode == modeAppend {
		return 0, n
	}
	return st.len, 0
}
