package appliance

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A client that stays connected to a node that has left must not have its writes acknowledged.
func TestNodeThatHasLeftRefusesWrites(t *testing.T) {
	testenv.Slow(t)
	nodes := startRedisPair(t, "")
	left, c := nodes[1], redisClient(t, nodes[1])
	wantReply(t, c, ":1", "incr", "a")
	if err := left.member.Leave(t.Context(), left.member.Self()); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the node to leave", func() bool { return left.member.Self() == 0 })
	wantReply(t, c, "NOREPLICAS", "incr", "a")
	exchange(t, dial(t, left.addrs[0]), "set a 0 0 1\r\nx\r\n", "SERVER_ERROR")

	joinTo(t, left, nodes[0])
	untilAgreed(t, nodes)
	if got := string(c.Call("incr", "a")); !strings.HasPrefix(got, ":2") {
		t.Errorf("after joining again: %q", got)
	}
}

// Both clusters have a node 1, so a link to the first one must not carry the requests for the second.
func TestNodeThatHasLeftForwardsToItsNewCluster(t *testing.T) {
	testenv.LongOnly(t)
	nodes := startRedisPair(t, "")
	mover, c := nodes[1], redisClient(t, nodes[1])
	key := keyOf(nodes[0], "k")
	wantReply(t, c, "+OK", "set", key, "first")
	if err := mover.member.Leave(t.Context(), mover.member.Self()); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the node to leave", func() bool { return mover.member.Self() == 0 })

	second := startMember(t, "host2", redisSettings(t, "")...)
	if err := second.member.Init(2); err != nil {
		t.Fatal(err)
	}
	joinTo(t, mover, second)
	untilAgreed(t, []*Node{second, mover})
	key = keyOf(second, "k")
	wantReply(t, c, "+OK", "set", key, "second")
	wantReply(t, redisClient(t, second), "second", "get", key)
}
