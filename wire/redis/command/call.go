package command

import (
	"errors"
	"math"
	"strings"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A Call is the state of a running command. It is reused for the next command.
type Call struct {
	resp.Writer // writes the reply: c.Int(1), c.Bulk(b), c.Error(…)

	Args  [][]byte      // the request's arguments, borrowed; Args[0] is the command's name
	Row   *Spec         // the running command
	Space *object.Space // the command's locked keys in the selected database
	NowMS int64         // the time of the command: milliseconds since the epoch

	StepMS int64 // the part of NowMS that is due to steps of the system clock; see LoopMS

	// Ready is the key whose change has woken a blocked command, or nil on the first run. See Skips.
	Ready []byte

	// Events holds the keyspace notifications that are published, in order, when the command is done.
	Events []Event

	// Session is the client's session, for commands about connections and the server. Data commands do not use it
	// directly.
	Session any

	Start int // the offset of the reply in Buf

	Scripted bool // a script runs the command
	Counted  bool // the error reply has already been counted inside a script

	Tracked  bool // the client has Deliveries
	OnlyPops bool // the command is part of a transaction or script whose only changes so far are pops

	MayWait bool  // see Wait
	Waits   bool  // the command waits for one of its keys, and has not replied
	UntilMS int64 // the deadline of the wait, in loop time; 0: no timeout

	scratch   []byte
	collected []byte // see Collect
}

// Event is a keyspace notification.
type Event struct {
	Class Class
	Name  string
	Key   []byte
	In    uint16 // the key's database plus 1; 0: the client's database
}

// A Class is a set of letters of notify-keyspace-events.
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

// Notify records a keyspace event under Redis's name for it, such as "lpush", "del" or "expire". The event is published
// to subscribers when the command is done.
func (c *Call) Notify(class Class, event string, key []byte) {
	c.Events = append(c.Events, Event{Class: class, Name: event, Key: key})
}

// NotifyIn is Notify for a key of another database.
func (c *Call) NotifyIn(db uint16, class Class, event string, key []byte) {
	c.Events = append(c.Events, Event{class, event, key, db + 1})
}

// LoopMS returns the time of the command on the loops' monotonic clock. Timeouts and ages use it.
func (c *Call) LoopMS() int64 { return c.NowMS - c.StepMS }

// Wait blocks the command until one of its keys changes. The handler must return without a reply; it is then run again
// from the start. Wait returns false if the command may not block. The handler should then reply as for a timeout. A
// timeoutMS of 0 means no timeout.
func (c *Call) Wait(timeoutMS int64) bool {
	if !c.MayWait {
		return false
	}
	c.Waits, c.UntilMS = true, 0
	if timeoutMS > 0 {
		c.UntilMS = c.LoopMS() + min(timeoutMS, math.MaxInt64-c.LoopMS())
	}
	return true
}

// Skips reports whether a blocking command should skip a key on this run, because another key has woken the command. As
// of Redis 7.2, the whole command runs again, so it also finds the other keys that the same transaction or script has
// changed.
func (c *Call) Skips(key []byte) bool {
	return c.Ready != nil && string(c.Ready) != string(key) && (c.Redis70 || !c.Space.HasChanged(key))
}

// Timeout parses a timeout in seconds. It returns false after writing an error.
func (c *Call) Timeout(arg int) (ms int64, ok bool) {
	seconds, ok := resp.ParseFloat(c.Args[arg])
	switch {
	case !ok:
		c.Error(ErrTimeout)
	case seconds*1000 >= math.MaxInt64 && !c.Redis70:
		c.Error(ErrTimeoutSize)
	case seconds < 0 || seconds*1000 >= math.MaxInt64: // in C, the overflow gives a negative number
		c.Error(ErrTimeoutSign)
	case c.NowMS > math.MaxInt64-int64(math.Ceil(seconds*1000)):
		c.Error(ErrTimeoutSize)
	default:
		return int64(math.Ceil(seconds * 1000)), true
	}
	return 0, false
}

// Is reports whether an argument equals `word` in any letter case. `word` must be lowercase.
func (c *Call) Is(arg int, word string) bool { return Equal(c.Args[arg], word) }

// Word returns an argument in the form used in error messages: up to the first NUL.
func (c *Call) Word(arg int) string { return shorter(c.Args[arg], len(c.Args[arg])) }

// IntArg parses an integer argument. It returns false after writing an error.
func (c *Call) IntArg(arg int) (n int64, ok bool) {
	if n, ok = resp.ParseInt(c.Args[arg]); !ok {
		c.Error(ErrNotInteger)
	}
	return n, ok
}

// FloatArg parses a floating-point argument. It returns false after writing an error.
func (c *Call) FloatArg(arg int) (v float64, ok bool) {
	if v, ok = resp.ParseFloat(c.Args[arg]); !ok {
		c.Error(ErrNotFloat)
	}
	return v, ok
}

// WrongNumber writes the error for a wrong number of arguments.
func (c *Call) WrongNumber() {
	c.Error("ERR wrong number of arguments for '" + c.Row.Name + "' command")
}

// WrongSubcommand writes the error for a subcommand with wrong arguments.
func (c *Call) WrongSubcommand() {
	container, _, _ := strings.Cut(c.Row.Name, "|")
	c.Error("ERR unknown subcommand or wrong number of arguments for '" + short(c.Args[1]) + "'. Try " + strings.ToUpper(container) + " HELP.")
}

// Syntax writes a syntax error.
func (c *Call) Syntax() { c.Error(ErrSyntax) }

// Fail writes the reply for an error from Space or from a value that Space opened.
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

// DB returns the client's selected database.
func (c *Call) DB() uint16 { return c.Session.(interface{ DB() uint16 }).DB() }

// ReadsAll reports whether the client may run the command regardless of which keys the command reads.
func (c *Call) ReadsAll() bool {
	return c.Session.(interface {
		ReadsAll(row *Spec, args [][]byte) bool
	}).ReadsAll(c.Row, c.Args)
}

// Setting returns the value of a configuration parameter.
func (c *Call) Setting(name string) string {
	return c.Session.(interface{ Setting(name string) string }).Setting(name)
}

// Scratch returns a buffer of n bytes, which is valid until the command ends or Scratch is called again.
func (c *Call) Scratch(n int) []byte {
	if cap(c.scratch) < n {
		c.scratch = make([]byte, n)
	}
	return c.scratch[:n]
}

// scratchKept limits the scratch buffer that is kept for the next command.
const scratchKept = 64 << 10

// Begin prepares the Call for another command. The dispatcher sets the remaining fields.
func (c *Call) Begin(row *Spec, args [][]byte) {
	c.Row, c.Args = row, args
	c.Events = c.Events[:0]
	c.Ready, c.Waits, c.UntilMS, c.Counted = nil, false, 0, false
	c.Start = len(c.Buf)
	if cap(c.scratch) > scratchKept {
		c.scratch = nil
	}
}
