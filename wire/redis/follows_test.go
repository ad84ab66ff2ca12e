package redis

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/conf"
	"github.com/pandabeardb/panda/wire/redis/replication"
)

// TestMasterChangeAppliesToExpiredKey checks that a master's change applies to a key's old value, even if the key has expired locally
// in the meantime.
func TestMasterChangeAppliesToExpiredKey(t *testing.T) {
	r := newRig(t)
	r.server.env.Store.KeepEnded(true) // as REPLICAOF does
	follower, c := r.dial(), r.dial()
	token := r.server.FollowerToken()
	follower.call("auth", token, token)
	for _, request := range [][]string{{"set", "n", "5", "pxat", "1800000000100"}, {"set", "name", "x", "pxat", "1800000000100"}} {
		if got := follower.call(request...); got != "+OK\r\n" {
			t.Fatal(got)
		}
	}
	_, payload, _ := strings.Cut(c.call("dump", "name"), "\r\n")
	r.nowMS += 5000_000
	if got := follower.call("restore", "dumped", "1800000000100", strings.TrimSuffix(payload, "\r\n"), "absttl") + follower.call("persist", "dumped"); got != "+OK\r\n:1\r\n" {
		t.Errorf("RESTORE, PERSIST: %q", got)
	}
	if got := c.call("get", "n") + c.call("del", "name"); got != "$-1\r\n:0\r\n" {
		t.Errorf("an ordinary client sees %q", got)
	}
	r.server.env.Store.Handle(0).Tick(r.nowMS)
	if got := follower.call("incr", "n"); got != ":6\r\n" {
		t.Errorf("INCR: %q", got)
	}
	if got := follower.call("rename", "name", "other"); got != "+OK\r\n" {
		t.Errorf("RENAME: %q", got)
	}
	follower.call("persist", "other")
	if got := c.call("get", "n") + c.call("get", "other"); got != "$-1\r\n$1\r\nx\r\n" {
		t.Errorf("others see %q", got)
	}
	follower.call("setex", "session", "30", "x") // Redis before 7.0 replicates relative TTLs
	if got := c.call("ttl", "session"); got != ":30\r\n" {
		t.Errorf("TTL: %q", got)
	}
	follower.expect(":1", "pexpireat", "session", "1800000000100")
	follower.expect(":1800000000100", "pexpiretime", "session")
}

// Masters before Redis 5 send scripts instead of their effects.
func TestMastersScriptNeedsNoReplicas(t *testing.T) {
	r := newRig(t)
	master, token := r.dial(), r.server.FollowerToken()
	master.call("config", "set", "min-replicas-to-write", "1")
	master.call("auth", token, token)
	master.expect(":1", "eval", "return redis.call('incr', 'n')", "0")
}

func TestMinReplicasApplies(t *testing.T) {
	c := newRig(t).dial()
	c.expect("+OK", "config", "set", "min-replicas-to-write", "1", "min-replicas-max-lag", "0")
	c.expect("+OK", "set", "k", "v")
	c.expect("+OK", "config", "set", "min-replicas-max-lag", "1")
	c.expect("-"+errNoReplicas, "set", "k", "v")
	c.expect("+OK", "config", "set", "replica-read-only", "no")
	c.expect("+OK", "replicaof", "127.0.0.1", "1")
	c.expect(":1", "eval", "return redis.call('incr', 'n')", "0")
	c.expect(":2", "eval", "#!lua\nreturn redis.call('incr', 'n')", "0")
}

// dialAsMaster returns a client with the rights of the follower.
func (r *rig) dialAsMaster() *rigClient {
	c, token := r.dial(), r.server.FollowerToken()
	c.expect("+OK", "auth", token, token)
	return c
}

// The rig's clients alternate between two loops.
func TestMastersCommandWaitsForABusyScript(t *testing.T) {
	r := newRig(t)
	runs, otherLoop, sameLoop := r.dial(), r.dialAsMaster(), r.dialAsMaster()
	runs.call("config", "set", "busy-reply-threshold", "0")
	r.server.env.Breathe = func(int, int) {
		if r.server.busy.Load().is(runKilled) {
			return
		}
		for _, c := range []*rigClient{otherLoop, sameLoop} {
			_, next := c.session.Feed([]byte("incr n\r\n"), &c.out)
			c.after(next)
		}
		r.server.busy.Load().state.Or(runKilled)
	}
	runs.call("eval", "while true do end", "0")
	runs.expect("$1 2", "get", "n")
}

func TestMasterIsExemptFromRulesForClients(t *testing.T) {
	r := newRig(t)
	r.server.conf.Directives = []conf.Directive{{Name: "rename-command", Args: []string{"FLUSHALL", ""}}, {Name: "rename-command", Args: []string{"FUNCTION", "f"}}}
	if err := r.server.renameCommands(); err != nil {
		t.Fatal(err)
	}
	c := r.dial()
	c.expect("+OK", "config", "set", "proto-max-bulk-len", "1mb", "client-query-buffer-limit", "1mb")
	master := r.dialAsMaster()
	c.expect(":0", "client", "kill", "type", "normal") // as Sentinel does during a failover
	master.expect("+OK", "flushall")
	master.expect("+OK", "function", "flush")
	master.expect("+OK", "set", "large", strings.Repeat("x", 2<<20))
	if !master.parked {
		t.Error("the idle timeout applies")
	}
}

// Redis logs an approximate trim with = and the resulting length, and keeps the client's LIMIT.
func TestMastersExactTrimHasALimit(t *testing.T) {
	master := newRig(t).dialAsMaster()
	for _, id := range []string{"1-0", "2-0", "3-0", "4-0"} {
		master.expect("$3 "+id, "xadd", "s", "maxlen", "=", "3", "limit", "1", id, "a", "b")
	}
	master.expect(":2", "xtrim", "s", "minid", "=", "4-0", "limit", "1")
}

// Redis 7.0 and 7.2 log only this XCLAIM for an entry that XREADGROUP delivers.
func TestLoggedReadLowersTheLag(t *testing.T) {
	c := newRig(t).as72().dial()
	for _, id := range []string{"1-0", "2-0", "3-0", "4-0"} {
		c.call("xadd", "s", id, "a", "b")
	}
	c.expect("+OK", "xgroup", "create", "s", "g", "0", "entriesread", "0")
	for _, id := range []string{"1-0", "2-0", "2-0", "3-0"} {
		c.call("xclaim", "s", "g", "c", "0", id, "time", "5", "retrycount", "1", "force", "justid", "lastid", id)
	}
	if got := c.call("xinfo", "groups", "s"); !strings.HasSuffix(got, "entries-read\r\n:3\r\n$3\r\nlag\r\n:1\r\n") {
		t.Errorf("%q", got)
	}
}

func TestAcceptedLibraryMayLoadSlowly(t *testing.T) {
	defer func(was time.Duration) { newLibraryTime = was }(newLibraryTime)
	newLibraryTime = 0
	const text = "#!lua name=l\nfor i = 1, 300000 do end redis.register_function('f', function() end)"
	r := newRig(t)
	c, master := r.dial(), r.dialAsMaster()
	if got := c.call("function", "load", text); !strings.Contains(got, "FUNCTION LOAD timeout") {
		t.Fatalf("a client gets %q", got)
	}
	master.expect("$1 l", "function", "load", text)
	master.expect("+OK", "function", "restore", string(parseReply(c.call("function", "dump")).Text), "flush")
	if err := r.server.LoadFunctions([][]byte{[]byte(text)}); err != nil {
		t.Errorf("from a dump: %v", err)
	}
}

// A command that fails because of what this server lacks must stop the master's later commands.
func TestReplicaStopsAtACommandThatItCannotRun(t *testing.T) {
	r := newRig(t)
	r.dial().call("xgroup", "create", "s", "g", "0", "mkstream")
	for _, request := range [][]string{
		{"function", "load", "#!js name=l\n"}, {"function", "load", "#!lua name=l\n//"}, {"function", "load", "#!lua name=l\nredis.later()"},
		{"function", "load", "later", "x"}, {"evalsha", strings.Repeat("0", 40), "0"}, {"setbit", "k", "1099511627776", "1"},
		{"pexpireat", "s", "1", "later"}, {"xclaim", "s", "g", "c", "0", "1-0", "later"}, {"set", "k", "v", "later"},
	} {
		master := r.dialAsMaster()
		if failure, next := master.call(request...), master.call("set", "next", "v"); next != failure {
			t.Errorf("%q fails with %q, and the next command gets %q", request, failure, next)
		}
	}
}

// A fakeFollower has the given status, and has applied everything when `applied` is closed.
type fakeFollower struct {
	idleFollower
	status  replication.FollowerStatus
	applied chan struct{}
}

func (f *fakeFollower) End() <-chan struct{}               { return f.applied }
func (f *fakeFollower) Status() replication.FollowerStatus { return f.status }

func (r *rig) follow(f *fakeFollower) {
	r.server.replica = replication.NewState(f, func(string) {})
	r.server.replica.Follow("master", 1)
}

func TestPromotedReplicaAppliesReceivedChangesFirst(t *testing.T) {
	r, f := newRig(t), &fakeFollower{applied: make(chan struct{})}
	r.follow(f)
	master, writer, transaction := r.dialAsMaster(), r.dial(), r.dial()
	writer.expect("+OK", "replicaof", "no", "one")
	writer.expect("+PONG", "ping")
	writer.expect("", "set", "k", "new")
	transaction.pipeline("multi; incr n; exec")
	master.pipeline("set k old; set n 5")
	close(f.applied)
	testenv.Await(t, "the end of the promotion", r.server.replica.IsSettledMaster)
	r.resume()
	writer.expectNext("+OK")
	transaction.expectNext(":6")
	writer.expect("$3 new", "get", "k")
}

func TestInfoOfADisconnectedReplica(t *testing.T) {
	for want, status := range map[string]replication.FollowerStatus{
		"slave_repl_offset:0\r\nmaster_link_down_since_seconds:-1\r\n": {Offset: -1},
		"slave_repl_offset:7\r\nmaster_link_down_since_seconds:10":     {Offset: 7, LostAt: new(time.Now().Add(-100_000 * time.Second))},
	} {
		r := newRig(t)
		r.follow(&fakeFollower{status: status})
		if info := r.dial().call("info", "replication", "persistence"); !strings.Contains(info, want) {
			t.Errorf("no %q in %q", want, info)
		}
	}
}

func TestPartialDataIsNeverServed(t *testing.T) {
	r, f := newRig(t), &fakeFollower{status: replication.FollowerStatus{Loading: true}}
	r.follow(f)
	c := r.dial()
	wantInfo := func(want string) {
		t.Helper()
		if info := c.call("info", "replication", "persistence"); !strings.Contains(info, want) {
			t.Errorf("no %q in %q", want, info)
		}
	}
	wantRefusal := func() {
		t.Helper()
		for _, request := range []string{"get k", "dbsize", "sync", "save"} {
			if got := c.call(strings.Fields(request)...); !strings.HasPrefix(got, "-LOADING") {
				t.Errorf("%s: %.100q", request, got)
			}
		}
		wantInfo("\nloading:1\r\n")
	}
	r.server.BeginLoad()
	wantRefusal()
	wantInfo("slave_priority:100") // a promotion would finish the load
	f.status.Loading = false
	wantInfo("slave_priority:0")
	for _, master := range []string{"no one", "other 2", "no one"} {
		c.pipeline("multi; slaveof " + master) // as Sentinel does
		c.expect("*1 +OK", "exec")
		wantRefusal()
	}
	c.expect("+OK", "flushall")
	c.expect("+OK", "set", "k", "v")
}

func TestPartialDataIsNeverSaved(t *testing.T) {
	r, saver := newRig(t), &rdb.Saver{}
	saver.File = func() (dio.FS, string, error) {
		t.Error("a dump is written")
		return nil, "", io.ErrClosedPipe
	}
	r.server.env.Saver = saver
	r.server.openSaver()
	r.dial().expect("+OK", "config", "set", "save", "1 1")
	r.follow(&fakeFollower{applied: make(chan struct{})})
	r.server.BeginLoad()
	r.dialAsMaster().expect("+OK", "set", "k", "v")
	for range 2 { // as a replica, and during the promotion
		r.server.saveIfDue(r.nowMS + 5000)
		_ = saver.Start(false) // a dump that was requested just before the load
		testenv.Await(t, "the saver", func() bool { return !saver.State().Running })
		if r.server.SavesAtEnd() {
			t.Error("the server saves at its end")
		}
		r.server.replica.End()
	}
	if r.server.EndLoad(); !r.server.SavesAtEnd() {
		t.Error("the server does not save the complete data")
	}
}

// A replica's own replicas would otherwise receive the flush and the keys one by one, and serve them.
func TestLoadDisconnectsChainedReplicas(t *testing.T) {
	r := newRigWith(t, 64<<20, true)
	r.follow(&fakeFollower{status: replication.FollowerStatus{Up: true}})
	chained := r.dial()
	chained.send("psync", "?", "-1")
	id := r.server.replica.Replicas.All()[0].ID
	r.server.BeginLoad()
	if !chained.session.(*session).Killed() {
		t.Error("the replica stays connected")
	}
	chained.session.Close(0)
	r.server.EndLoad()
	if c, _ := r.server.replica.Replicas.Return(id, 0); c != nil {
		t.Error("the replica may resume")
	}
}

func TestMastersFailoverPromotesTheReplica(t *testing.T) {
	r, f := newRigWith(t, 64<<20, true), &fakeFollower{applied: make(chan struct{}), status: replication.FollowerStatus{Up: true, MasterID: new("id")}}
	c := r.dial()
	c.expect("-ERR PSYNC FAILOVER can't be sent to a master.", "psync", "id", "1", "failover")
	r.follow(f)
	c.expect("-ERR PSYNC FAILOVER replid must match my replid.", "psync", "other", "1", "failover")
	c.expect("", "psync", "id", "1", "failover")
	r.dialAsMaster().expect("+OK", "set", "last", "change")
	close(f.applied)
	testenv.Await(t, "the end of the promotion", r.server.replica.IsSettledMaster)
	r.resume()
	c.expectNext("+FULLRESYNC")
}

func TestReplicaGetsADumpInItsOwnFormat(t *testing.T) {
	for _, x := range []struct{ setting, greeting, want string }{
		{"redis", "listening-port 1 version 9.1.0", "VALKEY080"}, {"valkey", "listening-port 1 capa rdb-channel-repl", "REDIS00"},
		{"redis", "listening-port 0 version 9.0.0", "REDIS00"}, {"redis", "listening-port 1 version 8.1.0", "REDIS00"},
	} {
		c := newRigWith(t, 64<<20, true).dial()
		c.expect("+OK", "config", "set", "panda-dump-format", x.setting)
		c.pipeline("replconf " + x.greeting)
		if c.send("sync"); !strings.Contains(string(c.out.Buf), x.want) {
			t.Errorf("%v: %.30q", x, c.out.Buf)
		}
	}
}
