package redis

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// loadDump replaces a rig's keys with those of a dump, and returns each key's expiry and value.
func loadDump(t *testing.T, r *rig, dump []byte) map[string]string {
	t.Helper()
	r.dial().call("flushall")
	d, err := rdb.NewReader(bytes.NewReader(dump), nil)
	if err != nil {
		t.Fatal(err)
	}
	keys, s, encoder := map[string]string{}, r.server.workers[0].space, &rdb.Encoder{Plain: true}
	for d.Next() {
		name := fmt.Sprintf("%d:%q", d.DB, d.Name)
		if _, twice := keys[name]; twice {
			t.Fatalf("%s occurs twice", name)
		}
		s.Select(d.DB)
		s.Lock(d.Name, time.Now().UnixMilli())
		if err := d.Restore(s); err != nil {
			t.Fatal(err)
		}
		s.End()
		keys[name] = fmt.Sprint(d.ExpiresAtMS, string(encoder.AppendDump(nil, s.View(d.Name))))
		s.Unlock()
	}
	if d.Err() != nil {
		t.Fatal(d.Err())
	}
	return keys
}

// walkedDump dumps an idle rig, without a snapshot.
func walkedDump(r *rig) []byte {
	var out bytes.Buffer
	w := rdb.NewWriter(&out)
	walker := object.NewWalker(r.server.env.Store, r.server.env.Objects)
	for !walker.Next(time.Now().UnixMilli(), 64, false, func(v *object.View) bool { w.Add(v); return true }) {
	}
	_ = w.Close()
	return out.Bytes()
}

// TestDumpsArePointInTimeSnapshots runs random commands, evictions and expiry between the steps of overlapping dumps.
func TestDumpsArePointInTimeSnapshots(t *testing.T) {
	r, scratch := newRigOf(t, 2<<20), newRig(t)
	r.nowMS = 4_000_000_000_000 - 60_000 // dumps judge expiry by the real clock
	c, g := r.dial(), newGrammar(t, "7.0.9")
	keyspace := r.server.dumped()
	type running struct {
		pass   *rdb.Pass
		want   []byte
		buffer bytes.Buffer
	}
	var dumps []*running
	for seed := range uint64(testenv.Scale(120, 3000)) {
		g.rand = rand.New(rand.NewPCG(seed, 1))
		bulky := bulkyRequests{g.rand, 1000}
		c.call("reset")
		c.call("config", "set", "maxmemory-policy", "allkeys-lru")
		for n := range 150 {
			if n == 60 {
				d := &running{want: walkedDump(r)}
				d.pass = keyspace.Begin(&d.buffer, false)
				dumps = append(dumps, d)
			}
			request := g.step(c.session.(*session).tx != nil)
			if seed%4 == 0 {
				request = bulky.write()
				if key := strings.Split(c.call("randomkey"), "\r\n")[1]; n%3 == 0 {
					request = []string{"rename", key, bulky.key("renamed")}
				}
			}
			if c.call(request...); c.parked {
				r.nowMS += 5
				r.resume()
			}
			c.out.Advance(c.out.Len())
			if n%50 == 0 {
				r.nowMS += 500
				r.server.env.Store.Handle(0).Tick(r.nowMS)
			}
			if len(dumps) == 0 || g.rand.IntN(40) >= len(dumps) {
				continue
			}
			d := dumps[0]
			if progress, err := d.pass.Step(false); err != nil {
				t.Fatal(err)
			} else if progress == rdb.Done {
				dumps = dumps[1:]
				have, want := loadDump(t, scratch, d.buffer.Bytes()), loadDump(t, scratch, d.want)
				for name := range maps.Keys(want) {
					if have[name] != want[name] {
						t.Fatalf("seed %d: %s is %.80q, and was %.80q", seed, name, have[name], want[name])
					}
				}
				if len(have) != len(want) {
					t.Fatalf("seed %d: %d keys instead of %d", seed, len(have), len(want))
				}
			}
		}
	}
}

// TestDumpsBesideWriters writes dumps while two loops run transactions. Each transaction also records its own number.
// Running the recorded transactions in their order on another server must give the dump's state.
func TestDumpsBesideWriters(t *testing.T) {
	transaction := func(number int) [][]string {
		g := bulkyRequests{rand.New(rand.NewPCG(uint64(number), 2)), 1000}
		small := func(kind string) string { return kind + strconv.Itoa(g.IntN(20)) }
		requests := [][]string{{"multi"}, {"rpush", "history", strconv.Itoa(number)}, {"rpush", small("queue"), "job"},
			{"lmove", small("queue"), small("queue"), "left", "right"}, {"rename", small("queue"), small("queue")},
			{"xadd", small("stream"), "1-*", "f", "v"}, {"zincrby", small("scores"), "1", small("")}, {"incr", small("counter")}}
		if number%8 == 0 {
			requests = append(requests, g.write())
		}
		return append(requests, []string{"exec"})
	}
	r, loaded, replayed := newRig(t), newRig(t), newRig(t).dial()
	var numbers, allowed atomic.Int64
	var ended atomic.Bool
	var writers sync.WaitGroup
	for _, c := range []*rigClient{r.dial(), r.dial()} {
		writers.Go(func() {
			for !ended.Load() {
				if numbers.Load() >= allowed.Load() {
					runtime.Gosched()
					continue
				}
				for _, args := range transaction(int(numbers.Add(1))) {
					c.session.Feed(resp.AppendRequest(nil, args...), &wire.Out{NowMS: r.nowMS})
				}
			}
		})
	}
	defer writers.Wait()
	defer ended.Store(true)
	keyspace, reader, done := r.server.dumped(), loaded.dial(), 0
	for range 6 {
		var dump bytes.Buffer
		allowed.Add(40)
		err := keyspace.Begin(&dump, false).Finish(false, func(int64, rdb.Progress) bool {
			for n := allowed.Add(2) - 40; numbers.Load() < n; { // keep the writers busy
				runtime.Gosched()
			}
			return true
		})
		if err != nil {
			t.Fatal(err)
		}
		loadDump(t, loaded, dump.Bytes())
		history := strings.Split(reader.call("lrange", "history", strconv.Itoa(done), "-1"), "\r\n")
		for i := 2; i < len(history); i, done = i+2, done+1 {
			number, _ := strconv.Atoi(history[i])
			for _, args := range transaction(number) {
				replayed.call(args...)
			}
		}
		if reader.call("debug", "digest") != replayed.call("debug", "digest") {
			t.Fatalf("the dump differs from the state after %d transactions", done)
		}
	}
	if done == 0 {
		t.Error("nothing was written")
	}
}
