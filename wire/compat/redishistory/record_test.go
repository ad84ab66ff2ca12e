package redishistory

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/perf/peer"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

const (
	writers     = 5   // the first two subscribe
	pipelines   = 500 // total pipelines of all writers, so that the writers finish together
	hangTimeout = time.Minute
)

// connection is a client. After its first error it does nothing, and every reply is an error.
type connection struct {
	conn net.Conn
	in   []byte
	err  error
}

func dial(s *peer.Server) *connection {
	conn, err := net.Dial(s.Network, s.Address)
	return &connection{conn: conn, err: err}
}

func dialRESP3(s *peer.Server) *connection {
	c := dial(s)
	c.call("hello", "3")
	return c
}

func (c *connection) close() error {
	if c.conn != nil {
		c.conn.Close()
	}
	return c.err
}

func (c *connection) send(requests ...[]string) {
	var out []byte
	for _, args := range requests {
		if i := slices.Index(args, largeElement); i >= 0 {
			args = slices.Clone(args)
			args[i] = strings.Repeat(largeElement, largeBytes)
		}
		out = resp.AppendRequest(out, args...)
	}
	if c.err == nil {
		_, c.err = c.conn.Write(out)
	}
}

// fill reads more input, and reports whether it succeeded.
func (c *connection) fill() bool {
	if c.err == nil {
		c.err = c.conn.SetReadDeadline(time.Now().Add(hangTimeout))
	}
	if c.err == nil {
		var n int
		c.in = slices.Grow(c.in, 32<<10)
		n, c.err = c.conn.Read(c.in[len(c.in):cap(c.in)])
		c.in = c.in[:len(c.in)+n]
	}
	return c.err == nil
}

func (c *connection) receive() resp.Value {
	for {
		v, n, err := resp.ParseValue(c.in)
		if c.in, c.err = c.in[n:], errors.Join(c.err, err); n > 0 {
			return v
		}
		if !c.fill() {
			return resp.Value{Kind: '-'}
		}
	}
}

// call sends a request that must succeed.
func (c *connection) call(args ...string) string {
	c.send(args)
	v := c.receive()
	if v.Kind == '-' && c.err == nil {
		c.err = fmt.Errorf("%q: %s", args, v.Text)
	}
	return string(v.Text)
}

// await repeats a request until its reply contains a text.
func (c *connection) await(text string, args ...string) {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for began := time.Now(); !strings.Contains(c.call(args...), text) && c.err == nil; <-tick.C {
		if time.Since(began) > hangTimeout {
			c.err = fmt.Errorf("%q never shows %s", args, text)
		}
	}
}

// cut returns the input before a mark, and consumes both.
func (c *connection) cut(mark string) []byte {
	for !bytes.Contains(c.in, []byte(mark)) && c.fill() {
	}
	before, after, _ := bytes.Cut(c.in, []byte(mark))
	c.in = after
	return before
}

// show formats a reply as the model does. It sorts unordered replies.
func show(v resp.Value) string {
	var parts []string
	for _, part := range v.Values {
		parts = append(parts, show(part))
	}
	switch {
	case v.Null, v.Kind == '#': // a script's false
		return null
	case v.Kind == '-':
		return failed
	case len(v.Text) == largeBytes && strings.Trim(string(v.Text), largeElement) == "":
		return largeElement
	case !strings.Contains("*>~%", string(v.Kind)):
		return string(v.Text)
	case v.Kind == '%':
		var pairs []string
		for pair := range slices.Chunk(parts, 2) {
			pairs = append(pairs, strings.Join(pair, " "))
		}
		parts = slices.Sorted(slices.Values(pairs))
	case v.Kind == '~', !slices.ContainsFunc(parts, func(part string) bool { return !slices.Contains(keyNames[:], part) }):
		slices.Sort(parts)
	}
	return list(parts...)
}

// readContent reads all keys of a server that has no writers.
func (c *connection) readContent() string {
	var requests [][]string
	for db := range databases {
		requests = append(requests, []string{"select", strconv.Itoa(db)})
		for _, name := range keyNames {
			requests = append(requests, readRequest(name), []string{"expiretime", name})
		}
	}
	requests = append(requests, []string{"select", ballastDB}, []string{"dbsize"})
	c.send(requests...)
	var parts []string
	for _, args := range requests {
		if text := show(c.receive()); args[0] != "select" {
			parts = append(parts, text)
		}
	}
	return list(parts...)
}

// stage holds the server under test, a Redis that loads that server's dumps, and a Redis that replicates that server.
type stage struct {
	server, loader, replica *peer.Server
	flushes                 []string // see mix.flush
	clock                   atomic.Int64
	dumps                   int
}

// newStage starts the servers. redis is the program of the loader and the replica; "" means the installed Redis.
func newStage(t *testing.T, server peer.Spec, redis string) *stage {
	start := func(spec peer.Spec) *peer.Server {
		spec.MemoryMB, spec.StartLimit = 256, hangTimeout
		spec.Extra = []string{"--hz", "500", "--repl-diskless-sync-delay", "0", "--repl-diskless-load", "swapdb", "--dir", t.TempDir()}
		s, err := peer.Start(spec)
		if errors.Is(err, peer.ErrMissing) {
			t.Skip(err)
		} else if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Kill)
		return s
	}
	judge := peer.Spec{Kind: peer.Redis, Binary: redis}
	x := &stage{server: start(server), loader: start(judge), replica: start(judge), flushes: []string{"flushdb", "swapdb 0 1"}}
	if server.Kind == peer.Panda { // Redis's FLUSHALL aborts a dump
		x.flushes = append(x.flushes, "flushall")
	}
	return x
}

func dumpFile(s *peer.Server) string {
	return filepath.Join(s.Spec.Extra[len(s.Spec.Extra)-1], "dump.rdb")
}

// record makes one history.
func (x *stage) record(seed uint64) (*history, error) {
	g := rand.New(rand.NewPCG(seed, 0))
	m, control := newMix(g, x.flushes), dialRESP3(x.server)
	h := &history{clients: make([]clientHistory, writers+1), notifies: m.notifies}
	control.call("config", "set", "notify-keyspace-events", map[bool]string{true: "KA"}[m.notifies])
	control.call("flushall")
	control.call("select", ballastDB)
	control.call("debug", "populate", strconv.Itoa(ballastKeys))

	var writing, dumping sync.WaitGroup
	var sent atomic.Int64
	var connections []*connection
	for range writers {
		connections = append(connections, dialRESP3(x.server))
	}
	loader, replica, dumper := dialRESP3(x.loader), dialRESP3(x.replica), &h.clients[writers]
	for i, c := range connections {
		requests := generator{Rand: rand.New(rand.NewPCG(seed, uint64(i)+1)), mix: m, subscribes: i < 2}
		writing.Go(func() {
			for sent.Add(1) <= pipelines {
				x.exchange(c, &h.clients[i], requests.pipeline())
			}
		})
	}
	dumping.Go(func() {
		for first := true; (first || sent.Load() < pipelines) && control.err == nil; first = false {
			x.dump(control, loader, dumper)
			if first && seed%3 == 0 {
				host, port, _ := net.SplitHostPort(x.server.Address)
				replica.call("replicaof", host, port)
				replica.await("master_link_status:up", "info", "replication")
			}
		}
	})
	writing.Wait()
	dumping.Wait()
	for i, c := range connections { // receive the last messages
		x.exchange(c, &h.clients[i], []request{{args: []string{"ping"}, reply: "PONG"}})
	}
	x.noteContent(dumper, x.clock.Add(1), x.clock.Add(1), control)
	if seed%3 == 0 {
		control.call("select", "3")
		control.call("set", "last", "written")
		replica.call("select", "3")
		replica.await("written", "get", "last")
		x.noteContent(dumper, x.clock.Add(1), x.clock.Add(1), replica)
		replica.call("replicaof", "no", "one")
	}
	var err error
	for _, c := range connections {
		c.call("reset") // the next history must not count these subscribers
	}
	for _, c := range append(connections, control, loader, replica) {
		err = errors.Join(err, c.close())
	}
	return h, err
}

// exchange sends a pipeline, and receives frames until it has all replies.
func (x *stage) exchange(c *connection, h *clientHistory, requests []request) {
	var all [][]string
	sentAt := x.clock.Add(1)
	for _, r := range requests {
		r.sentAt = sentAt
		h.requests, all = append(h.requests, r), append(all, r.args)
	}
	c.send(all...)
	for replies := 0; replies < len(requests); {
		text := show(c.receive())
		h.frames = append(h.frames, frame{text, x.clock.Add(1)})
		if !strings.HasPrefix(text, "[message ") && !strings.HasPrefix(text, "[pmessage ") {
			replies++
		}
	}
}

// noteContent records a server's content as the state at one moment between two times.
func (x *stage) noteContent(h *clientHistory, sentAt, receivedAt int64, of *connection) {
	<-time.After((soonMS + 2) * time.Millisecond) // until the keys that expire soon are gone
	h.requests = append(h.requests, request{args: []string{"dump"}, sentAt: sentAt})
	h.frames = append(h.frames, frame{of.readContent(), receivedAt})
}

// dump takes a dump, in each of the three ways in turn.
func (x *stage) dump(control, loader *connection, h *clientHistory) {
	var data []byte
	var err error
	control.await("rdb_bgsave_in_progress:0", "info", "persistence")
	sentAt, receivedAt := x.clock.Add(1), int64(0)
	if x.dumps++; x.dumps%3 == 0 {
		control.call("bgsave")
		receivedAt = x.clock.Add(1)
		control.await("rdb_bgsave_in_progress:0", "info", "persistence")
		data, err = os.ReadFile(dumpFile(x.server))
	} else {
		c := dial(x.server)
		if c.call("replconf", "capa", "eof"); x.dumps%3 == 1 {
			c.call("replconf", "rdb-only", "1")
			c.send([]string{"sync"})
		} else {
			c.send([]string{"psync", "?", "-1"})
		}
		c.cut("$EOF:")
		receivedAt = x.clock.Add(1)
		data = c.cut(string(c.cut("\r\n")))
		err = c.close()
	}
	control.err = errors.Join(control.err, err, os.WriteFile(dumpFile(x.loader), data, 0o600))
	loader.call("debug", "reload", "nosave")
	x.noteContent(h, sentAt, receivedAt, loader)
}
