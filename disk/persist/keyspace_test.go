package persist

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
)

func sameContents(t *testing.T, got, want map[string]string) {
	t.Helper()
	if maps.Equal(got, want) {
		return
	}
	for key, w := range want {
		if got[key] != w {
			t.Fatalf("%q: %.200s, want %.200s", key, got[key], w)
		}
	}
	for key := range got {
		if want[key] == "" {
			t.Fatalf("unexpected key %q", key)
		}
	}
}

// fill performs a mix of all operations.
func (r *rig) fill(seed uint64, ops int) {
	random := rand.New(rand.NewPCG(seed, 1))
	for i := range ops {
		key := fmt.Sprintf("key-%d", random.IntN(200))
		loop := random.IntN(2)
		switch p := random.IntN(100); {
		case p < 60:
			n := random.IntN(200)
			if random.IntN(40) == 0 {
				n = 20_000 + random.IntN(100_000)
			}
			spec := slab.Spec{Flags: uint32(random.IntN(3)), Evictable: random.IntN(2) == 0}
			if random.IntN(4) == 0 {
				spec.ExpiresAtMS = testNowMS + 1000 + int64(i)
			}
			if random.IntN(10) == 0 {
				spec.CAS = uint64(i) + 77
			}
			r.set(loop, key, bytes.Repeat([]byte{byte(i)}, n), spec)
		case p < 80:
			r.remove(loop, key)
		case p < 99:
			r.touch(loop, key, testNowMS+int64(random.IntN(1000)))
		default:
			r.store.FlushAll()
		}
		r.wait(loop)
	}
}

// The data survives one restart, and then another.
func TestRecovery(t *testing.T) {
	for _, mode := range []Mode{ModeLog, ModeSnapshot} {
		for _, fsync := range []Fsync{FsyncEverySecond, FsyncAlways, FsyncNo} {
			t.Run(fmt.Sprint(mode, fsync), func(t *testing.T) {
				disk := diotest.New()
				c := testConfig(disk, mode, fsync)
				for seed := range uint64(4) {
					r := open(t, c)
					r.fill(seed, 500)
					r.k.SetState("p", []byte{byte(seed)})
					if seed == 2 {
						if err := r.k.Snapshot(); err != nil {
							t.Fatal(err)
						}
						r.fill(seed+10, 100)
					}
					want := r.contents()
					r.close()
					again := open(t, c)
					sameContents(t, again.contents(), want)
					if s := again.k.State("p"); len(s) != 1 || s[0] != byte(seed) {
						t.Errorf("state %v, want %d", s, seed)
					}
					again.close()
				}
			})
		}
	}
}

// A saved store is resumed without a replay, and only if the folder is unchanged.
func TestHeld(t *testing.T) {
	for _, mode := range []Mode{ModeLog, ModeSnapshot} {
		disk := diotest.New()
		c := testConfig(disk, mode, FsyncEverySecond)
		r := open(t, c)
		for round := range 3 {
			r.fill(uint64(round), 200)
			want := r.contents()
			if err := r.k.Close(); err != nil {
				t.Fatal(err)
			}
			again := c
			again.Held = r.k.Mark()
			k, err := Open(again, r.store)
			if err != nil {
				t.Fatal(err)
			}
			if n := k.Recovery(); n.LogRecords+n.SnapshotRecords > 0 {
				t.Errorf("read back: %+v", n)
			}
			r.k = k
			sameContents(t, r.contents(), want)
		}
		old := r.k.Mark()
		r.fill(9, 100)
		want := r.contents()
		r.close()
		plain := open(t, c)
		sameContents(t, plain.contents(), want)
		plain.close()
		for _, held := range []string{r.k.Mark(), old, "nonsense"} {
			c.Held = held
			if _, err := tryOpen(t, c); !errors.Is(err, ErrHeld) {
				t.Errorf("%q: %v", held, err)
			}
		}
	}
}

// A folder written in one mode can be opened in the other.
func TestModeCanChange(t *testing.T) {
	disk := diotest.New()
	for i, mode := range []Mode{ModeLog, ModeSnapshot, ModeLog, ModeLog, ModeSnapshot, ModeSnapshot, ModeLog} {
		r := open(t, testConfig(disk, mode, FsyncAlways))
		r.fill(uint64(i), 200)
		want := r.contents()
		r.close()
		again := open(t, testConfig(disk, mode, FsyncAlways))
		sameContents(t, again.contents(), want)
		again.close()
	}
}

// A CAS token that was issued and then lost in a crash is never issued again.
func TestTokensAreNotReused(t *testing.T) {
	disk := diotest.New()
	last := uint64(0)
	for range 3 {
		r := open(t, testConfig(disk, ModeLog, FsyncNo))
		for range 3 {
			cas := r.set(0, "key", []byte("value"), slab.Spec{})
			if cas <= last {
				t.Errorf("token %x follows %x", cas, last)
			}
			last = cas
		}
		lost := disk.Crash(diotest.Tears(1)[0])
		r.close()
		disk = lost
	}
}

func TestRefusedFolders(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeLog, FsyncAlways)
	r := open(t, c)
	if _, err := tryOpen(t, c); !errors.Is(err, dio.ErrInUse) {
		t.Errorf("a folder in use: %v", err)
	}
	r.close()
	f, err := disk.Open(folderName, dio.Create)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]error{
		"panda keyspace\nversion 2\nsomething new\n":          ErrVersion,
		"panda keyspace\nversion 1\nsequences 1\nsegment 1\n": ErrFolder,
		"panda keyspace\nversion 1\nsequences x\n":            ErrFolder,
		"other text, as long as it likes to be":               ErrFolder,
	} {
		if err := f.Truncate(0); err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteAt([]byte(text), 0); err != nil {
			t.Fatal(err)
		}
		if _, err := tryOpen(t, c); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", text, err, want)
		}
	}
}

// A log that continues from a missing snapshot is incomplete.
func TestMissingSnapshot(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeLog, FsyncAlways)
	r := open(t, c)
	r.fill(1, 1000)
	if err := r.k.Snapshot(); err != nil {
		t.Fatal(err)
	}
	name := "0000000000000001.snapshot"
	r.close()
	if err := disk.Remove(name); err != nil {
		t.Fatal(err)
	}
	if _, err := tryOpen(t, c); err == nil {
		t.Error("opened without its snapshot")
	} else {
		t.Log(err)
	}
}

// Effects that follow a large value in the same group are not part of its Chunk.
func TestLargeThenSmall(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeLog, FsyncAlways)
	r := bigRig(t, c)
	r.set(0, "small", []byte("1"), slab.Spec{})
	r.set(0, "large", make([]byte, 10<<20), slab.Spec{})
	r.set(0, "behind", []byte("2"), slab.Spec{})
	r.set(0, "less large", make([]byte, 100<<10), slab.Spec{})
	if !r.wait(0) {
		t.Errorf("the log failed: %v", r.k.Err())
	}
	r.close()
}

// A read of a key whose new expiry is not durable waits, but a read in another slot does not.
func TestTouchIsSeen(t *testing.T) {
	r := open(t, testConfig(diotest.New(), ModeLog, FsyncAlways))
	for _, key := range []string{"key", "other"} {
		r.set(0, key, []byte("x"), slab.Spec{ExpiresAtMS: testNowMS + 1000})
	}
	r.wait(0)
	var waits map[string]uint64
	err := r.k.onWriter(func() error { // blocks the writer, so that nothing becomes durable
		r.touch(0, "key", testNowMS+100_000)
		waits = map[string]uint64{"key": r.look(1, "key"), "other": r.look(1, "other")}
		return nil
	})
	if err != nil || waits["key"] == 0 || waits["other"] != 0 {
		t.Errorf("waits %v, %v", waits, err)
	}
	r.wait(0)
	if wait := r.look(1, "key"); wait != 0 {
		t.Errorf("a reader waits for %d, although everything is durable", wait)
	}
	r.close()
}

// Replies do not wait for effects that the loop made between turns, for example in a tick, unless the replies reveal
// those effects.
func TestTickDelaysNoReply(t *testing.T) {
	r := open(t, testConfig(diotest.New(), ModeLog, FsyncAlways))
	r.set(0, "key", []byte("x"), slab.Spec{})
	r.set(0, "other", []byte("x"), slab.Spec{})
	r.wait(0)
	waits := map[string]uint64{}
	err := r.k.onWriter(func() error { // blocks the writer
		r.remove(0, "other")
		for _, key := range []string{"key", "other"} {
			r.k.Loop(0).BeginTurn()
			waits[key] = r.look(0, key)
		}
		r.k.Loop(0).BeginTurn()
		r.set(0, "key", []byte("y"), slab.Spec{})
		waits["set"] = r.k.Loop(0).EndTurn()
		return nil
	})
	if err != nil || waits["key"] != 0 || waits["other"] == 0 || waits["set"] == 0 {
		t.Errorf("waits %v, %v", waits, err)
	}
	r.close()
}

// look reads a key, and returns the group that the reply waits for.
func (r *rig) look(loop int, key string) uint64 {
	h := r.store.Handle(loop)
	k := h.Key(0, []byte(key))
	l := h.Lock(&k)
	stamp := uint64(0)
	if it, found := l.Find(testNowMS); found == slab.Hit {
		stamp = it.Stamp()
	}
	r.k.Loop(loop).Observe(k.Slot, stamp)
	l.Unlock()
	return r.k.Loop(loop).EndTurn()
}

// The group that Full returns is always closed eventually, even if there is nothing more to write.
func TestGroupReturnedByFullIsClosed(t *testing.T) {
	c := testConfig(diotest.New(), ModeLog, FsyncNo)
	c.LoopBytes = 1
	r := open(t, c)
	for i := range 20_000 { // a bug here showed up within 10,000 rounds
		r.set(0, "key", []byte("x"), slab.Spec{})
		wait, full := r.k.Loop(0).Full()
		for begun := time.Now(); full && r.k.Released().Load() < wait; runtime.Gosched() {
			if time.Since(begun) > 10*time.Second {
				t.Fatalf("round %d: the loop waits for group %d, but only group %d is released", i, wait, r.k.Released().Load())
			}
		}
	}
	r.close()
}

// A key survives if a touch extended its TTL, even if its original expiry has passed by the time of the recovery or
// snapshot.
func TestTouchedKeySurvives(t *testing.T) {
	for _, snapshot := range []bool{false, true} {
		disk := diotest.New()
		nowMS := int64(testNowMS)
		c := testConfig(disk, ModeLog, FsyncAlways)
		c.NowMS = func() int64 { return nowMS }
		r := open(t, c)
		r.set(0, "touched", []byte("x"), slab.Spec{ExpiresAtMS: testNowMS + 1000})
		r.set(0, "other", []byte("x"), slab.Spec{ExpiresAtMS: testNowMS + 1000})
		if snapshot {
			nowMS = testNowMS + 1000 // a loop's clock may lag behind the snapshot's
			if err := r.k.Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
		r.touch(0, "touched", testNowMS+100_000)
		r.wait(0)
		nowMS = testNowMS + 2000
		want := r.contents()
		r.close()
		r = open(t, c)
		sameContents(t, r.contents(), want)
		if len(want) != 1 {
			t.Errorf("found %d keys", len(want))
		}
		r.close()
	}
}

// The final snapshot records a flush or a state change, even if no key has changed since the previous snapshot.
func TestFlushAloneIsKept(t *testing.T) {
	disk := diotest.New()
	c := testConfig(disk, ModeSnapshot, FsyncNo)
	r := open(t, c)
	r.set(0, "key", []byte("x"), slab.Spec{})
	if err := r.k.Snapshot(); err != nil {
		t.Fatal(err)
	}
	r.store.FlushAll()
	r.close()
	r = open(t, c)
	sameContents(t, r.contents(), nil)
	r.k.SetState("p", []byte("x"))
	r.close()
	r = open(t, c)
	if s := r.k.State("p"); string(s) != "x" {
		t.Errorf("state %q", s)
	}
	r.k.SetState("p", []byte("x"))
	r.close()
	if n := r.k.Stats().Snapshot.Taken; n != 0 {
		t.Errorf("%d snapshots, although nothing has changed", n)
	}
}

// Tokens stay unique even if a crash loses more effects of a slot than the number of sequence numbers skipped at
// startup, and even while a snapshot is waiting for the disk.
func TestManyTokensAreNotReused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := diotest.New()
		c := testConfig(disk, ModeSnapshot, FsyncNo)
		for round := range 4 {
			c.Disk = disk
			r := open(t, c)
			resume := func() {}
			if round%2 == 1 {
				resume = stallSnapshots(disk)
				if _, err := r.k.StartSnapshot(); err != nil {
					t.Fatal(err)
				}
			}
			for range 4 {
				r.store.RestoreSequences(nil, sequencesAhead/2+1) // simulates that many effects
				pass(2 * watchEvery)
			}
			last := r.set(0, "key", []byte("x"), slab.Spec{})
			disk = disk.Crash(diotest.Tears(1)[0])
			resume()
			r.close()
			c.Disk = disk
			r = open(t, c)
			if cas := r.set(0, "key", []byte("y"), slab.Spec{}); cas <= last {
				t.Errorf("token %x follows %x", cas, last)
			}
			r.close()
		}
	})
}

// TestLargeGroup makes one loop delete, touch or replace keys that another loop has set, within a group so large that
// the log stores it in several parts.
func TestLargeGroup(t *testing.T) {
	testenv.Slow(t)
	disk := diotest.New()
	c := testConfig(disk, ModeLog, FsyncEverySecond)
	r := bigRig(t, c)
	value := make([]byte, 100<<10)
	err := r.k.onWriter(func() error { // blocks the writer, so that everything is in one group
		for i := range 200 { // 20 MB per loop
			key := fmt.Sprintf("key-%d", i)
			r.set(1, key, value, slab.Spec{ExpiresAtMS: testNowMS + 1000})
			switch r.set(0, fmt.Sprintf("other-%d", i), value, slab.Spec{}); i % 4 {
			case 0:
				r.remove(0, key)
			case 1:
				r.touch(0, key, testNowMS+5000)
			case 2:
				r.set(0, key, []byte("new"), slab.Spec{})
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	want := r.contents()
	r.close()
	again := bigRig(t, c)
	sameContents(t, again.contents(), want)
	again.close()
}

// bigRig is like open, with a store of 64 MB.
func bigRig(t *testing.T, c Config) *rig {
	return openWithStore(t, c, slab.Config{LimitBytes: 64 << 20, Shards: 16, Loops: 2, Seed: 1, StartMS: testNowMS})
}

// A consumer that needs all changes immediately receives them from the log's writer.
func TestSettle(t *testing.T) {
	r := open(t, testConfig(diotest.New(), ModeLog, FsyncNo))
	q := effects.NewQueue(1<<20, nil)
	r.k.stream.Follow(q)
	for range 100 {
		r.set(0, "key", []byte("value"), slab.Spec{})
		if !r.k.stream.Settle(10 * time.Second) {
			t.Fatal("the group is not closed")
		}
		if _, records, _ := q.Next(); records == nil {
			t.Fatal("a change is missing")
		}
	}
	r.close()
}

// A loop keeps its buffer during a turn, which delays only the writer. When the turn ends, the whole buffer is written.
func TestTurnKeepsItsBuffer(t *testing.T) {
	disk := diotest.New()
	r := open(t, testConfig(disk, ModeLog, FsyncNo))
	l := r.k.Loop(0)
	l.BeginTurn()
	for i := range 100 {
		r.set(0, fmt.Sprintf("key-%d", i), []byte("value"), slab.Spec{})
	}
	if r.k.stream.Idle() {
		t.Error("the loop released its changes during the turn")
	}
	r.set(1, "other", []byte("value"), slab.Spec{}) // not in a turn
	r.k.Stats()
	wait := uint64(r.k.stream.Open())
	r.k.wakeWriter()
	l.EndTurn()
	for r.k.Released().Load() < wait {
		runtime.Gosched()
	}
	if !r.k.stream.Idle() {
		t.Error("not everything was written")
	}
	want := r.contents()
	r.close()
	again := open(t, testConfig(disk, ModeLog, FsyncNo))
	sameContents(t, again.contents(), want)
	again.close()
}

// On a slow disk, the waiting clients form one group instead of two that alternate.
func TestSlowDiskGroupsCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const syncTakes, think, rounds = 10 * time.Millisecond, 100 * time.Microsecond, 20
		disk := diotest.New()
		c := testConfig(disk, ModeLog, FsyncAlways)
		c.SegmentBytes = 1 << 20 // a single segment
		r := open(t, c)
		var syncs atomic.Int32
		disk.Before(func(e diotest.Event) error {
			if e.Call == "sync" && strings.HasSuffix(e.Name, ".log") {
				syncs.Add(1)
				<-time.After(syncTakes) // virtual
			}
			return nil
		})
		client := func(loop int) {
			for range rounds {
				<-time.After(think) // virtual
				r.set(loop, fmt.Sprintf("key-%d", loop), []byte("value"), slab.Spec{})
				wait := r.k.Loop(loop).EndTurn()
				r.k.Loop(loop).EndBatch()
				for r.k.Released().Load() < wait {
					<-time.After(think / 10) // virtual
				}
			}
		}
		var clients sync.WaitGroup
		for loop := range 2 {
			clients.Go(func() { client(loop) })
			<-time.After(syncTakes / 2) // the second client arrives while the first is being synced
		}
		clients.Wait()
		if n := syncs.Load(); n > rounds+3 { // rather than 2 per round
			t.Errorf("%d groups for %d rounds of two clients", n, rounds)
		}
		disk.Before(nil)
		r.close()
	})
}
