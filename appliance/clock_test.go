package appliance

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/worker"
)

// stepSystemClock makes a node see a system clock that is off by the given time, and waits until a tick has noticed.
func stepSystemClock(t *testing.T, n *Node, offset time.Duration) {
	n.clocks.following.Lock()
	n.clocks.system = func() time.Time { return time.Now().Add(offset) }
	n.clocks.following.Unlock()
	testenv.Await(t, "the keyspace's clock", func() bool {
		return (time.Duration(n.loops.UnixMS(0))*time.Millisecond - offset).Abs() < time.Minute
	})
}

// TestKeysSurviveAClockCorrection serves with a clock that is an hour slow, and then corrects it.
func TestKeysSurviveAClockCorrection(t *testing.T) {
	set := []string{"persist.mode", "log", "persist.folder", t.TempDir()}
	n, log := startLogged(t, "", set...)
	c := redisClient(t, n)
	stepSystemClock(t, n, -time.Hour)
	wantReply(t, c, "+OK", "set", "before", "v", "ex", "600")
	stepSystemClock(t, n, 0)
	wantReply(t, c, "+OK", "set", "after", "v", "ex", "600")
	wantReply(t, c, "*2\r\n$-1\r\n$1\r\nv", "mget", "before", "after")
	wantReply(t, c, "*-1", "blpop", "q", "0.25") // several ticks pass
	end(t, n)
	if lines := strings.Count(log.text.String(), "the system clock has jumped"); lines != 2 {
		t.Errorf("two steps were logged %d times", lines)
	}
	n, _ = startLogged(t, "", set...)
	wantReply(t, redisClient(t, n), "*2\r\n$-1\r\n$1\r\nv", "mget", "before", "after")
}

type manualClock struct{ atomic.Int64 }

func (c *manualClock) NowMS() int64 { return c.Load() }

func TestPauseBetweenReadingsIsNoStep(t *testing.T) {
	var loop manualClock
	n := &Node{loops: &worker.Shared{}, log: slog.New(slog.DiscardHandler)}
	n.clocks.loop, n.clocks.system = &loop, func() time.Time { return time.UnixMilli(loop.Add(500)) }
	n.followSystemClock()
	if stepMS := n.loops.UnixMS(0); stepMS != 0 {
		t.Errorf("the clock was stepped by %d ms", stepMS)
	}
}
