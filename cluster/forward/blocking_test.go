package forward

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
)

// The next owner has an entry that was added before the blocked command arrives there.
func TestMovedXReadMissesNoEntry(t *testing.T) {
	for key, owner := range map[string]route.NodeID{"{b}": 1, "{c}": 2} {
		for _, isEmpty := range []bool{false, true} {
			r := newRig(t)
			next, c := r.connect(r.nodes[3].localRedis), r.connect(r.nodes[1].proxy)
			if !isEmpty {
				c.call("XADD " + key + " 1-1 f old")
				next.call("XADD " + key + " 1-1 f old")
			}
			c.send(lines("XREAD BLOCK 0 STREAMS " + key + "other " + key + " $ $"))
			r.awaitBlocked(owner, 1)
			next.call("XADD " + key + " 2-1 f new")
			r.move(key, 3)
			c.expect("", lines("*1", "*2", "$3", key, "*1", "*2", "$3", "2-1", "*2", "$1", "f", "$3", "new"))
		}
	}
}

func TestMovedCommandKeepsItsDeadline(t *testing.T) {
	for key, owner := range map[string]route.NodeID{"{b}": 1, "{c}": 2} {
		r := newRig(t)
		c := r.connect(r.nodes[1].proxy)
		c.send(lines("BLPOP " + key + " 1"))
		r.awaitBlocked(owner, 1)
		r.elapsed.Add(900)
		r.move(key, 3)
		r.awaitBlocked(3, 1)
		r.elapsed.Add(200)
		c.expect("", lines("*-1"))
	}
}

func TestBlockAtSkipsNames(t *testing.T) {
	for request, want := range map[string]int{
		"XREAD COUNT 1 BLOCK 5 STREAMS s 0": 4, "XREAD STREAMS block 5": 0, "XREADGROUP GROUP block 7 BLOCK 5 STREAMS s >": 5, "XREADGROUP GROUP streams c BLOCK 5 STREAMS s >": 5,
	} {
		if got := blockAt(bytes.Fields([]byte(request))); got != want {
			t.Errorf("%s: got %d, want %d", request, got, want)
		}
	}
}
