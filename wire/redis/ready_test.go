package redis

import (
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/conf"
	base "github.com/pandabeardb/panda/wire/worker"
)

// fakeLog is a log that never writes. Every change, and every reply that reveals one, waits for group 5.
type fakeLog struct {
	full  bool
	dirty map[uint16]bool // slots
	waits uint64
}

func (f *fakeLog) Append(e slab.Effect)     { f.dirty[e.Slot], f.waits = true, 5 }
func (f *fakeLog) AppendFlush([]uint64)     {}
func (f *fakeLog) BeginAtomic(uint16, bool) {}
func (f *fakeLog) EndAtomic(uint16)         {}
func (f *fakeLog) ObserveAll()              { f.waits = 5 }
func (f *fakeLog) BeginTurn()               {}
func (f *fakeLog) Full() (uint64, bool)     { return 5, f.full }

func (f *fakeLog) Observe(slot uint16, _ uint64) {
	if f.dirty[slot] {
		f.waits = 5
	}
}

func (f *fakeLog) EndTurn() (barrier uint64) {
	barrier, f.waits = f.waits, 0
	return barrier
}

func newLogRig(t *testing.T) (*rig, *fakeLog) {
	r, log := newRig(t), &fakeLog{dirty: map[uint16]bool{}}
	store := r.server.env.Store
	shared, err := base.New(base.Env{
		Store: store, Loops: 2, StartedAtMS: rigStartMS, Log: func(int) base.Log { return log }, Observes: true, SampleKeys: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.server, err = New(Env{Shared: shared, Objects: object.NewShared(), Settings: conf.New(), PID: 1, Version: "test"}); err != nil {
		t.Fatal(err)
	}
	store.LogEffects(log)
	return r, log
}

// TestRepliesWait checks that a reply waits if and only if it reveals a change that is not yet durable.
func TestRepliesWait(t *testing.T) {
	r, _ := newLogRig(t)
	writer, reader := r.dial(), r.dial()
	for _, c := range []struct {
		client  *rigClient
		barrier uint64
		request []string
	}{
		{reader, 0, []string{"GET", "a"}},
		{writer, 5, []string{"SET", "a", "1"}},
		{reader, 5, []string{"GET", "a"}},
		{reader, 5, []string{"MGET", "b", "a"}},
		{reader, 0, []string{"GET", "b"}},
		{reader, 0, []string{"PING"}},
		{reader, 0, []string{"MULTI"}},
		{reader, 0, []string{"GET", "a"}},
		{reader, 5, []string{"EXEC"}},
		{reader, 0, []string{"MULTI"}},
		{reader, 0, []string{"GET", "b"}},
		{reader, 0, []string{"EXEC"}},
		{reader, 0, []string{"MULTI"}},
		{reader, 0, []string{"DBSIZE"}},
		{reader, 5, []string{"EXEC"}},
		{reader, 0, []string{"EVAL", "return redis.call('GET', KEYS[1])", "1", "b"}},
		{reader, 5, []string{"EVAL", "return redis.call('GET', 'a')", "1", "b"}},
		{reader, 5, []string{"KEYS", "*"}},
		{writer, 5, []string{"FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)"}},
		{writer, 5, []string{"FUNCTION", "DELETE", "l"}},
		{writer, 5, []string{"FUNCTION", "FLUSH"}},
	} {
		c.client.send(c.request...)
		if got := c.client.out.Barrier; got != c.barrier {
			t.Errorf("%q waits for %d, want %d", c.request, got, c.barrier)
		}
		c.client.reply()
	}
}

// TestFullLog checks that writes wait until the log has accepted the earlier changes, and that a full log does not
// block reads.
func TestFullLog(t *testing.T) {
	r, log := newLogRig(t)
	c := r.dial()
	log.full = true
	if got := c.call("GET", "a"); got != "$-1\r\n" {
		t.Errorf("GET: %q", got)
	}
	c.out.Barrier = 0
	if got := c.call("SET", "a", "1"); got != "" || c.out.Barrier != 5 {
		t.Errorf("SET: %q, barrier %d", got, c.out.Barrier)
	}
	log.full, c.out.Barrier = false, 0
	r.resume()
	if got := string(c.reply()); got != "+OK\r\n" {
		t.Errorf("SET then: %q", got)
	}
}

// TestWriteWaitsForTheLogAwake checks that a write behind a full log returns Wait. Ticks would skip a sleeping session,
// and a half-close would drop its write. A paused client does sleep, so that its disconnect is noticed.
func TestWriteWaitsForTheLogAwake(t *testing.T) {
	r, log := newLogRig(t)
	c, other := r.dial(), r.dial()
	log.full, c.out.NowMS = true, r.nowMS
	if _, next := c.session.Feed([]byte("SET a 1\r\n"), &c.out); next != wire.Wait {
		t.Errorf("Feed returns %v", next)
	}
	if next := c.session.(wire.Parked).Resume(&c.out); next != wire.Wait {
		t.Errorf("Resume returns %v", next)
	}
	other.call("CLIENT", "PAUSE", "100000", "WRITE")
	if next := c.session.(wire.Parked).Resume(&c.out); next != wire.Sleep {
		t.Errorf("during a pause, Resume returns %v", next)
	}
}

// TestKeysAreSampled checks that Redis commands contribute to the hot keys that all protocols share.
func TestKeysAreSampled(t *testing.T) {
	r, _ := newLogRig(t)
	c := r.dial()
	for range 2000 {
		c.call("INCR", "hot")
		c.out.Barrier = 0
	}
	if hot, ok := r.server.env.HotKeys(1); !ok || len(hot.Keys) != 1 || hot.Keys[0].Key != "hot" {
		t.Errorf("%+v", hot)
	}
}
