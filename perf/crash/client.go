package crash

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

// A client is a connection with keys that only it writes.
type client struct {
	*course
	id      int
	random  *rand.Rand
	entries []*entry
	history history

	dialogue.Conn
	out     []byte
	batch   []request
	scratch []byte // the expected value
	asked   int64
}

// A request is a sent command that awaits its reply.
type request struct {
	text   string
	tells  int // number of the change that the reply acknowledges; negative for another client's change
	answer func() error
}

const (
	// bodyMax is the longest value in a reply.
	bodyMax = valueMax + partsMax*partMax
	// outMax bounds the bytes of a batch.
	outMax = 1 << 20
)

func newClient(c *course, id int) *client {
	l := &client{course: c, id: id, random: rand.New(rand.NewPCG(c.Seed, uint64(id)+1))}
	for i := range c.keys {
		e := &entry{key: fmt.Sprintf("c%d:%d:%s", id, i, strings.Repeat("x", i%37)), class: classOf(i)}
		e.restart(&state{}, 0)
		l.entries = append(l.entries, e)
	}
	return l
}

// classOf assigns a few keys to each special class, and the rest to the class `plain`.
func classOf(i int) class {
	switch i % 16 {
	case 3, 7:
		return number
	case 11:
		return mortal
	case 15:
		if i%64 == 15 {
			return large
		}
	}
	return plain
}

func (l *client) dial() error { return l.Dial(l.server.Network, l.server.Address) }

// talk sends requests until the server is killed.
func (l *client) talk() error {
	for {
		if err := l.turn(); err != nil {
			if l.dying.Load() && !isWrong(err) {
				return nil
			}
			return fmt.Errorf("client %d: %w", l.id, err)
		}
	}
}

// turn composes and sends a batch, and reads the replies. No flush_all runs meanwhile.
func (l *client) turn() error {
	l.gate.RLock()
	defer l.gate.RUnlock()
	l.out, l.batch = l.out[:0], l.batch[:0]
	for range 1 + l.random.IntN(l.depth) {
		l.compose()
		if len(l.out) > outMax {
			break
		}
	}
	return l.speak()
}

// speak sends the composed requests and reads the replies.
func (l *client) speak() error {
	l.history.send(l.now())
	return l.Speak(l.out, func() error {
		for i := range l.batch {
			if err := l.hear(&l.batch[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func (l *client) hear(r *request) error {
	if err := r.answer(); err != nil {
		return fmt.Errorf("%s: %w", r.text, err)
	}
	l.asked++
	if r.tells >= 0 {
		l.history.answers = append(l.history.answers, answer{r.tells, l.now()})
	}
	return nil
}

// ask adds a request for an entry. The reply acknowledges the entry's last change.
func (l *client) ask(e *entry, text string, answer func() error) {
	l.batch = append(l.batch, request{text, e.changed, answer})
}

// expect returns a check for a one-line reply.
func (l *client) expect(want string) func() error {
	return func() error {
		b, err := l.Line()
		if err == nil && string(b) != want {
			err = fmt.Errorf("%w: %q, want %q", ErrReply, b, want)
		}
		return err
	}
}

// The method `classic` reads the reply to a get of one key. That reply does not include the expiry time.
func (l *client) classic(key string) (f found, err error) {
	b, err := l.Line()
	if err != nil || string(b) == "END" {
		return f, err
	}
	fields := strings.Fields(string(b))
	if len(fields) < 4 || fields[0] != "VALUE" || fields[1] != key {
		return f, fmt.Errorf("%w: %q", ErrReply, b)
	}
	n, err := strconv.Atoi(fields[3])
	if err == nil {
		f.flags, err = strconv.ParseUint(fields[2], 10, 32)
	}
	if len(fields) > 4 && err == nil {
		f.token, err = strconv.ParseUint(fields[4], 10, 64)
	}
	if err != nil {
		return f, fmt.Errorf("%w: %q: %w", ErrReply, b, err)
	}
	f.present = true
	if f.value, err = l.Data(n, bodyMax); err != nil {
		return f, err
	}
	return f, l.expect("END")()
}

// meta reads the reply to `mg key f t c v`.
func (l *client) meta() (f found, err error) {
	b, err := l.Line()
	if err != nil || string(b) == "EN" {
		return f, err
	}
	text := string(b)
	var n, ttl int
	if _, err := fmt.Sscanf(text, "VA %d f%d t%d c%d", &n, &f.flags, &ttl, &f.token); err != nil {
		return f, fmt.Errorf("%w: %q: %w", ErrReply, text, err)
	}
	if ttl >= 0 {
		f.expires = l.now() + time.Duration(ttl)*time.Second
	}
	f.present = true
	f.value, err = l.Data(n, bodyMax)
	return f, err
}

// The method `seen` checks a value that was read while the server ran.
func (l *client) seen(e *entry, s *state, f *found, expiry bool) error {
	if !expiry && f.present && s.present {
		f.expires = (s.expiresFrom + s.expiresBy) / 2
	}
	if !s.is(f, e.key, &l.scratch) {
		return fmt.Errorf("%w: %v, want %v", ErrReply, f, s)
	}
	return e.seeToken(s, f.token)
}

// seeToken checks the CAS token of a state. 0 means that none was read.
func (e *entry) seeToken(s *state, token uint64) error {
	switch {
	case token == 0:
		return nil
	case s.token != 0 && token != s.token:
		return fmt.Errorf("%w: the CAS token is %d but was %d, although nothing changed", ErrReply, token, s.token)
	case s.token == 0 && token <= s.tokenAbove:
		return fmt.Errorf("%w: the CAS token %d of a new state is not above the earlier token %d", ErrReply, token, s.tokenAbove)
	}
	s.token = token
	e.tokenMax = max(e.tokenMax, token)
	return nil
}
