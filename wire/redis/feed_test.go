package redis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// TestFeed checks that Redis has the same data after it has applied the replication stream of random requests.
func TestFeed(t *testing.T) {
	server := redistest.Start(t, "--enable-debug-command", "yes", "--hz", "500")
	original, reader := server.Dial(), server.Dial()
	r := newRigWith(t, 64<<20, true)
	r.nowMS = time.Now().UnixMilli()
	f := replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
	f.Dumped()
	c, g := r.dial(), newGrammar(t, "7.0.9")
	n := *sequences / 8
	if testing.Short() {
		n = 40
	}
	for i := range n {
		seed := *firstSeed + uint64(i)
		g.rand, g.entries = rand.New(rand.NewPCG(seed, 1)), 0
		c.call("reset")
		if i%8 == 0 {
			c.call("flushall")
		}
		for queued := false; g.rand.IntN(60) > 0; {
			if r.nowMS = max(r.nowMS, time.Now().UnixMilli()); strings.HasPrefix(c.call(g.step(queued)...), "+QUEUED") {
				queued = true
			} else if queued = false; c.parked {
				r.nowMS += 5
				r.resume()
				c.reply()
			}
		}
		c.call("reset")
		sent := replicatedCommands(t, r, f)
		for j, reply := range original.Pipeline(sent...) {
			v, _, _ := resp.ParseValue(reply)
			for _, part := range append(v.Values, v) {
				if part.Kind == '-' {
					t.Errorf("seed %d: %s: %s\n%.3000s", seed, quoteAll(sent[j]), part.Text, commandsText(sent[max(0, j-len(v.Values)):j]))
				}
			}
		}
		for db := range 2 {
			which := []string{"select", string(rune('0' + db))}
			reader.Call(which...)
			c.call(which...)
			for _, look := range [][]string{{"debug", "digest"}, {"xinfo", "stream", "x1", "full"}, {"xinfo", "stream", "x2", "full"}, {"dbsize"}} {
				want, have := settled(c.call(look...)), settled(string(reader.Call(look...)))
				for end := time.Now().Add(3 * time.Second); want != have && time.Now().Before(end); { // Redis may not have removed all expired keys yet
					have = settled(string(reader.Call(look...)))
				}
				if want != have {
					t.Fatalf("seed %d, database %d, %s:\nhave %.3000s\nwant %.3000s\n%s\nsent\n%.5000s", seed, db, quoteAll(look), have, want, differing(c, reader), commandsText(sent))
				}
			}
		}
	}
}

// TestFeedOfDatabases checks that a change that falls back to RESTORE does not disturb the commands for another
// database.
func TestFeedOfDatabases(t *testing.T) {
	r := newRigWith(t, 64<<20, true)
	f := replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
	f.Dumped()
	c, first := r.dial(), "{06S}" // a key in slot 0
	c.call("select", "1")
	c.call("rpush", first, "x", "a", "x", "a")
	c.call("select", "0")
	c.call("set", "a", "1")
	replicatedCommands(t, r, f)
	c.call("select", "1")
	c.call("lrem", first, "0", "x")
	c.call("select", "0")
	c.call("mset", "a", "2", "b", "2")
	names := ""
	for _, words := range replicatedCommands(t, r, f) {
		names += words[0] + " "
	}
	if names != "MULTI SET SET EXEC SELECT RESTORE " {
		t.Error(names)
	}
}

// The function `differing` lists the keys that differ between two servers.
func differing(c *rigClient, reader *redistest.Client) (text string) {
	list, _, _ := resp.ParseValue([]byte(c.call("keys", "*")))
	for _, name := range append(reader.Value("keys", "*").Values, list.Values...) {
		key := string(name.Text)
		for _, look := range [][]string{{"debug", "digest-value", key}, {"pexpiretime", key}, {"type", key}} {
			if want, have := c.call(look...), string(reader.Call(look...)); want != have {
				text += fmt.Sprintf("%s: have %q, want %q\n", quoteAll(look), have, want)
			}
		}
	}
	return text
}

// The function `settled` removes the fields that are not replicated or that depend on the implementation.
func settled(reply string) string {
	v, _, _ := resp.ParseValue([]byte(reply))
	clearFields(v, "seen-time", "radix-tree-keys", "radix-tree-nodes")
	return showValue(v)
}

// clearFields replaces the integers that follow the given names, at any depth.
func clearFields(v resp.Value, names ...string) {
	for i, part := range v.Values {
		if i > 0 && part.Kind == ':' && slices.Contains(names, string(v.Values[i-1].Text)) {
			v.Values[i].Text = nil
		}
		clearFields(part, names...)
	}
}

// replicatedCommands returns the commands that a feed produces for the pending changes.
func replicatedCommands(t *testing.T, r *rig, f *replication.Feed) (all [][]string) {
	r.server.env.Effects.Flush()
	for more := true; more; {
		var in []byte
		var err error
		if in, more, err = f.Append(nil, r.server.workers[0].space, r.nowMS); err != nil {
			t.Fatal(err)
		}
		var request resp.Request
		for len(in) > 0 {
			n, whole, err := request.Parse(in)
			if !whole || err != nil {
				t.Fatalf("%q: %v", in, err)
			}
			var words []string
			for _, a := range request.Args {
				words = append(words, string(a))
			}
			all, in = append(all, words), in[n:]
			request.Done()
		}
	}
	return all
}

func commandsText(all [][]string) (text string) {
	for _, words := range all {
		text += quoteAll(words) + "\n"
	}
	return text
}

// A change that replaces the only element of a value must not empty the value on the replica.
func TestFeedKeepsExpiryOfSingleElements(t *testing.T) {
	original, r := redistest.Start(t).Dial(), newRigWith(t, 64<<20, true)
	r.nowMS = time.Now().UnixMilli()
	f := replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
	f.Dumped()
	c := r.dial()
	for _, element := range []string{"1", strings.Repeat("1", 5000)} {
		for create, changes := range map[string][]string{
			"rpush k E":    {"lmove k k left right", "rpoplpush k k", "lset k 0 x", "sort k alpha store k"},
			"zadd k 1 E":   {"zadd k 2 E", "zincrby k 1 E", "zadd k 1 E 5 E", "geoadd k 1 1 E"},
			"sadd k E":     {"smove k k E", "sadd k E"},
			"hset k E 1":   {"hset k E 2", "hincrby k E 1", "hincrbyfloat k E 0.5", "hset k E EE"},
			"xadd k 1 E v": {"xadd k maxlen 1 2 E v", "xtrim k maxlen 0"},
		} {
			for _, change := range changes {
				for _, line := range []string{"del k", create, "expire k 1000", change} {
					c.call(strings.Fields(strings.ReplaceAll(line, "E", element))...)
					original.Pipeline(replicatedCommands(t, r, f)...)
				}
				if have, want := string(original.Call("pexpiretime", "k")), c.call("pexpiretime", "k"); have != want {
					t.Errorf("after %s the replica's key expires at %q, not %q", change, have, want)
				}
			}
		}
	}
}

func TestFlushDuringTheDumpFollowsIt(t *testing.T) {
	for _, swaps := range []bool{false, true} {
		r := newRigWith(t, 64<<20, true)
		c := r.dial()
		c.call("select", "3")
		c.call("set", "dumped", "1")
		f := replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
		for _, key := range []string{"flushed", "kept"} {
			c.call("flushdb")
			c.call("set", key, "1")
		}
		if swaps {
			c.call("swapdb", "3", "4")
		}
		r.server.env.Effects.Flush()
		if err := f.Note(); (err != nil) != swaps {
			t.Fatalf("with SWAPDB: %v; the feed returns %v", swaps, err)
		} else if swaps {
			continue
		}
		f.Dumped()
		got := ""
		for _, words := range replicatedCommands(t, r, f) {
			got += fmt.Sprint(words[:min(len(words), 2)])
		}
		if got != "[SELECT 3][FLUSHDB][RESTORE kept]" {
			t.Error(got)
		}
	}
}

func TestMessageFollowsEarlierChanges(t *testing.T) {
	r := newRigWith(t, 64<<20, true)
	f := replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
	f.Dumped()
	r.dial().call("set", "k", "v")
	f.QueueCommand("publish", "changed", "k")
	if got := fmt.Sprint(replicatedCommands(t, r, f)); got != "[[SELECT 0] [SET k v] [publish changed k]]" || f.HasPendingMessages() {
		t.Error(got)
	}
}

// Sentinel must prefer the replica that has acknowledged a write, although another one has had a longer stream.
func TestAcknowledgedReplicaHasTheHighestOffset(t *testing.T) {
	r := newRigWith(t, 64<<20, true)
	c, replicas := r.dial(), &r.server.replica.Replicas
	offsets := map[*replication.Replica]int64{}
	attach := func(port string) *replication.Replica {
		x := &replication.Replica{Port: port, Feed: replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})}
		offsets[x] = replicas.Add(x)
		return x
	}
	send := func(x *replication.Replica) {
		r.server.env.Effects.Flush()
		for more := true; more; {
			var out []byte
			var err error
			if out, more, err = x.Feed.Append(nil, r.server.workers[0].space, r.nowMS); err != nil {
				t.Fatal(err)
			}
			x.RecordSent(out, 1)
			offsets[x] += int64(len(out))
		}
	}
	large := make([]byte, 600<<10)
	rand.NewChaCha8([32]byte{}).Read(large)
	c.call("hset", "large", "f", string(large))
	early, importer, late := attach("1"), attach("0"), attach("2")
	early.Feed.Dumped()
	importer.Feed.Dumped()
	c.call("hset", "large", "g", "1")
	send(early)
	send(late)
	late.Feed.Dumped()
	send(late) // the whole hash

	c.call("set", "k", "v")
	request := replicas.Ask(r.server.env.Effects.Open())
	send(early)
	early.Acknowledge(offsets[early], r.nowMS)
	if n := replicas.Have(request); n != 1 || offsets[early] <= offsets[late] {
		t.Errorf("WAIT counts %d; the offset is %d with the write and %d without", n, offsets[early], offsets[late])
	}
	if send(importer); offsets[importer] > 1000 {
		t.Errorf("an import got %d bytes", offsets[importer])
	}
	send(late)
	send(early)
	before := replicas.Offset()
	send(late)
	if send(early); replicas.Offset() != before {
		t.Error("idle streams keep growing")
	}
}

// TestFeedKeepsEntriesRead copies trimmed streams, whose groups have read more entries than the copy has.
func TestFeedKeepsEntriesRead(t *testing.T) {
	testenv.LongOnly(t)
	original, r := redistest.StartLater(t, redistest.Redis8).Dial(), newRigWith(t, 64<<20, true)
	f := replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
	f.Dumped()
	c := r.dial()
	for _, kept := range []string{"1", "0"} {
		c.pipeline("del s; xadd s 1 a b; xadd s 2 a b; xadd s 3 a b; xgroup create s g 0; xreadgroup group g c noack streams s >; xtrim s maxlen " + kept)
		c.must("copy", "s", "t", "replace")
		for _, reply := range original.Pipeline(replicatedCommands(t, r, f)...) {
			if strings.Contains(string(reply), "-ERR") {
				t.Errorf("the replica answers %q", reply)
			}
		}
		if have := string(original.Call("xinfo", "groups", "t")); !strings.Contains(have, "entries-read\r\n:3\r\n$3\r\nlag\r\n:0\r\n") {
			t.Errorf("with %s entries, the replica has the group %q", kept, have)
		}
	}
}
