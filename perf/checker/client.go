package checker

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

// A request is one command and the check of its reply.
type request struct {
	text   string // for the transcript
	entry  *entry // nil if the request has several keys or a shared key
	key    string
	answer func(at span) (string, error) // reads and checks the reply, and returns its text
}

// A `spoken` value is one line of the transcript: a request and its reply.
type spoken struct {
	key  string
	text string
}

// conversationMax is how many transcript lines a client keeps: enough to show a key's history, and few enough to stay
// in the CPU cache.
const conversationMax = 1 << 15

// A client owns a set of keys that no other client writes. It reconnects from time to time.
type client struct {
	run    *run
	id     int
	random *rand.Rand
	dialogue.Conn
	out     []byte
	batch   []request
	want    []byte // the expected value
	entries []*entry
	spoken  []spoken // a ring buffer
	at      int      // position in the ring
	judged  *entry   // the entry that was checked last
	counts  Counts
}

func newClient(r *run, id int) *client {
	c := &client{run: r, id: id, random: rand.New(rand.NewPCG(r.config.Seed, uint64(id)+1))}
	c.spoken = make([]spoken, conversationMax)
	c.entries = make([]*entry, r.config.Keys)
	for i := range c.entries {
		c.entries[i] = &entry{key: c.keyName(i)}
	}
	return c
}

// keyName returns the name of key i. Names vary in length and contain the client's number.
func (c *client) keyName(i int) string {
	name := fmt.Sprintf("c%d:%d:", c.id, i)
	return name + strings.Repeat("x", i%37)
}

// dial connects, retrying if necessary.
func (c *client) dial() error {
	if c.Conn.Conn != nil {
		c.counts.Reconnects++
	}
	return c.Dial(c.run.config.Network, c.run.config.Address)
}

// loop sends batches until the time is up.
func (c *client) loop() error {
	for c.run.now() < c.run.until && !c.run.stopped.Load() {
		if err := c.turn(); err != nil {
			return err
		}
		if c.random.IntN(2000) == 0 {
			if err := c.interrupt(); err != nil {
				return err
			}
		}
	}
	return nil
}

// outMax bounds the bytes of a batch.
const outMax = 2 << 20

// turn composes and sends a batch, and checks its replies.
func (c *client) turn() error {
	c.out, c.batch = c.out[:0], c.batch[:0]
	for range 1 + c.random.IntN(c.run.config.Depth) {
		c.compose()
		if len(c.out) > outMax {
			break
		}
	}
	return c.speak()
}

// speak sends the composed requests and checks the replies.
func (c *client) speak() error {
	sent := c.run.now()
	return c.Speak(c.out, func() error {
		for i := range c.batch {
			if err := c.hear(&c.batch[i], sent); err != nil {
				return err
			}
		}
		return nil
	})
}

// hear reads and checks one reply.
func (c *client) hear(r *request, sent time.Duration) error {
	at := span{sent: sent, got: math.MaxInt64}
	reply, err := r.answer(at)
	now := c.run.now()
	c.counts.Requests++
	c.spoken[c.at%conversationMax] = spoken{r.key, fmt.Sprintf("%.6f-%.6f %s -> %s", sent.Seconds(), now.Seconds(), r.text, reply)}
	c.at++
	if err == nil {
		return nil
	}
	key := r.key
	if r.entry == nil && c.judged != nil {
		key = c.judged.key
	}
	return &Wrong{Client: c.id, Why: err.Error(), Request: r.text + " -> " + reply, Conversation: c.conversation(key)}
}

// conversation returns the transcript lines about the key, followed by the most recent lines.
func (c *client) conversation(key string) (lines []string) {
	const last, longest = 20, 600
	for i := max(0, c.at-conversationMax); i < c.at; i++ {
		s := c.spoken[i%conversationMax]
		about := key != "" && (s.key == key || strings.Contains(s.text, key+" "))
		if i == c.at-last {
			lines = append(lines, "-- the most recent requests of this connection:")
		}
		if !about && i < c.at-last {
			continue
		}
		if len(s.text) > longest {
			s.text = s.text[:longest] + "..."
		}
		lines = append(lines, s.text)
	}
	return append([]string{"-- about " + key + ":"}, lines...)
}

// The method `now` returns the span with its end set to the current time. It is called when the reply has been read.
func (c *client) now(at span) span { return span{at.sent, c.run.now()} }

// value compares a received value with the entry's expected value.
func (c *client) value(e *entry, flags uint64, value []byte) error {
	c.counts.Values++
	c.counts.Bytes += int64(len(value))
	if flags != uint64(e.flags) {
		return fmt.Errorf("flags %d, want %d", flags, e.flags)
	}
	if e.numeric {
		n, err := strconv.ParseUint(strings.TrimRight(string(value), " "), 10, 64)
		if err != nil || n != e.number {
			return fmt.Errorf("value %s, want the number %d", dialogue.Show(value), e.number)
		}
		return nil
	}
	c.want = dialogue.Append(c.want[:0], e.segments, e.key)
	if i := dialogue.Difference(c.want, value); i >= 0 {
		return fmt.Errorf("value of %d bytes, want %d, differs from byte %d on: %s, want %s", len(value), len(c.want), i, dialogue.Show(value[min(i, len(value)):]), dialogue.Show(c.want[min(i, len(c.want)):]))
	}
	return nil
}

// hit returns an error if the model says that the key is absent, and otherwise records the hit. The method `miss` does
// the same for a miss.
func (c *client) hit(e *entry, at span) error {
	at, c.judged = c.now(at), e
	c.counts.Hits++
	if !e.mayHit(at, &c.run.flushes) {
		return fmt.Errorf("found a key that must be absent: %s", e.state(at))
	}
	e.seen(at)
	return nil
}

func (c *client) miss(e *entry, at span) error {
	at, c.judged = c.now(at), e
	c.counts.Misses++
	if !e.mayMiss(at, &c.run.flushes, c.run.config.Evicts) {
		return fmt.Errorf("missed a key that must be present: %s", e.state(at))
	}
	e.remove()
	return nil
}

// state describes what is known of an entry.
func (e *entry) state(at span) string {
	return fmt.Sprintf("present %v, doubtful %v, stored %v..%v, expires %v..%v, asked %v..%v",
		e.present, e.doubtful, e.storedFrom, e.storedBy, e.expiresFrom, e.expiresBy, at.sent, at.got)
}
