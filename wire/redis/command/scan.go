package command

import (
	"strconv"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// ScanOptions holds the options of SCAN, HSCAN, SSCAN and ZSCAN.
type ScanOptions struct {
	Cursor    uint64
	Count     int
	Type      string // SCAN's TYPE option; valid if Typed
	Typed     bool
	NamesOnly bool   // NOVALUES or NOSCORES
	pattern   string // valid if filters is set
	filters   bool
}

// Shows reports whether a name matches the MATCH option.
func (o *ScanOptions) Shows(name []byte) bool {
	return !o.filters || Match(o.pattern, string(name), false)
}

// ScanCursor parses the cursor. It returns false after writing an error.
func (c *Call) ScanCursor(arg int) (cursor uint64, ok bool) {
	if cursor, ok = resp.ParseCursor(c.Args[arg]); !ok {
		c.Error("ERR invalid cursor")
	}
	return cursor, ok
}

// ScanArgs parses the options after the cursor. It returns false after writing an error.
func (c *Call) ScanArgs(arg int) (o ScanOptions, ok bool) {
	o.Count = 10
	for i := arg; i < len(c.Args); i += 2 {
		switch {
		case i+1 < len(c.Args) && c.Is(i, "count"):
			n, ok := c.IntArg(i + 1)
			if !ok {
				return o, false
			}
			if n < 1 {
				c.Syntax()
				return o, false
			}
			o.Count = int(min(n, scanCountMax))
		case i+1 < len(c.Args) && c.Is(i, "match"):
			o.pattern = string(c.Args[i+1])
			o.filters = o.pattern != "*"
		case i+1 < len(c.Args) && c.Row.Name == "scan" && c.Is(i, "type"):
			o.Type, o.Typed = string(c.Args[i+1]), true
		case c.Is(i, "novalues") && c.Row.Name != "hscan":
			c.Error("ERR NOVALUES option can only be used in HSCAN")
			return o, false
		case c.Is(i, "noscores") && c.Row.Name != "zscan":
			c.Error("ERR NOSCORES option can only be used in ZSCAN")
			return o, false
		case c.Is(i, "novalues"), c.Is(i, "noscores"):
			o.NamesOnly = true
			i--
		default:
			c.Syntax()
			return o, false
		}
	}
	return o, true
}

// scanCountMax limits the work of one call, regardless of COUNT.
const scanCountMax = 1 << 20

// ScanReply parses the options for scanning an existing key, and writes the reply. The callback `run` writes the
// matching values, and returns the next cursor and the number of values.
func (c *Call) ScanReply(cursor uint64, run func(o *ScanOptions) (next uint64, values int)) {
	o, ok := c.ScanArgs(3)
	if !ok {
		return
	}
	o.Cursor = cursor
	start := c.Mark()
	next, values := run(&o)
	c.InsertArray(start, values)
	c.insertCursor(start, next)
}

// insertCursor inserts the header and the cursor of a scan's reply before the values that have already been written.
func (c *Call) insertCursor(mark int, next uint64) {
	end := len(c.Buf)
	c.Array(2)
	var b [20]byte
	c.Bulk(strconv.AppendUint(b[:0], next, 10))
	var head [64]byte
	n := copy(head[:], c.Buf[end:])
	copy(c.Buf[mark+n:], c.Buf[mark:end])
	copy(c.Buf[mark:], head[:n])
}

// NoScan writes the reply to a scan of a missing key.
func (c *Call) NoScan() {
	c.Array(2)
	c.BulkString("0")
	c.Array(0)
}
