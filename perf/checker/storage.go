package checker

import (
	"fmt"
	"math"
	"strconv"

	"github.com/pandabeardb/panda/perf/dialogue"
)

const (
	stored    = "STORED"
	notStored = "NOT_STORED"
	exists    = "EXISTS"
	notFound  = "NOT_FOUND"
	noMemory  = "SERVER_ERROR out of memory storing object"
	// noMemoryRead is memcached's reply when it cannot allocate the chunks of a large value while reading it. The old
	// value remains.
	noMemoryRead = "SERVER_ERROR Out of memory during read"
	// The out-of-memory replies when a number grows longer, and when ma creates a number.
	noMemoryCount = "SERVER_ERROR out of memory"
	noMemoryBegin = "SERVER_ERROR Out of memory allocating new item"
)

// appendStore appends a classic storage command with its body.
func (c *client) appendStore(verb string, e *entry, ch *change, token uint64, noreply bool) (text string) {
	line := fmt.Sprintf("%s %s %d %d %d", verb, e.key, ch.flags, ch.exptime, ch.length())
	if verb == "cas" {
		line += " " + strconv.FormatUint(token, 10)
	}
	if noreply {
		line += " noreply"
	}
	c.out = append(append(c.out, line...), '\r', '\n')
	c.appendBody(e, ch)
	return line + " " + ch.String()
}

func (c *client) set(e *entry)       { c.setTo(e, c.drawn(e, c.size())) }
func (c *client) setNumber(e *entry) { c.setTo(e, c.drawnNumber()) }

func (c *client) setTo(e *entry, ch change) {
	c.ask(e, c.appendStore("set", e, &ch, 0, false), func(at span) (string, error) {
		reply, err := c.Line()
		if err != nil {
			return "", err
		}
		return string(reply), c.stored(e, &ch, string(reply), at)
	})
}

// The method `stored` checks the reply to a set, which fails only for lack of memory. A failed set also removes the old
// value.
func (c *client) stored(e *entry, ch *change, reply string, at span) error {
	switch reply {
	case stored:
		e.store(*ch, c.now(at), &c.run.clock)
		return nil
	case noMemory:
		c.counts.Refused++
		e.remove()
		return nil
	case noMemoryRead:
		c.counts.Refused++
		return nil
	}
	return fmt.Errorf("want %s", stored)
}

// setNoreply sends a set with noreply, followed by an mn whose reply shows that the set has completed. It uses small
// values, because memcached can refuse larger values in two ways, and only one of those keeps the old value.
func (c *client) setNoreply(e *entry) {
	ch := c.drawn(e, min(c.size(), largeValue))
	text := c.appendStore("set", e, &ch, 0, true)
	c.out = append(c.out, "mn\r\n"...)
	c.ask(e, text+" mn", func(at span) (string, error) {
		reply, err := c.Line()
		if err == nil && string(reply) != "MN" {
			err = fmt.Errorf("want MN")
		}
		e.store(ch, c.now(at), &c.run.clock)
		e.doubtful = true // the set may have been refused
		return string(reply), err
	})
}

func (c *client) deleteNoreply(e *entry) {
	text := "delete " + e.key + " noreply"
	c.out = append(append(c.out, text...), '\r', '\n')
	c.ask(e, text, func(span) (string, error) {
		e.remove()
		return "(no reply)", nil
	})
}

func (c *client) add(e *entry) {
	ch := c.drawn(e, c.size())
	c.ask(e, c.appendStore("add", e, &ch, 0, false), c.conditional(e, func(reply string, at span) error {
		switch reply {
		case stored:
			if err := c.miss(e, at); err != nil {
				return err
			}
			e.store(ch, c.now(at), &c.run.clock)
			return nil
		case notStored:
			return c.hit(e, at)
		}
		return fmt.Errorf("want %s or %s", stored, notStored)
	}))
}

func (c *client) replace(e *entry) {
	ch := c.drawn(e, c.size())
	c.ask(e, c.appendStore("replace", e, &ch, 0, false), c.conditional(e, func(reply string, at span) error {
		switch reply {
		case stored:
			if err := c.hit(e, at); err != nil {
				return err
			}
			e.store(ch, c.now(at), &c.run.clock)
			return nil
		case notStored:
			return c.miss(e, at)
		}
		return fmt.Errorf("want %s or %s", stored, notStored)
	}))
}

// conditional returns a function that reads a reply line and passes it to the judge callback. An out-of-memory error is
// not passed on, because it changes nothing.
func (c *client) conditional(e *entry, judge func(reply string, at span) error) func(span) (string, error) {
	return func(at span) (string, error) {
		b, err := c.Line()
		if err != nil {
			return "", err
		}
		reply := string(b)
		if reply == noMemory || reply == noMemoryRead {
			c.counts.Refused++
			return reply, nil
		}
		return reply, judge(reply, at)
	}
}

func (c *client) appendText(e *entry)  { c.join(e, "append", false) }
func (c *client) prependText(e *entry) { c.join(e, "prepend", true) }

// join appends or prepends a part to a value.
func (c *client) join(e *entry, verb string, before bool) {
	n := dialogue.LogUniform(c.random, 1, 5000)
	if e.numeric || len(e.segments) >= partsMax || e.length()+n > valueMax || c.queued(e) {
		return
	}
	e.version++
	part := change{segments: []dialogue.Part{{Writer: c.id, Version: e.version, Length: n}}}
	c.ask(e, c.appendStore(verb, e, &part, 0, false), c.conditional(e, func(reply string, at span) error {
		switch reply {
		case stored:
			if err := c.hit(e, at); err != nil {
				return err
			}
			e.join(part.segments[0], before)
			e.mutate(c.now(at))
			return nil
		case notStored:
			if !c.run.config.Evicts || c.run.config.Original || c.run.config.Flash {
				return nil // the server may also send this reply if an allocation fails; see the package comment
			}
			return c.miss(e, at)
		}
		return fmt.Errorf("want %s or %s", stored, notStored)
	}))
}

func (e *entry) join(s dialogue.Part, before bool) {
	if before {
		e.segments = append([]dialogue.Part{s}, e.segments...)
	} else {
		e.segments = append(e.segments, s)
	}
}

// The method `queued` reports whether the batch already has a request for e. Such a request may change e before the
// next request executes.
func (c *client) queued(e *entry) bool {
	for i := range c.batch {
		if c.batch[i].entry == e {
			return true
		}
	}
	return false
}

func (c *client) compareAndSwap(e *entry) {
	if e.tokenSeen == 0 || c.queued(e) {
		return
	}
	ch, token := c.drawn(e, c.size()), e.tokenSeen
	if c.random.IntN(8) == 0 {
		token = e.tokenSeen - 1
	}
	// A token that was seen before a noreply change is certainly stale.
	current := e.token != 0 && token == e.token
	c.ask(e, c.appendStore("cas", e, &ch, token, false), c.conditional(e, func(reply string, at span) error {
		switch {
		case reply == stored && current:
			if err := c.hit(e, at); err != nil {
				return err
			}
			e.store(ch, c.now(at), &c.run.clock)
			return nil
		case reply == exists && !current:
			return c.hit(e, at)
		case reply == notFound:
			return c.miss(e, at)
		}
		return fmt.Errorf("unexpected reply to cas (token is current: %v; newest token seen: %d)", current, e.tokenSeen)
	}))
}

func (c *client) delete(e *entry) {
	text := "delete " + e.key
	c.out = append(append(c.out, text...), '\r', '\n')
	c.ask(e, text, c.conditional(e, func(reply string, at span) error {
		return c.removed(e, reply, "DELETED", notFound, at)
	}))
}

func (c *client) removed(e *entry, reply, yes, no string, at span) error {
	switch reply {
	case yes:
		err := c.hit(e, at)
		e.remove()
		return err
	case no:
		return c.miss(e, at)
	}
	return fmt.Errorf("want %s or %s", yes, no)
}

func (c *client) touch(e *entry) {
	exptime := c.exptime()
	text := fmt.Sprintf("touch %s %d", e.key, exptime)
	c.out = append(append(c.out, text...), '\r', '\n')
	c.ask(e, text, c.conditional(e, func(reply string, at span) error {
		switch reply {
		case "TOUCHED":
			err := c.hit(e, at)
			e.expire(exptime, c.now(at), &c.run.clock)
			return err
		case notFound:
			return c.miss(e, at)
		}
		return fmt.Errorf("want TOUCHED or %s", notFound)
	}))
}

// arithmetic sends an incr or a decr.
func (c *client) arithmetic(e *entry) {
	verb, delta := "incr", c.random.Uint64()>>c.random.IntN(64)
	if c.random.IntN(2) == 0 {
		verb = "decr"
	}
	text := fmt.Sprintf("%s %s %d", verb, e.key, delta)
	c.out = append(append(c.out, text...), '\r', '\n')
	c.ask(e, text, c.conditional(e, func(reply string, at span) error {
		switch reply {
		case notFound:
			return c.miss(e, at)
		case "CLIENT_ERROR cannot increment or decrement non-numeric value":
			if err := c.hit(e, at); err != nil || c.notNumeric(e) {
				return err
			}
			return fmt.Errorf("it is a number: %d", e.number)
		case noMemoryCount:
			c.counts.Refused++
			return nil
		}
		return c.counted(e, verb == "incr", delta, reply, at)
	}))
}

// notNumeric reports whether arithmetic may reject the value; see the package comment.
func (c *client) notNumeric(e *entry) bool {
	return !e.numeric || c.run.config.Original && e.number > math.MaxInt64
}

// The method `counted` checks the number that arithmetic returned.
func (c *client) counted(e *entry, up bool, delta uint64, reply string, at span) error {
	if err := c.hit(e, at); err != nil {
		return err
	}
	want := e.number + delta
	if !up {
		want = e.number - min(delta, e.number)
	}
	if n, err := strconv.ParseUint(reply, 10, 64); err != nil || n != want || !e.numeric {
		return fmt.Errorf("want %d (the old value was numeric: %v; old number: %d)", want, e.numeric, e.number)
	}
	e.number = want
	e.mutate(c.now(at))
	return nil
}
