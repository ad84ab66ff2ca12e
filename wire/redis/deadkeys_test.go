package redis

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A key that has expired or was flushed stays in the index until a command or the sweep finds it, and so does a hash
// whose fields have all expired.
var deaths = []string{"expiry", "flush", "field expiry"}

var generatedKey = regexp.MustCompile(`^[slhtzxpg][12]$`)

// TestDeadKeysAreMissingKeys runs each command on large keys of which some are dead, and on a server that has deleted
// those keys. Replies and data must be equal, and no memory may leak or be freed twice.
func TestDeadKeysAreMissingKeys(t *testing.T) {
	g := newGrammar(t, "8.0.0")
	g.rand = rand.New(rand.NewPCG(testenv.Seed(t), 3))
	lazy, plain := newRig(t).as72().dial(), newRig(t).as72().dial()
	payloads := largePayloads(t, plain)
	for _, v := range slices.Clone(g.verbs) {
		g.verbs = []verb{v}
		requests := testenv.Scale(1, 300)
		if v.group == "generic" { // these commands handle all types
			requests *= 20
		}
		for range requests {
			args := g.request()
			var living, dead []string
			for _, a := range args {
				if generatedKey.MatchString(a) && !slices.Contains(living, a) && !slices.Contains(dead, a) {
					if g.rand.IntN(2) == 0 {
						living = append(living, a)
					} else {
						dead = append(dead, a)
					}
				}
			}
			if g.rand.IntN(4) == 0 { // avoids the fast paths
				args = append([]string{"eval", "return redis.pcall(unpack(ARGV))", "0"}, args...)
			}
			death := g.pick(deaths...)
			for _, key := range dead {
				payload := payloads[g.pick(key[:1], "l", "x")] // the dead key's type must not matter
				switch death {
				case "expiry":
					lazy.must("restore", key, "1", payload)
				case "flush":
					lazy.must("restore", key, "0", payload)
				default:
					lazy.must("restore", key, "0", payloads["h"])
					lazy.must(slices.Concat([]string{"hpexpire", key, "1", "fields", fmt.Sprint(largeCount)}, largeElements(1))...)
				}
			}
			if death == "flush" {
				lazy.must("flushdb")
			}
			var replies, digests [2]string
			for i, c := range []*rigClient{lazy, plain} {
				for _, key := range living {
					c.must("restore", key, "0", payloads[key[:1]])
				}
				c.rig.nowMS += 2
				replies[i] = c.call(args...)
				if c.rig.nowMS += 5; c.parked {
					c.rig.resume()
					replies[i] = string(c.reply())
				}
				digests[i] = c.call("debug", "digest")
				if n := c.leakedChunks(); n != 0 {
					t.Fatalf("%.300s, with %s of %v: %d chunks are allocated in an empty store", quoteAll(args), death, dead, n)
				}
			}
			if slices.Contains(sampled, v.words[0]) || v.words[0] == "randomkey" {
				continue
			}
			if want, have := explain(args, nil, []byte(replies[1]), []byte(replies[0])); have != want || digests[0] != digests[1] {
				t.Fatalf("%.300s, with %s of %v: got %s and the digest %s, want %s and %s", quoteAll(args), death, dead, have, digests[0], want, digests[1])
			}
		}
	}
}

// leakedChunks removes all keys, and returns the number of chunks that are still allocated. A double free makes it
// negative.
func (c *rigClient) leakedChunks() int {
	c.must("reset")
	c.must("flushall")
	store := c.rig.server.env.Store
	store.Handle(0).RemoveFlushed(c.rig.nowMS)
	return store.AllocatedChunks() - int(store.Stats().Items) // one item may hold the database mapping
}

// must sends a request that must not fail.
func (c *rigClient) must(args ...string) {
	c.rig.t.Helper()
	if reply := c.call(args...); reply == "" || reply[0] == '-' {
		c.rig.t.Fatalf("%.100s: %q", quoteAll(args), reply)
	}
}

// largeCount elements of largeElements are too large for one leaf.
const largeCount = 40

// largeElements returns distinct strings, each of them `times` times in a row.
func largeElements(times int) (elements []string) {
	for i := range largeCount * times {
		elements = append(elements, fmt.Sprintf("%0250d", i/times))
	}
	return elements
}

// largePayloads returns the DUMP payload of a large value for each first letter of the grammar's keys.
func largePayloads(t *testing.T, c *rigClient) map[string]string {
	c.must("set", "s", strings.Repeat("7", 20_000))
	for key, command := range map[string]string{"l": "rpush", "t": "sadd", "p": "pfadd"} {
		c.must(append([]string{command, key}, largeElements(1)...)...)
	}
	for key, command := range map[string]string{"h": "hset", "z": "zadd", "g": "zadd"} {
		c.must(append([]string{command, key}, largeElements(2)...)...)
	}
	for i, element := range largeElements(1) {
		c.must("xadd", "x", fmt.Sprint("1-", i), "f", element)
	}
	payloads := map[string]string{}
	for _, key := range strings.Fields("s l t p h z g x") {
		v, _, err := resp.ParseValue([]byte(c.call("dump", key)))
		if err != nil {
			t.Fatal(err)
		}
		payloads[key] = string(v.Text)
	}
	c.must("flushall")
	return payloads
}
