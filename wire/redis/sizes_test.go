package redis

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// The store changes its layout at these lengths of a key, and of an element or a value.
var (
	keyLimits     = []int{2, 42, 255, 400, slab.InlineKeyMax}
	elementLimits = []int{20, 128, 351, 2000, 4000, 6000, 8000, 16 << 10, 32 << 10}
)

// In these requests, K and L stand for keys, E for an element, and I for the next stream ID.
var (
	sizedWrites = map[string][]string{
		"string": {"set K E", "append K E", "setrange K 9000 E", "getset K E"},
		"list":   {"rpush K E", "lpush K E", "lset K 0 E", "lpop K", "lmove K L left right", "ltrim K 1 -1"},
		"hash":   {"hset K E E", "hset K f E", "hdel K f"},
		"set":    {"sadd K E", "sunionstore L K L"},
		"zset":   {"zadd K 1 E", "zadd K 0.3 E", "zpopmin K", "zunionstore L 1 K"},
		"stream": {"xadd K I E E", "xadd K I f E", "xadd K I f E", "xgroup create K g 0 mkstream", "xreadgroup group g E streams K >", "xgroup destroy K g", "xtrim K maxlen 0"},
	}
	sizedMoves = []string{"rename K L", "copy K L replace", "copy K L replace", "copy K L db 1 replace", "move K 1", "swapdb 0 1", "expireat K 4000000000", "persist K", "del K"}
)

// TestSizesNearLimits writes, renames and copies keys and elements whose lengths are near the limits of the store's
// layouts. Redis must give the same replies, the effects must rebuild the same data, and all memory must be accounted for.
func TestSizesNearLimits(t *testing.T) {
	original, first := redistest.Start(t, "--enable-debug-command", "yes").Dial(), testenv.Seed(t)
	for kind, writes := range sizedWrites {
		t.Run(kind, func(t *testing.T) {
			source, target := newRigWith(t, 64<<20, true), newRigWith(t, 64<<20, true)
			source.nowMS = time.Now().UnixMilli()
			stream, queue := source.server.env.Effects, effects.NewQueue(64<<20, nil)
			stream.Follow(queue)
			c, copied, store := source.dial(), target.dial(), target.server.env.Store
			// This swap keeps the mapping from returning to the default, which LoadDatabases recognizes only in a new store.
			c.must("swapdb", "2", "3")
			for i := range testenv.Scale(40, 400) {
				seed := first + uint64(i)
				requests := sizedRequests(rand.New(rand.NewPCG(seed, 4)), writes)
				for j, reply := range original.Pipeline(requests...) {
					args := requests[j]
					if want, have := explain(args, nil, reply, []byte(c.call(args...))); have != want {
						t.Fatalf("seed %d, request %d, %.20q: have %.200s, want %.200s", seed, j, args, have, want)
					}
					if usage := c.call("memory", "usage", args[len(args)-1]); strings.HasPrefix(usage, ":-") {
						t.Fatalf("seed %d, request %d: the memory usage is %q", seed, j, usage)
					}
				}
				stream.Flush()
				for _, records, _ := queue.Next(); records != nil; _, records, _ = queue.Next() {
					if err := effects.NewPlayers(store, source.nowMS, store.Handle(0)).Play(records, true); err != nil {
						t.Fatalf("seed %d: %v", seed, err)
					}
				}
				store.LoadDatabases()
				target.server.env.Objects.SetDatabases(store.Databases())
				if have, want := copied.call("debug", "digest"), c.call("debug", "digest"); have != want {
					t.Fatalf("seed %d: the replayed data has the digest %q, want %q", seed, have, want)
				}
			}
			for _, each := range []*rigClient{c, copied} {
				n, stats := each.leakedChunks(), each.rig.server.env.Store.Stats()
				if n != 0 || stats.Bytes < 0 || stats.Bytes > 200*stats.Items {
					t.Errorf("an empty store has %d allocated chunks, and counts %d bytes", n, stats.Bytes)
				}
			}
		})
	}
}

// sizedRequests returns requests for two keys.
func sizedRequests(r *rand.Rand, writes []string) (requests [][]string) {
	near := func(limits []int) string {
		n := max(1, limits[r.IntN(len(limits))]+2-r.IntN(1<<r.IntN(7)))
		return (fmt.Sprint(r.Int()) + strings.Repeat("x", n))[:n]
	}
	keys, limits := []string{"a" + near(keyLimits), "b" + near(keyLimits)}, elementLimits[:1+r.IntN(len(elementLimits))]
	requests = [][]string{{"flushall"}}
	for id := range 40 {
		lines := writes
		if r.IntN(3) == 0 {
			lines = sizedMoves
		}
		args := strings.Fields(lines[r.IntN(len(lines))])
		r.Shuffle(2, func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
		for i, word := range args {
			switch word {
			case "K":
				args[i] = keys[0]
			case "L":
				args[i] = keys[1]
			case "E":
				args[i] = near(limits[len(limits)/2:])
			case "I":
				args[i] = strconv.Itoa(id + 1)
			}
		}
		requests = append(requests, args, []string{"type", keys[0]})
	}
	return append(requests, []string{"debug", "digest"})
}

func TestExpiryOfAContainerThatFillsTheLargestChunk(t *testing.T) {
	c, key := newRig(t).dial(), strings.Repeat("k", slab.InlineKeyMax)
	c.must("rpush", key, strings.Repeat("a", 351))
	c.must("rpush", key, strings.Repeat("b", 6000))
	c.expect(":1", "expire", key, "100")
	c.expect("$6000 "+strings.Repeat("b", 6000), "rpop", key)
}

func TestMemoryOfAnEmptiedStream(t *testing.T) {
	c, acknowledge := newRig(t).dial(), []string{"xack", "x", "g"}
	c.must("xgroup", "create", "x", "g", "0", "mkstream")
	for i := range 500 {
		c.must("xadd", "x", strconv.Itoa(i+1), "f", strings.Repeat("v", 100))
		acknowledge = append(acknowledge, strconv.Itoa(i+1))
	}
	c.pipeline("xreadgroup group g c streams x >; xtrim x maxlen 0")
	c.must(acknowledge...)
	if n, _ := strconv.Atoi(string(parseReply(c.call("memory", "usage", "x")).Text)); n <= 0 || n > 10_000 {
		t.Errorf("the stream uses %d bytes", n)
	}
}
