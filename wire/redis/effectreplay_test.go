package redis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab/effects"
)

// TestEffectsReplay checks that the effects of random commands rebuild the same keys in another store, as they must in
// recovery and on a replica. Each sequence has a new server, whose scratch buffers are still empty. A sequence uses
// only one data type, so that its commands work on each other's results.
func TestEffectsReplay(t *testing.T) {
	g := newGrammar(t, "7.0.9")
	verbs, first := g.verbs, testenv.Seed(t)
	groups := strings.Fields("string list hash set sorted-set stream bitmap geo hyperloglog")
	for i := range testenv.Scale(45, 5000) {
		seed := first + uint64(i)
		g.rand, g.entries = rand.New(rand.NewPCG(seed, 2)), 0
		g.verbs = slices.DeleteFunc(slices.Clone(verbs), func(v verb) bool {
			return v.group != groups[i%len(groups)] && (v.group != "generic" || g.rand.IntN(4) > 0)
		})
		t.Run("", func(t *testing.T) { replaySequence(t, g, seed) })
	}
}

func replaySequence(t *testing.T, g *grammar, seed uint64) {
	source, target := newRigWith(t, 16<<20, true), newRigWith(t, 16<<20, true)
	stream, queue := source.server.env.Effects, effects.NewQueue(64<<20, nil)
	stream.Follow(queue)
	requests := [][]string{{"set", "s1", ""}, {"rpush", "l1", "", ""}, {"hset", "h1", "", ""}, {"sadd", "t1", ""}, {"zadd", "z1", "0", ""}, {"xadd", "x1", "1-1", "", ""}}
	for range 100 {
		if args := g.request(); g.rand.IntN(4) > 0 {
			requests = append(requests, args)
		} else {
			requests = append(requests, append([]string{"eval", "return redis.pcall(unpack(ARGV))", "0"}, args...))
		}
	}
	c, copied := source.dial(), target.dial()
	store := target.server.env.Store
	for i, args := range requests {
		if c.call(args...); c.parked {
			source.nowMS += 5
			source.resume()
			c.reply()
		}
		target.nowMS = source.nowMS
		stream.Flush()
		for _, records, _ := queue.Next(); records != nil; _, records, _ = queue.Next() {
			if err := effects.NewPlayers(store, target.nowMS, store.Handle(0)).Play(records, true); err != nil {
				t.Fatalf("seed %d: %v after\n%s", seed, err, commandsText(requests[:i+1]))
			}
		}
		for _, look := range [][]string{{"debug", "digest"}, {"xinfo", "stream", "x1", "full"}, {"xinfo", "stream", "x2", "full"}} {
			if have, want := copied.call(look...), c.call(look...); have != want && settled(have) != settled(want) {
				t.Fatalf("seed %d, %s: have %q, want %q after\n%s", seed, quoteAll(look), have, want, commandsText(requests[:i+1]))
			}
		}
	}
	if n := copied.leakedChunks(); n != 0 {
		t.Errorf("seed %d: %d chunks are allocated in the emptied copy", seed, n)
	}
}
