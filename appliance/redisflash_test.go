package appliance

import (
	"bufio"
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
)

// startWithFlash starts a node that moves every memcache value to flash at its next tick.
func startWithFlash(t *testing.T, more ...string) (n *Node, memcache, redis net.Conn) {
	n, _ = startLogged(t, "enable-debug-command yes", append(more, "flash.files", filepath.Join(t.TempDir(), "flash")+":64MB")...)
	n.store.SetTierRules(slab.TierRules{})
	return n, dial(t, n.Addrs()[0]), dial(t, redisAddr(n))
}

// flashText is the value that putOnFlash stores: the key's last letter, many times.
func flashText(key string) string { return strings.Repeat(key[len(key)-1:], 100) }

func flashBulk(key string) string { return "$100\r\n" + flashText(key) + "\r\n" }

// putOnFlash stores items through memcache, and waits until their values have left the memory.
func putOnFlash(t *testing.T, n *Node, m net.Conn, keys ...string) {
	t.Helper()
	var in strings.Builder
	for _, key := range keys {
		fmt.Fprintf(&in, "set %s 0 0 100 noreply\r\n%s\r\n", key, flashText(key))
	}
	exchange(t, m, in.String()+"mn\r\n", "MN\r\n")
	awaitFlash(t, n, keys...)
}

func awaitFlash(t *testing.T, n *Node, keys ...string) {
	t.Helper()
	h := n.store.Handle(0)
	for _, key := range keys {
		k := h.Key(0, []byte(key))
		testenv.Await(t, key+" to move to flash", func() bool {
			_, ok := h.OnTier(&k, n.store.NowMS())
			return ok
		})
	}
}

func TestSortReadsValuesOnFlash(t *testing.T) {
	n, m, r := startWithFlash(t)
	putOnFlash(t, n, m, "w_1", "w_2")
	one, two := flashBulk("1"), flashBulk("2")
	exchange(t, r, "RPUSH ids 2 1 3\r\n", ":3\r\n")
	exchange(t, r, "SORT ids BY nosort GET w_* GET w_*->field\r\n", "*6\r\n"+two+"$-1\r\n"+one+"$-1\r\n$-1\r\n$-1\r\n")
	for _, request := range []string{"SORT ids BY w_* ALPHA", "SORT_RO ids BY w_*", `EVAL "return redis.call('sort','ids','by','w_*')" 0`} {
		exchange(t, r, request+"\r\n", "*3\r\n$1\r\n3\r\n$1\r\n1\r\n$1\r\n2\r\n")
	}
	exchange(t, r, "SORT ids GET w_* STORE out\r\nLRANGE out 0 -1\r\n", ":3\r\n*3\r\n"+one+two+"$0\r\n\r\n")

	exchange(t, r, "RPUSH many"+strings.Repeat(" 1", 10_001)+"\r\n", ":10001\r\n")
	const tooMany = "-ERR SORT would read more than 10000 values from flash\r\n"
	exchange(t, r, "SORT many BY w_*\r\nSORT many GET w_*\r\nSORT many GET w_* STORE out\r\nLLEN out\r\n", tooMany+tooMany+tooMany+":3\r\n")
	exchange(t, r, "SORT many GET w_* LIMIT 0 1\r\n", "*1\r\n"+one)
}

func TestUndeclaredKeyOnFlashIsRefused(t *testing.T) {
	n, m, r := startWithFlash(t)
	putOnFlash(t, n, m, "a")
	for _, call := range []string{"'get','a'", "'mget','b','a'", "'lcs','a','b'", "'lcs','b','a'", "'copy','a','b'", "'rename','a','b'", "'renamenx','a','b'",
		"'move','a','1'", "'copy','a','a','db','1'", "'getdel','a'", "'append','a','x'", "'bitop','not','b','a'", "'pfcount','a'"} {
		exchange(t, r, `EVAL "return redis.pcall(`+call+`)" 0`+"\r\n", "-ERR object: the value is on flash; name its key in the command\r\n")
	}
	exchange(t, r, "EXISTS b\r\nGET a\r\n", ":0\r\n"+flashBulk("a"))
}

func TestTransactionFindsFlashAfterSelect(t *testing.T) {
	n, m, r := startWithFlash(t)
	putOnFlash(t, n, m, "a")
	exchange(t, r, "SELECT 1\r\nMULTI\r\nSELECT 0\r\nSELECT 99\r\nMGET a\r\nEXEC\r\n",
		"+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n-ERR DB index is out of range\r\n*1\r\n"+flashBulk("a"))
}

// Loading a request's last values from flash can push its first ones back. No part of the request may fail for that.
func TestRequestFindsValuesThatReturnedToFlash(t *testing.T) {
	n, _ := startLogged(t, "", "memory.limit", "8MB", "flash.files", filepath.Join(t.TempDir(), "flash")+":64MB")
	m, c := dial(t, n.Addrs()[0]), redisClient(t, n)
	const keys, size = 500, 30_000
	for i := range keys {
		exchange(t, m, fmt.Sprintf("set %d 0 0 %d\r\n%s\r\n", i, size, strings.Repeat("v", size)), "STORED\r\n")
	}
	random := rand.New(rand.NewPCG(1, 1))
	for round := range 20 {
		request := []string{"eval", "for _, k in ipairs(KEYS) do redis.call('getrange', k, 0, 0) end", "100"}
		for _, i := range random.Perm(keys)[:100] {
			request = append(request, fmt.Sprint(i))
		}
		if round%2 == 1 {
			c.Call("multi")
			for _, key := range request[3:] {
				c.Call("getrange", key, "0", "0")
			}
			request = []string{"exec"}
		}
		if reply := c.Call(request...); bytes.Contains(reply, []byte("-ERR")) {
			t.Errorf("%s: %.100q", request[0], reply[bytes.Index(reply, []byte("-ERR")):])
		}
	}
}

// An item keeps the field for a chosen CAS token after it has lost that token.
func TestValueWithFormerTokenReturnsFromFlash(t *testing.T) {
	n, m, r := startWithFlash(t)
	exchange(t, m, "ms a 100 E5\r\n"+flashText("a")+"\r\nmd a I\r\n", "HD\r\nHD\r\n")
	awaitFlash(t, n, "a")
	exchange(t, r, "GET a\r\n", flashBulk("a"))
}

func TestDigestsReadValuesOnFlash(t *testing.T) {
	n, m, _ := startWithFlash(t)
	c := redisClient(t, n)
	digests := func() string { return string(c.Call("debug", "digest")) + string(c.Call("debug", "digest-value", "a")) }
	c.Call("set", "a", flashText("a"))
	want := digests()
	putOnFlash(t, n, m, "a")
	if got := digests(); got != want || !strings.HasPrefix(got, "+") {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDumpsHaveValuesOnFlash(t *testing.T) {
	n, m, r := startWithFlash(t)
	keys := make([]string, 100) // more than one turn reads
	for i := range keys {
		keys[i] = fmt.Sprint(i, "x")
	}
	putOnFlash(t, n, m, keys...)
	exchange(t, r, "CONFIG SET rdbcompression no\r\nREPLCONF capa eof rdb-only 1\r\nSYNC\r\n", "+OK\r\n+OK\r\n$EOF:")
	in := bufio.NewReader(r)
	mark, err := in.ReadString('\n')
	var dump []byte
	for end := []byte(strings.TrimSpace(mark)); err == nil && !bytes.HasSuffix(dump, end); {
		var b byte
		b, err = in.ReadByte()
		dump = append(dump, b)
	}
	if got := strings.Count(string(dump), flashText("x")); got != len(keys) || err != nil {
		t.Errorf("the dump has %d values: %v", got, err)
	}
}

func TestCommandsThatIgnoreValuesLeaveThemOnFlash(t *testing.T) {
	n, m, r := startWithFlash(t)
	putOnFlash(t, n, m, "a", "b", "c")
	exchange(t, r, "EXISTS a b x\r\nTOUCH a x\r\nTYPE a\r\nDEL a x\r\nUNLINK b\r\nMULTI\r\nDEL c\r\nEXEC\r\nDBSIZE\r\n",
		":2\r\n:1\r\n+string\r\n:1\r\n:1\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n:0\r\n")
	if s := n.tier.Stats(); s.ObjectsRead > 0 || s.ObjectsUsed > 0 {
		t.Errorf("%d values were read, and %d are left on flash", s.ObjectsRead, s.ObjectsUsed)
	}
}

func TestPaddingOnFlashIsHiddenFromRedis(t *testing.T) {
	n, m, r := startWithFlash(t)
	c := redisClient(t, n)
	c.Call("set", "w_1", "9")
	want := string(c.Call("debug", "digest-value", "w_1"))
	n.store.SetTierRules(slab.TierRules{AgeS: -1})
	exchange(t, m, fmt.Sprintf("set w_1 0 0 100\r\n%0100d\r\ndecr w_1 1\r\n", 10), "STORED\r\n9\r\n")
	n.store.SetTierRules(slab.TierRules{})
	awaitFlash(t, n, "w_1")
	if got := string(c.Call("debug", "digest-value", "w_1")); got != want {
		t.Errorf("the digest is %q, want %q", got, want)
	}
	exchange(t, r, "RPUSH ids 1\r\nSORT ids GET w_*\r\n", ":1\r\n*1\r\n$1\r\n9\r\n")
}
