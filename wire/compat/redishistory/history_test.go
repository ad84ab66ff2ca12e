package redishistory

import (
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/perf/peer"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func newPandaStage(t *testing.T) *stage {
	return newStage(t, peer.Spec{Kind: peer.Panda, Binary: testenv.Binary(t), RESP: true, Threads: 4}, "")
}

// checkHistories records histories until the check has reached a verdict on the given number of them.
func checkHistories(t *testing.T, x *stage, count int) {
	var decided, failures, requests, dumps int
	first := testenv.Seed(t)
	seed := first
	for ; decided < count && failures < 5; seed++ {
		h, err := x.record(seed)
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, x.server.Said())
		}
		switch v, why := h.check(); v {
		case undecided:
			if seed-first > uint64(3*count) {
				t.Fatalf("only %d of %d histories could be decided", decided, seed-first)
			}
			continue
		case impossible:
			failures++
			t.Errorf("seed %d: %s", seed, why)
		}
		decided, dumps = decided+1, dumps+len(h.clients[writers].requests)-1
		for _, c := range h.clients {
			requests += len(c.requests)
		}
	}
	t.Logf("%d histories with %d requests and %d dumps; %d more were undecided", decided, requests, dumps, int(seed-first)-decided)
}

func TestHistoriesAreLinearizable(t *testing.T) {
	checkHistories(t, newPandaStage(t), testenv.Scale(8, 400))
}

func TestOriginalsAreLinearizable(t *testing.T) {
	testenv.LongOnly(t)
	for name, program := range map[string]string{redistest.Redis72: "bin/redis-server", redistest.Valkey: "bin/valkey-server"} {
		t.Run(name, func(t *testing.T) {
			path := redistest.PeerFile(t, name, program)
			checkHistories(t, newStage(t, peer.Spec{Kind: peer.Redis, Binary: path}, path), 60)
		})
	}
}

// parseHistory reads lines of "CLIENT > request" and "CLIENT < frame" in the order of time. A frame "= KEY VALUE ..." is a
// dump with these keys.
func parseHistory(text string) *history {
	h := &history{clients: make([]clientHistory, clientMax), notifies: true}
	for at, line := range strings.Split(text, ";") {
		words := strings.Fields(line)
		c := &h.clients[number(words[0])]
		switch words[1] {
		case ">":
			c.requests = append(c.requests, request{args: words[2:], sentAt: int64(at)})
		case "<":
			c.frames = append(c.frames, frame{strings.Join(words[2:], " "), int64(at)})
		default:
			dump := step{state: state{hasBallast: true}}
			for pair := range slices.Chunk(words[2:], 2) {
				dump.values[dump.key(pair[0])] = pair[1]
			}
			c.frames = append(c.frames, frame{dump.content(), int64(at)})
		}
	}
	return h
}

// Each history is possible with the first text in place of the question mark, and impossible with the second.
func TestAlteredHistoriesFail(t *testing.T) {
	const subscribed = "0 > subscribe c0; 0 < [subscribe c0 1]; "
	check := func(text, right, wrong string) {
		t.Helper()
		if v, why := parseHistory(strings.Replace(text, "?", right, 1)).check(); v != linearizable {
			t.Errorf("%s, with %s: %s", text, right, why)
		}
		if v, _ := parseHistory(strings.Replace(text, "?", wrong, 1)).check(); v != impossible {
			t.Errorf("%s, with %s: accepted", text, wrong)
		}
	}
	check("0 > set s0 1; 0 < OK; 1 > get s0; 1 < ?", "1", "nil")
	check("0 > incr n0; 1 > incr n0; 0 < 1; 1 < ?", "2", "1")
	check("0 > mset s0 1 s1 1; 1 > mget s0 s1; 1 < ?; 0 < OK", "[nil nil]", "[1 nil]")
	check("0 > set s0 1; 0 < OK; 1 > dump; 0 > rename s0 s1; 0 < OK; 1 = ?", "s1 1", "s0 1 s1 1")
	check("0 > set s0 1; 0 < OK; 0 > pexpire s0 1; 0 < 1; 0 > get s0; 0 < nil; 1 > get s0; 1 < ?", "nil", "1")
	check("0 > set s0 1; 0 < OK; 0 > ? s0 1; 0 < 1; 1 > get s0; 1 < nil", "pexpire", "expireat")
	check("0 > watch s0; 0 < OK; 1 > set s0 1; 1 < OK; 0 > exec; 0 < ?", "nil", "[]")
	check("0 > blpop l0 0; 1 > rpush l0 A; 1 < 1; 0 < [l0 A]; 1 > lpop l0; 1 < ?", "nil", "A")
	check(subscribed+"1 > publish c0 A; 0 > unsubscribe c0; 1 < 1; ?",
		"0 < [message c0 A]; 0 < [unsubscribe c0 0]", "0 < [unsubscribe c0 0]; 0 < [message c0 A]")
	check(subscribed+"1 > subscribe c0; 1 < [subscribe c0 1]; 2 > publish c0 A; 3 > publish c0 B; 2 < 2; 3 < 2; 0 < [message c0 A]; 0 < [message c0 B]; ?",
		"1 < [message c0 A]; 1 < [message c0 B]", "1 < [message c0 B]; 1 < [message c0 A]")
}
