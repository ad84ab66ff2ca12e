package command

import (
	"math"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Between converts two inclusive indexes into a half-open range within n elements. Negative indexes count from the end.
// The range is empty if from == end.
func Between(first, last int64, n int) (from, end int) {
	size := int64(n)
	if first < 0 {
		first = max(0, first+size)
	}
	if last < 0 {
		last += size
	}
	last = min(last, size-1)
	if first > last {
		return 0, 0
	}
	return int(first), int(last) + 1
}

// RangeArgs parses two indexes for Between. It returns false after writing an error.
func (c *Call) RangeArgs(arg int) (first, last int64, ok bool) {
	if first, ok = c.IntArg(arg); ok {
		last, ok = c.IntArg(arg + 1)
	}
	return first, last, ok
}

// CountArg parses an integer with the given minimum. If the argument is invalid, it replies with the given error text
// and returns false.
func (c *Call) CountArg(arg int, least int64, text string) (n int, ok bool) {
	v, ok := resp.ParseInt(c.Args[arg])
	if !ok || v < least {
		c.Error(text)
		return 0, false
	}
	return int(min(v, math.MaxInt)), true
}

// PopArgs parses the key count at index arg, and the keys that follow the count. It also returns the index of the next
// argument, which selects the end to pop from. It returns false after writing an error.
func (c *Call) PopArgs(arg int) (keys [][]byte, where int, ok bool) {
	n, ok := c.CountArg(arg, 1, "ERR numkeys should be greater than 0")
	if !ok {
		return nil, 0, false
	}
	if n >= len(c.Args)-arg-1 {
		c.Syntax()
		return nil, 0, false
	}
	where = arg + 1 + n
	return c.Args[arg+1 : where], where, true
}

// PopCount parses an optional COUNT at arg. It returns false after writing an error.
func (c *Call) PopCount(arg int) (count int, ok bool) {
	if arg == len(c.Args) {
		return 1, true
	}
	if arg+1 < len(c.Args) && c.Is(arg, "count") {
		if count, ok = c.CountArg(arg+1, 1, "ERR count should be greater than 0"); !ok || arg+2 == len(c.Args) {
			return count, ok
		}
	}
	c.Syntax()
	return 0, false
}
