package appliance

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/migration"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// startRedisPair starts a cluster of two nodes with one redis.conf.
func startRedisPair(t *testing.T, conf string) []*Node {
	t.Helper()
	nodes := []*Node{startMember(t, "host0", redisSettings(t, conf)...), startMember(t, "host1", redisSettings(t, conf)...)}
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	return nodes
}

func TestRedisGuardsHoldAcrossNodes(t *testing.T) {
	nodes := startRedisPair(t, "requirepass boss\nrename-command strlen length\nuser app on >pw ~app:* &app:* +@all -flushall -cluster (+get ~public:*)")
	boss, app := redisClient(t, nodes[0]), redisClient(t, nodes[0])
	boss.Call("auth", "boss")
	app.Call("auth", "app", "pw")
	const get, set = "return redis.call('get', ARGV[1])", "return redis.call('set', ARGV[1], 'v')"
	boss.Call("function", "load", "#!lua name=l\nredis.register_function('peek', function(_, a) return redis.call('get', a[1]) end)")
	tags := []string{"{" + keyOf(nodes[0], "t") + "}", "{" + keyOf(nodes[1], "t") + "}"}

	t.Run("ACL", func(t *testing.T) {
		for _, tag := range tags {
			own, secret := "app:"+tag, "secret"+tag
			boss.Call("mset", secret, "SECRET", "public:"+tag, "open")
			wantReply(t, app, "No permissions to access a key", "eval", get, "1", own, secret)
			wantReply(t, app, "No permissions to access a key", "fcall", "peek", "1", own, secret)
			wantReply(t, app, "open", "eval", get, "1", own, "public:"+tag)
			wantReply(t, app, "no permissions to run", "eval", "return redis.call('flushall')", "1", own)
			wantReply(t, app, "No permissions to access a channel", "eval", "return redis.call('publish', 'news', 1)", "1", own)
			wantReply(t, app, ":1", "rpush", own, tag)
			wantReply(t, app, "denied", "sort", own, "by", "nosort", "get", "secret*")
			for _, first := range []string{"exists", "watch"} {
				app.Pipeline([]string{first, own}, []string{"multi"}, []string{"eval", get, "1", own, secret})
				wantReply(t, app, "No permissions to access a key", "exec")
			}
			wantReply(t, boss, "SECRET", "eval", get, "1", own, secret)
			wantReply(t, boss, ":6", "length", secret)
		}
		wantReply(t, app, "NOPERM", "cluster", "nodes")
		wantReply(t, app, "unknown command", "PANDA.AS", "default", "~* +@all", "get", "secret"+tags[0])
		boss.Call("acl", "setuser", "app", "~secret*")
		wantReply(t, app, "SECRET", "eval", get, "1", "app:"+tags[1], "secret"+tags[1])
	})

	t.Run("keys of another node", func(t *testing.T) {
		for i, tag := range tags {
			wantReply(t, boss, "+OK", "eval", set, "1", tag, tag+"undeclared")
			wantReply(t, boss, "non local key", "eval", set, "1", tag, tags[1-i]+"foreign")
			wantReply(t, boss, ":0", "exists", tags[1-i]+"foreign")
			wantReply(t, boss, "only the keys of one node", "eval", "return redis.call('keys', '*')", "1", tag)
			wantReply(t, boss, "SELECT is not allowed", "eval", "return redis.call('select', 1)", "1", tag)
			wantReply(t, boss, "another cluster node", "sort", "app:"+tag, "by", tags[1-i]+"*")
			wantReply(t, boss, "SECRET", "sort", "app:"+tag, "alpha", "get", "secret*")
			wantReply(t, boss, "not allowed", "move", "secret"+tag, "1")
			wantReply(t, boss, "not allowed", "copy", "secret"+tag, tag, "db", "1")
		}
		wantReply(t, boss, "not allowed", "swapdb", "0", "1")
		wantReply(t, boss, "incomplete", "sync")
		boss.Call("multi")
		wantReply(t, boss, "only the keys of one node", "flushall")
		wantReply(t, boss, "EXECABORT", "exec")
		boss.Pipeline([]string{"multi"}, []string{"hello", "3"}, []string{"get", tags[1]})
		wantReply(t, boss, "EXECABORT", "exec")
	})

	t.Run("memcache", func(t *testing.T) {
		m := dial(t, nodes[0].addrs[0])
		for _, tag := range tags {
			key := "secret" + tag
			exchange(t, m, "get "+key+"\r\nset "+key+" 0 0 1\r\nx\r\nget "+key+"\r\n", "END\r\nSTORED\r\nVALUE "+key+" 0 1\r\nx\r\nEND\r\n")
			exchange(t, m, "flush_all\r\nget "+key+"\r\n", "OK\r\nEND\r\n")
			wantReply(t, boss, "SECRET", "get", key)
		}
	})
}

func TestImportIntoRedisCluster(t *testing.T) {
	testenv.Slow(t)
	nodes := startRedisPair(t, "cluster-enabled yes")
	original := redistest.Start(t, "--repl-diskless-sync-delay", "0")
	source := original.Dial()
	source.Call("eval", "for i = 1, 2000 do redis.call('set', 'k' .. i, i, 'ex', 3600) end", "0")
	config := migration.Config{
		Source: migration.Endpoint{Network: "unix", Address: original.Socket()}, Target: migration.Endpoint{Network: "tcp", Address: redisAddr(nodes[0]).String()},
		Spool: t.TempDir(), Note: func(text string) { t.Log(text) },
	}
	var p migration.Progress
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- migration.Run(ctx, config, &p) }()
	testenv.Await(t, "the dump", p.Following.Load)
	drain(t, nodes, nodes[1]) // from here on half of the commands are redirected
	source.Pipeline([]string{"mset", "k1", "a", "k2", "b", "k3", "c"}, []string{"multi"}, []string{"append", "k2", "!"}, []string{"del", "k4", "k5", "k6"}, []string{"exec"})
	testenv.Await(t, "the commands", func() bool { return string(source.Call("wait", "1", "100")) == ":1\r\n" })
	if stop(); <-done != nil || p.Refused.Load() != 0 {
		t.Fatalf("%d requests were refused: %v", p.Refused.Load(), p.First.Load())
	}
	c := redisClient(t, nodes[0])
	for i := 1; i <= 2000; i += 1 + i/10 {
		key := fmt.Sprint("k", i)
		wantReply(t, c, string(source.Call("get", key)), "get", key)
		wantReply(t, c, string(source.Call("pexpiretime", key)), "pexpiretime", key)
	}

	source.Pipeline([]string{"select", "3"}, []string{"set", "k1", "of database 3"})
	config.Overwrite, config.Once = true, true
	if err := migration.Run(t.Context(), config, new(migration.Progress)); err == nil || !strings.Contains(err.Error(), "database 3") {
		t.Errorf("a second database: %v", err)
	}
	wantReply(t, c, "$1\r\na", "get", "k1")
}

func TestShardSubscriberLearnsThatItsSlotHasMoved(t *testing.T) {
	nodes := startRedisPair(t, "cluster-enabled yes")
	channel, c := keyOf(nodes[1], "c"), dial(t, redisAddr(nodes[1]))
	testenv.Await(t, "an open slot", func() bool { return nodes[1].replica.Owns(0, route.Slot([]byte(channel))) })
	name := fmt.Sprintf("$%d\r\n%s\r\n", len(channel), channel)
	exchange(t, c, "SSUBSCRIBE "+channel+"\r\n", "*3\r\n$10\r\nssubscribe\r\n"+name+":1\r\n")
	if err := nodes[0].member.Drain(t.Context(), nodes[1].member.Self()); err != nil {
		t.Fatal(err)
	}
	exchange(t, c, "", "*3\r\n$12\r\nsunsubscribe\r\n"+name+":0\r\n")
	exchange(t, c, "PING\r\n", "+PONG\r\n")
}
