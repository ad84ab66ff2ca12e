package migration

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// A rig is a source with some keys, and an empty target.
type rig struct {
	source, target         *redistest.Original
	sourceClient, targetIs *redistest.Client
}

func newRig(t *testing.T, args ...string) *rig {
	debug := []string{"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0"}
	r := &rig{source: redistest.Start(t, append(debug, args...)...), target: redistest.Start(t, debug...)}
	r.sourceClient, r.targetIs = r.source.Dial(), r.target.Dial()
	return r
}

func (r *rig) config(t *testing.T) Config {
	return Config{
		Source: Endpoint{Network: "unix", Address: r.source.Socket()}, Target: Endpoint{Network: "unix", Address: r.target.Socket()},
		Spool: t.TempDir(), Note: func(text string) { t.Log(text) },
	}
}

// change makes a change of each kind.
func change(c *redistest.Client, i int) {
	n := fmt.Sprint(i % 100)
	for _, words := range [][]string{
		{"SELECT", fmt.Sprint(i % 3)}, {"INCR", "count"}, {"SET", "s" + n, strings.Repeat("x", i%50000)}, {"RPUSH", "list", n}, {"HSET", "hash", n, n},
		{"ZINCRBY", "zset", "1.5", n}, {"SADD", "set", n}, {"SPOP", "set"}, {"XADD", "stream", "*", "n", n}, {"SET", "gone" + n, "x", "PX", "1"},
		{"XADD", "stream", "NOMKSTREAM", "MAXLEN", "~", "20", "LIMIT", "100", "*", "limit", n}, {"XTRIM", "stream", "LIMIT", "100", "MINID", "~", "5"},
		{"MULTI"}, {"INCR", "count"}, {"LPOP", "list"}, {"EXEC"}, {"EVAL", "return redis.call('incr', KEYS[1])", "1", "count"},
	} {
		c.Call(words...)
	}
}

// same compares all keys. Expired keys are counted until Redis removes them.
func (r *rig) same(t *testing.T) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); ; {
		a, b := r.sourceClient.Call("DEBUG", "DIGEST"), r.targetIs.Call("DEBUG", "DIGEST")
		if string(a) == string(b) {
			return
		}
		if time.Now().After(deadline) {
			t.Errorf("the source has %s, the target %s", a, b)
			return
		}
	}
}

// TestFollow checks that no change is missed while the source changes constantly and its connection breaks.
func TestFollow(t *testing.T) {
	for _, diskless := range []string{"yes", "no"} {
		r := newRig(t, "--repl-diskless-sync", diskless)
		for i := range 300 {
			change(r.sourceClient, i)
		}
		c := r.config(t)
		c.Pause = time.Minute
		var p Progress
		ctx, stop := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- Run(ctx, c, &p) }()
		for i := 0; !p.Following.Load() || i < 600; i++ {
			if len(ended) > 0 {
				t.Fatal(<-ended)
			}
			change(r.sourceClient, i)
			if i == 300 { // a connection that breaks during the dump would fail the import
				testenv.Await(t, "the end of the dump", func() bool { return p.Following.Load() || len(ended) > 0 })
				r.sourceClient.Call("CLIENT", "KILL", "TYPE", "replica")
			}
		}
		stop()
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		if n := p.Refused.Load(); n > 0 {
			t.Errorf("%d requests were refused: %s", n, *p.First.Load())
		}
		r.sourceClient.Call("CLIENT", "UNPAUSE")
		r.same(t)
		t.Logf("%d keys, %d commands", p.Keys.Load(), p.Commands.Load())
	}
}

// cutAfter returns a proxy that closes each connection when the server has sent the given number of bytes on it.
func cutAfter(t *testing.T, server Endpoint, bytes int64) Endpoint {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	forward := func(client net.Conn) {
		defer client.Close()
		c, err := net.Dial(server.Network, server.Address)
		if err != nil {
			return
		}
		go func() { // ends with the client's connection
			defer c.Close()
			io.Copy(c, client)
		}()
		io.CopyN(client, c, bytes)
	}
	go func() { // ends with the listener
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go forward(client)
		}
	}()
	return Endpoint{Network: "tcp", Address: l.Addr().String()}
}

// TestDumpThatBreaks checks that a replica keeps its data until it has received its master's whole dump.
func TestDumpThatBreaks(t *testing.T) {
	r := newRig(t, "--repl-diskless-sync", "yes")
	value := make([]byte, 50<<10)
	for i := range 100 {
		rand.Read(value)
		r.sourceClient.Call("SET", fmt.Sprint(i), string(value))
	}
	r.targetIs.Call("SET", "own", "data")
	c := r.config(t)
	c.Source, c.Replace = cutAfter(t, c.Source, 1<<20), true
	if err := Run(t.Context(), c, &Progress{}); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v, want the error for a truncated dump", err)
	}
	if got := string(r.targetIs.Call("GET", "own")); got != "$4\r\ndata\r\n" {
		t.Errorf("the target's own key has the value %q", got)
	}
}

// TestKeysThatAreRenewed checks that a key whose TTL is extended during the dump survives, and that any other key keeps
// its expiry time.
func TestKeysThatAreRenewed(t *testing.T) {
	var r *rig
	for slowness := 1; r == nil; slowness *= 2 {
		r = importWithRenewals(t, slowness)
	}
	r.targetIs.Call("SELECT", "1")
	for _, key := range []string{"renewed", "there", "other", "new", "visitor"} {
		if got, want := string(r.targetIs.Call("PEXPIRETIME", key)), string(r.sourceClient.Call("PEXPIRETIME", key)); got != want || want[1] == '-' {
			t.Errorf("%s expires at %q, want %q", key, got, want)
		}
	}
}

// importWithRenewals changes expiry times during a dump that takes longer than the original TTL of the key "renewed".
// It returns nil if the machine was so slow that the key had expired or the dump had finished before the changes.
func importWithRenewals(t *testing.T, slowness int) *rig {
	r := newRig(t, "--rdb-key-save-delay", fmt.Sprint(5000*slowness))
	for i := range 250 {
		r.sourceClient.Call("SET", fmt.Sprint(i), "x")
	}
	r.sourceClient.Pipeline([]string{"SELECT", "1"}, []string{"SET", "renewed", "x", "PX", fmt.Sprint(1000 * slowness)},
		[]string{"SET", "moved", "x", "PX", "600000"}, []string{"SET", "other", "x", "PX", "600000"})
	c := r.config(t)
	c.Once = true
	ended := make(chan error, 1)
	go func() { ended <- Run(context.Background(), c, &Progress{}) }()
	isDumping := func() bool {
		return strings.Contains(string(r.sourceClient.Call("INFO", "persistence")), "rdb_bgsave_in_progress:1")
	}
	for !isDumping() && len(ended) == 0 {
	}
	r.sourceClient.Pipeline([]string{"MULTI"}, []string{"PEXPIRE", "renewed", "1000000"}, []string{"RENAME", "moved", "there"},
		[]string{"SET", "new", "x", "PX", "500"}, []string{"PEXPIRE", "new", "200000000", "GT"},
		[]string{"SELECT", "2"}, []string{"SET", "visitor", "x", "PX", "600000"}, []string{"MOVE", "visitor", "1"}, []string{"SELECT", "1"}, []string{"EXEC"})
	wasInTime := isDumping() && string(r.sourceClient.Call("EXISTS", "renewed", "new")) == ":2\r\n"
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if !wasInTime {
		return nil
	}
	return r
}

func TestFieldsThatAreRenewed(t *testing.T) {
	testenv.LongOnly(t)
	for _, peer := range []string{redistest.Redis8, redistest.Valkey} {
		r := &rig{source: redistest.StartLater(t, peer, "--repl-diskless-sync-delay", "0", "--rdb-key-save-delay", "10000"), target: redistest.StartLater(t, peer)}
		source, target := r.source.Dial(), r.target.Dial()
		for i := range 250 {
			source.Call("SET", fmt.Sprint(i), "x")
		}
		create := func(key string) {
			source.Call("HSET", key, "plain", strings.Repeat("x", 20*len(key))) // a long value changes the encoding
			source.Call("HSETEX", key, "PX", "60000", "FIELDS", "2", "left", "x", "longer", "x")
			source.Call("HSETEX", key, "PX", "2000", "FIELDS", "4", "renewed", "x", "kept", "x", "greater", "x", "GT", "x")
		}
		create("a")
		create("large")
		c := r.config(t)
		c.Once = true
		ended := make(chan error, 1)
		go func() { ended <- Run(context.Background(), c, &Progress{}) }()
		for !strings.Contains(string(source.Call("INFO", "persistence")), "rdb_bgsave_in_progress:1") && len(ended) == 0 {
		}
		create("new")
		keys := []string{"a", "large", "new"}
		for _, key := range keys {
			source.Pipeline([]string{"HPEXPIRE", key, "100000", "FIELDS", "1", "renewed"}, []string{"HPERSIST", key, "FIELDS", "1", "kept"},
				[]string{"HPEXPIRE", key, "200000000", "GT", "FIELDS", "1", "longer"}, []string{"HPEXPIRE", key, "50000", "GT", "FIELDS", "3", "greater", "left", "plain"},
				[]string{"HPEXPIRE", key, "70000", "LT", "FIELDS", "2", "renewed", "left"}, []string{"HPEXPIRE", key, "90000", "FIELDS", "1", "GT"})
		}
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		for _, key := range keys {
			ask := []string{"HPEXPIRETIME", key, "FIELDS", "7", "plain", "left", "longer", "renewed", "kept", "greater", "GT"}
			if got, want := string(target.Call(ask...)), string(source.Call(ask...)); got != want {
				t.Errorf("%s: the fields of %s expire at %q, want %q", peer, key, got, want)
			}
		}
	}
}

func TestOnce(t *testing.T) {
	r := newRig(t)
	for i := range 100 {
		change(r.sourceClient, i)
	}
	c := r.config(t)
	c.Once = true
	var p Progress
	if err := Run(context.Background(), c, &p); err != nil {
		t.Fatal(err)
	}
	r.same(t)
	if err := Run(context.Background(), c, &p); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("a target that has keys: %v", err)
	}
	c.Source, c.Overwrite = Endpoint{Network: "unix", Address: "/nowhere"}, true
	if err := Run(context.Background(), c, &p); err == nil {
		t.Error("an import without a source returned no error")
	}
}

// TestSourceThatIsGone checks that the connection counts as broken if the source is silent for too long.
func TestSourceThatIsGone(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	e := Endpoint{Network: "tcp", Address: silent.Addr().String(), Quiet: time.Millisecond}
	l, err := e.dial()
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, err := l.line(); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error(err)
	}
}

func TestEverySourceHasReadTimeout(t *testing.T) {
	for given, want := range map[time.Duration]time.Duration{0: defaultQuiet, time.Hour: time.Hour} {
		if have := newSource(&Config{Source: Endpoint{Quiet: given}}, nil).endpoint.Quiet; have != want {
			t.Errorf("%v became %v", given, have)
		}
	}
}

// A replica that has lost its master sends no pings, and refuses PSYNC until the master is back.
func TestSourceWithoutMasterIsAwaited(t *testing.T) {
	for refusal, isAwaited := range map[string]bool{"NOMASTERLINK no link": true, "MASTERDOWN no link": true, "NOPERM not allowed": false} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() { // ends with the listener
			for tries := 0; ; tries++ {
				c, err := l.Accept()
				if err != nil {
					return
				}
				reply := "-" + refusal
				if tries > int(retryFor/retryEvery)+5 {
					reply = "+CONTINUE"
				}
				io.WriteString(c, "+OK\r\n+OK\r\n+OK\r\n"+reply+"\r\n")
				io.Copy(io.Discard, c)
				c.Close()
			}
		}()
		synctest.Test(t, func(t *testing.T) {
			s := &source{endpoint: Endpoint{Network: "tcp", Address: l.Addr().String()}, commands: &spool{}, progress: &Progress{}}
			s.progress.SourceID.Store(new("id"))
			resumed, err := s.again(context.Background())
			if err == nil {
				resumed.Close()
			}
			if (err == nil) != isAwaited {
				t.Errorf("%s: %v", refusal, err)
			}
		})
		l.Close()
	}
}

func TestEndpoint(t *testing.T) {
	for text, want := range map[string]Endpoint{
		"redis://db1":                  {Network: "tcp", Address: "db1:6379"},
		"redis://:secret@db1:7000/0":   {Network: "tcp", Address: "db1:7000", Password: "secret"},
		"rediss://me:secret@[::1]:700": {Network: "tcp", Address: "[::1]:700", User: "me", Password: "secret", TLS: true},
		"redis+unix:///tmp/redis.sock": {Network: "unix", Address: "/tmp/redis.sock"},
	} {
		if got, err := ParseEndpoint(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "db1:6379", "http://db1", "redis://", "redis://db1/3", "redis://db1?db=3", "redis+unix:///s?db=10", "redis://db1:x"} {
		if got, err := ParseEndpoint(text); err == nil {
			t.Errorf("%q: %+v", text, got)
		}
	}
}

// A replica passes on its master's commands without a SELECT of its own.
func TestSourceThatIsAReplica(t *testing.T) {
	r, port := newRig(t), ports.Free(t)
	master := redistest.Start(t, "--port", port, "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0").Dial()
	set := func(key string, on *redistest.Client) {
		master.Call("SET", key, "v")
		on.Call("SELECT", "3")
		for tick := time.Tick(time.Millisecond); string(on.Call("EXISTS", key)) != ":1\r\n"; {
			<-tick
		}
	}
	master.Pipeline([]string{"SELECT", "5"}, []string{"SET", "last in the dump", "v"}, []string{"SELECT", "3"})
	r.sourceClient.Call("REPLICAOF", "127.0.0.1", port)
	set("in the replica's dump", r.sourceClient)
	set("selects the database", r.sourceClient)
	var p Progress
	ctx, stop := context.WithCancel(context.Background())
	ended, c := make(chan error, 1), r.config(t)
	c.Pause = time.Minute
	if err := Run(ctx, c, &p); !errors.Is(err, ErrPauseOnReplica) {
		t.Errorf("with a pause: %v", err)
	}
	c.Pause = 0
	go func() { ended <- Run(ctx, c, &p) }()
	for tick := time.Tick(time.Millisecond); !p.Following.Load() && len(ended) == 0; {
		<-tick
	}
	set("followed", r.sourceClient)
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	r.same(t)
}

func TestInterruptedImportLeavesRealExpiryTimes(t *testing.T) {
	r := newRig(t)
	r.sourceClient.Call("EVAL", "for i = 1, 5000 do redis.call('SET', 'lock' .. i, redis.sha1hex(i):rep(50), 'EX', 900) end", "0")
	r.sourceClient.Call("CONFIG", "SET", "rdbcompression", "no")
	var p Progress
	ctx, stop := context.WithCancel(context.Background())
	ended, c := make(chan error, 1), r.config(t)
	c.KeysPerSecond = 1000
	go func() { ended <- Run(ctx, c, &p) }()
	for tick := time.Tick(time.Millisecond); p.Keys.Load() < 10 && len(ended) == 0; {
		<-tick
	}
	stop()
	t.Log(<-ended, p.Keys.Load())
	const latest = "local s = 0 for _, k in ipairs(redis.call('KEYS', '*')) do s = math.max(s, redis.call('TTL', k)) end return s > 0 and s <= 900"
	if got := string(r.targetIs.Call("EVAL", latest, "0")); got != ":1\r\n" {
		t.Error("the target has no keys, or postponed expiry times")
	}
}
