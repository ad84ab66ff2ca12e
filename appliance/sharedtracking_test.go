package appliance

import (
	"net"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

const (
	keyInvalidated = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n"
	allInvalidated = ">2\r\n$10\r\ninvalidate\r\n_\r\n"
)

// dialTracking returns a RESP3 connection with tracking on.
func dialTracking(t *testing.T, n *Node, options string) net.Conn {
	c := dial(t, redisAddr(n))
	exchange(t, c, "CLIENT REPLY SKIP\r\nHELLO 3\r\nCLIENT TRACKING ON "+options+"\r\n", "+OK\r\n")
	return c
}

func TestMemcacheWritesInvalidateRedisCaches(t *testing.T) {
	const binaryDelete = "\x80\x14\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01" + "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00k" // DeleteQ
	n, _ := startLogged(t, "")
	for request, want := range map[string]string{
		"set k 0 0 1\r\n2\r\n": keyInvalidated, "replace k 0 0 1\r\n2\r\n": keyInvalidated, "append k 0 0 1\r\n2\r\n": keyInvalidated,
		"delete k\r\n": keyInvalidated, "incr k 1\r\n": keyInvalidated, "incr k 100\r\n": keyInvalidated,
		"touch k 100\r\n": keyInvalidated, "gat 100 k\r\n": keyInvalidated, "ms k 1\r\n2\r\n": keyInvalidated, "md k\r\n": keyInvalidated,
		"ma k\r\n": keyInvalidated, "mg k T100\r\n": keyInvalidated, binaryDelete: keyInvalidated, "flush_all\r\n": allInvalidated,
	} {
		wantReply(t, redisClient(t, n), "OK", "set", "k", "1")
		reader, broadcast := dialTracking(t, n, "NOLOOP"), dialTracking(t, n, "BCAST PREFIX k")
		exchange(t, reader, "GET k\r\n", "$1\r\n1\r\n")
		exchange(t, dial(t, n.Addrs()[0]), "get k\r\nadd k 0 0 1\r\n2\r\nset other 0 0 1\r\n2\r\n", "VALUE k 0 1\r\n1\r\nEND\r\nNOT_STORED\r\nSTORED\r\n")
		exchange(t, broadcast, "PING\r\n", "+PONG\r\n") // none of these has changed k
		exchange(t, dial(t, n.Addrs()[0]), request, "")
		for _, c := range []net.Conn{reader, broadcast} {
			if exchange(t, c, "", want); t.Failed() {
				t.Fatalf("after %q", request)
			}
			c.Close()
		}
	}
}

func TestSeparateMemcacheKeysInvalidateNothing(t *testing.T) {
	n, _ := startLogged(t, "", "redis.share_keys", "off")
	broadcast := dialTracking(t, n, "BCAST")
	exchange(t, dial(t, n.Addrs()[0]), "set k 0 0 1\r\n2\r\n", "STORED\r\n")
	exchange(t, broadcast, "PING\r\n", "+PONG\r\n")
}

func TestReloadInvalidatesRedisCaches(t *testing.T) {
	n, _ := startLogged(t, "enable-debug-command yes", "persist.folder", t.TempDir())
	writer, reader := redisClient(t, n), dialTracking(t, n, "")
	wantReply(t, writer, "OK", "save")
	wantReply(t, writer, "OK", "set", "k", "1")
	exchange(t, reader, "GET k\r\n", "$1\r\n1\r\n")
	wantReply(t, writer, "OK", "debug", "reload", "nosave")
	exchange(t, reader, "", allInvalidated)
}

func TestMemcacheWritesInvalidateThroughAnyNode(t *testing.T) {
	testenv.LongOnly(t)
	nodes := startOneOwner(t, "", func(*redistest.Client) {})
	for _, n := range nodes[:2] {
		m := dial(t, nodes[2].Addrs()[0])
		exchange(t, m, "set k 0 0 1\r\n1\r\n", "STORED\r\n")
		reader := dialTracking(t, n, "")
		exchange(t, reader, "GET k\r\n", "$1\r\n1\r\n")
		exchange(t, m, "incr k 1\r\n", "2\r\n")
		exchange(t, reader, "", keyInvalidated)
	}
}
