package redis

import (
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

func parseReply(reply string) resp.Value {
	v, _, _ := resp.ParseValue([]byte(reply))
	return v
}

// describeHash lists a hash's fields, values and expiry times in order.
func describeHash(call func(...string) string, key string) string {
	all, ask := parseReply(call("hgetall", key)).Values, []string{"hpexpiretime", key, "fields", ""}
	for pair := range slices.Chunk(all, 2) {
		ask = append(ask, string(pair[0].Text))
	}
	ask[3] = strconv.Itoa(len(all) / 2)
	var lines []string
	for i, at := range parseReply(call(ask...)).Values {
		lines = append(lines, fmt.Sprintf("%s=%s@%s", all[2*i].Text, all[2*i+1].Text, at.Text))
	}
	slices.Sort(lines)
	return strings.Join(lines, " ")
}

// tick advances the clock and runs the periodic work of all loops.
func (r *rig) tick(ms int64) {
	r.nowMS += ms
	for loop := range r.server.workers {
		r.server.env.Store.Handle(loop).Tick(r.nowMS)
		r.server.Tick(loop, r.nowMS)
	}
	r.resume()
}

func (c *rigClient) expect(want string, args ...string) {
	c.rig.t.Helper()
	if have := strings.TrimSpace(strings.ReplaceAll(c.call(args...), "\r\n", " ")); have != want {
		c.rig.t.Fatalf("%.200q: have %.300q, want %.300q", args, have, want)
	}
}

type modelField struct {
	value string
	atMS  int64 // -1: never
}

type hashModel map[string]modelField

func (m hashModel) String() string {
	var lines []string
	for field, f := range m {
		lines = append(lines, fmt.Sprintf("%s=%s@%d", field, f.value, f.atMS))
	}
	slices.Sort(lines)
	return strings.Join(lines, " ")
}

// change runs a random command on the key h and on the model.
func (m hashModel) change(c *rigClient, r *rand.Rand, fields int) {
	n := r.IntN(fields)
	field, value, atMS := "f"+strconv.Itoa(n), strconv.Itoa(r.IntN(1000)), c.rig.nowMS+1+r.Int64N(3000)
	if n == 100 {
		field += strings.Repeat("x", 9000) // a field this long is stored outside its leaf node
	}
	old, exists := m[field]
	at, count := strconv.FormatInt(atMS, 10), map[bool]string{false: ":0", true: ":1"}
	switch r.IntN(8) {
	case 0:
		c.expect(count[!exists], "hset", "h", field, value)
		m[field] = modelField{value, -1}
	case 1:
		c.expect(count[exists], "hdel", "h", field)
		delete(m, field)
	case 2:
		if c.call("hpexpireat", "h", at, "fields", "1", field); exists {
			m[field] = modelField{old.value, atMS}
		}
	case 3:
		if c.call("hpersist", "h", "fields", "1", field); exists {
			m[field] = modelField{old.value, -1}
		}
	case 4:
		if !exists {
			old = modelField{"0", -1}
		}
		sum, _ := strconv.Atoi(old.value)
		c.expect(":"+strconv.Itoa(sum+1), "hincrby", "h", field, "1")
		m[field] = modelField{strconv.Itoa(sum + 1), old.atMS}
	default:
		c.expect(":1", "hsetex", "h", "pxat", at, "fields", "1", field, value)
		m[field] = modelField{value, atMS}
	}
}

// TestFieldExpiry compares a hash with a model while time passes. It also checks copies of the hash, and the hashes
// that other stores rebuild from its effects and from a multi-part snapshot.
func TestFieldExpiry(t *testing.T) {
	for _, fields := range []int{3, 40, 1500} {
		source, follower, recovered := newRigWith(t, 16<<20, true).as72(), newRigWith(t, 16<<20, true), newRigWith(t, 16<<20, true)
		stream, queue := source.server.env.Effects, effects.NewQueue(64<<20, nil)
		stream.Follow(queue)
		c, m, r := source.dial(), hashModel{}, rand.New(rand.NewPCG(testenv.Seed(t), uint64(fields)))
		for round := range testenv.Scale(12, 200) {
			for range r.IntN(2 * fields) {
				m.change(c, r, fields)
			}
			if source.nowMS += r.Int64N(1500); round%3 == 0 {
				source.tick(1)
			}
			maps.DeleteFunc(m, func(_ string, f modelField) bool { return f.atMS > 0 && f.atMS <= source.nowMS })
			c.expect(":"+strconv.Itoa(len(m)), "hlen", "h")
			for _, field := range parseReply(c.call("hrandfield", "h", "-20")).Values {
				if _, ok := m[string(field.Text)]; !ok {
					t.Fatalf("HRANDFIELD returns the expired %s", field.Text)
				}
			}
			c.call("del", "renamed", "restored")
			c.call("copy", "h", "copy")
			c.call("rename", "copy", "renamed")
			c.call("restore", "restored", "0", string(parseReply(c.call("dump", "h")).Text))
			stream.Flush()
			for _, records, _ := queue.Next(); records != nil; _, records, _ = queue.Next() {
				play(t, follower, records)
			}
			recovered.dial().call("flushall")
			play(t, recovered, snapshotOf(source, "h"))
			follower.nowMS, recovered.nowMS = source.nowMS, source.nowMS
			for name, have := range map[string]string{
				"itself": describeHash(c.call, "h"), "copy": describeHash(c.call, "renamed"), "payload": describeHash(c.call, "restored"),
				"effects": describeHash(follower.dial().call, "h"), "snapshot": describeHash(recovered.dial().call, "h"),
			} {
				if have != m.String() {
					t.Fatalf("%d fields, round %d, %s:\nhave %.500s\nwant %.500s", fields, round, name, have, m)
				}
			}
			c.call("hset", "h", "f0", "0") // this write makes the next snapshot newer than the FLUSHALL on the recovered server
			m["f0"] = modelField{"0", -1}
		}
		c.call("del", "h", "renamed", "restored")
		var counts [1]slab.KeyCount
		if source.server.env.Store.CountKeys(counts[:], 0, source.nowMS, nil); counts[0] != (slab.KeyCount{}) || source.server.env.Store.Stats().Bytes != 0 {
			t.Errorf("an empty store counts %+v and %d bytes", counts[0], source.server.env.Store.Stats().Bytes)
		}
	}
}

func play(t *testing.T, r *rig, records []byte) {
	t.Helper()
	store := r.server.env.Store
	if err := effects.NewPlayers(store, r.nowMS, store.Handle(0)).Play(records, true); err != nil {
		t.Fatal(err)
	}
}

// snapshotOf returns the records of a container, in parts of 500 bytes.
func snapshotOf(r *rig, key string) (records []byte) {
	h, batch := r.server.env.Store.Handle(0), r.server.env.Effects.NewBatch()
	defer batch.Clear()
	k := h.Key(0, []byte(key))
	h.Look(&k, r.nowMS, func(it slab.Item) {
		for from, _ := batch.AddPacked(it, it.Stamp(), nil, 500); from != nil; {
			from, _ = batch.AddPacked(it, it.Stamp(), from, 500)
		}
	})
	for _, chunk := range batch.AppendChunks(nil) {
		records = append(records, slices.Concat(chunk.Pieces...)...)
	}
	return records
}

func TestExpiredFieldsAreRemovedInTheBackground(t *testing.T) {
	r := newRig(t).as72()
	c, subscriber := r.dial(), r.dial()
	c.call("config", "set", "notify-keyspace-events", "Khg")
	for i := range 10_000 {
		c.call("hsetex", "h", "px", "50", "fields", "1", strconv.Itoa(i), "v")
	}
	if info := c.call("info", "keyspace"); !strings.Contains(info, "subexpiry=1") {
		t.Error(info)
	}
	subscriber.call("subscribe", "__keyspace@0__:h")
	for range 10 {
		r.tick(100)
	}
	c.expect(":0", "exists", "h")
	var events []string
	for b := subscriber.reply(); b != nil; b = subscriber.reply() {
		events = append(events, string(parseReply(string(b)).Values[2].Text))
	}
	if events = slices.Compact(events); !slices.Equal(events, []string{"hexpired", "del"}) {
		t.Errorf("events %q", events)
	}
	if info := c.call("info", "stats"); !strings.Contains(info, "expired_subkeys:10000\r") {
		t.Error(info)
	}
}

// Repeatedly setting and removing a field's expiry time must not increase the reported size of its hash.
func TestFieldExpiryDoesNotLeak(t *testing.T) {
	c, usage := newRig(t).dial(), ""
	c.call("hset", "h", "a", "1")
	for i := range 50 {
		c.call("hexpire", "h", "100", "fields", "1", "a")
		if c.call("hpersist", "h", "fields", "1", "a"); i == 0 {
			usage = strings.TrimSpace(c.call("memory", "usage", "h"))
		}
	}
	c.expect(usage, "memory", "usage", "h")
}

// The payloads come from Redis 8.8 (in its encodings for small and large hashes) and from Valkey 9.1.
func TestPayloadsWithFieldExpiry(t *testing.T) {
	const small = "a=1@4000000000000 b=2@-1"
	large := small + " c=" + strings.Repeat("x", 65) + "@4000000000005"
	c := newRig(t).dial()
	for text, want := range map[string]string{
		"1900409452a30300001d1d00000006008161020101f400409452a30300000981620202010001ff0e00c745bbffc99b017f":                     small,
		"1800409452a303000003060163c3094041017878e03400017878010161c001000162c0020e00f354f023b5730270":                           large,
		"16030161c00100409452a30300000162c002ffffffffffffffff0163c3094041017878e0340001787805409452a303000050007ba544600964f709": large,
	} {
		payload, _ := hex.DecodeString(text)
		c.expect("+OK", "restore", "h", "0", string(payload), "replace")
		for _, format := range []string{"redis", "valkey", "redis"} {
			if have := describeHash(c.call, "h"); have != want {
				t.Errorf("%.10s: have %s, want %s", text, have, want)
			}
			c.expect("+OK", "config", "set", "panda-dump-format", format)
			c.expect("+OK", "debug", "reload")
		}
	}
}

func TestOldPeersGetNothingNew(t *testing.T) {
	r := newRig(t)
	c, refused := r.dial(), "-"+command.ErrOldPeers
	c.call("hsetex", "timed", "ex", "100", "fields", "1", "a", "1")
	payload := string(parseReply(c.call("dump", "timed")).Text)
	c.call("hset", "h", "a", "1")
	r.server.env.Store.SetOldPeers(true, true)
	c.expect(refused, "hexpire", "h", "100", "fields", "1", "a")
	c.expect(refused, "hgetex", "h", "ex", "100", "fields", "1", "a")
	c.expect(refused, "hsetex", "h", "ex", "100", "fields", "1", "a", "2")
	c.expect(refused, "restore", "new", "0", payload)
	c.expect(refused, "set", strings.Repeat("k", slab.InlineKeyMax+1), "v")
	c.expect(refused, "rename", "h", strings.Repeat("k", slab.InlineKeyMax+1))
	c.expect(":1", "hsetex", "h", "fields", "1", "b", "2")
	c.expect(":2", "dbsize")
	if have := describeHash(c.call, "h"); have != "a=1@-1 b=2@-1" {
		t.Error(have)
	}
}

// TestHashOfExpiredFieldsIsMissing checks that, before the sweep, each command treats a hash with only expired fields
// like a missing key.
func TestHashOfExpiredFieldsIsMissing(t *testing.T) {
	source, follower, empty := newRigWith(t, 16<<20, true).as72(), newRigWith(t, 16<<20, true).as72(), newRig(t).as72()
	stream, queue := source.server.env.Effects, effects.NewQueue(64<<20, nil)
	stream.Follow(queue)
	c, judge := source.dial(), empty.dial()
	for _, fields := range []int{1, 300} {
		create := []string{"hsetex", "h", "px", "5", "fields", strconv.Itoa(fields)}
		for i := range fields {
			create = append(create, "field"+strconv.Itoa(i), "a value")
		}
		for _, request := range []string{"exists h", "type h", "pttl h", "keys h", "get h", "del h", "touch h", "object encoding h", "expire h 10",
			"persist h", "rename h g", "copy h g", "move h 1", "set h 1 nx", "set h 1 keepttl", "msetnx h 1", "incr h", "append h x", "setrange h 2 x",
			"rpush h x", "llen h", "sadd h x", "zadd h 1 x", "xadd h 1 a b", "hset h a b", "hincrbyfloat h a 1.5", "renamenx list h", "copy list h",
			"lmove list h left left", "sunionstore h none"} {
			for _, client := range []*rigClient{c, judge} {
				client.call("del", "h", "list")
				client.call("rpush", "list", "x")
			}
			c.call(create...)
			c.call("expire", "h", "1000")
			source.nowMS += 10
			for _, args := range [][]string{strings.Fields(request), {"type", "h"}, {"pttl", "h"}, {"dump", "h"}} {
				if have, want := c.call(args...), judge.call(args...); have != want {
					t.Errorf("%d fields, %s: %q answers %q, want %q", fields, request, args, have, want)
				}
			}
			stream.Flush()
			for _, records, _ := queue.Next(); records != nil; _, records, _ = queue.Next() {
				play(t, follower, records)
			}
			follower.nowMS = source.nowMS
			if have, want := follower.dial().call("dump", "h"), judge.call("dump", "h"); have != want {
				t.Errorf("%d fields, %s: a replica has %q, want %q", fields, request, have, want)
			}
		}
	}
}
