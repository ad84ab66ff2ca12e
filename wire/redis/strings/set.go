package strings

import (
	"math"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// option is a set of keywords of SET or GETEX.
type option uint16

const (
	optionNX option = 1 << iota
	optionXX
	optionGet
	optionKeepTTL
	optionPersist
	optionEX
	optionPX
	optionEXAT
	optionPXAT
	optionIfEqual
	optionIfOther
	optionIfDigest
	optionIfOtherDigest

	optionTimes       = optionEX | optionPX | optionEXAT | optionPXAT
	optionComparisons = optionIfEqual | optionIfOther | optionIfDigest | optionIfOtherDigest
	optionConditions  = optionNX | optionXX | optionComparisons
	optionsSet        = optionConditions | optionGet | optionKeepTTL | optionTimes
)

var optionWords = [...]string{"nx", "xx", "get", "keepttl", "persist", "ex", "px", "exat", "pxat", "ifeq", "ifne", "ifdeq", "ifdne"}

// optionOf returns the option that a word names, or 0.
func optionOf(word []byte) option {
	for bit, name := range optionWords {
		if command.Equal(word, name) {
			return 1 << bit
		}
	}
	return 0
}

// The method `without` returns the group of mutually exclusive options that o belongs to.
func (o option) without() option {
	switch {
	case o&optionConditions != 0:
		return optionConditions
	case o&(optionTimes|optionKeepTTL|optionPersist) != 0:
		return optionTimes | optionKeepTTL | optionPersist
	}
	return 0
}

// options holds the parsed options of a request.
type options struct {
	has      option
	time     []byte // the argument of one of optionTimes
	compared []byte // the argument of one of optionComparisons
}

// parseOptions parses the options, starting at the given argument index. It returns false after writing an error.
func parseOptions(c *command.Call, from int, allowed option) (o options, ok bool) {
	for i := from; i < len(c.Args); i++ {
		this := optionOf(c.Args[i])
		if this&allowed == 0 || o.has&this.without()&^this != 0 {
			c.Syntax()
			return o, false
		}
		if this&(optionTimes|optionComparisons) != 0 {
			if i++; i == len(c.Args) {
				c.Syntax()
				return o, false
			}
			if this&optionTimes != 0 {
				o.time = c.Args[i]
			} else {
				o.compared = c.Args[i]
			}
		}
		o.has |= this
	}
	return o, true
}

// expiresAtMS returns the expiry time that the options specify, or 0. It returns false after writing an error.
func (o *options) expiresAtMS(c *command.Call) (atMS int64, ok bool) {
	if o.has&optionTimes == 0 {
		return 0, true
	}
	return endOf(c, o.time, o.has&(optionEX|optionEXAT) != 0, o.has&(optionEX|optionPX) != 0)
}

// endOf parses an expiry time. It returns false after writing an error.
func endOf(c *command.Call, text []byte, seconds, fromNow bool) (atMS int64, ok bool) {
	n, ok := resp.ParseInt(text)
	if !ok {
		c.Error(command.ErrNotInteger)
		return 0, false
	}
	if n <= 0 || seconds && n > math.MaxInt64/1000 {
		return 0, invalidExpire(c)
	}
	if seconds {
		n *= 1000
	}
	if fromNow {
		if n > math.MaxInt64-c.NowMS {
			return 0, invalidExpire(c)
		}
		n += c.NowMS
	}
	return min(n, object.EndMaxMS), true
}

func invalidExpire(c *command.Call) bool {
	c.Error("ERR invalid expire time in '" + c.Row.Name + "' command")
	return false
}

func set(c *command.Call) {
	if len(c.Args) == 3 {
		if store(c, c.Args[1], c.Args[2], 0) {
			c.OK()
		}
		return
	}
	o, ok := parseOptions(c, 3, optionsSet)
	if !ok {
		return
	}
	at, ok := o.expiresAtMS(c)
	if !ok {
		return
	}
	if o.has&optionKeepTTL != 0 {
		at = object.KeepTTL
	}
	key := c.Args[1]
	holds := o.has&(optionNX|optionXX) == 0 || c.Space.Exists(key) == (o.has&optionXX != 0)
	if o.has&optionComparisons != 0 {
		if holds, ok = compare(c, key, o.has, o.compared); !ok {
			return
		}
	}
	if o.has&optionGet != 0 && !reply(c, key) {
		return
	}
	if !holds {
		if o.has&optionGet == 0 {
			c.Null()
		}
		return
	}
	mark := c.Mark()
	if store(c, key, c.Args[2], at) && o.has&optionGet == 0 {
		c.OK()
	} else if o.has&optionGet != 0 && c.Mark() > mark { // the error replaces GET's reply
		c.Buf = append(c.Buf[:c.Start], c.Buf[mark:]...)
	}
}

// store sets a key's value and records the keyspace events. It returns false after writing an error.
func store(c *command.Call, key, value []byte, atMS int64) bool {
	if err := c.Space.SetString(key, value, atMS); err != nil {
		c.Fail(err)
		return false
	}
	c.Notify(command.ClassString, "set", key)
	if atMS > 0 {
		c.Notify(command.ClassGeneric, "expire", key)
	}
	return true
}

func setNew(c *command.Call) {
	if c.Space.Exists(c.Args[1]) {
		c.Int(0)
	} else if store(c, c.Args[1], c.Args[2], 0) {
		c.Int(1)
	}
}

func setSeconds(c *command.Call)      { setUntil(c, true) }
func setMilliseconds(c *command.Call) { setUntil(c, false) }

func setUntil(c *command.Call, seconds bool) {
	if at, ok := endOf(c, c.Args[2], seconds, true); ok && store(c, c.Args[1], c.Args[3], at) {
		c.OK()
	}
}

func getAndSet(c *command.Call) {
	if !reply(c, c.Args[1]) {
		return
	}
	mark := c.Mark()
	if !store(c, c.Args[1], c.Args[2], 0) {
		c.Buf = append(c.Buf[:c.Start], c.Buf[mark:]...)
	}
}

func setMany(c *command.Call) {
	if storeMany(c) {
		c.OK()
	}
}

func setManyNew(c *command.Call) {
	if len(c.Args)%2 == 1 {
		for i := 1; i < len(c.Args); i += 2 {
			if c.Space.Exists(c.Args[i]) {
				c.Int(0)
				return
			}
		}
	}
	if storeMany(c) {
		c.Int(1)
	}
}

func storeMany(c *command.Call) bool {
	if len(c.Args)%2 == 0 {
		c.WrongNumber()
		return false
	}
	return storePairs(c, c.Args[1:], 0)
}

// storePairs stores alternating keys and values, all or none. It returns false after writing an error.
func storePairs(c *command.Call, pairs [][]byte, atMS int64) bool {
	if err := c.Space.SetStrings(pairs, atMS); err != nil {
		c.Fail(err)
		return false
	}
	for i := 0; i < len(pairs); i += 2 {
		if c.Notify(command.ClassString, "set", pairs[i]); atMS > 0 {
			c.Notify(command.ClassGeneric, "expire", pairs[i])
		}
	}
	return true
}

// setManyAndExpire is MSETEX.
func setManyAndExpire(c *command.Call) {
	n, ok := resp.ParseInt(c.Args[1])
	switch {
	case !ok || n < 1 || n > math.MaxInt32:
		c.Error("ERR invalid numkeys value")
		return
	case n > int64(len(c.Args)-2)/2:
		c.Error("ERR wrong number of key-value pairs")
		return
	}
	pairs := c.Args[2:][:2*n]
	o, ok := parseOptions(c, 2+len(pairs), optionNX|optionXX|optionKeepTTL|optionTimes)
	if !ok {
		return
	}
	at, ok := o.expiresAtMS(c)
	if !ok {
		return
	}
	if o.has&optionKeepTTL != 0 {
		at = object.KeepTTL
	}
	for i := 0; i < len(pairs) && o.has&optionConditions != 0; i += 2 {
		if c.Space.Exists(pairs[i]) != (o.has&optionXX != 0) {
			c.Int(0)
			return
		}
	}
	if storePairs(c, pairs, at) {
		c.Int(1)
	}
}

func appendValue(c *command.Call) {
	if limit := stringLimit(c); limit < maxString { // otherwise the store checks the limit, without a second lookup
		if v, _, err := c.Space.String(c.Args[1]); err == nil && int64(v.Len()+len(c.Args[2])) > limit {
			c.Error(command.ErrTooLong)
			return
		}
	}
	n, err := c.Space.Append(c.Args[1], c.Args[2])
	if err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassString, "append", c.Args[1])
	c.Int(int64(n))
}

func setRange(c *command.Call) {
	offset, ok := c.IntArg(2)
	if !ok {
		return
	}
	if offset < 0 {
		c.Error("ERR offset is out of range")
		return
	}
	key, value := c.Args[1], c.Args[3]
	if len(value) == 0 {
		length(c)
		return
	}
	if offset > stringLimit(c)-int64(len(value)) {
		c.Error(command.ErrTooLong)
		return
	}
	n, err := c.Space.SetRange(key, int(offset), value)
	if err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassString, "setrange", key)
	c.Int(int64(n))
}
