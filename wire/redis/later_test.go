package redis

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/wire/redis/conf"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func TestLongKeysOfEveryType(t *testing.T) {
	source, follower := newRigWith(t, 32<<20, true), newRigWith(t, 32<<20, true)
	queue := effects.NewQueue(64<<20, nil)
	source.server.env.Effects.Follow(queue)
	c := source.dial()
	for _, length := range []int{16_001, 32_752, 300_000} {
		key := strings.Repeat("k", length-1)
		c.expect("+OK", "mset", key+"a", "1", key+"b", strings.Repeat("v", 100_000))
		c.expect(":1", "expire", key+"a", "100")
		c.expect(":2", "append", key+"a", "2")
		c.expect(":0", "exists", key+"c")
		for i := range 12 {
			c.expect(":1", "hset", key+"h", strconv.Itoa(i), strings.Repeat("v", 500))
		}
		c.expect("+OK", "rename", key+"h", key+"g")
		c.expect(":1", "copy", key+"g", key+"i")
		c.expect("*1 $"+strconv.Itoa(length)+" "+key+"a", "keys", "k"+strings.Repeat("?", length-2)+"a")
	}
	digest := strings.TrimSpace(c.call("debug", "digest"))
	c.expect("+OK", "debug", "reload")
	c.expect(digest, "debug", "digest")
	source.server.env.Effects.Flush()
	for _, records, _ := queue.Next(); records != nil; _, records, _ = queue.Next() {
		play(t, follower, records)
	}
	follower.dial().expect(digest, "debug", "digest")
}

func TestLongKeysAreEvicted(t *testing.T) {
	c := newRigOf(t, 8<<20).dial()
	c.call("config", "set", "maxmemory-policy", "allkeys-lru")
	for i := range 600 {
		c.expect("+OK", "set", strconv.Itoa(i)+strings.Repeat("k", 40_000), "v")
	}
}

// Flushed keys count in used_memory until they are swept. They must cause neither OOM nor the eviction of live keys.
func TestLowerLimitAfterFlush(t *testing.T) {
	for _, policy := range []string{"allkeys-lru", "noeviction"} {
		c := newRig(t).dial()
		c.call("config", "set", "maxmemory-policy", policy)
		c.expect("+OK", "debug", "populate", "5000", "key", "1000")
		c.expect("+OK", "flushall")
		c.expect("+OK", "config", "set", "maxmemory", "3mb")
		c.expect("+OK", "set", "a", "1")
		c.expect("+OK", "set", "b", "1")
		c.expect(":2", "dbsize")
	}
}

func TestFollowerAppliesNothingAfterALostCommand(t *testing.T) {
	for _, lost := range [][]string{{"vadd", "v", "values", "1", "1", "a"}, {"xadd", "x", "idmpauto", "p", "1-1", "a", "b"}} {
		r := newRig(t)
		master, token := r.dial(), r.server.FollowerToken()
		master.expect("+OK", "auth", token, token)
		master.expect("+OK", "set", "a", "1")
		refusal := strings.TrimSpace(master.call(lost...))
		master.expect(refusal, "set", "a", "2")
		r.dial().expect("$1 1", "get", "a")
	}
}

func TestWaitAOF(t *testing.T) {
	r, synced, ended := newRig(t), make(chan error), make(chan struct{})
	r.server.env.SyncLog = func() error { return <-synced }
	r.server.env.Nudge = func(int, int) { ended <- struct{}{} }
	c := r.dial()
	for want, err := range map[string]error{"*2\r\n:1\r\n:0\r\n": nil, "-ERR the log cannot be synced: full\r\n": errors.New("full")} {
		c.expect("", "waitaof", "1", "0", "0")
		synced <- err
		<-ended
		if r.resume(); string(c.reply()) != want {
			t.Errorf("the reply is not %q", want)
		}
	}
}

func TestNoTouch(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.call("set", "s", "v")
	c.call("hset", "h", "f", "v")
	c.expect("+OK", "client", "no-touch", "on")
	r.nowMS += 5000
	c.call("get", "s")
	c.call("hget", "h", "f")
	c.expect(":5", "object", "idletime", "s")
	c.expect(":5", "object", "idletime", "h")
	c.call("touch", "s")
	r.dial().call("hget", "h", "f")
	c.expect(":0", "object", "idletime", "s")
	c.expect(":0", "object", "idletime", "h")
}

func TestReportedVersion(t *testing.T) {
	c := newRig(t).dial()
	for _, setting := range []string{"7.2", "7.0"} {
		c.expect("+OK", "config", "set", "panda-redis-version", setting)
		for _, request := range [][]string{{"info", "server"}, {"hello"}, {"eval", "return server.REDIS_VERSION", "0"}} {
			if reply, want := c.call(request...), c.rig.server.conf.RedisVersion(); !strings.HasPrefix(want, setting) || !strings.Contains(reply, want) {
				t.Errorf("%s: %q does not have %s", setting, request, want)
			}
		}
	}
}

// TestLaterConfigurations reads the files that Redis 8 and Valkey ship. It also reads every parameter of those servers,
// set to its default value.
func TestLaterConfigurations(t *testing.T) {
	for peer, file := range map[string][2]string{redistest.Redis8: {redistest.Redis8, "etc/redis.conf"}, redistest.Valkey: {"valkey-tests", "valkey.conf"}} {
		t.Run(peer, func(t *testing.T) {
			text, err := os.ReadFile(redistest.PeerFile(t, file[0], file[1]))
			if err != nil {
				t.Fatal(err)
			}
			set := conf.New()
			set.Beside = true
			if err := set.Read(file[1], text); err != nil {
				t.Error(err)
			}
			all := redistest.StartLater(t, peer).Dial().Value("config", "get", "*").Values
			for i := 0; i < len(all); i += 2 {
				if err := set.Read("", []byte(string(all[i].Text)+" "+conf.Quote(string(all[i+1].Text)))); err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// If STORE is repeated, the command writes to the last destination key, so ACLs must check that key.
func TestRepeatedStoreIsChecked(t *testing.T) {
	c := newRig(t).as72().dial()
	c.call("geoadd", "app:places", "1", "1", "here")
	c.call("acl", "setuser", "app", "on", ">p", "~app:*", "+@all")
	c.call("auth", "app", "p")
	c.expect("-NOPERM No permissions to access a key", "georadius", "app:places", "1", "1", "5", "km", "store", "app:near", "store", "secret")
	c.expect(":1", "georadiusbymember", "app:places", "here", "5", "km", "store", "secret", "store", "app:near")
}
