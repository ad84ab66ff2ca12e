package replica

import (
	"encoding/binary"
	"errors"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
)

// A loggedReplica is a node that has a log and owns nothing.
type loggedReplica struct {
	*Replicator
	t        *testing.T
	store    *slab.Store
	disk     *diotest.FS
	keyspace *persist.Keyspace
}

func openLogged(t *testing.T, disk *diotest.FS) *loggedReplica {
	n := &loggedReplica{t: t, disk: disk}
	n.Replicator, n.store = newReceiver(t, func(env *Env) {
		var err error
		env.Store.UseObjects(object.NewKeeper(env.Store, object.NewShared(), 1))
		env.HasLog, env.Stream = true, effects.New(env.Store, effects.Config{Loops: 1, Memory: persist.Memory})
		n.keyspace, err = persist.Open(persist.Config{Disk: disk, Mode: persist.ModeLog, Loops: 1, Effects: env.Stream, SegmentBytes: 256 << 10}, env.Store)
		if err != nil {
			t.Fatal(err)
		}
		env.Router.Store(ownedBy(slotOfA, 1, 2))
	})
	t.Cleanup(func() { n.keyspace.Close() })
	return n
}

func (n *loggedReplica) receive(kind byte, b []byte) {
	n.t.Helper()
	if got := play(n.Replicator, frame(kind, b), 1<<20); got != replyApplied {
		n.t.Fatal(got)
	}
}

// snapshot makes recovery load the current keys before it sees a later flush.
func (n *loggedReplica) snapshot() {
	if err := n.keyspace.Snapshot(); err != nil {
		n.t.Fatal(err)
	}
}

// resetFrame returns the content of a reset from an owner whose sequences begin at 0.
func resetFrame(round uint64) []byte { return new(Replicator).appendRound(nil, round, onlyA()) }

// beginReset starts a reset, and returns a function that completes it.
func (n *loggedReplica) beginReset(round uint64) (finish func()) {
	s, in, out := n.Open(0, wire.Peer{}), frame(frameReset, resetFrame(round)), &wire.Out{NowMS: nowMS}
	used, _ := s.Feed(in, out)
	return func() {
		for len(out.Buf) == 0 {
			s.Feed(in[used:], out)
		}
	}
}

// wantRecovered checks the values of keys after a crash. An empty value means that the key is missing.
func (n *loggedReplica) wantRecovered(values map[string]string) {
	n.t.Helper()
	if err := n.keyspace.Sync(); err != nil {
		n.t.Fatal(err)
	}
	next := openLogged(n.t, n.disk.Crash(diotest.Tear{Sector: 512, Keep: func(int, int, int) bool { return true }, Sizes: true, Names: 1}))
	for key, want := range values {
		if got, _ := value(next.store, key); got != want {
			n.t.Errorf("%s is %q after a restart, want %q", key, got, want)
		}
	}
}

// evict evicts a key, or reclaims it if it was flushed.
func evict(store *slab.Store, key string) {
	h := store.Handle(0)
	k := h.Key(0, []byte(key))
	l := h.Lock(&k)
	defer l.Unlock()
	if it, found := l.Find(nowMS); found == slab.Hit {
		l.Lose(it)
	}
}

func TestRemovedKeysStayRemovedAfterAReset(t *testing.T) {
	for _, flushed := range []bool{false, true} {
		n := openLogged(t, diotest.New())
		for i, key := range []string{"{a}gone", "{a}copied", "{a}purged", "b"} {
			n.receive(frameRecords, set(n.store, uint64(5+i), key, "old"))
		}
		if n.snapshot(); flushed {
			n.receive(frameRecords, record.Append(nil, effects.FlushRecord([]uint64{9<<slotBits | uint64(slotOfA)})))
		}
		evict(n.store, "{a}gone")
		evict(n.store, "{a}copied")
		n.receive(frameReset, resetFrame(1))
		n.receive(frameRecords, set(n.store, 1, "{a}copied", "new"))
		n.wantRecovered(map[string]string{"{a}gone": "", "{a}copied": "new", "{a}purged": "", "b": "old"})
	}
}

func TestSupersededResetKeepsTheNewerCopy(t *testing.T) {
	n := openLogged(t, diotest.New())
	finish := n.beginReset(1)
	n.receive(frameReset, resetFrame(2))
	n.receive(frameRecords, append(set(n.store, 1, "{a}flushed", "old"), set(n.store, 2, "a", "new")...))
	n.snapshot()
	n.receive(frameRecords, record.Append(nil, effects.FlushRecord([]uint64{1<<slotBits | uint64(slotOfA)})))
	finish()
	n.wantRecovered(map[string]string{"{a}flushed": "", "a": "new"})
}

// If the replica becomes the owner, FLUSHALL logs deletions only for the keys that it finds.
func TestEvictionsOfAReplicaAreRecovered(t *testing.T) {
	n := openLogged(t, diotest.New())
	for i, key := range []string{"{a}gone", "{a}again"} {
		n.receive(frameRecords, set(n.store, uint64(1+i), key, "old"))
		evict(n.store, key)
	}
	n.receive(frameRecords, set(n.store, 3, "{a}again", "new"))
	n.wantRecovered(map[string]string{"{a}gone": "", "{a}again": "new"})
}

func TestEvictionFollowsTheResetInItsGroup(t *testing.T) {
	n := openLogged(t, diotest.New())
	n.receive(frameReset, resetFrame(1))
	for _, key := range []string{"a", "b"} {
		n.receive(frameRecords, set(n.store, 1, key, "old"))
		evict(n.store, key)
	}
	n.wantRecovered(map[string]string{"a": "", "b": ""})
}

// The log commits a group while a frame is still being applied. That group is so large that recovery starts a new batch
// after it.
func TestEvictionFollowsTheFrameOfItsItem(t *testing.T) {
	evictDuringFrame(t, nil)
	evictDuringFrame(t, record.Append(nil, &record.Record{Kind: record.KindMark, Stamp: 2<<slotBits | uint64(slotOfA), Key: []byte("a")}))
}

// evictDuringFrame evicts a key after a frame has stored it, but before the rest of that frame is applied.
func evictDuringFrame(t *testing.T, rest []byte) {
	n := openLogged(t, diotest.New())
	records := set(n.store, 1, "a", "old")
	n.env.Stream.BeginApply()
	if err := effects.NewPlayers(n.store, nowMS, n.store.Handle(0)).Play(records, true); err != nil {
		t.Fatal(err)
	}
	evict(n.store, "a")
	n.keyspace.SetState("filler", make([]byte, 1<<20))
	if err := n.keyspace.Sync(); err != nil {
		t.Fatal(err)
	}
	n.logApplied(append(records, rest...))
	n.env.Stream.EndApply()
	n.wantRecovered(map[string]string{"a": ""})
}

func TestEvictionPrecedesAnEditInItsFrame(t *testing.T) {
	n := openLogged(t, diotest.New())
	n.receive(frameRecords, set(n.store, 1, "a", "old"))
	n.env.Stream.BeginApply()
	evict(n.store, "a")
	n.logApplied(record.Append(nil, &record.Record{Kind: record.KindMark, Stamp: 2<<slotBits | uint64(slotOfA), Key: []byte("a")}))
	n.env.Stream.EndApply()
	n.wantRecovered(map[string]string{"a": ""})
}

// A replica may become the owner after it has refused a frame. Its log must then replay the changes that follow.
func TestRefusedFrameIsLoggedAsFarAsApplied(t *testing.T) {
	const stepSplice = byte(object.SpliceList)
	change := func(kind record.Kind, seq uint64, key string, steps ...byte) []byte {
		value := append([]byte{byte(object.TypeList), 0}, steps...)
		return record.Append(nil, &record.Record{Kind: kind, Type: record.TypePacked, Stamp: seq<<slotBits | uint64(slotOfA), Key: []byte(key), Value: value})
	}
	push := func(kind record.Kind, seq uint64, key string, index byte) []byte {
		return change(kind, seq, key, stepSplice, index, 0, 1, 1, 'a'+byte(seq))
	}
	n := openLogged(t, diotest.New())
	n.receive(frameRecords, append(push(record.KindSet, 1, "{a}fits", 0), push(record.KindSet, 2, "{a}differs", 0)...))
	refused := slices.Concat(set(n.store, 6, "{a}late", "x"), push(record.KindChange, 4, "{a}fits", 1), set(n.store, 3, "{a}early", "x"), push(record.KindChange, 5, "{a}differs", 9))
	if got := play(n.Replicator, frame(frameRecords, refused), 1<<20); got == replyApplied {
		t.Fatal("a change that does not fit was accepted")
	}
	n.ownership.halfApplied.remove(slotOfA) // the next frame stands for this node's own changes
	n.receive(frameRecords, append(push(record.KindChange, 7, "{a}fits", 2), push(record.KindChange, 8, "{a}differs", 2)...))
	n.wantRecovered(map[string]string{"{a}early": "x", "{a}late": ""})
}

// Recovery fails on a record whose key does not belong to its slot, so no such record may be logged.
func TestRefusedForeignKeyIsNotLogged(t *testing.T) {
	n := openLogged(t, diotest.New())
	n.receive(frameRecords, set(n.store, 1, "a", "x"))
	foreign := &record.Record{Kind: record.KindChange, Type: record.TypePacked, Stamp: 2<<slotBits | uint64(slotOfA), Key: []byte("b")}
	if got := play(n.Replicator, frame(frameRecords, record.Append(nil, foreign)), 1<<20); got == replyApplied {
		t.Fatal("a key of another slot was accepted")
	}
	n.wantRecovered(map[string]string{"a": "x"})
}

// A refused change makes the replica log the whole container. A crash must not leave only some of its parts, so they
// belong to one group, however often the log's writer closes groups.
func TestRefusedContainerIsLoggedInOneGroup(t *testing.T) {
	r, _ := newReceiverWithLimit(t, 8*partBytesMax, func(env *Env) {
		env.Store.UseObjects(object.NewKeeper(env.Store, object.NewShared(), 1))
		env.HasLog = true
		env.Stream.Log(func() {})
		env.Router.Store(ownedBy(slotOfA, 1, 2))
	})
	apply := func(kind record.Kind, seq uint64, steps []byte) string {
		b := record.Append(nil, &record.Record{Kind: kind, Type: record.TypePacked, Stamp: seq<<slotBits | uint64(slotOfA), Key: []byte("a"), Value: append([]byte{byte(object.TypeHash), 0}, steps...)})
		return play(r, frame(frameRecords, b), len(b)+frameHead)
	}
	var fields []byte
	for i, value := 0, make([]byte, 60_000); len(fields) < 3*partBytesMax; i++ {
		fields = append(binary.AppendUvarint(append(fields, byte(object.PutEntry), 1, byte(i)), uint64(len(value))), value...)
	}
	if got := apply(record.KindSet, 1, fields); got != replyApplied {
		t.Fatal(got)
	}
	var groups []int // the number of records in each group that has any
	cut := func() {
		_, chunks := r.env.Stream.Cut()
		n := 0
		for _, c := range chunks {
			n += c.Records
		}
		if r.env.Stream.Done(); n > 0 {
			groups = append(groups, n)
		}
	}
	cut()
	reply := make(chan string, 1)
	go func() { reply <- apply(record.KindChange, 2, []byte{byte(object.PutEntry), 1, 'f', 1, 'v', 0xff}) }()
	for groups = nil; len(reply) == 0; runtime.Gosched() {
		cut()
	}
	if cut(); <-reply == replyApplied || len(groups) != 1 || groups[0] < 2 {
		t.Errorf("the groups have %v records", groups)
	}
}

// A restarted owner may have lost keys. If it compared its slots, it would drop the replicas that still have them.
func TestRestartedOwnerComparesNothingUntilItIsRegistered(t *testing.T) {
	n := newStepped(t, 1)
	n.env.Generation = 7
	n.next(func(*topology.State) {})
	if _, err := n.Check(t.Context()); !errors.Is(err, errUnregistered) {
		t.Errorf("before the registration: %v", err)
	}
	n.next(func(s *topology.State) { s.MarkUp(1, 7, true) })
	if _, err := n.Check(t.Context()); err != nil {
		t.Errorf("after the registration: %v", err)
	}
}

func TestIncompleteOwnerWaitsForTheVoters(t *testing.T) {
	n := newStepped(t, 1, 2)
	n.env.Generation = 7
	n.next(func(*topology.State) {})
	if have := n.ownership.releaseTimeout(slotOfA); have != restartMax {
		t.Errorf("an intact owner waits for %s", have)
	}
	n.env.IsIncomplete = func() bool { return true }
	if have := n.ownership.releaseTimeout(slotOfA); have < time.Hour {
		t.Errorf("an incomplete owner waits for %s", have)
	}
}
