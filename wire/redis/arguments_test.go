package redis

import (
	"runtime"
	"strings"
	"testing"
)

func TestSortReversesAnUnsortedList(t *testing.T) {
	c := newRig(t).dial()
	c.call("rpush", "l", "b", "c", "a")
	c.expect("*3 $1 a $1 c $1 b", "sort", "l", "by", "nosort", "desc")
	c.expect("*1 $1 a", "sort", "l", "by", "nosort", "desc", "limit", "0", "1")
}

// Each hash that SORT leaves open takes about a kilobyte, and slows down every later lookup.
func TestSortClosesItsHashes(t *testing.T) {
	c := newRig(t).dial()
	c.call("eval", "for i = 1, 5000 do redis.call('rpush', 'l', i) redis.call('hset', i, 'f', -i) end", "0")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	c.expect("*1 $4 5000", "sort", "l", "by", "*->f", "limit", "0", "1")
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / 5000; each > 400 {
		t.Errorf("%d bytes for each element", each)
	}
}

func TestEmptyScanPatternMatchesOnlyTheEmptyName(t *testing.T) {
	c := newRig(t).dial()
	c.call("sadd", "s", "a", "")
	c.expect("*2 $1 0 *0", "scan", "0", "match", "", "count", "1000000")
	c.expect("*2 $1 0 *1 $0", "sscan", "s", "0", "match", "")
}

func TestExtremeClaimOptions(t *testing.T) {
	c := newRig(t).dial()
	c.pipeline("xadd s 1 f v; xgroup create s g 0; xreadgroup group g c streams s >; xclaim s g c 0 1 time -1 retrycount -1")
	c.expect("*1 *4 $3 1-0 $1 c :0 :2", "xpending", "s", "g", "-", "+", "1")
	c.expect("*3 $3 0-0 *1 $3 1-0 *0", "xautoclaim", "s", "g", "c", "0", "0", "count", "2147483647", "justid")
}

func TestExtremeFloats(t *testing.T) {
	const overflow = "-ERR increment would produce NaN or Infinity"
	c := newRig(t).dial()
	c.pipeline("zadd z 1 a inf b; incrbyfloat k 1e4932; hincrbyfloat h f 1e4932")
	c.expect(":2", "zcount", "z", "-1.79769313486232E+308", "1.79769313486232E+308")
	c.expect("$-1", "zadd", "z", "nx", "incr", "-inf", "b")
	c.expect(overflow, "incrbyfloat", "k", "1e4932")
	c.expect(overflow, "hincrbyfloat", "h", "f", "1e4932")
	c.expect("$1 0", "incrbyfloat", "k", "-1e4932")
	c.expect("-ERR value is not a valid float", "incrbyfloat", "k", "1e5000")
	c.expect("-ERR value is not a valid float", "incrbyfloat", "k", "1e-5000")
}

func TestApproximateTrimmingOfLargeEntries(t *testing.T) {
	c := newRig(t).dial()
	add := func() {
		for range 20 {
			c.call("xadd", "s", "maxlen", "~", "5", "*", "f", strings.Repeat("v", 5000))
		}
	}
	add()
	c.expect(":5", "xlen", "s")
	c.expect(":3", "xtrim", "s", "maxlen", "~", "2")
	c.call("config", "set", "stream-node-max-bytes", "0")
	add()
	c.expect(":22", "xlen", "s")
}
