package appliance

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
)

// startBoth makes a node that serves both protocols, and connects to each.
func startBoth(t *testing.T, args string) (n *Node, memcache, redis net.Conn) {
	t.Helper()
	c, exit := config.Memcached("memcached", strings.Fields("-l 127.0.0.1 -p -1 -t 2 "+args))
	if exit != nil {
		t.Fatal(exit)
	}
	c.Redis.Listeners = []config.RedisListener{{Host: "127.0.0.1"}}
	n, err := New(context.Background(), c, slog.New(slog.DiscardHandler), nil)
	if err == nil {
		err = n.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stop(t, n) })
	return n, dial(t, n.Addrs()[0]), dial(t, n.Addrs()[1])
}

// TestCountersAcrossProtocols checks that each protocol can increment a counter that the other has written.
func TestCountersAcrossProtocols(t *testing.T) {
	_, m, r := startBoth(t, "")
	exchange(t, m, "set n 5 0 3\r\n100\r\ndecr n 1\r\nget n\r\n", "STORED\r\n99\r\nVALUE n 5 3\r\n99 \r\nEND\r\n")
	exchange(t, r, "GET n\r\nSTRLEN n\r\nINCR n\r\nINCR n\r\n", "$2\r\n99\r\n:2\r\n:100\r\n:101\r\n")
	exchange(t, m, "incr n 1\r\nget n\r\n", "102\r\nVALUE n 0 3\r\n102\r\nEND\r\n") // an item that Redis writes has no flags
	exchange(t, m, "set n 0 0 3\r\n99 \r\n", "STORED\r\n")                          // blanks that a client wrote are part of the value
	exchange(t, r, "STRLEN n\r\nINCR n\r\n", ":3\r\n-ERR value is not an integer or out of range\r\n")
	exchange(t, r, "SET n -5\r\n", "+OK\r\n")
	exchange(t, m, "incr n 1\r\n", "CLIENT_ERROR cannot increment or decrement non-numeric value\r\n")
}

// TestTokensAcrossProtocols checks that a cas fails if, and only if, a client of the other protocol has changed the key.
func TestTokensAcrossProtocols(t *testing.T) {
	_, m, r := startBoth(t, "")
	token := func() (cas int) {
		exchange(t, m, "gets k\r\n", "VALUE k 0 2 ")
		fmt.Fscanf(m, "%d\r\n", &cas)
		exchange(t, m, "", "10\r\nEND\r\n")
		return cas
	}
	exchange(t, m, "set k 0 0 3\r\n100\r\ndecr k 90\r\n", "STORED\r\n10\r\n")
	exchange(t, r, "GET k\r\n", "$2\r\n10\r\n")
	before := token()
	exchange(t, r, "GET k\r\nEXISTS k\r\n", "$2\r\n10\r\n:1\r\n")
	exchange(t, m, fmt.Sprintf("cas k 0 0 2 %d\r\n10\r\n", before), "STORED\r\n")
	before = token()
	exchange(t, r, "SET k 11\r\n", "+OK\r\n")
	exchange(t, m, fmt.Sprintf("cas k 0 0 2 %d\r\n12\r\n", before), "EXISTS\r\n")
}

// TestContainersAcrossProtocols checks that memcache sees no value in a Redis container and may replace it, after which
// Redis finds a string.
func TestContainersAcrossProtocols(t *testing.T) {
	_, m, r := startBoth(t, "")
	exchange(t, r, "RPUSH k a b\r\n", ":2\r\n")
	exchange(t, m, "get k\r\nadd k 0 0 1\r\nx\r\nset k 0 0 1\r\nx\r\n", "END\r\nNOT_STORED\r\nSTORED\r\n")
	exchange(t, r, "GET k\r\nTYPE k\r\nRPUSH k c\r\n", "$1\r\nx\r\n+string\r\n-WRONGTYPE Operation against a key holding the wrong kind of value\r\n")
	exchange(t, r, "DEL k\r\nRPUSH k a\r\n", ":1\r\n:1\r\n")
	exchange(t, m, "touch k 100\r\ndelete k\r\n", "TOUCHED\r\nDELETED\r\n")
	exchange(t, r, "EXISTS k\r\n", ":0\r\n")
}

// TestExpiryAcrossProtocols checks that both protocols share a key's expiry time.
func TestExpiryAcrossProtocols(t *testing.T) {
	began := time.Now()
	_, m, r := startBoth(t, "")
	wantTTL := func(c net.Conn, request, format string, seconds int) {
		t.Helper()
		exchange(t, c, request, "")
		var left int
		_, err := fmt.Fscanf(c, format, &left)
		if passed := int(time.Since(began).Round(time.Second).Seconds()); err != nil || left > seconds || left < seconds-passed {
			t.Errorf("%q: %d of %d seconds are left after %d: %v", request, left, seconds, passed, err)
		}
	}
	exchange(t, m, "set k 0 100 1\r\nx\r\n", "STORED\r\n")
	wantTTL(r, "TTL k\r\n", ":%d\n", 100)
	exchange(t, r, "PERSIST k\r\n", ":1\r\n")
	exchange(t, m, "mg k t\r\n", "HD t-1\r\n")
	exchange(t, r, "EXPIRE k 50\r\n", ":1\r\n")
	wantTTL(m, "mg k t\r\n", "HD t%d\n", 50)
}

// TestFlushAcrossProtocols checks that flush_all affects only database 0, which is the one that memcache sees.
func TestFlushAcrossProtocols(t *testing.T) {
	_, m, r := startBoth(t, "")
	exchange(t, r, "SET a 1\r\nRPUSH l 1\r\nSELECT 1\r\nSET a 2\r\nRPUSH l 2\r\n", "+OK\r\n:1\r\n+OK\r\n+OK\r\n:1\r\n")
	exchange(t, m, "flush_all\r\nget a\r\n", "OK\r\nEND\r\n")
	exchange(t, r, "GET a\r\nLLEN l\r\nSELECT 0\r\nGET a\r\nLLEN l\r\n", "$1\r\n2\r\n:1\r\n+OK\r\n$-1\r\n:0\r\n")
	exchange(t, m, "set a 0 0 1\r\nx\r\n", "STORED\r\n")
	exchange(t, r, "FLUSHALL\r\n", "+OK\r\n")
	exchange(t, m, "get a\r\n", "END\r\n")
}

// TestFlashAcrossProtocols checks that Redis reads values from flash singly, in batches and in transactions.
func TestFlashAcrossProtocols(t *testing.T) {
	n, m, r := startBoth(t, "-m 16 -o ext_page_size=4,ext_wbuf_size=2,ext_item_size=200,ext_path="+filepath.Join(t.TempDir(), "flash")+":128m")
	const count = 12_000
	storeOnFlash(t, m, count)
	bulk := func(i int) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(flashValue(i)), flashValue(i)) }
	var in, want strings.Builder
	for i := 0; i < count; i += 100 {
		fmt.Fprintf(&in, "GET key%d\r\nSTRLEN key%d\r\n", i, i)
		fmt.Fprintf(&want, "%s:%d\r\n", bulk(i), len(flashValue(i)))
	}
	in.WriteString("MGET")
	fmt.Fprintf(&want, "*%d\r\n", count/100)
	for i := 1; i < count; i += 100 {
		fmt.Fprintf(&in, " key%d", i)
		want.WriteString(bulk(i))
	}
	in.WriteString("\r\nMULTI\r\nAPPEND key2 x\r\nGET key3\r\nEXEC\r\n")
	fmt.Fprintf(&want, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:%d\r\n%s", len(flashValue(2))+1, bulk(3))
	go io.WriteString(r, in.String())
	exchange(t, r, "", want.String())
	if n.tier.Stats().ObjectsRead == 0 {
		t.Error("nothing was read from flash")
	}
}

// TestClientLimitsArePerProtocol checks that Redis's client limits, even if changed at run time, do not affect memcache.
func TestClientLimitsArePerProtocol(t *testing.T) {
	n, m, r := startBoth(t, "")
	exchange(t, r, "CONFIG SET maxclients 1\r\n", "+OK\r\n")
	exchange(t, dial(t, n.Addrs()[1]), "", "-ERR max number of clients reached\r\n")
	exchange(t, dial(t, n.Addrs()[0]), "mn\r\n", "MN\r\n")
	exchange(t, r, "CONFIG SET timeout 1\r\n", "+OK\r\n")
	if rest, err := io.ReadAll(r); err != nil || len(rest) > 0 {
		t.Errorf("an idle client received %q, %v", rest, err)
	}
	exchange(t, m, "mn\r\n", "MN\r\n")
}
