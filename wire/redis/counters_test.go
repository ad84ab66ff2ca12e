package redis

import (
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// TestChangesCountAsInRedis compares the counter that triggers the save points.
func TestChangesCountAsInRedis(t *testing.T) {
	original, c := redistest.Start(t, "--save", "").Dial(), newRig(t).dial()
	counter := regexp.MustCompile(`rdb_changes_since_last_save:\d+`)
	for line := range strings.SplitSeq("set a 1; mset a 1 b 2; rpush l a b c d e f; lpop l 2; lset l 0 x; ltrim l 0 1; sadd s a b c; sadd s a d e; "+
		"sunionstore u s; srem s a b x; hset h a 1 b 2; hset h a 2 b 3; hdel h a b; zadd z 1 a 2 b 3 c; zadd z 5 a 6 b; zremrangebyrank z 0 1; del l u", "; ") {
		original.Call(strings.Fields(line)...)
		c.must(strings.Fields(line)...)
		have, want := counter.FindString(c.call("info", "persistence")), counter.FindString(string(original.Call("info", "persistence")))
		if have != want || have == "" {
			t.Fatalf("after %s: have %s, want %s", line, have, want)
		}
	}
}

func TestForcedClaimCountsAsADelivery(t *testing.T) {
	c := newRig(t).dial()
	c.pipeline("xadd s 1 a b; xadd s 2 a b; xgroup create s g 0; xclaim s g c 0 1 force; xclaim s g c 0 2 force justid")
	c.expect("*2 *4 $3 1-0 $1 c :0 :2 *4 $3 2-0 $1 c :0 :1", "xpending", "s", "g", "-", "+", "9")
}
