package appliance

import (
	"crypto/sha1"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func TestScriptsFollowTheirClientAcrossNodes(t *testing.T) {
	nodes := startRedisPair(t, "user app on >pw ~* +@all -eval -script")
	c, app := redisClient(t, nodes[0]), redisClient(t, nodes[0])
	app.Call("auth", "app", "pw")
	here, there := keyOf(nodes[0], "k"), keyOf(nodes[1], "k")
	eval := func(result, key string) (sha string) {
		text := "return '" + result + "'"
		wantReply(t, c, result, "eval", text, "1", key)
		return fmt.Sprintf("%x", sha1.Sum([]byte(text)))
	}
	wantReply(t, c, "first there", "evalsha", eval("first there", there), "1", here)
	wantReply(t, app, "restricted", "evalsha", eval("restricted", here), "1", there)

	sha := eval("queued", here)
	c.Pipeline([]string{"multi"}, []string{"evalsha", sha, "1", there}, []string{"evalsha_ro", sha, "1", there})
	wantReply(t, c, "*2\r\n$6\r\nqueued\r\n$6\r\nqueued\r\n", "exec")

	c.Call("script", "flush")
	wantReply(t, c, "NOSCRIPT", "evalsha", sha, "1", there)
	wantReply(t, c, "queued", "evalsha", eval("queued", here), "1", there)
}

func TestFunctionsReachNodesThatJoinOrReturn(t *testing.T) {
	testenv.Slow(t)
	library := func(name, result string) string {
		return fmt.Sprintf("#!lua name=%s\nredis.register_function('%[1]s', function() return '%s' end)", name, result)
	}
	untilCalled := func(n *Node, name, want string) {
		c := redisClient(t, n)
		testenv.Await(t, name+" answers "+want, func() bool { return strings.Contains(string(c.Call("fcall", name, "0")), want) })
	}
	settings := redisSettings(t, "", "cluster.listen", ports.Address(t), "cluster.dir", t.TempDir(), "cluster.host", "host2",
		"persist.mode", "log", "persist.folder", t.TempDir())
	nodes := []*Node{startMember(t, "host0", redisSettings(t, "")...), startMember(t, "host1", redisSettings(t, "")...), startSettings(t, settings...)}
	c := redisClient(t, nodes[0])
	c.Call("function", "load", library("changed", "old"))
	c.Call("function", "load", library("deleted", "old"))
	redisClient(t, nodes[2]).Call("function", "load", library("changed", "stranger"))
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	joinTo(t, nodes[2], nodes[0])
	untilAgreed(t, nodes)
	for _, n := range nodes {
		untilCalled(n, "changed", "old")
		untilCalled(n, "deleted", "old")
	}

	end(t, nodes[2])
	wantReply(t, c, "changed", "function", "load", "replace", library("changed", "new"))
	wantReply(t, c, "+OK", "function", "delete", "deleted")
	nodes[2] = startSettings(t, settings...)
	for _, n := range []*Node{nodes[2], nodes[1], nodes[0]} {
		untilCalled(n, "changed", "new")
		untilCalled(n, "deleted", "Function not found")
	}
}

func TestPublishedMessagesReachAllNodes(t *testing.T) {
	nodes := startRedisPair(t, "")
	c := redisClient(t, nodes[0])
	for subscribe, publish := range map[string]string{"subscribe": "publish", "ssubscribe": "spublish"} {
		for _, owner := range nodes {
			key := keyOf(owner, subscribe) // and the channel
			subscribers := []*redistest.Client{redisClient(t, nodes[0]), redisClient(t, nodes[1])}
			for _, s := range subscribers {
				wantReply(t, s, ":1", subscribe, key)
			}
			wantMessage := func(text string) {
				t.Helper()
				for i, s := range subscribers {
					if got := string(s.Reply(patience)); !strings.Contains(got, text) {
						t.Fatalf("%s: the subscriber of node %d got %q, want %q", publish, i, got, text)
					}
				}
			}
			c.Call("eval", "redis.call(ARGV[1], KEYS[1], 'first') redis.call(ARGV[1], KEYS[1], 'second')", "1", key, publish)
			wantMessage("first")
			wantMessage("second")
			c.Pipeline([]string{"multi"}, []string{"set", key, "v"}, []string{publish, key, "queued"}, []string{"exec"})
			wantMessage("queued")
			wantReply(t, c, ":2", publish, key, "plain")
			wantMessage("plain")
		}
	}
}
