package forward

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

func inMemory(*Env)      {}
func withLog(env *Env)   { env.WritesByLink = true }
func withFlash(env *Env) { env.ReadsByLink, env.WritesByLink = true, true }

var storageKinds = map[string]func(*Env){"memory": inMemory, "log": withLog, "flash": withFlash}

func TestLaterRequestsDoNotOvertakeLocalKeys(t *testing.T) {
	for name, storage := range storageKinds {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, storage)
			c, both := r.connect(r.nodes[1].memcache), value("{a}", "old")+value("{b}", "old")+end
			for _, pipeline := range []struct{ requests, replies, after string }{
				{"get {a} {b}\r\n" + set("{b}", "new"), both + stored, value("{b}", "new")},
				{"get {a} {b}\r\ndelete {b}\r\n", both + "DELETED\r\n", ""},
				{"gat -1 {a} {b}\r\n" + set("{b}", "new"), both + stored, value("{b}", "new")},
				{"flush_all\r\n" + set("{b}", "new"), "OK\r\n" + stored, value("{b}", "new")},
			} {
				c.expect(set("{a}", "old")+set("{b}", "old"), stored+stored)
				c.expect(pipeline.requests, pipeline.replies)
				c.expect("get {b}\r\n", pipeline.after+end)
			}
		})
	}
}

// The slot opens between two occurrences of its key in one request.
func TestRepeatedKeyKeepsItsOrder(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].memcache)
	c.expect(set("{a}", "1")+set("{b}", "2"), stored+stored)
	asked := 0
	refuses := func() bool { asked++; return asked == 1 }
	r.nodes[1].refuses.Store(&refuses)
	c.expect("gat -1 {c} {b} {a} {b}\r\n", value("{b}", "2")+value("{a}", "1")+end)
}

// The write may have been executed, so a retry of the reads of its slot could return its value.
func TestReadIsNotRetriedAfterLaterWrite(t *testing.T) {
	r := newRig(t)
	r.breakNextLink(3)
	r.connect(r.nodes[1].memcache).expect("get {a}\r\nget {d} {a}\r\nget {d}\r\n"+set("{a}", "new")+"get {a}\r\n",
		textUnknown+textUnknown+end+textUnknown+end)
}

// TestPipelinesRunInOrder compares the replies to random pipelines over a few keys with those of a single node. With
// refusals, the nodes turn down requests at random, as they do while slots move.
func TestPipelinesRunInOrder(t *testing.T) {
	for name, storage := range storageKinds {
		for _, refusals := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s,refusals=%v", name, refusals), func(t *testing.T) {
				seed := testenv.Seed(t)
				r, alone, rng := newRig(t, storage), newRig(t), rand.New(rand.NewPCG(seed, 0))
				if refusals {
					r.refuseAtRandom(seed)
				}
				for round := range testenv.Scale(50, 3000) {
					generate, quit := randomText, "quit\r\n"
					if round%3 == 0 {
						generate, quit = randomPacket, packet(binary.Quit, 0, 0, "", "")
					}
					var script strings.Builder
					for range 1 + rng.IntN(30) {
						script.WriteString(generate(rng))
					}
					script.WriteString(quit)
					got, want := r.converse(r.nodes[1].memcache, script.String()), alone.converse(alone.nodes[1].localMemcache, script.String())
					if got != want {
						t.Fatalf("round %d: %.3000q\ngot  %.3000q\nwant %.3000q", round, script.String(), got, want)
					}
				}
			})
		}
	}
}

// refuseAtRandom makes each node refuse some of the requests for its own slots. Node 1 retries them at once.
func (r *rig) refuseAtRandom(seed uint64) {
	for id := route.NodeID(1); id <= 3; id++ {
		rng := rand.New(rand.NewPCG(seed, uint64(id)))
		refuses := func() bool {
			r.nodes[1].cluster.changes.Add(1)
			return rng.IntN(6) == 0
		}
		r.nodes[id].refuses.Store(&refuses)
	}
}

// converse sends a script that ends the connection, and returns all replies.
func (r *rig) converse(address, script string) string {
	c := r.connect(address)
	defer c.conn.Close()
	c.send(script)
	replies, err := io.ReadAll(c.in)
	check(r.t, err)
	return string(replies)
}

// randomKey returns one of six keys: two share node 1's slot, one is on node 2, and three are in two slots of node 3.
func randomKey(rng *rand.Rand) string {
	return []string{"{b}", "{b}2", "{c}", "{a}", "{a}2", "{d}"}[rng.IntN(6)]
}

func randomText(rng *rand.Rand) string {
	key, number := randomKey(rng), fmt.Sprint(100+rng.IntN(900))
	keys := key
	for range rng.IntN(5) {
		keys += " " + randomKey(rng)
	}
	switch rng.IntN(40) {
	case 0:
		return "flush_all\r\n"
	case 1:
		return set(key, strings.Repeat(number, restMax)) // may arrive in several reads
	}
	requests := []string{
		"get " + keys, "get " + keys, "gat -1 " + keys, "gat 100 " + keys, "touch " + key + " 200", "delete " + key, "incr " + key + " 1",
		"set " + key + " 0 0 3\r\n" + number, "set " + key + " 0 0 3 noreply\r\n" + number, "add " + key + " 0 0 3\r\n" + number,
		"append " + key + " 0 0 3\r\n" + number, "ms " + key + " 3 q\r\n" + number, "mg " + key + " v t", "mg " + key + " v q T300",
		"md " + key + " q", "ma " + key + " N0 v", "mn",
	}
	return requests[rng.IntN(len(requests))] + "\r\n"
}

func randomPacket(rng *rand.Rand) string {
	key, number, opaque := randomKey(rng), fmt.Sprint(rng.IntN(1000)), rng.Uint32()
	if rng.IntN(30) == 0 {
		return packet(binary.FlushQ, opaque, 0, "", "")
	}
	requests := []string{
		getPacket(opaque, key), packet(binary.GetQ, opaque, 0, key, ""), packet(binary.GetKQ, opaque, 0, key, ""), packet(binary.GATQ, opaque, 4, key, ""),
		setPacket(opaque, key, number), packet(binary.SetQ, opaque, 8, key, number), packet(binary.AppendQ, opaque, 0, key, number),
		packet(binary.DeleteQ, opaque, 0, key, ""), packet(binary.Noop, opaque, 0, "", ""),
	}
	return requests[rng.IntN(len(requests))]
}
