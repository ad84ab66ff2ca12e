package appliance

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// keyOf returns a key name that the given node owns.
func keyOf(n *Node, prefix string) string {
	for i := 0; ; i++ {
		if key := fmt.Sprint(prefix, i); n.member.Router.Load().Owner(route.Slot([]byte(key))) == n.member.Self() {
			return key
		}
	}
}

func startRedisCluster(t *testing.T, n int) (nodes []*Node, clients []net.Conn) {
	t.Helper()
	for i := range n {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), "redis.listen", ports.Address(t)))
		if i > 0 {
			joinTo(t, nodes[i], nodes[0])
		} else if err := nodes[0].member.Init(2); err != nil {
			t.Fatal(err)
		}
	}
	untilAgreed(t, nodes)
	for _, n := range nodes {
		clients = append(clients, dial(t, n.addrs[len(n.addrs)-1]))
	}
	return nodes, clients
}

// TestRedisClientsWaitAtOtherNodes checks that a client can block on a key of another node, even if the key's owner
// changes meanwhile.
func TestRedisClientsWaitAtOtherNodes(t *testing.T) {
	testenv.Slow(t)
	nodes, clients := startRedisCluster(t, 3)
	popped := func(key string) string { return fmt.Sprintf("*2\r\n$%d\r\n%s\r\n$1\r\nx\r\n", len(key), key) }
	for _, n := range nodes {
		key := keyOf(n, "list")
		io.WriteString(clients[0], "PING\r\nBLPOP "+key+" 0\r\nPING\r\n")
		exchange(t, clients[0], "", "+PONG\r\n")
		untilWaits(t, n)
		exchange(t, clients[1], "RPUSH "+key+" x\r\n", ":1\r\n")
		exchange(t, clients[0], "", popped(key)+"+PONG\r\n")
		exchange(t, clients[0], "BLPOP "+key+" 0.01\r\nBLMOVE "+key+" {"+key+"}b LEFT LEFT 0.01\r\nXREAD BLOCK 5 STREAMS "+key+" $\r\nLLEN "+key+"\r\n", "*-1\r\n*-1\r\n*-1\r\n:0\r\n")
	}

	// One client blocks on the owner itself, and one through another node.
	key := keyOf(nodes[2], "list")
	far, near := dial(t, nodes[0].addrs[len(nodes[0].addrs)-1]), clients[2]
	io.WriteString(far, "BLPOP "+key+" 0\r\n")
	untilWaits(t, nodes[2])
	io.WriteString(near, "BLPOP "+key+" 100\r\n")
	testenv.Await(t, "two blocked clients", func() bool { return waits(nodes[2]) == 2 })
	drain(t, nodes, nodes[2])
	testenv.Await(t, "no client waits at the old owner", func() bool { return waits(nodes[2]) == 0 && waits(nodes[0])+waits(nodes[1]) == 2 })
	exchange(t, clients[1], "RPUSH "+key+" x x\r\n", ":2\r\n")
	exchange(t, far, "", popped(key))
	exchange(t, near, "", popped(key))

	// A client that disconnects must not consume an element.
	io.WriteString(far, "BLPOP "+key+" 0\r\n")
	testenv.Await(t, "one blocked client", func() bool { return waits(nodes[0])+waits(nodes[1]) == 1 })
	far.Close()
	testenv.Await(t, "no client waits", func() bool { return waits(nodes[0])+waits(nodes[1]) == 0 })
}

// drain moves all slots off a node, and waits until all nodes have seen that.
func drain(t *testing.T, nodes []*Node, gone *Node) {
	t.Helper()
	if err := nodes[0].member.Drain(t.Context(), gone.member.Self()); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "a node without slots", func() bool {
		for _, n := range nodes {
			if _, left := n.member.Router.Load().Count(gone.member.Self()); left > 0 {
				return false
			}
		}
		return true
	})
	untilAgreed(t, nodes)
}

// waits returns the number of blocked commands on a node.
func waits(n *Node) (count int) {
	_, text, _ := strings.Cut(talk("tcp", n.addrs[len(n.addrs)-1].String(), "INFO clients"), "blocked_clients:")
	fmt.Sscan(text, &count)
	return count
}

func untilWaits(t *testing.T, n *Node) {
	t.Helper()
	testenv.Await(t, "a command to block", func() bool { return waits(n) == 1 })
}

// TestRedisClientsWatchKeysOfOtherNodes checks that EXEC runs only if the watched keys are unchanged.
func TestRedisClientsWatchKeysOfOtherNodes(t *testing.T) {
	nodes, clients := startRedisCluster(t, 2)
	const queued = "+OK\r\n+QUEUED\r\n"
	for _, n := range nodes {
		key := keyOf(n, "n")
		for _, c := range clients {
			exchange(t, c, "SET "+key+" 1\r\nWATCH "+key+"\r\nGET "+key+"\r\nMULTI\r\nINCR "+key+"\r\nEXEC\r\n", "+OK\r\n+OK\r\n$1\r\n1\r\n"+queued+"*1\r\n:2\r\n")
			exchange(t, c, "WATCH "+key+"\r\n", "+OK\r\n")
			exchange(t, clients[0], "INCR "+key+"\r\n", ":3\r\n")
			exchange(t, c, "MULTI\r\nINCR "+key+"\r\nEXEC\r\nGET "+key+"\r\n", queued+"*-1\r\n$1\r\n3\r\n")
			exchange(t, c, "WATCH "+key+"\r\nUNWATCH\r\nINCR "+key+"\r\nMULTI\r\nINCR "+key+"\r\nEXEC\r\n", "+OK\r\n+OK\r\n:4\r\n"+queued+"*1\r\n:5\r\n")
			exchange(t, c, "WATCH "+key+"\r\nMULTI\r\nSET other 1\r\nEXEC\r\n", "+OK\r\n+OK\r\n"+
				"-CROSSSLOT Keys in request don't hash to the same slot\r\n-EXECABORT Transaction discarded because of previous errors.\r\n")
			exchange(t, c, "MULTI\r\nINCR "+key+"\r\nGET\r\nEXEC\r\nGET "+key+"\r\n", queued+"-ERR wrong number of arguments for 'get' command\r\n"+
				"-EXECABORT Transaction discarded because of previous errors.\r\n$1\r\n5\r\n")
		}
	}

	// The key has a new owner by the time of EXEC, so it is unknown whether the key has changed.
	key := keyOf(nodes[1], "n")
	exchange(t, clients[0], "WATCH "+key+"\r\n", "+OK\r\n")
	exchange(t, clients[1], "WATCH "+key+"\r\n", "+OK\r\n")
	drain(t, nodes, nodes[1])
	for _, c := range clients {
		exchange(t, c, "MULTI\r\nINCR "+key+"\r\nEXEC\r\nGET "+key+"\r\n", queued+"*-1\r\n$1\r\n5\r\n")
	}
}
