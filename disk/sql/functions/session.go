package functions

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// sessionFunctions lists the functions that return information about the connection and the server.
var sessionFunctions = []builtin{
	{"version", 0, 0, prepareVersion, func(c *Call, ctx *eval.Context) values.Value { return c.asciiResult(ctx, ctx.Session.Version) }, 0},
	{"connection_id", 0, 0, prepareConnectionID, func(_ *Call, ctx *eval.Context) values.Value { return values.OfInt(int64(ctx.Session.PseudoThreadID)) }, 0},
	{"database", 0, 0, prepareDatabase, database, 0},
	{"schema", 0, 0, prepareDatabase, database, 0},
	{"user", 0, 0, prepareUser, func(c *Call, ctx *eval.Context) values.Value { return c.asciiResult(ctx, ctx.Session.User) }, 0},
	{"session_user", 0, 0, prepareUser, func(c *Call, ctx *eval.Context) values.Value { return c.asciiResult(ctx, ctx.Session.User) }, 0},
	{"system_user", 0, 0, prepareUser, func(c *Call, ctx *eval.Context) values.Value { return c.asciiResult(ctx, ctx.Session.User) }, 0},
	{"current_role", 0, 0, prepareRole, currentRole, flagVolatile | flagLater},
	{"current_user", 0, 0, prepareUser, func(c *Call, ctx *eval.Context) values.Value { return c.asciiResult(ctx, ctx.Session.Account) }, 0},
	{"last_insert_id", 0, 1, prepareLastInsert, lastInsert, flagVolatile},
	{"found_rows", 0, 0, returnsInt(21), func(_ *Call, ctx *eval.Context) values.Value { return values.OfInt(ctx.Session.FoundRows) }, 0},
	{"row_count", 0, 0, returnsInt(21), func(_ *Call, ctx *eval.Context) values.Value { return values.OfInt(ctx.Session.RowCount) }, 0},
	{"uuid", 0, 0, prepareUUID, uuid, flagVolatile},
	{"uuid_short", 0, 0, prepareUUIDShort, uuidShort, flagVolatile},
	{"sleep", 1, 1, returnsInt(21), sleep, flagVolatile},
	{"benchmark", 2, 2, prepareBenchmark, benchmark, flagVolatile},
	{"load_file", 1, 1, prepareLoadFile, loadFile, flagVolatile},
	{"inet_aton", 1, 1, prepareINetNumber, inetAton, 0},
	{"inet_ntoa", 1, 1, prepareINetText, inetNtoa, 0},
	{"source_pos_wait", 2, 3, returnsNullableInt(21), masterPosWait, flagVolatile | flagLater},
	{"master_pos_wait", 2, 3, returnsNullableInt(21), masterPosWait, flagVolatile},
}

func systemDerivation() eval.Derivation {
	return eval.Derivation{Info: eval.CollationInfo(utf8General), Coercibility: values.CoercibilitySystem, ASCII: true}
}

func prepareConnectionID(c *Call, s *eval.Session) error {
	s.PlanTimeValues++ // pseudo_thread_id may change
	return returnsInt(10)(c, s)
}

func prepareVersion(c *Call, s *eval.Session) error {
	c.setStringType(len(s.Version), systemDerivation())
	return nil
}

const nameLength = 34

func prepareDatabase(c *Call, _ *eval.Session) error {
	c.setStringType(nameLength, systemDerivation())
	c.typ.Nullable = true
	return nil
}

func database(c *Call, ctx *eval.Context) values.Value {
	if ctx.Session.Schema == "" {
		return values.Value{}
	}
	return values.OfString([]byte(ctx.Session.Schema))
}

const userLength = 77 // 16 characters for the name, an @, and 60 for the host

func prepareUser(c *Call, _ *eval.Session) error {
	c.setStringType(userLength, systemDerivation())
	c.typ.Nullable = false
	return nil
}

func prepareLastInsert(c *Call, _ *eval.Session) error {
	if len(c.Args) > 0 {
		c.typ.Length = c.argType(0).Length
	}
	return nil
}

func lastInsert(c *Call, ctx *eval.Context) values.Value {
	if len(c.Args) == 0 {
		return values.OfInteger(ctx.Session.LastInsertID, c.typ.Unsigned)
	}
	n, ok := ctx.EvalInt(c.Args[0])
	ctx.Session.LastInsertID, ctx.Session.LastInsertSet = uint64(n), true
	if !ok {
		return values.Value{}
	}
	return values.OfInteger(uint64(n), c.typ.Unsigned)
}

func prepareUUID(c *Call, _ *eval.Session) error {
	won := systemDerivation()
	won.Coercibility = values.CoercibilityCoercible
	c.setStringType(36, won)
	return nil
}

const (
	uuidEpoch   = 0x01b21dd213814000 // from 1582 to 1970, in 100 ns
	uuidVersion = 0x1000
	uuidVariant = 0x8000
)

// uuidNode holds the random node ID and clock sequence of UUID().
var uuidNode = func() (node [8]byte) {
	rand.Read(node[:])
	node[2] |= 1 // the multicast bit, which no real MAC address has
	return node
}()

var uuidLast atomic.Uint64

// uuidTime returns a strictly increasing timestamp in units of 100 ns.
func uuidTime() uint64 {
	for {
		last, next := uuidLast.Load(), uint64(time.Now().UnixNano()/100)
		next = max(next, last+1)
		if uuidLast.CompareAndSwap(last, next) {
			return next + uuidEpoch
		}
	}
}

func uuid(c *Call, ctx *eval.Context) values.Value {
	t := uuidTime()
	sequence := binary.BigEndian.Uint16(uuidNode[:])&0x3fff | uuidVariant
	return c.asciiResult(ctx, fmt.Sprintf("%08x-%04x-%04x-%04x-%x", uint32(t), uint16(t>>32), uint16(t>>48)&0xfff|uuidVersion, sequence, uuidNode[2:]))
}

func prepareUUIDShort(c *Call, _ *eval.Session) error {
	c.typ.Unsigned = true
	return nil
}

var shortUUID = func() *atomic.Uint64 {
	n := new(atomic.Uint64)
	n.Store(uint64(uint32(time.Now().Unix())) << 24)
	return n
}()

func uuidShort(_ *Call, ctx *eval.Context) values.Value {
	server := uint64(ctx.Session.ServerID) << 56
	if node := ctx.Session.Node; node != 0 {
		return values.OfUint(server + nextOfNode(shortUUID, node, time.Now()))
	}
	return values.OfUint(server + shortUUID.Add(1) - 1)
}

// nextOfNode advances the counter of UUID_SHORT() in a cluster, whose nodes have one server_id and may have started in
// the same second. The low bits name the node. The other bits follow the clock, so values also grow when the leader
// changes.
func nextOfNode(counter *atomic.Uint64, node uint32, now time.Time) uint64 {
	const step = 64 // leaves 262,144 values per second before the counter runs ahead of the clock
	clock := uint64(uint32(now.Unix()))<<24 + uint64(now.Nanosecond())<<24/1e9
	for {
		last := counter.Load()
		if next := (max(last, clock)/step+1)*step + uint64(node%step); counter.CompareAndSwap(last, next) {
			return next
		}
	}
}

func sleep(c *Call, ctx *eval.Context) values.Value {
	seconds, _ := ctx.EvalDouble(c.Args[0])
	if seconds < 0.00001 {
		return values.OfInt(0)
	}
	timer := time.NewTimer(time.Duration(min(seconds, 1e9) * float64(time.Second)))
	defer timer.Stop()
	defer beginWait(ctx, "User sleep")()
	for {
		select {
		case <-timer.C:
			return values.OfInt(0)
		case <-ctx.Session.Killed:
			failKilledRow(ctx)
			return values.OfInt(1)
		case <-time.After(clientCheckInterval):
			if clientHasLeft(ctx) {
				return values.OfInt(0)
			}
		}
	}
}

// failKilledRow fails a killed statement that is processing a table's row. A function that KILL has cut short returns
// a special value, which must not select or change rows.
func failKilledRow(ctx *eval.Context) {
	if ctx.IsKilled() && slices.ContainsFunc(ctx.Rows, func(row *disk.Row) bool { return row != nil }) {
		ctx.Fail(disk.ErrKilled)
	}
}

// clientCheckInterval is how often SLEEP and GET_LOCK check that their client is still connected. Programs hold locks
// while they wait, and rely on their release when they die.
const clientCheckInterval = time.Second

func clientHasLeft(ctx *eval.Context) bool {
	return ctx.Session.ClientHasLeft != nil && ctx.Session.ClientHasLeft()
}

// beginWait reports what a function is waiting for, until the returned function is called.
func beginWait(ctx *eval.Context, what string) (end func()) {
	tell := ctx.Session.OnWait
	if tell == nil {
		return func() {}
	}
	tell(what)
	return func() { tell("") }
}

func prepareBenchmark(c *Call, _ *eval.Session) error {
	c.typ.Length, c.typ.Nullable = 1, false
	return nil
}

func benchmark(c *Call, ctx *eval.Context) values.Value {
	count, unsigned, ok := ctx.EvalInteger(c.Args[0])
	if !ok {
		return values.Value{}
	}
	if !unsigned && int64(count) < 0 {
		ctx.Warn(errno.WrongValueForType, "count", int64(count), "benchmark")
		return values.Value{}
	}
	for i := range count {
		mark := ctx.Mark()
		c.Args[1].Eval(ctx)
		ctx.Release(mark)
		if ctx.Err != nil || i%1024 == 0 && ctx.IsKilled() {
			break
		}
	}
	failKilledRow(ctx)
	return values.OfInt(0)
}

func prepareLoadFile(c *Call, _ *eval.Session) error {
	c.setStringType(eval.BlobLength, binaryDerivation)
	c.typ.Nullable = true
	return nil
}

func loadFile(c *Call, ctx *eval.Context) values.Value {
	name, ok := c.evalString(ctx, 0)
	if !ok || ctx.Session.LoadFile == nil {
		return values.Value{}
	}
	content := ctx.Session.LoadFile(string(name))
	if content == nil {
		return values.Value{}
	}
	return values.OfString(content)
}

func prepareINetNumber(c *Call, _ *eval.Session) error {
	c.typ.Nullable, c.typ.Unsigned = true, true
	return nil
}

// inetAton implements INET_ATON. If parts are missing, zeros are inserted before the last part.
func inetAton(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalASCII(ctx, 0)
	if !ok || len(text) == 0 || text[len(text)-1] == '.' {
		return values.Value{}
	}
	parts := strings.Split(string(text), ".")
	if len(parts) > 4 {
		return values.Value{}
	}
	n := uint64(0)
	for i, part := range parts {
		b := uint64(0)
		for _, digit := range []byte(part) {
			if digit < '0' || digit > '9' {
				return values.Value{}
			}
			if b = b*10 + uint64(digit-'0'); b > 255 {
				return values.Value{}
			}
		}
		if i == len(parts)-1 && i > 0 {
			n <<= 8 * (4 - len(parts))
		}
		n = n<<8 | b
	}
	return values.OfUint(n)
}

func prepareINetText(c *Call, s *eval.Session) error {
	c.setStringType(31, nonASCIIDerivation(s))
	c.typ.Nullable, c.typ.Decimals = true, 0
	return nil
}

func inetNtoa(c *Call, ctx *eval.Context) values.Value {
	n, _, ok := ctx.EvalInteger(c.Args[0])
	if !ok || n > 1<<32-1 {
		return values.Value{}
	}
	return c.asciiResult(ctx, fmt.Sprintf("%d.%d.%d.%d", n>>24, n>>16&255, n>>8&255, n&255))
}

// masterPosWait implements MASTER_POS_WAIT. It yields NULL if no replication is running.
func masterPosWait(c *Call, ctx *eval.Context) values.Value {
	if ctx.Session.MasterWait != nil {
		if file, ok := c.evalString(ctx, 0); ok {
			position, _ := ctx.EvalInt(c.Args[1])
			timeout := int64(0)
			if len(c.Args) > 2 {
				timeout, _ = ctx.EvalInt(c.Args[2])
			}
			if n, ok := ctx.Session.MasterWait(string(file), position, timeout); ok {
				return values.OfInt(n)
			}
			failKilledRow(ctx)
		}
	}
	return values.Value{}
}

func prepareRole(c *Call, _ *eval.Session) error {
	c.setStringType(1<<24, systemDerivation())
	return nil
}

func currentRole(c *Call, ctx *eval.Context) values.Value {
	if ctx.Session.CurrentRole == nil {
		return values.Value{}
	}
	return c.asciiResult(ctx, ctx.Session.CurrentRole())
}
