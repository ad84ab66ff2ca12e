package redis

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/replication"
)

// A follower applies a rig's effects to a second rig, as recovery and a cluster's replica do.
type follower struct {
	source, target *rig
	queue          *effects.Queue
	players        *effects.Players
}

func newFollower(t *testing.T) *follower {
	f := &follower{source: newRigWith(t, 64<<20, true), target: newRigWith(t, 64<<20, true), queue: effects.NewQueue(64<<20, nil)}
	store := f.target.server.env.Store
	f.players = effects.NewPlayers(store, f.source.nowMS, store.Handle(0))
	f.source.server.env.Effects.Follow(f.queue)
	return f
}

// catchUp returns the size of the records that it has applied.
func (f *follower) catchUp(t *testing.T) (size int) {
	f.source.server.env.Effects.Flush()
	for _, records, _ := f.queue.Next(); records != nil; _, records, _ = f.queue.Next() {
		size += len(records)
		if err := f.players.Play(records, true); err != nil {
			t.Fatal(err)
		}
	}
	return size
}

func TestSmallChangeOfLargeValueLogsLittle(t *testing.T) {
	for create, changes := range map[string][]string{
		"append k 0123456789N": {"append k x", "setrange k 5 N", "setrange k 1000N x", "setbit k 9000N 1", "bitfield k incrby u8 #2000N 1 set u1 N 1", "expire k 100N"},
		"pfadd k N":            {"pfadd k xN"},
		"rpush k N":            {"rpush k x", "lpop k", "lset k 2000 N", "linsert k before 2500 N", "lrem k 1 3N", "lmove k k left right", "ltrim k 1 -1"},
		"hset k N 1":           {"hset k xN 1", "hincrby k 1 1", "hdel k 1N", "hexpire k 1000 fields 1 2N"},
		"sadd k N":             {"sadd k -N", "sadd k xN", "spop k", "srem k 1N"},
		"zadd k N N":           {"zadd k 1 xN", "zincrby k 1 1N", "zpopmin k", "zremrangebyrank k 0 0"},
		"xadd k * f N":         {"xadd k maxlen 2000 * f v", "xgroup create k gN 0", "xreadgroup group g10 c count 1 streams k >"},
	} {
		f := newFollower(t)
		c := f.source.dial()
		run := func(line string, first, count int) (bytesEach int) {
			for n := range count {
				if reply := c.call(strings.Fields(strings.ReplaceAll(line, "N", fmt.Sprint(first+n)))...); reply[0] == '-' {
					t.Fatalf("%s: %s", line, reply)
				}
			}
			return f.catchUp(t) / count
		}
		run(create, 0, 4000)
		for _, change := range changes {
			if size := run(change, 10, 40); size == 0 || size > 400 {
				t.Errorf("%s logs %d bytes", change, size)
			}
		}
		if have, want := f.target.dial().call("debug", "digest"), c.call("debug", "digest"); have != want {
			t.Errorf("the copy differs after %q", changes)
		}
	}
}

// The players reuse the memory of a change. A later value must not expect runs from a predecessor, as an append does.
func TestFollowerStoresLongValueAfterAppend(t *testing.T) {
	f := newFollower(t)
	c := f.source.dial()
	long := strings.Repeat("a", 100_000) + strings.Repeat("b", 100_000)
	for _, request := range [][]string{{"set", "k", long}, {"append", "k", "x"}, {"set", "other", long}} {
		c.call(request...)
		f.catchUp(t)
	}
	if f.target.dial().call("get", "other") != c.call("get", "other") {
		t.Error("the follower has another value")
	}
}

// A key that changed during the dump is sent as it is afterwards. If it is gone by then, an older change must not create it.
func TestAppendDoesNotCreateKeyOnRedisReplica(t *testing.T) {
	r := newRigWith(t, 16<<20, true)
	feed := replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
	c := r.dial()
	c.call("set", "k", strings.Repeat("a", 2000))
	replicatedCommands(t, r, feed)
	feed.Dumped()
	c.call("append", "k", "x")
	r.server.env.Effects.Flush()
	c.call("del", "k")
	if text := commandsText(replicatedCommands(t, r, feed)); strings.Contains(text, "SETRANGE") || !strings.Contains(text, "DEL") {
		t.Errorf("the replica gets:\n%s", text)
	}
}

// TestEditsOfLongStrings compares a server, its follower and its Redis replica with a Redis that runs the same commands.
// Until the follower catches up, the log pins a value that it has recorded whole.
func TestEditsOfLongStrings(t *testing.T) {
	original, replica, f := redistest.Start(t).Dial(), redistest.Start(t).Dial(), newFollower(t)
	feed := replication.NewFeed(f.source.server.env.Effects, f.source.server.env.Objects.Databases, 256<<20, func() {})
	feed.Dumped()
	c, copied, r := f.source.dial(), f.target.dial(), rand.New(rand.NewPCG(testenv.Seed(t), 3))
	length := 0
	for i := range testenv.Scale(600, 20_000) {
		text := strings.Repeat(string(rune('a'+i%26)), 1+r.IntN(1<<r.IntN(17)))
		at := max(0, length+r.IntN(1<<r.IntN(18))-r.IntN(1<<r.IntN(18)))
		request := [][]string{
			{"append", "k", text}, {"append", "k", text}, {"setrange", "k", fmt.Sprint(at), text}, {"setbit", "k", fmt.Sprint(8 * at), "1"},
			{"bitfield", "k"},
		}[r.IntN(5)]
		for request[0] == "bitfield" && (len(request) == 2 || r.IntN(6) > 0) {
			near := []int{0, at, r.IntN(at + 1)}[r.IntN(3)]
			request = append(request, "incrby", fmt.Sprint("i", 1+r.IntN(64)), fmt.Sprint(8*near+r.IntN(100)), fmt.Sprint(r.Int64()),
				"get", "i64", fmt.Sprint(8*near+r.IntN(200)))
		}
		if length > 400_000 {
			request = []string{"set", "k", text}
		}
		f.source.server.env.Store.SetOldPeers(false, r.IntN(10) == 0)
		c.expect(strings.Join(strings.Fields(string(original.Call(request...))), " "), request...)
		fmt.Sscanf(c.call("strlen", "k"), ":%d", &length)
		if r.IntN(3) > 0 {
			continue
		}
		f.catchUp(t)
		replica.Pipeline(replicatedCommands(t, f.source, feed)...)
		want := string(original.Call("get", "k"))
		for name, have := range map[string]string{"server": c.call("get", "k"), "follower": copied.call("get", "k"), "replica": string(replica.Call("get", "k"))} {
			if have != want {
				t.Fatalf("after request %d, the %s has another value", i, name)
			}
		}
	}
	f.catchUp(t)
	if n := c.leakedChunks() + copied.leakedChunks(); n != 0 {
		t.Errorf("%d chunks are allocated in the emptied stores", n)
	}
}

// A Redis replica caches the count in its own copy of the value.
func TestCountOfHyperLogLogOnRedisReplica(t *testing.T) {
	replica, r := redistest.Start(t).Dial(), newRigWith(t, 16<<20, true)
	feed := replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
	feed.Dumped()
	c, count := r.dial(), ""
	for round := range 3 {
		for i := range 3000 {
			c.call("pfadd", "k", fmt.Sprint(round, i))
		}
		replica.Pipeline(replicatedCommands(t, r, feed)...)
		count = string(replica.Call("pfcount", "k"))
	}
	if want := c.call("pfcount", "k"); count != want {
		t.Errorf("the replica counts %q, want %q", count, want)
	}
}
