package memcache

import (
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	base "github.com/pandabeardb/panda/wire/worker"
)

// metaGet implements mg.
func metaGet(w *worker, s *session) wire.Next {
	if !w.metaShape(2) {
		return w.replyAlways(replyFormat)
	}
	if text, _ := w.metaStart(2, ascii.ErrTooManyFlags); text != "" {
		return w.replyAlways(text)
	}
	if (w.flags.HasTTL || w.flags.Vivify) && w.cannotWrite() { // checked here and not in the table, since most mg requests only read
		return w.deferRequest(s, w.lineLen)
	}
	g := fetch{end: w.badOpaque(2)}
	g.plan(w)
	hk := w.Key(w.flags.Key)
	for {
		if p, ok := w.fetch(hk, &g); ok {
			return p
		}
	}
}

// fetch is the state of an mg in progress.
type fetch struct {
	end      int   // end of the effective flags: the last token, or an overlong opaque
	ttlMS    int64 // T's expiry
	vivifyMS int64 // N's expiry
	setsTTL  bool  // T is among the effective flags
	vivifies bool  // N is among the effective flags
	stubMS   int64 // expiry of an item that N creates: from N or T, whichever comes last
	stub     slab.Item
}

// plan computes the expiries from the effective flags.
func (g *fetch) plan(w *worker) {
	f, r := &w.flags, &w.request
	if !f.HasTTL && !f.Vivify {
		return
	}
	g.ttlMS = w.server.expiresAtMS(f.TTL, w.NowMS)
	g.vivifyMS = w.server.expiresAtMS(f.VivifyTTL, w.NowMS)
	for i := 2; i < g.end; i++ {
		switch r.Token(i)[0] {
		case 'T':
			g.setsTTL, g.stubMS = true, g.ttlMS
		case 'N':
			g.vivifies, g.stubMS = true, g.vivifyMS
		}
	}
}

// fetch looks up the key and replies. If ok is false, fetch must be called again.
func (w *worker) fetch(hk *slab.Key, g *fetch) (p wire.Next, ok bool) {
	f := &w.flags
	l := w.Handle.Lock(hk)
	it, found := w.lookUpFor(g, &l)
	if !found && isContainer(it) { // the flag N must not replace a container
		l.Unlock()
		w.discardStub(g)
		return w.fetchNothing(g), true
	}
	if !found {
		return w.fetchMiss(hk, g, &l)
	}
	value, got := w.metaFetched(g, &l, it)
	switch got {
	case awaited:
		l.Unlock()
		w.discardStub(g)
		w.AskAhead()
		w.unread = w.lineLen
		return wire.Wait, true
	case notFound:
		if it, found := l.Find(w.NowMS); found == slab.Hit && f.Vivify {
			l.Lose(it) // the flag N will create the item again
		}
		return w.fetchMiss(hk, g, &l)
	}
	v := w.viewOf(&l, it)
	if g.setsTTL {
		if it, ok = l.Touch(it, g.ttlMS); !ok {
			l.Unlock()
			if value != nil {
				w.PutBack(value) // avoids reading it from flash again
			}
			if w.Handle.MakeRoom() != nil {
				w.discardStub(g)
				return w.replyAlways(replyNoMemory), true
			}
			return finished, false
		}
		v.key = it.Key()
	}
	mark := w.Out.Mark()
	withValue := f.Value && !(w.dialect == ascii.New && f.HasCAS && f.CAS == v.cas)
	won := w.appendView(g, &v, withValue)
	if g.end < w.request.Len() {
		if !w.delaysBump() && !f.NoBump {
			l.Accessed(it, w.NowMS)
		}
		l.Unlock()
		w.discardStub(g)
		w.Out.Rewind(mark)
		return w.replyAlways(replyOpaque), true
	}
	if won {
		it.SetTokenSent(true)
	}
	if withValue && value == nil {
		w.appendValue(&l, it, v.size)
	}
	w.fetchEnd(hk, g, &l, it, value)
	return finished, true
}

// fetchEnd completes a hit, appends the value if it came from the tier, and unlocks l.
func (w *worker) fetchEnd(hk *slab.Key, g *fetch, l *slab.Locked, it slab.Item, value *base.Fetch) {
	var back base.Refill
	if value != nil {
		back = w.planRefill(l, it, value)
		w.appendFetched(value, true)
	}
	if !w.flags.NoBump {
		l.Accessed(it, w.NowMS)
	}
	w.countRead(it, w.flags.HasTTL)
	l.Unlock()
	w.discardStub(g)
	if value != nil {
		w.refillDone(hk, &back)
	}
}

// lookUpFor is lookUp, except that it uses findAgain for the second lookup, after N has reserved an item.
func (w *worker) lookUpFor(g *fetch, l *slab.Locked) (slab.Item, bool) {
	if g.stub.IsNil() {
		return w.lookUp(l)
	}
	it, again := w.findAgain(l)
	return it, again == slab.Hit && !it.IsObject()
}

// viewOf returns the attributes of a locked item that mg can show.
func (w *worker) viewOf(l *slab.Locked, it slab.Item) view {
	return view{
		key: it.Key(), encoded: it.KeyEncoded(), size: it.ValueLen(), flags: it.Flags(), cas: w.cas(it),
		expiresAtMS: it.ExpiresAtMS(), idleMS: it.IdleMS(w.NowMS), fetched: it.Fetched(), stale: it.Stale(), sent: it.TokenSent(),
	}
}

// metaFetched fetches an item's value from the tier for mg. It returns nil and the outcome `done` if the value is in
// memory or is not needed.
func (w *worker) metaFetched(g *fetch, l *slab.Locked, it slab.Item) (*base.Fetch, outcome) {
	f := &w.flags
	if !it.OnTier() || !f.Value || g.end < w.request.Len() || w.dialect == ascii.New && f.HasCAS && f.CAS == w.cas(it) {
		return nil, done
	}
	return w.fetched(l, it)
}

// delaysBump reports whether memcached records the access only after it has built the reply. In that case an error
// means that no access is recorded.
func (w *worker) delaysBump() bool {
	f := &w.flags
	return f.Vivify || f.HasTTL || f.Has('R') || f.Has('l') || f.Has('h')
}

// fetchMiss replies to a miss, or creates the item if N is given. Without memory for the item, it replies with a miss.
func (w *worker) fetchMiss(hk *slab.Key, g *fetch, l *slab.Locked) (p wire.Next, ok bool) {
	f := &w.flags
	if f.Vivify && g.stub.IsNil() {
		l.Unlock()
		stub, err := w.Handle.Reserve(hk, slab.Spec{ExpiresAtMS: g.stubMS, CAS: f.NewCAS, Evictable: w.evictable(g.stubMS)})
		if err != nil {
			return w.fetchNothing(g), true
		}
		g.stub = stub
		return finished, false
	}
	if !f.Vivify {
		l.Unlock()
		return w.fetchNothing(g), true
	}
	g.stub.SetTokenSent(g.vivifies && g.end == w.request.Len())
	class := g.stub.Group()
	cas := l.Put(g.stub, w.NowMS)
	if it, found := l.Find(w.NowMS); found == slab.Hit && !f.NoBump && g.end == w.request.Len() {
		l.Accessed(it, w.NowMS)
	}
	l.Unlock()
	g.stub = slab.Item{}
	if cas == 0 {
		return w.fetchNothing(g), true
	}
	if g.end < w.request.Len() {
		return w.replyAlways(replyOpaque), true
	}
	v := view{key: f.Key, cas: w.visibleCAS(cas), created: true}
	withValue := f.Value && !(w.dialect == ascii.New && f.HasCAS && f.CAS == v.cas)
	w.appendView(g, &v, withValue)
	if withValue {
		w.Out.Buf = append(w.Out.Buf, '\r', '\n')
	}
	if f.HasTTL {
		w.countClass(class, touchHits)
	} else {
		w.countClass(class, hotHits)
	}
	return finished, true
}

func (w *worker) discardStub(g *fetch) {
	if !g.stub.IsNil() {
		w.Handle.Discard(g.stub)
		g.stub = slab.Item{}
	}
}

// fetchNothing replies to a miss. q suppresses the reply, but not the error for an overlong opaque.
func (w *worker) fetchNothing(g *fetch) wire.Next {
	w.count(getMisses)
	if g.end < w.request.Len() {
		return w.replyAlways(replyOpaque)
	}
	if w.flags.Quiet {
		return finished
	}
	w.Out.Buf = append(w.appendEcho(append(w.Out.Buf, "EN"...), 2), '\r', '\n')
	return finished
}

// view holds the item attributes that mg shows, as they were before the command.
type view struct {
	key         []byte
	encoded     bool
	size        int
	flags       uint32
	cas         uint64
	expiresAtMS int64
	idleMS      int64
	fetched     bool
	stale       bool
	sent        bool // a client has already won the right to recache the item
	created     bool // this command's flag N created the item
}

// appendView appends the first line of an mg reply, and reports whether the client won the right to recache (W). The
// flag t shows the expiry as set by the flags that precede t.
func (w *worker) appendView(g *fetch, v *view, withValue bool) (won bool) {
	r := &w.request
	b := append(w.Out.Buf, "HD"...)
	if withValue {
		b = ascii.AppendUint(append(b[:len(b)-2], "VA "...), uint64(v.size))
	}
	for i := 2; i < g.end; i++ {
		switch t := r.Token(i); t[0] {
		case 'T':
			v.expiresAtMS = g.ttlMS
		case 'N':
			if v.created {
				v.expiresAtMS, won = g.vivifyMS, true
			}
		case 'R':
			won = won || !v.sent && !v.created && w.recache(v.expiresAtMS)
		case 's':
			b = ascii.AppendFlag(b, 's', uint64(v.size))
		case 't':
			b = w.appendTTL(b, v.expiresAtMS)
		case 'c':
			b = ascii.AppendFlag(b, 'c', v.cas)
		case 'f':
			b = ascii.AppendFlag(b, 'f', uint64(v.flags))
		case 'l':
			b = ascii.AppendFlag(b, 'l', uint64(v.idleMS/1000))
		case 'h':
			b = ascii.AppendFlag(b, 'h', 0)
			if v.fetched {
				b[len(b)-1] = '1'
			}
		case 'O':
			b = append(append(b, ' '), t...)
		case 'k':
			b = ascii.AppendFlagKey(b, v.key, v.encoded)
		}
	}
	if v.sent {
		b = append(b, " Z"...)
	}
	if v.stale {
		b = append(b, " X"...)
		won = won || !v.sent
	}
	if won {
		b = append(b, " W"...)
	}
	w.Out.Buf = append(b, '\r', '\n')
	return won
}

// recache reports whether the remaining TTL is below the value of the R flag. As in memcached, it compares whole
// seconds.
func (w *worker) recache(expiresAtMS int64) bool {
	limitMS := w.server.expiresAtMS(w.flags.RecacheTTL, w.NowMS)
	return expiresAtMS != 0 && limitMS != 0 && ttlSeconds(expiresAtMS, w.NowMS) < ttlSeconds(limitMS, w.NowMS)
}
