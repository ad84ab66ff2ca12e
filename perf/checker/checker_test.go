package checker

import (
	"bytes"
	"errors"
	"io"
	"net"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/perf/peer"
)

func start(t *testing.T, spec peer.Spec) *peer.Server {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("SKIP: servers are started on Linux only")
	}
	s, err := peer.Start(spec)
	if errors.Is(err, peer.ErrMissing) {
		t.Skipf("SKIP: %s is not installed", spec.Kind)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// The function `lasts` returns the duration of one check in a test.
func lasts(full time.Duration) time.Duration {
	if !testenv.Long() {
		return full / 2
	}
	return full
}

// config returns a configuration with few clients, so that other tests can run on the same machine.
func config(t *testing.T, s *peer.Server, d time.Duration) Config {
	return Config{
		Network: s.Network, Address: s.Address, Duration: d, Clients: 4, Keys: 4000, MemoryMB: 64,
		Phase: d / 6, Slack: time.Second, Seed: testenv.Seed(t),
	}
}

// In race builds the arena is Go memory, and has no room beyond the first limit.
const limitCanRise = !invariant.On

// TestUnderEviction checks every reply while the server evicts items, rebalances memory and, if limitCanRise, adapts
// to new memory limits.
func TestUnderEviction(t *testing.T) {
	s := start(t, peer.Spec{Kind: peer.Panda, Binary: testenv.Binary(t), Threads: 2, MemoryMB: 64})
	c := config(t, s, lasts(8*time.Second))
	c.Evicts, c.LimitMoves, c.FlushEvery = true, limitCanRise, c.Duration/3
	report, err := Run(t.Context(), c)
	if err != nil {
		t.Fatalf("seed %d: %v", c.Seed, err)
	}
	t.Logf("seed %d: %v", c.Seed, report)
	if report.Values < int64(testenv.Scale(1, 1000)) || report.Flushes == 0 || c.LimitMoves && report.Limits == 0 {
		t.Errorf("too little was checked: %v", report)
	}
}

// TestExhausted exhausts the memory of a server that runs with -M.
func TestExhausted(t *testing.T) {
	testenv.Slow(t)
	s := start(t, peer.Spec{Kind: peer.Panda, Binary: testenv.Binary(t), Threads: 2, MemoryMB: 64, Extra: []string{"-M"}})
	c := config(t, s, lasts(5*time.Second))
	c.Keys = 16_000 // values of 6 KB, so each client can exhaust the memory alone, however slow the others are
	report, err := Exhaust(t.Context(), c)
	if err != nil {
		t.Fatalf("seed %d: %v", c.Seed, err)
	}
	t.Logf("seed %d: %v", c.Seed, report)
	if report.Refused == 0 || report.Kept < 1000 || report.Replaced == 0 {
		t.Errorf("too little was checked: %v", report)
	}
}

// memcached itself must pass, which shows that the checker tests memcached's behavior.
func TestOriginal(t *testing.T) {
	testenv.LongOnly(t)
	s := start(t, peer.Spec{Kind: peer.Memcached, Threads: 2, MemoryMB: 64})
	c := config(t, s, lasts(4*time.Second))
	c.Evicts, c.Original, c.LimitMoves, c.Slack = true, true, true, 2*time.Second
	report, err := Run(t.Context(), c)
	if err != nil {
		t.Fatalf("seed %d: %v", c.Seed, err)
	}
	t.Logf("seed %d: %v", c.Seed, report)
}

// faulty is a proxy that corrupts one reply of a server.
type faulty struct {
	listener net.Listener
	server   *peer.Server
	spoil    func(reply []byte) bool // corrupts a reply in place, and reports whether it did
	done     atomic.Bool
}

func newFaulty(t *testing.T, s *peer.Server, spoil func([]byte) bool) *faulty {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	f := &faulty{listener: l, server: s, spoil: spoil}
	go f.accept()
	return f
}

func (f *faulty) accept() {
	for {
		client, err := f.listener.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial(f.server.Network, f.server.Address)
		if err != nil {
			client.Close()
			return
		}
		go func() {
			_, _ = io.Copy(server, client) // when the client closes, close the server's side too
			server.Close()
		}()
		go f.answer(client, server)
	}
}

func (f *faulty) answer(client, server net.Conn) {
	defer client.Close()
	b := make([]byte, 64<<10)
	for {
		n, err := server.Read(b)
		if err != nil {
			return
		}
		if !f.done.Load() && f.spoil(b[:n]) {
			f.done.Store(true)
		}
		if _, err := client.Write(b[:n]); err != nil {
			return
		}
	}
}

// replace returns a function that corrupts the first occurrence of a text.
func replace(old, with string) func([]byte) bool {
	return func(reply []byte) bool {
		i := bytes.Index(reply, []byte(old))
		if i >= 0 {
			copy(reply[i:], with)
		}
		return i >= 0
	}
}

// Each injected fault is detected, and reported with its transcript.
func TestCorruptRepliesAreDetected(t *testing.T) {
	s := start(t, peer.Spec{Kind: peer.Panda, Binary: testenv.Binary(t), Threads: 2, MemoryMB: 64})
	for _, lie := range []struct {
		name  string
		spoil func([]byte) bool
		why   string
	}{
		{"a corrupt byte in a value", func(reply []byte) bool {
			head := bytes.Index(reply, []byte("VALUE c1:"))
			if head < 0 {
				return false
			}
			line := bytes.IndexByte(reply[head:], '\n')
			if line < 0 || head+line+4 > len(reply) {
				return false
			}
			reply[head+line+2] ^= 1
			return true
		}, "value"},
		{"a store that did not happen", replace("NOT_STORED\r\n", "STORED\r\n\r\n\r\n"), ""},
		{"DELETED for a missing key", replace("NOT_FOUND\r\n", "DELETED\r\n\r\n"), ""},
		{"a misspelled END", replace("END\r\n", "EMD\r\n"), ""},
	} {
		t.Run(lie.name, func(t *testing.T) {
			f := newFaulty(t, s, lie.spoil)
			c := config(t, s, 5*time.Second)
			c.Evicts, c.Address = true, f.listener.Addr().String()
			_, err := Run(t.Context(), c)
			var wrong *Wrong
			if !errors.As(err, &wrong) || !strings.Contains(wrong.Why, lie.why) || len(wrong.Conversation) < 2 {
				t.Fatalf("reply corrupted: %v, error: %v", f.done.Load(), err)
			}
		})
	}
}
