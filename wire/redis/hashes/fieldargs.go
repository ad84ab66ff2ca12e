package hashes

import (
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// The field expiry commands take their arguments as in Redis 8, and also accept the options that only Valkey has.

const (
	// expiryMaxMS is the latest expiry time that Redis accepts for a field.
	expiryMaxMS = 1<<46 - 1

	errFieldsTwice = "ERR FIELDS keyword specified multiple times"
	errNoFields    = "ERR missing FIELDS argument"
	errFewFields   = "ERR wrong number of arguments"
)

// timeUnit describes how a command's times are expressed.
type timeUnit struct{ seconds, relative bool }

var (
	seconds          = timeUnit{seconds: true, relative: true}
	milliseconds     = timeUnit{relative: true}
	unixSeconds      = timeUnit{seconds: true}
	unixMilliseconds = timeUnit{}
)

// parse parses an expiry time. The result is never 0. It returns false after writing an error.
func (u timeUnit) parse(c *command.Call, arg int) (atMS int64, ok bool) {
	n, ok := c.IntArg(arg)
	if !ok {
		return 0, false
	}
	if n < 0 {
		c.Error("ERR invalid expire time, must be >= 0")
		return 0, false
	}
	if atMS = min(n, expiryMaxMS+1); u.seconds {
		atMS *= 1000
	}
	if u.relative {
		atMS += c.NowMS
	}
	if atMS > expiryMaxMS && !c.IsReplayed() { // Valkey accepts later times, so a replayed command may contain such a time
		c.Error("ERR invalid expire time in '" + c.Row.Name + "' command")
		return 0, false
	}
	return min(max(atMS, 1), expiryMaxMS), true
}

// show converts an expiry time for a reply.
func (u timeUnit) show(c *command.Call, atMS int64) int64 {
	if u.relative {
		atMS -= c.NowMS
	}
	if u.seconds {
		return (atMS + 999) / 1000
	}
	return atMS
}

// onlyFields parses FIELDS numfields field … for a command without options. It returns false after writing an error.
func onlyFields(c *command.Call) (fields [][]byte, ok bool) {
	switch n, ok := resp.ParseInt(c.Args[3]); {
	case !c.Is(2, "fields"):
		c.Error("ERR Mandatory argument FIELDS is missing or not at the right position")
	case !ok || n < 1:
		c.Error("ERR Number of fields must be a positive integer")
	case n != int64(len(c.Args)-4):
		c.Error("ERR The `numfields` parameter must match the number of arguments")
	default:
		return c.Args[4:], true
	}
	return nil, false
}

// fieldsAt parses the list that follows the keyword FIELDS at index i. `words` is the number of arguments per field. It
// returns nil after writing an error.
func fieldsAt(c *command.Call, i, words int, badCount string) [][]byte {
	switch n, ok := resp.ParseInt(c.Args[i+1]); {
	case !ok || n < 1:
		c.Error(badCount)
	case n > int64((len(c.Args)-i-2)/words):
		c.Error(errFewFields)
	default:
		return c.Args[i+2:][:int(n)*words]
	}
	return nil
}

// condition is a set of NX, XX, GT and LT.
type condition uint8

const (
	ifPersistent condition = 1 << iota
	ifExpiring
	ifLater
	ifEarlier
)

var conditionWords = [...]string{"nx", "xx", "gt", "lt"}

// The method `allows` reports whether a field's expiry time may change from oldMS to atMS. An oldMS of 0 means no
// expiry.
func (x condition) allows(oldMS, atMS int64) bool {
	if oldMS == 0 {
		return x&(ifExpiring|ifLater) == 0
	}
	return x&ifPersistent == 0 && (x&ifLater == 0 || atMS > oldMS) && (x&ifEarlier == 0 || atMS < oldMS)
}

// parseExpireArgs parses the arguments after HEXPIRE's time. It returns nil after writing an error.
func parseExpireArgs(c *command.Call) (fields [][]byte, x condition) {
	for i := 3; i < len(c.Args); i++ {
		this := condition(0)
		for bit, word := range conditionWords {
			if c.Is(i, word) {
				this = 1 << bit
			}
		}
		switch x |= this; {
		case this != 0:
			continue
		case !c.Is(i, "fields"):
			c.Error("ERR unknown argument: " + c.Word(i))
		case fields != nil:
			c.Error(errFieldsTwice)
		case i+2 >= len(c.Args):
			c.Error("ERR FIELDS requires at least numfields and one field argument")
		default:
			if fields = fieldsAt(c, i, 1, "ERR Parameter `numFields` should be greater than 0"); fields != nil {
				i += 1 + len(fields)
				continue
			}
		}
		return nil, 0
	}
	switch {
	case fields == nil:
		c.Error(errNoFields)
	case x&ifPersistent != 0 && x != ifPersistent, x&ifLater != 0 && x&ifEarlier != 0:
		c.Error("ERR Multiple condition flags specified")
	default:
		return fields, x
	}
	return nil, 0
}

// fieldOptions are the arguments of HGETEX or HSETEX.
type fieldOptions struct {
	words             [][]byte // fields, or alternating fields and values
	atMS              int64    // 0: none was given
	hasTime, keyword  bool     // keyword: PERSIST or KEEPTTL
	newFields, fields bool     // FNX, FXX
	newKey, key       bool     // NX, XX
}

// parse parses the options. It returns false after writing an error.
func (o *fieldOptions) parse(c *command.Call, sets bool) bool {
	for i := 2; i < len(c.Args); {
		n := o.parseOne(c, i, sets)
		if n == 0 {
			return false
		}
		i += n
	}
	if o.words == nil {
		c.Error(errNoFields)
	}
	return o.words != nil
}

var timeWords = [...]struct {
	word string
	unit timeUnit
}{{"ex", seconds}, {"px", milliseconds}, {"exat", unixSeconds}, {"pxat", unixMilliseconds}}

// parseOne parses the option at i and returns the number of arguments consumed. It returns 0 after writing an error.
func (o *fieldOptions) parseOne(c *command.Call, i int, sets bool) int {
	keyword, shown, perField := "persist", "PERSIST", 1
	if sets {
		keyword, shown, perField = "keepttl", "KEEPTTL", 2
	}
	var unit *timeUnit
	for j := range timeWords {
		if c.Is(i, timeWords[j].word) {
			unit = &timeWords[j].unit
		}
	}
	switch isFields, isCondition := c.Is(i, "fields"), sets && (c.Is(i, "fnx") || c.Is(i, "fxx")); {
	case isFields && o.words != nil:
		c.Error(errFieldsTwice)
	case isFields && i+2 >= len(c.Args):
		c.WrongNumber()
	case isFields:
		if o.words = fieldsAt(c, i, perField, "ERR invalid number of fields"); o.words != nil {
			return 2 + len(o.words)
		}
	case (unit != nil || c.Is(i, keyword)) && o.hasTime:
		c.Error("ERR Only one of EX, PX, EXAT, PXAT or " + shown + " arguments can be specified")
	case c.Is(i, keyword):
		o.hasTime, o.keyword = true, true
		return 1
	case unit != nil && i+1 == len(c.Args):
		c.Error("ERR missing expire time")
	case unit != nil:
		if o.atMS, o.hasTime = unit.parse(c, i+1); o.hasTime {
			return 2
		}
	case isCondition && (o.newFields || o.fields):
		c.Error("ERR Only one of FXX or FNX arguments can be specified")
	case isCondition:
		o.newFields, o.fields = c.Is(i, "fnx"), c.Is(i, "fxx")
		return 1
	case sets && c.Is(i, "nx") && !o.key:
		o.newKey = true
		return 1
	case sets && c.Is(i, "xx") && !o.newKey:
		o.key = true
		return 1
	default:
		c.Error("ERR unknown argument: " + c.Word(i))
	}
	return 0
}
