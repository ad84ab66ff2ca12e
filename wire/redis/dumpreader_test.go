package redis

import (
	"bytes"
	"maps"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

func TestStalledDumpReaderIsClosed(t *testing.T) {
	r := newRig(t)
	r.dial().call("config", "set", "repl-timeout", "5", "rdbcompression", "no")
	r.dial().call("debug", "populate", "20000", "key", "1000")
	slow, stalled := r.dial().session.(*session), r.dial().session.(*session)
	for _, s := range []*session{slow, stalled} {
		s.Feed(resp.AppendRequest(resp.AppendRequest(nil, "replconf", "capa", "eof", "rdb-only", "1"), "sync"), &wire.Out{NowMS: r.nowMS})
		s.Resume(&wire.Out{NowMS: r.nowMS})
		defer s.Close(wire.ByPeer)
	}
	for seconds := 4; seconds < 30; seconds += 4 {
		r.nowMS += 4000
		r.server.Tick(0, r.nowMS)
		r.server.Tick(1, r.nowMS)
		if slow.Killed() || stalled.Killed() != (seconds > 5) {
			t.Fatalf("after %d s: the slow reader is closed: %v; the stalled one: %v", seconds, slow.Killed(), stalled.Killed())
		}
		slow.Resume(&wire.Out{NowMS: r.nowMS})
	}
}

func TestSilentReplicaIsClosed(t *testing.T) {
	r := newRigWith(t, 16<<20, true)
	r.dial().call("config", "set", "repl-timeout", "5")
	send := func(s *session, words ...string) {
		s.Feed(resp.AppendRequest(nil, words...), &wire.Out{NowMS: r.nowMS})
	}
	var all []*session
	for _, request := range []string{"psync ? -1", "psync ? -1", "psync ? -1", "sync"} {
		s := r.dial().session.(*session)
		send(s, strings.Fields(request)...)
		s.Resume(&wire.Out{NowMS: r.nowMS})
		defer s.Close(wire.ByPeer)
		all = append(all, s)
	}
	live, silent, loading, tool := all[0], all[1], all[2], all[3]
	send(tool, "replconf", "ack", "0")
	send(silent, "replconf", "ack", "0")
	for seconds := 4; seconds < 30; seconds += 4 {
		send(live, "replconf", "ack", "0")
		r.nowMS += 4000
		r.server.Tick(0, r.nowMS)
		r.server.Tick(1, r.nowMS)
		if live.Killed() || loading.Killed() || tool.Killed() || silent.Killed() != (seconds > 5) {
			t.Fatalf("closed after %d s: live %v, loading %v, tool %v, silent %v", seconds, live.Killed(), loading.Killed(), tool.Killed(), silent.Killed())
		}
		for _, s := range all {
			s.Resume(&wire.Out{NowMS: r.nowMS}) // the socket accepts the pings
		}
	}
}

// attachReplica makes the client a replica that has read and acknowledged its dump. The function `send` returns what
// the server writes in answer to a request.
func attachReplica(r *rig, c *rigClient) (s *session, send func(line string) (string, wire.Next)) {
	s = c.session.(*session)
	send = func(line string) (string, wire.Next) {
		out := wire.Out{NowMS: r.nowMS}
		_, next := s.Feed([]byte(line+"\r\n"), &out)
		return string(out.Buf), next
	}
	send("psync ? -1")
	s.Resume(&wire.Out{NowMS: r.nowMS})
	send("replconf ack 0")
	return s, send
}

func TestReplicaAcknowledgesDuringScript(t *testing.T) {
	r := newRigWith(t, 16<<20, true)
	runs := r.dial()
	r.server.env.Breathe = func(int, int) {}
	runs.call("config", "set", "busy-reply-threshold", "0", "repl-timeout", "5")
	loop, c := runs.session.(*session).worker, r.dial()
	for c.session.(*session).worker != loop {
		c = r.dial()
	}
	s, send := attachReplica(r, c)
	defer s.Close(wire.ByPeer)
	r.server.env.Breathe = func(int, int) {
		r.nowMS += 10_000
		if got, next := send("replconf ack 0"); got != "" || next == wire.Close {
			t.Errorf("the replica got %q, %v", got, next)
		}
		loop.running.Load().state.Or(runKilled)
	}
	runs.call("eval", "while true do end", "0")
	r.server.Tick(loop.Index, r.nowMS)
	if r.server.Tick(loop.Index, r.nowMS); s.Killed() {
		t.Error("the replica was closed")
	}
}

// A loop reads nothing during a script below busy-reply-threshold, and never reads TLS connections during a script.
func TestReplicaOutlastsBlockedLoop(t *testing.T) {
	r := newRigWith(t, 16<<20, true)
	s, _ := attachReplica(r, r.dial())
	defer s.Close(wire.ByPeer)
	r.server.Tick(s.worker.Index, r.nowMS)
	r.nowMS += 100_000
	if r.server.Tick(s.worker.Index, r.nowMS); s.Killed() {
		t.Error("the replica was closed before the loop could read its acknowledgements")
	}
}

func TestReplicaGetsNoErrorReplies(t *testing.T) {
	for change, isClosed := range map[string]bool{
		"client pause 100000 all": false, "config set maxmemory 1": false, "config set requirepass secret": false,
		"acl setuser default -replconf": true,
	} {
		r := newRigWith(t, 16<<20, true)
		s, send := attachReplica(r, r.dial())
		r.dial().call(strings.Fields(change)...)
		if got, next := send("replconf ack 0"); got != "" || s.waits() || (next == wire.Close) != isClosed {
			t.Errorf("after %s: got %q, %v; postponed: %v", change, got, next, s.waits())
		}
		s.Close(wire.ByPeer)
	}
}

// After the flush, the keys are written again, and their old memory is swept and reused.
func TestFlushDuringDump(t *testing.T) {
	for _, flush := range []string{"flushall", "flushall async", "flushdb", "swapdb 0 1"} {
		r, scratch := newRigOf(t, 8<<20), newRig(t)
		c := r.dial()
		fill := func(size string) {
			for _, db := range []string{"1", "0"} {
				c.call("select", db)
				c.call("debug", "populate", "1500", "key", size)
				c.call("eval", "for i = 1, 3000 do redis.call('rpush', 'list' .. i % 3, ARGV[1]) end", "0", size)
			}
		}
		fill("1000")
		want, keyspace := loadDump(t, scratch, walkedDump(r)), r.server.dumped()
		var dump bytes.Buffer
		steps := 0
		err := keyspace.Begin(&dump, false).Finish(false, func(int64, rdb.Progress) bool {
			if steps++; steps%10 == 3 && steps < 40 {
				c.call(strings.Fields(flush)...)
				r.server.env.Store.Handle(steps / 10 % 2).Tick(r.nowMS)
				fill("1200")
			}
			return true
		})
		if have := loadDump(t, scratch, dump.Bytes()); err != nil || steps < 20 || !maps.Equal(have, want) {
			t.Errorf("%s: %v after %d steps; the dump has %d of %d keys, or other values", flush, err, steps, len(have), len(want))
		}
	}
}
