package redis

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// debugState holds the switches that DEBUG sets.
type debugState struct {
	paused  atomic.Bool // PAUSE-CRON: ticks have no visible effect
	passive atomic.Bool // SET-ACTIVE-EXPIRE 0
	scripts atomic.Bool // scripts may run commands that have the NoScript flag
}

const errDebug = "ERR DEBUG command not allowed. If the enable-debug-command option is set to \"local\", you can run it from a local connection, " +
	"otherwise you need to set this option in the configuration file, and then restart the server."

// debugCommands lists DEBUG's subcommands, each with its minimum number of arguments.
var debugCommands = map[string]struct {
	words int
	run   func(*command.Call)
}{
	"sleep":                        {3, debugSleep},
	"object":                       {3, debugObject},
	"digest":                       {2, debugDigest},
	"digest-value":                 {3, debugDigestValue},
	"protocol":                     {3, debugProtocol},
	"populate":                     {3, debugPopulate},
	"reload":                       {2, debugReload},
	"loadaof":                      {2, accepted},
	"set-active-expire":            {3, debugActiveExpire},
	"log":                          {3, debugLog},
	"pause-cron":                   {3, debugPauseCron},
	"replybuffer":                  {4, accepted},
	"quicklist-packed-threshold":   {3, accepted},
	"set-disable-deny-scripts":     {3, func(c *command.Call) { of(c).worker.server.debug.scripts.Store(string(c.Args[2]) == "1"); c.OK() }},
	"set-skip-checksum-validation": {3, accepted},
	"config-rewrite-force-all":     {2, accepted},
	"change-repl-id":               {2, accepted},
	"stringmatch-len":              {4, debugMatch},
	"error":                        {3, func(c *command.Call) { c.Error(string(c.Args[2])) }},
	"help":                         {2, debugHelp},
}

func accepted(c *command.Call) { c.OK() }

func debugLog(c *command.Call) {
	of(c).worker.server.env.Logger.Warn("DEBUG LOG", "text", strconv.Quote(string(c.Args[2])))
	c.OK()
}

// debugActiveExpire is DEBUG SET-ACTIVE-EXPIRE. Keys expire on time in any case. If the argument is 0, expiry events
// are published only after the next command.
func debugActiveExpire(c *command.Call) {
	of(c).worker.server.debug.passive.Store(string(c.Args[2]) == "0")
	c.OK()
}

func debugPauseCron(c *command.Call) {
	of(c).worker.server.debug.paused.Store(string(c.Args[2]) != "0")
	c.OK()
}

func debug(c *command.Call) {
	if !of(c).worker.server.allowed("enable-debug-command", of(c)) {
		c.Error(errDebug)
		return
	}
	d, ok := debugCommands[strings.ToLower(string(c.Args[1]))]
	if !ok || len(c.Args) < d.words {
		c.Error("ERR unknown subcommand or wrong number of arguments for '" + c.Word(1) + "'. Try DEBUG HELP.")
		return
	}
	d.run(c)
}

func debugHelp(c *command.Call) {
	c.Array(1)
	c.Simple("DEBUG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")
}

// debugSleep blocks the event loop, like DEBUG SLEEP in Redis. Tests of slow commands rely on that.
func debugSleep(c *command.Call) {
	if seconds, ok := c.FloatArg(2); ok {
		time.Sleep(time.Duration(min(seconds, 3600) * float64(time.Second)))
		c.OK()
	}
}

// withKeys runs f while all keys are locked.
func (w *worker) withKeys(f func()) {
	if w.locked {
		f()
		return
	}
	w.space.LockEvery(w.call.NowMS)
	w.locked = true
	f()
	w.locked = false
	w.unlock(nil)
}

func debugObject(c *command.Call) {
	of(c).worker.withKeys(func() {
		i, ok := c.Space.Info(c.Args[2])
		if !ok {
			c.Error(command.ErrNoKey)
			return
		}
		encoding, _ := c.Space.Encoding(c.Args[2])
		c.Simple(fmt.Sprintf("Value at:0x0 refcount:1 encoding:%s serializedlength:%d lru:%d lru_seconds_idle:%d", encoding, i.Bytes,
			(c.NowMS-i.IdleMS)/1000&(1<<24-1), i.IdleMS/1000))
	})
}

func debugDigestValue(c *command.Call) {
	of(c).worker.withKeys(func() {
		c.Array(len(c.Args) - 2)
		for _, name := range c.Args[2:] {
			var sum rdb.Sum
			if v := c.Space.View(name); v != nil {
				var err error
				if sum, err = rdb.SumOf(v, scoreFormat(c)); err != nil {
					c.Buf = c.Buf[:c.Start]
					c.Fail(err)
					return
				}
			}
			c.Simple(hex.EncodeToString(sum[:]))
		}
	})
}

func scoreFormat(c *command.Call) rdb.ScoreFormat {
	if c.Redis70 {
		return rdb.AppendScore70
	}
	return resp.AppendDigits
}

// debugDigest returns the same digest as a Redis server with the same keys and values.
func debugDigest(c *command.Call) {
	of(c).worker.withKeys(func() {
		c.Space.End()
		k := of(c).worker.server.dumped()
		sum, err := k.Sum(c.NowMS, scoreFormat(c))
		if err != nil {
			c.Fail(err)
			return
		}
		c.Simple(hex.EncodeToString(sum[:]))
	})
}

// debugProtocol sends a reply of the requested type, for testing client libraries.
func debugProtocol(c *command.Call) {
	switch strings.ToLower(string(c.Args[2])) {
	case "string":
		c.BulkString("Hello World")
	case "integer":
		c.Int(12345)
	case "double":
		c.Double(3.141)
	case "null":
		c.Null()
	case "array":
		c.Array(3)
		for n := range int64(3) {
			c.Int(n)
		}
	case "set":
		c.Set(3)
		for n := range int64(3) {
			c.Int(n)
		}
	case "map":
		c.Map(3)
		for n := range int64(3) {
			c.Int(n)
			c.Bool(n == 1)
		}
	case "attrib":
		if c.RESP3 {
			c.Buf = append(c.Buf, "|1\r\n$14\r\nkey-popularity\r\n*2\r\n$7\r\nkey:123\r\n:90\r\n"...)
		}
		c.BulkString("Some real reply following the attribute")
	case "push":
		c.Push(2)
		c.BulkString("server-cpu-usage")
		c.Int(42)
	case "true":
		c.Bool(true)
	case "false":
		c.Bool(false)
	case "verbatim":
		c.Verbatim("txt", "This is a verbatim\nstring")
	case "bignum":
		c.BigNumber("1234567999999999999999999999999999999")
	default:
		c.Error("ERR Wrong protocol type name. Please use one of the following: string|integer|double|null|array|set|map|attrib|push|verbatim|true|false")
	}
}

// populateMax limits the keys that one DEBUG POPULATE creates.
const populateMax = 100_000_000

func debugPopulate(c *command.Call) {
	n, ok := c.IntArg(2)
	if !ok {
		return
	}
	if n < 0 || n > populateMax {
		c.Error(command.ErrNotPositive)
		return
	}
	prefix, size := "key", int64(0)
	if len(c.Args) > 3 {
		prefix = string(c.Args[3])
	}
	if len(c.Args) > 4 {
		if size, ok = c.IntArg(4); !ok {
			return
		}
	}
	of(c).worker.withKeys(func() {
		for i := range n {
			name := fmt.Appendf(nil, "%s:%d", prefix, i)
			value := fmt.Appendf(nil, "value:%d", i)
			if size > 0 {
				value = append(value, make([]byte, max(0, size-int64(len(value))))...)[:size]
			}
			if c.Space.Exists(name) || c.InCluster() && !of(c).OwnsKey(nil, name) {
				continue
			}
			if err := c.Space.SetString(name, value, 0); err != nil {
				c.Fail(err)
				return
			}
		}
		c.OK()
	})
}

func debugMatch(c *command.Call) {
	n, ok := c.IntArg(2)
	if ok {
		command.Match(string(c.Args[3]), strings.Repeat("a", int(min(max(n, 0), 1<<20))), false)
		c.OK()
	}
}

func sinceEpochMicros() int64 { return time.Now().UnixMicro() }
