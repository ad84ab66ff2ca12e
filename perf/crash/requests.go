package crash

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

const (
	// valueMax keeps an item, including its overhead, below 1 MiB.
	valueMax = 900_000
	// partMax limits the length of a part that append or prepend adds. partsMax limits the number of parts in a value.
	partMax, partsMax = 3000, 6
	// flashLeast is the shortest value that moves to flash. As in memcached, append and prepend fail for values on
	// flash, and a client cannot know when a value has moved.
	flashLeast = 512
	// mortalMax is the longest TTL of a mortal key, in seconds.
	mortalMax = 2
)

// commands are the requests for keys that are not mortal.
var commands = dialogue.Mix[func(*client, *entry)]{
	{20, (*client).set}, {6, (*client).setNoreply}, {10, (*client).metaSet},
	{4, (*client).add}, {4, (*client).replace},
	{6, (*client).append}, {4, (*client).prepend},
	{8, (*client).compareAndSwap},
	{12, (*client).arithmetic}, {4, (*client).metaArithmetic},
	{6, (*client).delete}, {2, (*client).deleteNoreply}, {3, (*client).metaDelete},
	{6, (*client).touch}, {4, (*client).getAndTouch},
	{8, (*client).gets}, {6, (*client).metaGet}, {10, (*client).getOthers},
}

// compose adds a request to the batch. Large values are rare, because one takes as much work as thousands of small
// ones.
func (l *client) compose() {
	e := dialogue.Pick(l.random, l.entries)
	switch {
	case e.class == large && l.random.IntN(20) > 0:
	case e.class == mortal:
		l.setMortal(e)
	default:
		commands.Draw(l.random)(l, e)
	}
}

// next allocates the number of a modifying request.
func (l *client) next() int {
	l.history.last++
	return l.history.last
}

// The method `drawn` returns a new random state for an entry. The next request stores that state.
func (l *client) drawn(e *entry) (s *state, exptime int) {
	s = &state{present: true}
	if l.random.IntN(3) == 0 {
		s.flags = l.random.Uint32()
	}
	exptime = l.expire(s)
	switch e.class {
	case number:
		s.numeric, s.number = true, l.random.Uint64()>>(8+l.random.IntN(56))
	case large:
		s.parts = []dialogue.Part{l.part(20_000, valueMax)}
	default:
		high := 500
		if l.random.IntN(10) == 0 {
			high = 20_000
		}
		s.parts = []dialogue.Part{l.part(10, high)}
	}
	return s, exptime
}

// The method `expire` picks a random TTL. The possible TTLs are far apart, so that they can be told apart after
// recovery.
func (l *client) expire(s *state) (exptime int) {
	s.expiresFrom, s.expiresBy = 0, 0
	if l.random.IntN(2) == 0 {
		return 0
	}
	exptime = 1000 * (1 + l.random.IntN(50))
	s.live(exptime, l.now())
	return exptime
}

// The method `live` sets a state's expiry to exptime seconds after the request arrives. `now` is the earliest possible
// arrival time.
func (s *state) live(exptime int, now time.Duration) {
	s.expiresFrom = now + time.Duration(exptime)*time.Second
	s.expiresBy = s.expiresFrom + dialogue.Stall
}

// part returns the value segment that the next request writes.
func (l *client) part(low, high int) dialogue.Part {
	return dialogue.Part{Writer: l.id, Version: uint64(l.history.last + 1), Length: dialogue.LogUniform(l.random, low, high)}
}

// write adds a request line to the batch.
func (l *client) write(format string, args ...any) (text string) {
	text = fmt.Sprintf(format, args...)
	l.out = append(append(l.out, text...), '\r', '\n')
	return text
}

// writeBody adds a value to the batch.
func (l *client) writeBody(e *entry, s *state) {
	l.out = append(s.appendValue(l.out, e.key), '\r', '\n')
}

func (s *state) bodyLength() int {
	if s.numeric {
		return len(strconv.FormatUint(s.number, 10))
	}
	return s.length()
}

// storeIf sends a conditional store, which is expected to succeed if the parameter `may` is true.
func (l *client) storeIf(verb string, e *entry, may bool) {
	s, exptime := l.drawn(e)
	text := l.write("%s %s %d %d %d", verb, e.key, s.flags, exptime, s.bodyLength())
	l.writeBody(e, s)
	reply := "NOT_STORED"
	if may {
		e.become(l.next(), s)
		reply = "STORED"
	}
	l.ask(e, text, l.expect(reply))
}

func (l *client) set(e *entry)     { l.storeIf("set", e, true) }
func (l *client) add(e *entry)     { l.storeIf("add", e, !e.current.present) }
func (l *client) replace(e *entry) { l.storeIf("replace", e, e.current.present) }

func (l *client) setNoreply(e *entry) {
	s, exptime := l.drawn(e)
	l.write("set %s %d %d %d noreply", e.key, s.flags, exptime, s.bodyLength())
	l.writeBody(e, s)
	e.become(l.next(), s)
}

// setMortal stores a value that expires in a second or two.
func (l *client) setMortal(e *entry) {
	s := &state{present: true, parts: []dialogue.Part{l.part(10, 500)}}
	exptime := 1 + l.random.IntN(mortalMax)
	s.live(exptime, l.now())
	text := l.write("set %s 0 %d %d", e.key, exptime, s.length())
	l.writeBody(e, s)
	e.become(l.next(), s)
	stored := l.expect("STORED")
	l.ask(e, text, func() error {
		err := stored()
		if err == nil {
			s.expiresBy = l.now() + time.Duration(exptime)*time.Second
		}
		return err
	})
}

// metaSet sends an ms that also requests the new CAS token.
func (l *client) metaSet(e *entry) {
	s, exptime := l.drawn(e)
	text := l.write("ms %s %d F%d T%d c", e.key, s.bodyLength(), s.flags, exptime)
	l.writeBody(e, s)
	e.become(l.next(), s)
	l.ask(e, text, func() error {
		b, err := l.Line()
		if err != nil {
			return err
		}
		var token uint64
		if _, err := fmt.Sscanf(string(b), "HD c%d", &token); err != nil {
			return fmt.Errorf("%w: %q", ErrReply, b)
		}
		return e.seeToken(s, token)
	})
}

func (l *client) append(e *entry)  { l.join("append", e, false) }
func (l *client) prepend(e *entry) { l.join("prepend", e, true) }

// join appends or prepends a part to a value.
func (l *client) join(verb string, e *entry, before bool) {
	if e.class == number || len(e.current.parts) > partsMax || l.Flash && e.current.length() >= flashLeast {
		return
	}
	p := l.part(10, partMax)
	text := l.write("%s %s 0 0 %d", verb, e.key, p.Length)
	l.out = append(p.Append(l.out, e.key), '\r', '\n')
	reply := "NOT_STORED"
	if e.current.present {
		s := *e.current
		s.token = 0
		if before {
			s.parts = append([]dialogue.Part{p}, s.parts...)
		} else {
			s.parts = append(append([]dialogue.Part(nil), s.parts...), p)
		}
		e.become(l.next(), &s)
		reply = "STORED"
	}
	l.ask(e, text, l.expect(reply))
}

// compareAndSwap sends a cas with the last seen token, or with a wrong one.
func (l *client) compareAndSwap(e *entry) {
	token := e.current.token
	if token == 0 && e.current.present {
		l.gets(e)
		return
	}
	right := e.current.present && l.random.IntN(4) > 0
	if !right {
		token += 1 << 40
	}
	s, exptime := l.drawn(e)
	text := l.write("cas %s %d %d %d %d", e.key, s.flags, exptime, s.bodyLength(), token)
	l.writeBody(e, s)
	reply := "NOT_FOUND"
	switch {
	case right:
		e.become(l.next(), s)
		reply = "STORED"
	case e.current.present:
		reply = "EXISTS"
	}
	l.ask(e, text, l.expect(reply))
}

// calculate returns the result of an incr or decr.
func calculate(was, delta uint64, up bool) uint64 {
	if up {
		return was + delta
	}
	return was - min(was, delta)
}

func (l *client) arithmetic(e *entry) {
	if e.class != number {
		return
	}
	verb, delta := "incr", l.random.Uint64N(1000)
	if l.random.IntN(2) == 0 {
		verb = "decr"
	}
	text := l.write("%s %s %d", verb, e.key, delta)
	if !e.current.present {
		l.ask(e, text, l.expect("NOT_FOUND"))
		return
	}
	n := l.calculated(e, delta, verb == "incr")
	l.ask(e, text, l.expect(strconv.FormatUint(n, 10)))
}

// The method `calculated` records the entry's value after an incr or decr.
func (l *client) calculated(e *entry, delta uint64, up bool) uint64 {
	s := *e.current
	s.token, s.number = 0, calculate(s.number, delta, up)
	e.become(l.next(), &s)
	return s.number
}

// metaArithmetic sends an ma that creates a missing key with the value 77.
func (l *client) metaArithmetic(e *entry) {
	if e.class != number {
		return
	}
	delta := l.random.Uint64N(1000)
	text := l.write("ma %s D%d N0 J77 v", e.key, delta)
	n := uint64(77)
	if e.current.present {
		n = l.calculated(e, delta, true)
	} else {
		e.become(l.next(), &state{present: true, numeric: true, number: n})
	}
	l.ask(e, text, func() error {
		b, err := l.Line()
		var length int
		if err != nil {
			return err
		}
		if _, err := fmt.Sscanf(string(b), "VA %d", &length); err != nil {
			return fmt.Errorf("%w: %q", ErrReply, b)
		}
		value, err := l.Data(length, bodyMax)
		if err == nil && string(value) != strconv.FormatUint(n, 10) {
			err = fmt.Errorf("%w: %q, want %d", ErrReply, value, n)
		}
		return err
	})
}

func (l *client) delete(e *entry)        { l.remove(e, "delete "+e.key, "DELETED", "NOT_FOUND") }
func (l *client) metaDelete(e *entry)    { l.remove(e, "md "+e.key, "HD", "NF") }
func (l *client) deleteNoreply(e *entry) { l.remove(e, "delete "+e.key+" noreply", "", "") }

func (l *client) remove(e *entry, request, yes, no string) {
	l.write("%s", request)
	reply := no
	if e.current.present {
		e.become(l.next(), &state{})
		reply = yes
	}
	if reply != "" {
		l.ask(e, request, l.expect(reply))
	}
}

// The method `touched` gives an entry a new time to live.
func (l *client) touched(e *entry) (exptime int) {
	s := *e.current
	s.token = 0
	exptime = l.expire(&s)
	if e.current.present {
		token := e.current.token
		e.become(l.next(), &s)
		// The token may or may not change; either outcome is accepted the next time the token is read.
		s.token, s.tokenAbove = 0, min(s.tokenAbove, max(token, 1)-1)
	}
	return exptime
}

func (l *client) touch(e *entry) {
	exptime := l.touched(e)
	text := l.write("touch %s %d", e.key, exptime)
	reply := "NOT_FOUND"
	if e.current.present {
		reply = "TOUCHED"
	}
	l.ask(e, text, l.expect(reply))
}

func (l *client) getAndTouch(e *entry) {
	exptime := l.touched(e)
	l.read(e, l.write("gat %d %s", exptime, e.key), false)
}

func (l *client) gets(e *entry) { l.read(e, l.write("gets %s", e.key), false) }

func (l *client) metaGet(e *entry) { l.read(e, l.write("mg %s f t c v", e.key), true) }

// read registers the reply check for a read request that is already in the batch.
func (l *client) read(e *entry, text string, meta bool) {
	s := e.current
	l.ask(e, text, func() error {
		read := func() (found, error) { return l.classic(e.key) }
		if meta {
			read = l.meta
		}
		f, err := read()
		if err != nil {
			return err
		}
		return l.seen(e, s, &f, meta)
	})
}

// getOthers reads another client's key. The reply counts as an acknowledgement of that client's change.
func (l *client) getOthers(*entry) {
	other := l.clients[l.random.IntN(len(l.clients))]
	e := other.entries[l.random.IntN(max(1, len(other.entries)/10))]
	if e.class == number || other == l {
		return
	}
	text := l.write("get %s", e.key)
	l.batch = append(l.batch, request{text, -1, func() error {
		f, err := l.classic(e.key)
		if err != nil {
			return err
		}
		if n := int(dialogue.VersionOf(f.value)); n > 0 {
			l.history.foreignAcks = append(l.history.foreignAcks, foreignAck{other.id, n, l.now()})
		}
		return nil
	}})
}

func isWrong(err error) bool { return errors.Is(err, ErrReply) || errors.Is(err, dialogue.ErrFormat) }
