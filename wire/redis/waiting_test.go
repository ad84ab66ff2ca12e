package redis

import (
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// TestServedByTheKeyThatChanged checks that a blocked command is served from the key that changed, even if another of
// its keys now has the wrong type.
func TestServedByTheKeyThatChanged(t *testing.T) {
	r := newRig(t)
	reader, writer := r.dial(), r.dial()
	reader.call("xread", "block", "0", "streams", "a", "b", "$", "$")
	writer.call("set", "b", "text")
	writer.call("xadd", "a", "1-1", "field", "value")
	if got := string(reader.reply()); !strings.Contains(got, "1-1") {
		t.Errorf("the reader got %q", got)
	}
}

// A transaction fills a blocked command's second key first. Redis 7.0 serves the command from its second key, and 7.2 from its
// first key.
func TestServedFromWhichKey(t *testing.T) {
	for _, c := range [][2]string{{"blmpop 0 2 a b left", "rpush K x"}, {"blpop a b 0", "rpush K x"}, {"bzpopmin a b 0", "zadd K 1 x"}} {
		for want, r := range map[string]*rig{"b": newRig(t), "a": newRig(t).as72()} {
			reader, writer := r.dial(), r.dial()
			reader.call(strings.Fields(c[0])...)
			for _, request := range []string{"multi", strings.Replace(c[1], "K", "b", 1), strings.Replace(c[1], "K", "a", 1), "exec"} {
				writer.call(strings.Fields(request)...)
			}
			if got := string(reader.reply()); !strings.Contains(got, "\n"+want+"\r") {
				t.Errorf("%s: %q, want the key %s", c[0], got, want)
			}
		}
	}
}

// TestServedInAnotherDatabase uses MOVE to fill a list on which a BLMOVE in the other database is blocked. Race builds
// check that the BLMOVE's target is locked.
func TestServedInAnotherDatabase(t *testing.T) {
	r := newRig(t)
	mover, writer := r.dial(), r.dial()
	mover.call("select", "1")
	mover.call("blmove", "source", "target", "left", "left", "0")
	writer.call("rpush", "source", "a")
	writer.call("move", "source", "1")
	if got := string(mover.reply()); got != "$1\r\na\r\n" {
		t.Errorf("the mover got %q", got)
	}
}

// TestDisconnectWhileBeingServed disconnects a blocked client while a loop tries to serve it. No waiter may be left behind.
func TestDisconnectWhileBeingServed(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.call("blpop", "list", "0")
	waits := c.session.(*session).waiter
	waits.claimed.Store(true)
	c.session.Close(wire.ByPeer)
	waits.release()
	if n := r.server.waiters.Count(); n != 0 {
		t.Errorf("%d clients wait", n)
	}
}

// TestSkippedReplyOfAPostponedRequest checks that CLIENT REPLY SKIP also applies to a postponed request.
func TestSkippedReplyOfAPostponedRequest(t *testing.T) {
	r := newRig(t)
	c, other := r.dial(), r.dial()
	c.send("client", "reply", "skip")
	other.call("client", "pause", "1000")
	c.send("set", "key", "value")
	other.call("client", "unpause")
	if got := c.call("get", "key"); got != "$5\r\nvalue\r\n" {
		t.Errorf("get replied %q", got)
	}
}

// pace is a client that runs on its own goroutine.
type pace struct {
	session wire.Session
	out     wire.Out
}

func (p *pace) call(in []byte) (reply string) {
	p.out.NowMS = rigStartMS
	for len(in) > 0 {
		n, _ := p.session.Feed(in, &p.out)
		in = in[n:]
	}
	b, _ := p.out.Plain()
	reply = string(b)
	p.out.Advance(p.out.Len())
	return reply
}

// The function `together` runs f on two goroutines, each for a client of its own loop, in rounds that begin at the same
// moment.
func together(r *rig, rounds int, f func(who int, p *pace), check func(clients [2]*pace)) {
	var clients [2]*pace
	for i := range clients {
		clients[i] = &pace{session: r.server.Open(i, wire.Peer{FD: 10 + i, Network: "tcp", Remote: "127.0.0.1:50000"})}
	}
	var begun, ended atomic.Int64
	go func() {
		for round := range int64(rounds) {
			for begun.Load() <= round {
				runtime.Gosched()
			}
			f(1, clients[1])
			ended.Add(1)
		}
	}()
	for round := range int64(rounds) {
		begun.Add(1)
		f(0, clients[0])
		for ended.Load() <= round {
			runtime.Gosched()
		}
		check(clients)
	}
}

// TestReadWhileItChanges checks that a tracking client gets an invalidation for a change that immediately follows its
// read.
func TestReadWhileItChanges(t *testing.T) {
	r := newRig(t)
	reader, writer, listens := r.dial(), r.dial(), r.dial()
	writer.call("config", "set", "notify-keyspace-events", "Em")
	listens.call("subscribe", "__keyevent@0__:keymiss")
	reader.call("hello", "3")
	reader.call("client", "tracking", "on")
	var once sync.Once
	var written sync.WaitGroup
	r.server.env.Nudge = func(int, int) { // the reader is publishing its key miss, just before it unlocks the key
		once.Do(func() {
			if r.server.tracking.Size() == 0 {
				t.Error("the read is not tracked yet")
			}
			written.Go(func() { writer.callAlone("set", "key", "value") })
		})
	}
	reader.callAlone("get", "key")
	written.Wait()
	reader.send("ping")
	if got := string(reader.reply()); !strings.Contains(got, "invalidate") {
		t.Errorf("the reader received %q", got)
	}
}

// TestWaitWhileItChanges makes one client block on a list while another client fills the list. The blocked client must be
// served with all its keys locked. Race builds verify the locks.
func TestWaitWhileItChanges(t *testing.T) {
	r := newRig(t)
	wait, push := resp.AppendRequest(nil, "blmove", "source", "target", "left", "left", "0"), resp.AppendRequest(nil, "rpush", "source", "a")
	together(r, 20_000, func(who int, p *pace) {
		if who == 0 {
			p.session.Feed(wait, &p.out)
		} else {
			p.call(push)
		}
	}, func(clients [2]*pace) {
		p := clients[0]
		p.out.NowMS = rigStartMS
		p.session.(wire.Parked).Resume(&p.out)
		if b, _ := p.out.Plain(); string(b) != "$1\r\na\r\n" {
			t.Fatalf("the client got %q", b)
		}
		p.out.Advance(p.out.Len())
	})
}

func TestGroupReaderEndsWhenItsStreamExpires(t *testing.T) {
	r := newRig(t)
	reader, writer := r.dial(), r.dial()
	writer.call("xgroup", "create", "s", "g", "$", "mkstream")
	reader.call("xreadgroup", "group", "g", "c", "block", "0", "streams", "s", ">")
	w := writer.session.(*session).worker
	writer.call("pexpire", "s", "1")
	r.nowMS += 1000
	w.SeenMS = r.nowMS
	w.endWaits(0, []byte("s"))
	r.resume()
	if got := string(reader.reply()); !strings.HasPrefix(got, "-") {
		t.Errorf("the reader got %q", got)
	}
}
