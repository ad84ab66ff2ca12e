package effects_test

import (
	"bytes"
	"runtime"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object/objecttest"
)

func must(t testing.TB, err error) {
	if err != nil {
		t.Error(err)
	}
}

// follower keeps a second store equal to the first.
type follower struct {
	*objecttest.Node
	t       testing.TB
	stream  *effects.Stream
	queue   *effects.Queue
	players *effects.Players
	whole   record.Group // groups after this one contain only complete commands
	groups  int
}

// follow starts a follower with a walk over the first store, while that store changes.
func follow(t testing.TB, from *objecttest.Node, stream *effects.Stream) *follower {
	f := &follower{t: t, Node: objecttest.Open(t, 1, 64<<20), stream: stream, queue: effects.NewQueue(1<<30, nil)}
	f.players = effects.NewPlayers(f.Store, objecttest.NowMS, f.Store.Handle(0))
	stream.Follow(f.queue)
	batch := stream.NewBatch()
	var chunks []record.Chunk
	var c slab.Cursor
	for done := false; !done; {
		done = from.Store.Handle(0).Walk(&c, 0, 4, func(it slab.Item) bool {
			if it.IsObject() {
				batch.AddWhole(it, it.Stamp())
			} else {
				batch.Add(it)
			}
			return true
		})
		chunks = batch.AppendChunks(chunks[:0])
		for i := range chunks {
			must(f.t, f.players.Play(bytes.Join(chunks[i].Pieces, nil), false))
		}
		batch.Clear()
	}
	f.whole = stream.Open()
	return f
}

// next applies the groups that have arrived.
func (f *follower) next() {
	f.stream.Flush()
	for {
		group, records, lost := f.queue.Next()
		if lost {
			f.t.Error("groups were lost")
		}
		if records == nil {
			return
		}
		must(f.t, f.players.Play(records, true))
		if f.groups++; group > f.whole && f.Text([]byte("pair")) != f.Text([]byte("riap")) {
			f.t.Errorf("group %d ends within a command: %s, %s", group, f.Text([]byte("pair")), f.Text([]byte("riap")))
		}
	}
}

// TestFollower checks that a reader can attach while the store is changing, and then keep an exact copy of the store.
func TestFollower(t *testing.T) {
	const loops = 2
	first := objecttest.Open(t, loops, 8<<20)
	stream := effects.New(first.Store, effects.Config{Loops: loops})
	commands := 6000
	if testing.Short() {
		commands = 3000
	}
	first.Load(0, commands/4, nil, nil) // no reader yet
	var load sync.WaitGroup
	progress := make(chan struct{}) // keeps the load from ending before the follower has run
	for i := range loops {
		load.Go(func() {
			done := 0
			first.Load(i, commands, nil, func(int) {
				if done++; done%1000 == 0 {
					progress <- struct{}{}
				}
			})
		})
	}
	second := follow(t, first, stream)
	ended := make(chan struct{})
	go func() {
		load.Wait()
		close(ended)
	}()
	for running := true; running; runtime.Gosched() {
		select {
		case <-ended:
			running = false
		case <-progress:
		default:
		}
		second.next()
	}
	second.next()
	there := 0
	for _, key := range objecttest.Keys() {
		got, want := second.Text([]byte(key)), first.Text([]byte(key))
		if got != want {
			t.Fatalf("%s: %.300s, want %.300s", key, got, want)
		}
		if want != "" {
			there++
		}
	}
	t.Logf("%d keys, %d groups, %d evictions", there, second.groups, first.Store.Stats().Evictions)
	if there < 30 || first.Store.Stats().Evictions == 0 || second.groups < 2 {
		t.Error("the load made too few changes")
	}
	stream.Detach(second.queue)
	first.Load(0, 10, nil, nil)
	if stream.Pending() != 0 {
		t.Error("effects are recorded although there is no reader")
	}
}

// TestQueueOverflow checks that a full queue reports the loss once, and then continues.
func TestQueueOverflow(t *testing.T) {
	n := objecttest.Open(t, 1, 8<<20)
	stream, woken := effects.New(n.Store, effects.Config{Loops: 1}), 0
	q := effects.NewQueue(2000, func() { woken++ })
	stream.Follow(q)
	group := func(size int) {
		n.SetItem(0, "key", size)
		stream.Flush()
	}
	want := func(size int, lost bool) {
		t.Helper()
		_, records, l := q.Next()
		if l != lost || size == 0 && records != nil || len(records) < size || len(records) > size+100 {
			t.Errorf("%d bytes, lost %v; want %d, %v", len(records), l, size, lost)
		}
	}
	group(500)
	group(600)
	want(500, false)
	group(1000)
	group(1000) // no room
	group(1)
	want(0, true)
	want(0, false)
	group(1500)
	want(1500, false)
	want(0, false)
	if woken != 6 {
		t.Errorf("woken %d times", woken)
	}

	q.AllowLongGroup(5000)
	for range 2 {
		group(500)
		group(4000)
		group(1300)
		want(500, false)
		want(4000, false)
		want(1300, false)
	}
	group(4000)
	group(4000) // only one at a time
	want(0, true)
	group(4000)
	want(4000, false)
	group(6000)
	want(0, true)
}
