package replica

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"testing"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire"
)

const nowMS = 1_800_000_000_000

// newReceiver returns a node that owns nothing, and its store.
func newReceiver(t testing.TB, configure ...func(*Env)) (*Replicator, *slab.Store) {
	t.Helper()
	return newReceiverWithLimit(t, slab.MinLimit, configure...)
}

// newReceiverWithLimit is for tests that need more memory, because a race build cannot raise a store's limit.
func newReceiverWithLimit(t testing.TB, limitBytes int64, configure ...func(*Env)) (*Replicator, *slab.Store) {
	t.Helper()
	store, err := slab.New(slab.Config{LimitBytes: limitBytes, Loops: 1, StartMS: nowMS, Evict: true})
	if err != nil {
		t.Fatal(err)
	}
	env := Env{
		Store: store, Stream: effects.New(store, effects.Config{Loops: 1}), Loops: 1, Router: new(route.Router),
		Self: func() route.NodeID { return 1 }, WaitTurns: func() {}, Wake: func() {}, Log: slog.New(slog.DiscardHandler),
		Dial: func(context.Context, route.NodeID) (net.Conn, error) { return nil, errors.New("connection refused") },
	}
	env.Receipt = func(uint64) link.Receipt { return link.Receipt{State: link.ClientOpen} }
	for _, f := range configure { // before New starts the sender, which reads env
		f(&env)
	}
	r := New(env)
	t.Cleanup(func() {
		r.Close()
		store.Close()
	})
	return r, store
}

func set(store *slab.Store, seq uint64, key, value string) []byte {
	k := store.Handle(0).Key(0, []byte(key))
	return record.Append(nil, &record.Record{Kind: record.KindSet, Stamp: seq<<slotBits | uint64(k.Slot), Key: k.Bytes, Value: []byte(value)})
}

func frame(kind byte, b []byte) []byte {
	return frameOf(kind, 0, b)
}

func frameOf(kind byte, epoch uint64, b []byte) []byte {
	b = append(newFrame(kind), b...)
	finishFrame(b, epoch)
	return b
}

// play feeds a frame to a session in pieces, and returns the reply.
func play(r *Replicator, b []byte, piece int) string {
	s, out := r.Open(0, wire.Peer{}), &wire.Out{NowMS: nowMS}
	defer s.Close(wire.ByPeer)
	var rest []byte
	for len(b) > 0 || len(rest) > 0 {
		n := min(len(b), piece)
		rest, b = append(rest, b[:n]...), b[n:]
		used, next := s.Feed(rest, out)
		rest = rest[used:]
		switch next {
		case wire.Close:
			return "closed"
		case wire.Wait: // the session waits for a table that will never arrive
			out.NowMS += tableWaitMS
		}
	}
	return string(out.Buf)
}

func TestFramesAreApplied(t *testing.T) {
	r, store := newReceiver(t)
	has := func(key string) (value string) {
		k := store.Handle(0).Key(0, []byte(key))
		store.Handle(0).Look(&k, nowMS, func(it slab.Item) { value = string(it.AppendValue(nil)) })
		return value
	}
	b := append(set(store, 5, "a", "new"), set(store, 4, "a", "old")...) // out of order
	b = append(b, set(store, 1, "b", "other")...)
	for _, piece := range []int{1, 7, 1 << 20} {
		if got := play(r, frame(frameRecords, b), piece); got != replyApplied {
			t.Errorf("pieces of %d: %q", piece, got)
		}
	}
	if has("a") != "new" || has("b") != "other" {
		t.Errorf("a is %q, b is %q", has("a"), has("b"))
	}
	var slots slotSet
	slots.add(route.Slot([]byte("a")))
	if got := play(r, frame(frameReset, r.appendRound(nil, 1, &slots)), 100); got != replyApplied || has("a") != "" || has("b") != "other" {
		t.Errorf("the reset replied %q and left the values %q and %q", got, has("a"), has("b"))
	}
	b[len(b)-1]++
	if got := play(r, frame(frameRecords, b), 100); got == replyApplied {
		t.Error("a damaged record was applied")
	}
}

func FuzzFrames(f *testing.F) {
	r, store := newReceiver(f)
	f.Add(frame(frameRecords, set(store, 1, "a", "b")), 3)
	f.Add(frame(frameRelease, make([]byte, 8+setBytes)), 1000)
	f.Add(frame(frameReset, make([]byte, 8+setBytes)), 1000)
	f.Add(frame(frameQuery, make([]byte, 16+setBytes)), 1000)
	f.Add(frame(frameItems, append([]byte{8: 1, 15: 0}, set(store, 1, "a", "b")...)), 1000)
	f.Add(frame(frameMissed, append(make([]byte, 8), set(store, 2, "a", "c")...)), 1000)
	f.Add(frame(framePositions, make([]byte, setBytes)), 1000)
	f.Add(frame(frameChecksum, make([]byte, 8+setBytes)), 1000)
	f.Add(frame(frameMemorySum, make([]byte, 8+setBytes)), 1000)
	f.Add(frame(framePurge, make([]byte, setBytes)), 1000)
	f.Add(frame(frameWatermark, make([]byte, watermarkBytes)), 1000)
	for _, kind := range []byte{frameReceipts, frameDeliveries, frameKeptQuery, frameHintsBegin, frameHints} {
		f.Add(frame(kind, make([]byte, 32)), 1000)
	}
	f.Add(CountRequest, 1000)
	f.Fuzz(func(_ *testing.T, b []byte, piece int) { play(r, b, max(piece&1023, 1)) })
}

// ownedBy returns a table in which a node owns one slot.
func ownedBy(slot uint16, epoch uint64, id route.NodeID) *route.Table {
	return new(route.Table).With(epoch, []uint16{slot}, func(uint16) []route.NodeID { return []route.NodeID{id} })
}

// TestFramesWaitForTheirTable covers a node that still believes that it owns a slot. It must neither discard the next
// owner's changes nor empty the slot. If the new table never arrives, the node reports that, and its copy does not
// count as in sync.
func TestFramesWaitForTheirTable(t *testing.T) {
	slot := route.Slot([]byte("a"))
	var slots slotSet
	slots.add(slot)
	for kind, want := range map[byte]string{frameRecords: "new", frameReset: ""} {
		for _, learns := range []bool{true, false} {
			r, store := newReceiver(t)
			if got := play(r, frame(frameRecords, set(store, 1, "a", "old")), 1<<20); got != replyApplied {
				t.Fatal(got)
			}
			r.env.Router.Store(ownedBy(slot, 1, 1))
			content := r.appendRound(nil, 1, &slots)
			if kind == frameRecords {
				content = set(store, 2, "a", "new")
			}
			in, out := frameOf(kind, 2, content), &wire.Out{NowMS: nowMS}
			s := r.Open(0, wire.Peer{}).(*session)
			used, next := s.Feed(in, out)
			if in = in[used:]; next != wire.Wait || s.Resume(out) != wire.Wait || len(in) == 0 {
				t.Fatal("the frame does not wait for its table")
			}
			answer := replyLagging
			if learns {
				answer = replyApplied
				r.env.Router.Store(ownedBy(slot, 2, 2))
				r.sender.adopted.Store(2)
			} else {
				want = "old"
				out.NowMS += tableWaitMS
			}
			if next := s.Resume(out); next != wire.More {
				t.Fatal("the frame is still waiting")
			}
			for len(in) > 0 {
				used, _ := s.Feed(in, out)
				in = in[used:]
			}
			if v, _ := value(store, "a"); string(out.Buf) != answer || v != want {
				t.Errorf("frame %c: the reply is %q, and key a is %q", kind, out.Buf, v)
			}
			s.Close(wire.ByPeer)
		}
	}
}

// TestDeposedOwnerChangesAreRejected checks that a deposed owner's changes are rejected, so that the deposed owner does
// not acknowledge them to a client.
func TestDeposedOwnerChangesAreRejected(t *testing.T) {
	r, store := newReceiver(t)
	r.env.Router.Store(ownedBy(route.Slot([]byte("a")), 2, 1))
	b := append(set(store, 9, "a", "late"), set(store, 1, "b", "other")...)
	if got := play(r, frameOf(frameRecords, 1, b), 1<<20); got != replyRejected || r.Lost() != 1 {
		t.Errorf("the reply is %q, and %d changes count as lost", got, r.Lost())
	}
	if a, _ := value(store, "a"); a != "" {
		t.Errorf("a is %q", a)
	}
	if b, _ := value(store, "b"); b != "other" {
		t.Errorf("b is %q", b)
	}
}

// TestStoringHintsDoesNotWaitForApply checks that storing another owner's hints does not wait for a loop that is applying
// changes.
func TestStoringHintsDoesNotWaitForApply(t *testing.T) {
	r, _ := newReceiver(t)
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	in, out := frame(frameHints, make([]byte, backupHead)), &wire.Out{NowMS: nowMS}
	s := r.Open(0, wire.Peer{})
	defer s.Close(wire.ByPeer)
	if used, _ := s.Feed(in, out); used < len(in) || string(out.Buf) != replyApplied {
		t.Errorf("the session waited, or replied %q", out.Buf)
	}
}
