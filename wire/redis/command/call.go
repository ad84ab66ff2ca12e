package command

import (
	"errors"
	"math"
	"strings"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Call is one command that runs. The same one is used again for the next.
type Call struct {
	resp.Writer // of the reply: c.Int(1), c.Bulk(b), c.Error(…)

	Args  [][]byte      // the request's words, Args[0] the command's name; borrowed
	Row   *Spec         //
	Space *object.Space // the command's keys, locked, in its database
	NowMS int64         // the time of the command: milliseconds since the epoch

	// Ready is nil, or the one key that changed of those for which the command waits. See Skips.
	Ready []byte

	// Events are what keyspace notifications tell, in order, when the command is done.
	Events []Event

	// Session is who asks, for commands about connections and the server. Families never look.
	Session any

	Start int // of the reply in Buf

	Scripted bool // a script runs it
	Counted  bool // the error that it replies was counted where it happened, in a script

	Tracked  bool // the client has Deliveries
	OnlyPops bool // the command is part of a transaction or script that has changed nothing so far except by pops

	MayWait bool  // see Wait
	Waits   bool  // the command waits for one of its keys, and has not replied
	UntilMS int64 // how long; 0: for ever

	scratch   []byte
	collected []byte // see Collect
}

// Event is a keyspace notification.
type Event struct {
	Class Class
	Name  string
	Key   []byte
	In    uint16 // the key's database and 1; 0: the client's
}

// Class is a letter of notify-keyspace-events.
type Class uint16

const (
	ClassKeyspace  Class = 1 << iota // K
	ClassKeyevent                    // E
	ClassGeneric                     // g: del, expire, rename, …
	ClassString                      // $
	ClassList                        // l
	ClassSet                         // s
	ClassHash                        // h
	ClassSortedSet                   // z
	ClassExpired                     // x
	ClassEvicted                     // e
	ClassStream                      // t
	ClassKeyMiss                     // m
	ClassModule                      // d
	ClassNew                         // n

	ClassAll = ClassGeneric | ClassString | ClassList | ClassSet | ClassHash | ClassSortedSet | ClassExpired | ClassEvicted | ClassStream | ClassModule // A
)

// Notify says what happened to a key, as Redis calls it: "lpush", "del", "expire". It is told
// when the command is done, to those who want to know.
func (c *Call) Notify(class Class, event string, key []byte) {
	c.Events = append(c.Events, Event{Class: class, Name: event, Key: key})
}

// NotifyIn is Notify for a key of another database.
func (c *Call) NotifyIn(db uint16, class Class, event string, key []byte) {
	c.Events = append(c.Events, Event{class, event, key, db + 1})
}

// Wait says that the command goes on when one of its keys changes: it has replied nothing,
// and will be run again from its beginning. false: it may not, or its time is over; reply as
// if nothing came. timeoutMS 0 is for ever.
func (c *Call) Wait(timeoutMS int64) bool {
	if !c.MayWait {
		return false
	}
	c.Waits, c.UntilMS = true, 0
	if timeoutMS > 0 {
		c.UntilMS = c.NowMS + timeoutMS
	}
	return true
}

// Skips reports whether a command that may wait is to leave a key out this time, since another one has woken it.
// Redis 7.2 runs the whole command again, and so finds the other keys that the same transaction or script has changed.
func (c *Call) Skips(key []byte) bool {
	return c.Ready != nil && string(c.Ready) != string(key) && (c.Redis70 || !c.Space.HasChanged(key))
}

// Timeout reads the seconds that a command may wait. false: the error has been written.
func (c *Call) Timeout(arg int) (ms int64, ok bool) {
	seconds, ok := resp.ParseFloat(c.Args[arg])
	switch {
	case !ok:
		c.Error(ErrTimeout)
	case seconds*1000 >= math.MaxInt64 && !c.Redis70:
		c.Error(ErrTimeoutSize)
	case seconds < 0 || seconds*1000 >= math.MaxInt64: // which C makes the lowest number
		c.Error(ErrTimeoutSign)
	case c.NowMS > math.MaxInt64-int64(math.Ceil(seconds*1000)):
		c.Error(ErrTimeoutSize)
	default:
		return int64(math.Ceil(seconds * 1000)), true
	}
	return 0, false
}

// Is reports whether an argument is a word of the command's, given in small letters.
func (c *Call) Is(arg int, word string) bool { return Equal(c.Args[arg], word) }

// Word is an argument as errors repeat it: up to a NUL.
func (c *Call) Word(arg int) string { return shorter(c.Args[arg], len(c.Args[arg])) }

// IntArg reads a whole number. false: the error has been written.
func (c *Call) IntArg(arg int) (n int64, ok bool) {
	if n, ok = resp.ParseInt(c.Args[arg]); !ok {
		c.Error(ErrNotInteger)
	}
	return n, ok
}

// FloatArg reads a number. false: the error has been written.
func (c *Call) FloatArg(arg int) (v float64, ok bool) {
	if v, ok = resp.ParseFloat(c.Args[arg]); !ok {
		c.Error(ErrNotFloat)
	}
	return v, ok
}

// WrongNumber writes the error of too few or too many arguments.
func (c *Call) WrongNumber() {
	c.Error("ERR wrong number of arguments for '" + c.Row.Name + "' command")
}

// WrongSubcommand writes the error of a subcommand that was given too much.
func (c *Call) WrongSubcommand() {
	container, _, _ := strings.Cut(c.Row.Name, "|")
	c.Error("ERR unknown subcommand or wrong number of arguments for '" + short(c.Args[1]) + "'. Try " + strings.ToUpper(container) + " HELP.")
}

// Syntax writes the error of words that the command does not know.
func (c *Call) Syntax() { c.Error(ErrSyntax) }

// Fail writes the error that Space, or what it opened, returned.
func (c *Call) Fail(err error) {
	switch {
	case errors.Is(err, object.ErrWrongType):
		c.Error(ErrWrongType)
	case errors.Is(err, object.ErrMemory):
		c.Error(ErrMemory)
	case errors.Is(err, object.ErrOldPeers):
		c.Error(ErrOldPeers)
	case errors.Is(err, object.ErrTooLong):
		c.Error(ErrTooLong)
	default:
		c.Error("ERR " + err.Error())
	}
}

// IsReplayed reports whether the command comes from a master or an append-only file.
func (c *Call) IsReplayed() bool {
	s, ok := c.Session.(interface{ IsReplaying() bool })
	return ok && s.IsReplaying()
}

// DB is the client's database.
func (c *Call) DB() uint16 { return c.Session.(interface{ DB() uint16 }).DB() }

// ReadsAll reports whether the client may run the command with whatever keys it reads.
func (c *Call) ReadsAll() bool {
	return c.Session.(interface {
		ReadsAll(row *Spec, args [][]byte) bool
	}).ReadsAll(c.Row, c.Args)
}

// Setting is a parameter of the configuration, as CONFIG GET shows it.
func (c *Call) Setting(name string) string {
	return c.Session.(interface{ Setting(name string) string }).Setting(name)
}

// Scratch returns n bytes that are good until the command is done, or Scratch is called again.
func (c *Call) Scratch(n int) []byte {
	if cap(c.scratch) < n {
		c.scratch = make([]byte, n)
	}
	return c.scratch[:n]
}

// scratchKept is how much memory stays from one command to the next.
const scratchKept = 64 << 10

// Begin makes the Call ready for another command. The dispatcher sets the rest.
func (c *Call) Begin(row *Spec, args [][]byte) {
	c.Row, c.Args = row, args
	c.Events = c.Events[:0]
	c.Ready, c.Waits, c.UntilMS, c.Counted = nil, false, 0, false
	c.Start = len(c.Buf)
	if cap(c.scratch) > scratchKept {
		c.scratch = nil
	}
}
