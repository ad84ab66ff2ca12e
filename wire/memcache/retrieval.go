package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	base "github.com/pandabeardb/panda/wire/worker"
)

// keys is what a get that was interrupted in its list of keys needs to go on.
type keys struct {
	expiresAtMS int64 // gat: the new expiry
	cas         bool  // gets, gats
	touch       bool  // gat, gats
	any         bool  // a key was seen
	packet      bool  // of the binary protocol, which asks for one at a time
	named       bool  // GetK, GATK: the reply has the key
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

// getTouch is gat and gats. Without any key the old dialect answers END.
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
		return w.say(replyExptime)
	}
	k.expiresAtMS = w.server.expiresAtMS(seconds, w.NowMS)
	k.any = true
	s.keys = k
	return w.list(s, list, w.Out.Mark())
}

func (w *worker) missingTokens() wire.Next {
	if w.dialect == ascii.Old {
		return w.say(replyError)
	}
	return w.say(replyFormat)
}

// list answers the keys of a whole list. An overlong key takes back what the
// command answered before. When the output is full or the turn over it stops,
// and leaves the rest of the line unread for moreKeys; by then it is sure that
// no overlong key comes.
func (w *worker) list(s *session, list []byte, start wire.Mark) wire.Next {
	for first := true; ; first = false {
		key, rest := ascii.Key(list)
		switch {
		case len(key) == 0 && !s.keys.any:
			return w.missingTokens()
		case len(key) == 0:
			return w.say(replyEnd)
		case len(key) > ascii.MaxKey:
			w.Out.Rewind(start)
			return w.say(replyFormat)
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
			return w.say(replyEnd)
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
			return w.say(replyFormat)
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

// value answers one key, if it is there.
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

// peekValue answers with a small value without its shard's lock, and reports whether it could.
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
		return w.valueElsewhere(hk, &l, it, key, k)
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

// valueElsewhere is value of a locked item that gets a new expiry, or whose value is on flash. It
// unlocks. If there is no memory for an expiry (room false), the value is answered all the same.
func (w *worker) valueElsewhere(hk *slab.Key, l *slab.Locked, it slab.Item, key []byte, k *keys) outcome {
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
			w.answerElsewhere(hk, l, it, f, key, k)
			return done
		}
		l.Unlock()
		if f != nil {
			w.PutBack(f) // it is not to be read again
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

// answerElsewhere answers with a locked item, whose value f has if that came from the tier. It
// unlocks.
func (w *worker) answerElsewhere(hk *slab.Key, l *slab.Locked, it slab.Item, f *base.Fetch, key []byte, k *keys) {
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

// countRead counts a read that found an item; one with a new expiry is a touch.
func (w *worker) countRead(it slab.Item, touch bool) {
	if touch {
		w.countItem(it, touchHits)
	} else {
		w.countGet(it)
	}
}

// appendHead answers with what comes before a locked item's value.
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
		out.Buf = w.asked.AppendItemHeader(out.Buf, flags, key, n, w.shown(cas))
	case k.cas:
		out.Buf = ascii.AppendValueHeadCAS(out.Buf, key, flags, n, w.shown(cas))
	default:
		out.Buf = ascii.AppendValueHead(out.Buf, key, flags, n)
	}
}

// appendValue answers with the value and \r\n.
func (w *worker) appendValue(l *slab.Locked, it slab.Item, n int) {
	w.appendBytes(l, it, n)
	w.Out.Buf = append(w.Out.Buf, '\r', '\n')
}

// appendBytes answers with the value: a small one is copied under the lock, a
// large one is pinned and written from where it lies.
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

// moreKeys goes on with the list of a get that was interrupted: because the
// output was full, the turn over, or its line longer than what had come. What
// was answered before may be written already, so that an overlong key is an
// error behind it.
func (s *session) moreKeys(in []byte) (n int, p wire.Next) {
	w := s.worker
	if s.keys.touch && w.CannotWrite() { // a list has no end
		return 0, w.comeAgain(s, 0)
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
		if len(key) > ascii.MaxKey+1 || len(key) > ascii.MaxKey && !unfinished { // one byte may be the \r of the line's end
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

// endKeys answers the last key of a list that a NUL ends, in the old dialect.
func (s *session) endKeys(key []byte, before, n int) (int, wire.Next) {
	if key = s.worker.cut(key); len(key) > 0 && s.worker.value(key, &s.keys) == awaited {
		return before, wire.Wait
	}
	s.state, s.verdict = stateDiscard, replyEnd
	return n, working
}

// cut ends a C string at its NUL in the old dialect.
func (w *worker) cut(line []byte) []byte {
	if w.dialect == ascii.Old {
		if end := bytes.IndexByte(line, 0); end >= 0 {
			return line[:end]
		}
	}
	return line
}

// longGet takes the first keys of a line that is longer than what has come.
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
