package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	base "github.com/pandabeardb/panda/wire/worker"
)

// keys is the state that a multi-key get needs in order to continue in a later turn.
type keys struct {
	expiresAtMS int64 // gat: the new expiry
	cas         bool  // gets, gats
	touch       bool  // gat, gats
	any         bool  // at least one key has been seen
	packet      bool  // a binary request, which has a single key
	named       bool  // GetK, GATK: the reply includes the key
}

func getPlain(w *worker, s *session) wire.Next    { return w.get(s, "get", keys{}) }
func getCAS(w *worker, s *session) wire.Next      { return w.get(s, "gets", keys{cas: true}) }
func getAncient(w *worker, s *session) wire.Next  { return w.get(s, "bget", keys{}) }
func getTouch(w *worker, s *session) wire.Next    { return w.getTouch(s, keys{touch: true}) }
func getTouchCAS(w *worker, s *session) wire.Next { return w.getTouch(s, keys{touch: true, cas: true}) }

func (w *worker) get(s *session, name string, k keys) wire.Next {
	s.keys = k
	return w.list(s, w.request.Line()[len(name):], w.Out.Mark())
}

// getTouch implements gat and gats. If no key is given, the old dialect answers END.
func (w *worker) getTouch(s *session, k keys) wire.Next {
	line := w.request.Line()
	exptime, list := ascii.Key(line[len(ascii.Word(line)):])
	if len(exptime) == 0 {
		return w.missingTokens()
	}
	if first, _ := ascii.Key(list); len(first) == 0 && w.dialect == ascii.New {
		return w.missingTokens()
	}
	seconds, ok := w.dialect.Int32(exptime)
	if !ok {
		return w.replyAlways(replyExptime)
	}
	k.expiresAtMS = w.server.expiresAtMS(seconds, w.NowMS)
	k.any = true
	s.keys, s.exptime = k, seconds
	return w.list(s, list, w.Out.Mark())
}

func (w *worker) missingTokens() wire.Next {
	if w.dialect == ascii.Old {
		return w.replyAlways(replyError)
	}
	return w.replyAlways(replyFormat)
}

// The method `list` answers the keys of a complete line. An overlong key discards the command's earlier output. If the
// output is full or the turn is over, the method checks the length of the remaining keys, and leaves them unconsumed
// for moreKeys.
func (w *worker) list(s *session, list []byte, start wire.Mark) wire.Next {
	for first := true; ; first = false {
		key, rest := ascii.Key(list)
		switch {
		case len(key) == 0 && !s.keys.any:
			return w.missingTokens()
		case len(key) == 0:
			return w.replyAlways(replyEnd)
		case len(key) > ascii.MaxKey:
			w.Out.Rewind(start)
			return w.replyAlways(replyFormat)
		case len(rest) > 0 && !w.Ahead.Expects(key):
			w.prefetchList(list)
		}
		got := awaited
		if !first || len(rest) == 0 || !w.AskFirst() {
			got = w.value(key, &s.keys)
		}
		stop := working
		switch {
		case got == awaited:
			stop = wire.Wait
		case len(rest) == 0:
			return w.replyAlways(replyEnd)
		default:
			list = rest
		}
		switch {
		case stop == wire.Wait:
		case w.Out.Full():
			stop = wire.Full
		case w.Done():
			stop = wire.Yield
		default:
			continue
		}
		if hasLongKey(list) {
			s.abortFetches(list)
			w.Out.Rewind(start)
			return w.replyAlways(replyFormat)
		}
		w.unread = w.lineLen - (w.lineCap - cap(list))
		s.state = stateKeys
		return stop
	}
}

func hasLongKey(list []byte) bool {
	for {
		key, rest := ascii.Key(list)
		if len(key) > ascii.MaxKey {
			return true
		}
		if len(rest) == 0 {
			return false
		}
		list = rest
	}
}

// value appends the reply for one key, if the key exists.
func (w *worker) value(key []byte, k *keys) (got outcome) {
	k.any = true
	hk := w.Key(key)
	got, ok := w.peekValue(hk, key, k)
	if !ok {
		got = w.lockedValue(hk, key, k)
	}
	if got == notFound {
		w.countMiss(key, k)
	}
	if w.server.prefixes.enabled.Load() && got != awaited {
		w.server.prefixes.get(w.server.config.StatsPrefix, key, got == done)
	}
	return got
}

// peekValue tries to answer with a small value without locking its shard, and reports whether it succeeded.
func (w *worker) peekValue(hk *slab.Key, key []byte, k *keys) (got outcome, ok bool) {
	if k.touch || w.Again || w.flushing || w.Observes || w.trace.streams&streamFetchers != 0 {
		return got, false
	}
	var p slab.Peeked
	if found, ok := w.Handle.Peek(hk, w.NowMS, &p); !ok || found != slab.Hit {
		return notFound, ok
	}
	out := w.Out
	before := len(out.Buf)
	w.appendHeadOf(p.Flags, p.CAS, len(p.Value), key, k)
	if out.Buf = append(out.Buf, p.Value...); !p.IsValid() {
		out.Buf = out.Buf[:before]
		return got, false
	}
	if !k.packet {
		out.Buf = append(out.Buf, '\r', '\n')
	}
	w.countClass(p.Group, classCounter(p.Heat))
	return done, true
}

func (w *worker) lockedValue(hk *slab.Key, key []byte, k *keys) outcome {
	l := w.Handle.Lock(hk)
	it, found := w.lookUp(&l)
	switch {
	case !found:
		l.Unlock()
		return notFound
	case k.touch || it.OnTier():
		return w.valueSlowPath(hk, &l, it, key, k)
	}
	l.Accessed(it, w.NowMS)
	w.countGet(it)
	n := it.ValueLen()
	w.appendHead(it, n, key, k)
	w.appendBytes(&l, it, n)
	if !k.packet {
		w.Out.Buf = append(w.Out.Buf, '\r', '\n')
	}
	l.Unlock()
	return done
}

func (w *worker) countMiss(key []byte, k *keys) {
	if k.touch {
		w.count(touchMisses)
		return
	}
	w.count(getMisses)
	if !k.packet {
		w.discovery(key)
	}
}

// valueSlowPath replies with a locked item that needs a new expiry or whose value is on flash, and unlocks l. The value
// is returned even if there is no memory to store the expiry.
func (w *worker) valueSlowPath(hk *slab.Key, l *slab.Locked, it slab.Item, key []byte, k *keys) outcome {
	for room := true; ; {
		var f *base.Fetch
		if it.OnTier() {
			got := done
			if f, got = w.fetched(l, it); got != done {
				l.Unlock()
				if got == awaited {
					w.AskAhead()
				}
				return got
			}
		}
		ok := true
		if k.touch {
			it, ok = l.Touch(it, k.expiresAtMS)
		}
		if ok || !room {
			w.answerSlowPath(hk, l, it, f, key, k)
			return done
		}
		l.Unlock()
		if f != nil {
			w.PutBack(f) // avoids reading it from flash again
		}
		room = w.Handle.MakeRoom() == nil
		*l = w.Handle.Lock(hk)
		found := false
		if it, found = w.lookUp(l); !found {
			l.Unlock()
			return notFound
		}
	}
}

// answerSlowPath replies with a locked item, and unlocks l. If f is not nil, it holds the value from the tier.
func (w *worker) answerSlowPath(hk *slab.Key, l *slab.Locked, it slab.Item, f *base.Fetch, key []byte, k *keys) {
	var back base.Refill
	if f != nil {
		back = w.planRefill(l, it, f)
	}
	l.Accessed(it, w.NowMS)
	w.countRead(it, k.touch)
	w.appendHead(it, it.ValueLen(), key, k)
	switch {
	case f != nil:
		w.appendFetched(f, !k.packet)
	case k.packet:
		w.appendBytes(l, it, it.ValueLen())
	default:
		w.appendValue(l, it, it.ValueLen())
	}
	l.Unlock()
	if f != nil {
		w.refillDone(hk, &back)
	}
}

// countRead counts a hit. The hit counts as a touch if the request set a new expiry.
func (w *worker) countRead(it slab.Item, touch bool) {
	if touch {
		w.countItem(it, touchHits)
	} else {
		w.countGet(it)
	}
}

// appendHead appends the header that precedes a locked item's value.
func (w *worker) appendHead(it slab.Item, n int, key []byte, k *keys) {
	w.appendHeadOf(it.Flags(), it.CAS(), n, key, k)
}

func (w *worker) appendHeadOf(flags uint32, cas uint64, n int, key []byte, k *keys) {
	out := w.Out
	switch {
	case k.packet:
		if !k.named {
			key = nil
		}
		out.Buf = w.asked.AppendItemHeader(out.Buf, flags, key, n, w.visibleCAS(cas))
	case k.cas:
		out.Buf = ascii.AppendValueHeadCAS(out.Buf, key, flags, n, w.visibleCAS(cas))
	default:
		out.Buf = ascii.AppendValueHead(out.Buf, key, flags, n)
	}
}

// appendValue appends the value and \r\n.
func (w *worker) appendValue(l *slab.Locked, it slab.Item, n int) {
	w.appendBytes(l, it, n)
	w.Out.Buf = append(w.Out.Buf, '\r', '\n')
}

// appendBytes appends the value. A small one is copied under the lock, and a large one is pinned and written in place.
func (w *worker) appendBytes(l *slab.Locked, it slab.Item, n int) {
	out := w.Out
	switch {
	case !it.Large():
		out.Buf = append(out.Buf, it.Value()...)
	case n < wire.PinMin:
		out.Buf = it.AppendValue(out.Buf)
	default:
		w.pinValue(l, it, n)
	}
}

func (w *worker) pinValue(l *slab.Locked, it slab.Item, n int) {
	pinned := l.Pin(it)
	for off := 0; off < n; {
		piece := pinned.Segment(off)
		if off += len(piece); off < n {
			w.Out.Pin(piece, nil, 0)
		} else {
			w.Out.Pin(piece, w.Handle, pinned.Token())
		}
	}
}

// moreKeys continues a get that was suspended because the output was full, the turn was over or the line was
// incomplete. Earlier values may already have been sent, so the error for an overlong key is sent after those values.
func (s *session) moreKeys(in []byte) (n int, p wire.Next) {
	w := s.worker
	if s.keys.touch && w.cannotWrite() { // the list of keys is unbounded, so check in every turn
		return 0, w.deferRequest(s, 0)
	}
	w.unread = 0
	if line, n := ascii.Line(in); n > 0 {
		w.lineLen, w.lineCap = n, cap(line)
		s.state = stateLine
		p = w.list(s, w.cut(line), w.Out.Mark())
		return n - w.unread, p
	}
	for n < len(in) {
		key, rest := ascii.Key(in[n:])
		if w.dialect == ascii.Old && bytes.IndexByte(key, 0) >= 0 {
			return s.endKeys(key, n, len(in))
		}
		unfinished := len(rest) == 0
		if len(key) > ascii.MaxKey+1 || len(key) > ascii.MaxKey && !unfinished { // one byte may be the \r of the line ending
			s.state, s.verdict = stateDiscard, replyFormat
			return len(in), working
		}
		if unfinished {
			return len(in) - len(key), wire.More
		}
		if !w.Ahead.Expects(key) {
			w.prefetchList(in[n:])
		}
		if w.value(key, &s.keys) == awaited {
			return n, wire.Wait
		}
		n = len(in) - len(rest)
		if w.Out.Full() {
			return n, wire.Full
		}
		if w.Done() {
			return n, wire.Yield
		}
	}
	return n, wire.More
}

// endKeys answers the last key of a list that ends at a NUL, in the old dialect.
func (s *session) endKeys(key []byte, before, n int) (int, wire.Next) {
	if key = s.worker.cut(key); len(key) > 0 && s.worker.value(key, &s.keys) == awaited {
		return before, wire.Wait
	}
	s.state, s.verdict = stateDiscard, replyEnd
	return n, working
}

// cut truncates `line` at the first NUL in the old dialect.
func (w *worker) cut(line []byte) []byte {
	if w.dialect == ascii.Old {
		if end := bytes.IndexByte(line, 0); end >= 0 {
			return line[:end]
		}
	}
	return line
}

// longGet starts a get whose line is incomplete and already exceeds MaxLine.
func (s *session) longGet(in []byte) (n int, p wire.Next) {
	spaces := 0
	for spaces < len(in) && in[spaces] == ' ' {
		spaces++
	}
	name := ascii.Word(in[spaces:])
	plain := string(name) == "get"
	if spaces > ascii.MaxSpaces || !plain && string(name) != "gets" || len(in) == spaces+len(name) {
		return 0, wire.Close
	}
	if spaces > 0 && s.worker.dialect == ascii.New {
		s.state, s.verdict = stateDiscard, replyError
		return spaces, working
	}
	s.keys = keys{cas: !plain}
	s.state = stateKeys
	return spaces + len(name), working
}
