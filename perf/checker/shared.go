package checker

import (
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/perf/dialogue"
)

// shared is a key that all clients write. Each writer numbers its versions. Once a writer's version has been read or
// acknowledged, no later read may return an older version from that writer.
type shared struct {
	key     string
	issued  []atomic.Uint64 // for each writer, the last version issued
	settled []atomic.Uint64 // for each writer, the last version that was acknowledged or read

	mu     sync.Mutex
	tokens map[uint64]tokenUse
}

// tokenUse is what is known of a CAS token of a shared key.
type tokenUse struct {
	segment dialogue.Part
	won     bool // a cas with this token has succeeded
}

// tokensMax limits the number of remembered tokens. At the limit, all tokens are forgotten.
const tokensMax = 1 << 14

func newShared(i, writers int) *shared {
	return &shared{
		key:    fmt.Sprintf("shared:%d", i),
		issued: make([]atomic.Uint64, writers), settled: make([]atomic.Uint64, writers),
		tokens: map[uint64]tokenUse{},
	}
}

func (s *shared) settle(writer int, version uint64) {
	for {
		old := s.settled[writer].Load()
		if old >= version || s.settled[writer].CompareAndSwap(old, version) {
			return
		}
	}
}

func (s *shared) snapshot() []uint64 {
	all := make([]uint64, len(s.settled))
	for i := range all {
		all[i] = s.settled[i].Load()
	}
	return all
}

// The method `saw` records that a token came with a segment. A token must always identify the same value.
func (s *shared) saw(token uint64, g dialogue.Part) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	use, known := s.tokens[token]
	if known && use.segment != g {
		return fmt.Errorf("CAS token %d of %v previously belonged to %v", token, g, use.segment)
	}
	if !known {
		if len(s.tokens) >= tokensMax {
			clear(s.tokens)
		}
		s.tokens[token] = tokenUse{segment: g}
	}
	return nil
}

// The method `won` records that a cas with the token succeeded, which may happen only once.
func (s *shared) won(token uint64, g dialogue.Part) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	use := s.tokens[token]
	if use.won {
		return fmt.Errorf("a second cas with token %d succeeded", token)
	}
	s.tokens[token] = tokenUse{segment: g, won: true}
	return nil
}

func (c *client) pickShared() *shared { return c.run.shared[c.random.IntN(len(c.run.shared))] }

// sharedMin is the minimum size of a shared key's value. It leaves room for the segment header, which readers need.
const sharedMin = 120

// issue makes the client's next segment for a shared key.
func (c *client) issue(s *shared) dialogue.Part {
	return dialogue.Part{Writer: c.id, Version: s.issued[c.id].Add(1), Length: sharedMin + c.size()%(valueMax-sharedMin)}
}

// askShared adds a request for a shared key. The request must have a one-line reply.
func (c *client) askShared(s *shared, text string, judge func(reply string) error) {
	c.batch = append(c.batch, request{text: text, key: s.key, answer: func(span) (string, error) {
		b, err := c.Line()
		if err != nil {
			return "", err
		}
		if reply := string(b); reply == noMemory || reply == noMemoryRead {
			c.counts.Refused++
			return reply, nil
		}
		return string(b), judge(string(b))
	}})
}

func (c *client) sharedSet(*entry) {
	s := c.pickShared()
	g := c.issue(s)
	text := fmt.Sprintf("set %s %d 0 %d", s.key, g.Version, g.Length)
	c.out = append(append(c.out, text...), '\r', '\n')
	c.out = append(g.Append(c.out, s.key), '\r', '\n')
	c.askShared(s, text, func(reply string) error {
		if reply == stored {
			s.settle(c.id, g.Version)
		}
		return wantOneOf(reply, stored)
	})
}

// sharedSwap sends a cas with a known token of a shared key. If no token is known, it reads the key instead.
func (c *client) sharedSwap(*entry) {
	s := c.pickShared()
	s.mu.Lock()
	var token uint64
	var old dialogue.Part
	for t, use := range s.tokens { // any token will do: a stale one checks that the cas fails
		token, old = t, use.segment
		break
	}
	s.mu.Unlock()
	if token == 0 {
		c.sharedRead(s, true)
		return
	}
	g := c.issue(s)
	text := fmt.Sprintf("cas %s %d 0 %d %d", s.key, g.Version, g.Length, token)
	c.out = append(append(c.out, text...), '\r', '\n')
	c.out = append(g.Append(c.out, s.key), '\r', '\n')
	c.askShared(s, text, func(reply string) error {
		if reply == stored {
			s.settle(c.id, g.Version)
			return s.won(token, old)
		}
		return wantOneOf(reply, exists, notFound)
	})
}

func (c *client) sharedGet(*entry) { c.sharedRead(c.pickShared(), c.random.IntN(2) == 0) }

func (c *client) sharedRead(s *shared, withToken bool) {
	text, before := "get "+s.key, s.snapshot()
	if withToken {
		text = "gets " + s.key
	}
	c.out = append(append(c.out, text...), '\r', '\n')
	c.batch = append(c.batch, request{text: text, key: s.key, answer: func(at span) (string, error) {
		line, err := c.Line()
		if err != nil {
			return "", err
		}
		reply := string(line)
		f, err := parseValue(line, withToken)
		if f == nil || err != nil {
			return reply, err
		}
		if f.key != s.key {
			return reply, fmt.Errorf("value of another key")
		}
		if err := c.sharedReceive(s, f, withToken, before); err != nil {
			return reply, err
		}
		if line, err = c.Line(); err == nil && string(line) != "END" {
			err = fmt.Errorf("want END, got %s", dialogue.Show(line))
		}
		return reply, err
	}})
}

func (c *client) sharedReceive(s *shared, f *found, withToken bool, before []uint64) error {
	value, err := c.Data(f.length, valueMax+partsMax)
	if err != nil {
		return err
	}
	var g dialogue.Part
	if g, c.want, err = dialogue.ParsePart(value, c.want, s.key); err != nil {
		return err
	}
	c.counts.Values++
	c.counts.Hits++
	c.counts.Bytes += int64(len(value))
	switch {
	case g.Writer < 0 || g.Writer >= len(before) || g.Version > s.issued[g.Writer].Load():
		return fmt.Errorf("no client wrote %v", g)
	case g.Version < before[g.Writer]:
		return fmt.Errorf("%v is older than version %d of the same writer, although that version was already stored", g, before[g.Writer])
	case strconv.FormatUint(f.flags, 10) != strconv.FormatUint(g.Version&0xffffffff, 10):
		return fmt.Errorf("flags %d with %v", f.flags, g)
	}
	s.settle(g.Writer, g.Version)
	if withToken {
		return s.saw(f.token, g)
	}
	return nil
}
