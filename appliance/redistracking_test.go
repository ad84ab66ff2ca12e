package appliance

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
)

// keyOwnedBy returns a key whose slot a node owns.
func keyOwnedBy(n *Node) string {
	for i := 0; ; i++ {
		if key := fmt.Sprint("k", i); n.member.Router.Load().Owner(route.Slot([]byte(key))) == n.member.Self() {
			return key
		}
	}
}

// A client must never keep a value whose changes its node cannot see.
func TestTrackingInACluster(t *testing.T) {
	testenv.Slow(t)
	nodes := startRedisPair(t, "")
	here, away := keyOwnedBy(nodes[0]), keyOwnedBy(nodes[1])
	invalidated := func(key string) string {
		return fmt.Sprintf("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n*1\r\n$%d\r\n%s\r\n", len(key), key)
	}
	address := nodes[0].addrs[len(nodes[0].addrs)-1]
	listener, c, writer := dial(t, address), dial(t, address), redisClient(t, nodes[1])
	exchange(t, listener, "SUBSCRIBE __redis__:invalidate\r\n", "*3\r\n$9\r\nsubscribe\r\n$20\r\n__redis__:invalidate\r\n:1\r\n")
	var length, id int
	if _, err := fmt.Sscanf(string(redisClient(t, nodes[0]).Call("client", "list", "type", "pubsub")), "$%d\r\nid=%d", &length, &id); err != nil {
		t.Fatal(err)
	}
	exchange(t, c, "CLIENT TRACKING ON BCAST\r\n", "-ERR BCAST is not allowed in a cluster with several owners: it would report only the keys of one node\r\n")
	exchange(t, c, fmt.Sprintf("CLIENT TRACKING ON OPTOUT REDIRECT %d\r\n", id), "+OK\r\n")
	for _, read := range [][2]string{
		{"GET " + away, "$-1"},
		{"MGET " + away + " " + away, "*2\r\n$-1\r\n$-1"},
		{"MULTI\r\nGET " + away + "\r\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n$-1"},
		{"EVAL_RO \"return redis.call('get', KEYS[1])\" 1 " + away, "$-1"},
	} {
		exchange(t, c, read[0]+"\r\n", read[1]+"\r\n")
		exchange(t, listener, "", invalidated(away))
		if read[0][:4] == "MGET" {
			exchange(t, listener, "", invalidated(away))
		}
		exchange(t, c, "PING\r\n", "+PONG\r\n")
	}

	// CLIENT CACHING applies to the relayed request, and not to the next local one.
	exchange(t, c, "CLIENT CACHING NO\r\nGET "+away+"\r\n", "+OK\r\n$-1\r\n")
	exchange(t, c, "GET "+here+"\r\n", "$-1\r\n")
	writer.Call("set", here, "v")
	exchange(t, listener, "", invalidated(here))

	// In RESP3 the invalidation follows the reply, and arrives even while the client is blocked on another node.
	modern := dial(t, address)
	exchange(t, modern, "CLIENT REPLY SKIP\r\nHELLO 3\r\nCLIENT TRACKING ON\r\n", "+OK\r\n")
	pushed := func(key string) string {
		return fmt.Sprintf(">2\r\n$10\r\ninvalidate\r\n*1\r\n$%d\r\n%s\r\n", len(key), key)
	}
	exchange(t, modern, "GET "+here+"\r\nGET "+away+"\r\nBLPOP "+away+" 0\r\n", "$1\r\nv\r\n_\r\n"+pushed(away))
	writer.Call("del", here)
	exchange(t, modern, "", pushed(here))

	joinTo(t, startMember(t, "host2", redisSettings(t, "")...), nodes[0])
	exchange(t, listener, "", "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n*-1\r\n")
}

// A node refuses BCAST and replicas while other nodes own slots, so it must not keep those that came earlier.
func TestClientsOfAllKeysAreClosedWhenSlotsLeave(t *testing.T) {
	n := startMember(t, "host0", redisSettings(t, "")...)
	if err := n.member.Init(2); err != nil {
		t.Fatal(err)
	}
	untilAgreed(t, []*Node{n})
	other, broadcast, replica := dial(t, redisAddr(n)), dial(t, redisAddr(n)), dial(t, redisAddr(n))
	wantReply(t, redisClient(t, n), "OK", "set", "k", "v")
	exchange(t, other, "CLIENT TRACKING ON\r\n", "+OK\r\n")
	exchange(t, broadcast, "CLIENT TRACKING ON BCAST\r\n", "+OK\r\n")
	exchange(t, replica, "PSYNC ? -1\r\n", "+FULLRESYNC")
	joinTo(t, startMember(t, "host1", redisSettings(t, "")...), n)
	for name, c := range map[string]net.Conn{"the client with BCAST": broadcast, "the replica": replica} {
		if _, err := io.Copy(io.Discard, c); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s is still connected", name)
		}
	}
	exchange(t, other, "PING\r\n", "+PONG\r\n")
}

// A node that is cut off does not learn of its successor, but it loses its lease first.
func TestLostLeaseInvalidatesAllKeys(t *testing.T) {
	n := startMember(t, "host0", redisSettings(t, "", "cluster.level", "quorum")...)
	if err := n.member.Init(1); err != nil {
		t.Fatal(err)
	}
	untilAgreed(t, []*Node{n})
	wantReply(t, redisClient(t, n), "OK", "set", "k", "v")
	c := dial(t, redisAddr(n))
	exchange(t, c, "CLIENT REPLY SKIP\r\nHELLO 3\r\nCLIENT TRACKING ON\r\n", "+OK\r\n")
	n.member.EndLease()
	exchange(t, c, "", ">2\r\n$10\r\ninvalidate\r\n_\r\n")
}
