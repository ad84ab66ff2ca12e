package checker

import (
	"fmt"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

// commands are the requests that a client makes for its own keys. Each composes one request, or none if it does not
// apply to the entry.
var commands = dialogue.Mix[func(*client, *entry)]{
	{20, (*client).set},
	{2, (*client).setNumber},
	{3, (*client).setNoreply},
	{30, (*client).get},
	{6, (*client).multiget},
	{5, (*client).gets},
	{4, (*client).compareAndSwap},
	{3, (*client).add},
	{3, (*client).replace},
	{3, (*client).appendText},
	{3, (*client).prependText},
	{4, (*client).arithmetic},
	{2, (*client).touch},
	{2, (*client).getAndTouch},
	{2, (*client).delete},
	{1, (*client).deleteNoreply},
	{8, (*client).metaSet},
	{8, (*client).metaGet},
	{2, (*client).metaGetQuietly},
	{2, (*client).metaDelete},
	{3, (*client).metaArithmetic},
	{4, (*client).sharedSet},
	{5, (*client).sharedGet},
	{3, (*client).sharedSwap},
}

// compose adds a request to the batch.
func (c *client) compose() {
	commands.Draw(c.random)(c, dialogue.Pick(c.random, c.entries))
}

// ask adds a request about one entry.
func (c *client) ask(e *entry, text string, answer func(at span) (string, error)) {
	c.batch = append(c.batch, request{text: text, entry: e, key: e.key, answer: answer})
}

// size returns a random value size. The distribution changes over time, so that memory has to move between size
// classes.
func (c *client) size() int {
	switch phase := c.run.now() / c.run.config.Phase; {
	case c.random.IntN(400) == 0:
		return largeValue
	case phase%4 == 0:
		return dialogue.LogUniform(c.random, 10, 500)
	case phase%4 == 1:
		return dialogue.LogUniform(c.random, 1000, 20_000)
	case phase%4 == 2 && c.random.IntN(4) == 0:
		return dialogue.LogUniform(c.random, 10, valueMax)
	case c.random.IntN(100) == 0:
		return dialogue.LogUniform(c.random, 50_000, valueMax)
	default:
		return dialogue.LogUniform(c.random, 10, 50_000)
	}
}

// exptime returns a random expiry time. Most items never expire, and some expire soon.
func (c *client) exptime() int {
	switch n := c.random.IntN(100); {
	case n < 70:
		return 0
	case n < 95:
		return 1 + c.random.IntN(5)
	case n < 98:
		return 60 + c.random.IntN(1000)
	case n < 99:
		return int(time.Now().Unix()) + 10 + c.random.IntN(100) // absolute
	default:
		return -1
	}
}

// The method `drawn` returns a new random value for e.
func (c *client) drawn(e *entry, size int) change {
	e.version++
	flags := uint32(0)
	if c.random.IntN(3) == 0 {
		flags = c.random.Uint32()
	}
	return change{segments: []dialogue.Part{{Writer: c.id, Version: e.version, Length: size}}, flags: flags, exptime: c.exptime()}
}

// drawnNumber returns a new random number.
func (c *client) drawnNumber() change {
	n := c.random.Uint64() >> c.random.IntN(64)
	return change{numeric: true, number: n, flags: uint32(c.random.IntN(2)), exptime: c.exptime()}
}

// appendBody appends the change's value and the line terminator.
func (c *client) appendBody(e *entry, ch *change) {
	if ch.numeric {
		c.out = strconv.AppendUint(c.out, ch.number, 10)
	}
	c.out = append(dialogue.Append(c.out, ch.segments, e.key), '\r', '\n')
}

func (ch *change) length() int {
	if ch.numeric {
		return len(strconv.FormatUint(ch.number, 10))
	}
	return dialogue.Length(ch.segments)
}

func (ch *change) String() string {
	if ch.numeric {
		return fmt.Sprintf("number %d flags %d exptime %d", ch.number, ch.flags, ch.exptime)
	}
	return fmt.Sprintf("%v flags %d exptime %d", ch.segments, ch.flags, ch.exptime)
}
