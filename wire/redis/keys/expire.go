package keys

import (
	"math"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// condition is a set of EXPIRE's conditions on a key's current expiry.
type condition uint8

const (
	ifNone    condition = 1 << iota // NX
	ifAny                           // XX
	ifLater                         // GT
	ifEarlier                       // LT
)

// parseConditions parses the options after the time. It returns false after writing an error.
func parseConditions(c *command.Call) (all condition, ok bool) {
	for i := 3; i < len(c.Args); i++ {
		switch {
		case c.Is(i, "nx"):
			all |= ifNone
		case c.Is(i, "xx"):
			all |= ifAny
		case c.Is(i, "gt"):
			all |= ifLater
		case c.Is(i, "lt"):
			all |= ifEarlier
		default:
			c.Error("ERR Unsupported option " + c.Word(i))
			return 0, false
		}
	}
	switch {
	case all&ifNone != 0 && all != ifNone:
		c.Error("ERR NX and XX, GT or LT options at the same time are not compatible")
	case all&(ifLater|ifEarlier) == ifLater|ifEarlier:
		c.Error("ERR GT and LT options at the same time are not compatible")
	default:
		return all, true
	}
	return 0, false
}

// The method `holds` reports whether a key that expires at haveMS may get the expiry atMS. A haveMS of 0 means no
// expiry, which counts as later than any time.
func (x condition) holds(haveMS, atMS int64) bool {
	switch {
	case x&ifNone != 0 && haveMS != 0,
		x&ifAny != 0 && haveMS == 0,
		x&ifLater != 0 && (haveMS == 0 || atMS <= haveMS),
		x&ifEarlier != 0 && haveMS != 0 && atMS >= haveMS:
		return false
	}
	return true
}

// expire implements EXPIRE, PEXPIRE, EXPIREAT and PEXPIREAT.
func expire(c *command.Call, seconds, fromNow bool) {
	conditions, ok := parseConditions(c)
	if !ok {
		return
	}
	at, ok := c.IntArg(2)
	if !ok {
		return
	}
	now := int64(0)
	if fromNow {
		now = c.NowMS
	}
	if seconds && (at > math.MaxInt64/1000 || at < math.MinInt64/1000) {
		invalid(c)
		return
	}
	if seconds {
		at *= 1000
	}
	if at > math.MaxInt64-now {
		invalid(c)
		return
	}
	at = min(at+now, object.EndMaxMS)
	key := c.Args[1]
	i, ok := c.Space.Info(key)
	if !ok || !conditions.holds(i.ExpiresAtMS, at) {
		c.Int(0)
		return
	}
	event := "expire"
	if at = max(at, 1); c.Space.Over(at) { // never for a master's command: the key waits for its DEL
		event = "del"
	}
	if _, err := c.Space.Expire(key, at); err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassGeneric, event, key)
	c.Int(1)
}

func invalid(c *command.Call) { c.Error("ERR invalid expire time in '" + c.Row.Name + "' command") }

func persist(c *command.Call) {
	key := c.Args[1]
	if i, ok := c.Space.Info(key); !ok || i.ExpiresAtMS == 0 {
		c.Int(0)
		return
	}
	if _, err := c.Space.Expire(key, 0); err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassGeneric, "persist", key)
	c.Int(1)
}

// timeLeft replies with a key's TTL or expiry time, with -1 if it has none, or with -2 if the key is missing.
func timeLeft(c *command.Call, seconds, fromNow bool) {
	i, ok := c.Space.Info(c.Args[1])
	at := i.ExpiresAtMS
	switch {
	case !ok:
		c.Int(-2)
		return
	case at == 0:
		c.Int(-1)
		return
	}
	if fromNow {
		at = max(0, at-c.NowMS)
	}
	if seconds {
		at = (at + 500) / 1000
	}
	c.Int(at)
}
