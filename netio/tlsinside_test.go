package netio

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire"
)

// The function `shaking` starts a TLS server. The callback adjusts the server's handshake limits.
func shaking(t *testing.T, c Config, limits Limits, set func(*handshakes)) (*Server, string) {
	t.Helper()
	c.Loops = 1
	s, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	set(&s.handshakes)
	open := func(int, wire.Peer) wire.Session { return &answering{[]byte("hello")} }
	own := &tls.Config{Certificates: []tls.Certificate{ownCertificate(t)}}
	addr, err := s.Listen(Listener{Network: "tcp", Address: "127.0.0.1:0", Open: open, TLS: own, Clients: NewClients(1, limits)})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(context.Background()); err != nil {
			t.Error(err)
		}
		if n := s.conns.Load(); n != 0 {
			t.Errorf("%d connections are left", n)
		}
	})
	return s, addr.String()
}

// waitingPeers returns the number of handshakes that wait for their peer.
func waitingPeers(s *Server) int {
	s.handshakes.mu.Lock()
	defer s.handshakes.mu.Unlock()
	return s.handshakes.waiting.Len()
}

// dialStalling connects a peer that sends text and then stalls. It returns once n handshakes are waiting.
func dialStalling(t *testing.T, s *Server, addr, text string, n int) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if _, err := c.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(10 * time.Second); waitingPeers(s) != n; runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatalf("%d handshakes are waiting, want %d", waitingPeers(s), n)
		}
	}
	return c
}

func TestTLSHandshakeTimeout(t *testing.T) {
	wantClosed := func(s *Server, c net.Conn, failures int64) {
		t.Helper()
		if _, err := io.ReadAll(c); err != nil {
			t.Error(err)
		}
		if n := s.Transport().TLSHandshakeErrors; n != failures {
			t.Errorf("%d errors, want %d", n, failures)
		}
	}
	s, addr := shaking(t, Config{}, Limits{}, func(h *handshakes) { h.timeout = 50 * time.Millisecond })
	silent, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	wantClosed(s, silent, 0)

	// A timeout is an error only if the server has read something, so this deadline must not pass before that read.
	s, addr = shaking(t, Config{}, Limits{}, func(h *handshakes) { h.timeout = time.Hour })
	stalled := dialStalling(t, s, addr, "\x16\x03\x01", 1)
	testenv.Await(t, "the server to read", func() bool {
		s.handshakes.mu.Lock()
		defer s.handshakes.mu.Unlock()
		first := s.handshakes.waiting.Front()
		return first != nil && first.Value.(*handshake).heard && first.Value.(*handshake).file.SetDeadline(time.Now()) == nil
	})
	wantClosed(s, stalled, 1)
}

// TestTLSLongestWaitIsCut checks that a handshake over the limit aborts the oldest one.
func TestTLSLongestWaitIsCut(t *testing.T) {
	s, addr := shaking(t, Config{}, Limits{}, func(h *handshakes) { h.timeout, h.most = time.Hour, 3 })
	var open []net.Conn
	for i := range 6 {
		open = append(open, dialStalling(t, s, addr, "", min(i+1, 3)))
		if i >= 3 {
			_, _ = io.ReadAll(open[i-3]) // returns because the connection is cut
		}
	}
	for _, c := range open[3:] {
		_ = c.SetReadDeadline(time.Now())
		if _, err := c.Read(make([]byte, 1)); err == io.EOF {
			t.Error("one of the last three connections was closed")
		}
	}
}

// TestTLSStalledPeersDoNotBlockOthers checks that a normal client is served when stalled peers have filled the connection
// limit.
func TestTLSStalledPeersDoNotBlockOthers(t *testing.T) {
	for _, fast := range []bool{false, true} {
		c := Config{TickEvery: 10 * time.Millisecond}
		s, addr := shaking(t, c, Limits{MaxConns: 3, Fast: fast}, func(h *handshakes) { h.timeout, h.timeoutWhenFull = time.Hour, time.Hour })
		for i := range 3 {
			dialStalling(t, s, addr, "\x16\x03\x01", i+1)
		}
		s.handshakes.mu.Lock()
		s.handshakes.timeoutWhenFull = 50 * time.Millisecond
		s.handshakes.mu.Unlock()
		served := false
		for deadline := time.Now().Add(10 * time.Second); !served && time.Now().Before(deadline); {
			served = greeted(addr)
		}
		if !served {
			t.Errorf("fast %v: not served", fast)
		}
	}
}

// The function `greeted` reports whether the server answers a request.
func greeted(addr string) bool {
	c, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		return false
	}
	defer c.Close()
	_, _ = io.WriteString(c, "request")
	var reply [5]byte
	_, err = io.ReadFull(c, reply[:])
	return err == nil && string(reply[:]) == "hello"
}

// TestTLSLateHandshakeIsNotComputed checks that a handshake is abandoned if its deadline passes while it waits for the
// semaphore.
func TestTLSLateHandshakeIsNotComputed(t *testing.T) {
	for timeout := 100 * time.Millisecond; !lateHandshake(t, timeout); timeout *= 4 {
		if timeout > 10*time.Second {
			t.Fatal("the machine is too busy")
		}
	}
}

// lateHandshake returns false if the deadline passed before the server read the peer's input.
func lateHandshake(t *testing.T, timeout time.Duration) bool {
	var h handshakes
	h.init(1)
	h.timeout = timeout
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fds[1])
	one, err := h.begin(fds[0])
	if err != nil {
		t.Fatal(err)
	}
	defer one.file.Close()
	unix.Close(fds[0])
	h.turns <- struct{}{}
	var n int
	failed := make(chan error)
	go func() {
		var err error
		n, err = one.Read(make([]byte, 5))
		failed <- err
	}()
	h.turns <- struct{}{} // takes the semaphore while the handshake waits for its peer
	if _, err := unix.Write(fds[1], []byte("hello")); err != nil {
		t.Fatal(err)
	}
	<-time.After(2 * h.timeout) // its deadline passes
	<-h.turns
	if err := <-failed; !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the handshake continued: %v", err)
	}
	<-h.turns
	return n > 0
}

// TestTLSSocketsThatBreak breaks sockets with and without pending records.
func TestTLSSocketsThatBreak(t *testing.T) {
	for _, reply := range []int{8, 100_000} {
		l, _, h := sealed(t, tls.VersionTLS13, 100, reply, 3)
		l.Event(0, Readable)
		h.refusal = Broken
		if l.Event(0, Readable); !h.closed || l.Core.Len() != 0 {
			t.Errorf("a reply of %d: closed %v", reply, h.closed)
		}
		l.Event(0, Readable|Writable|Hangup) // late events

		l, c, h := sealed(t, tls.VersionTLS13, 100, reply, 3)
		h.refusal = Again
		l.Event(0, Readable)
		if c.pendingBytes() == 0 || h.closed {
			t.Fatalf("%d bytes wait, closed %v", c.pendingBytes(), h.closed)
		}
		h.refusal = Broken
		if l.Event(0, Writable); !h.closed || l.Core.Len() != 0 || l.Errors.Load() != 0 {
			t.Errorf("a pending reply of %d bytes: closed %v, %d errors", reply, h.closed, l.Errors.Load())
		}
	}
}

// TestTLSLayout checks that the record buffers of crypto/tls are found, and freed when unused.
func TestTLSLayout(t *testing.T) {
	if !tlsLayout.known {
		t.Fatalf("the fields of tls.Conn have changed: %+v", tlsLayout)
	}
	c := NewTLSConn(nil, &tls.Config{})
	raw := c.rawInput()
	raw.WriteString("a record")
	c.shrink()
	if raw.String() != "a record" {
		t.Errorf("a buffer in use was freed, and has %q", raw.String())
	}
	raw.Next(8)
	c.shrink()
	if raw.Cap() != 0 {
		t.Errorf("%d bytes are left", raw.Cap())
	}
}

// TestTLSIdleBuffers checks that a connection unused between two idle checks has no crypto/tls buffers, including the
// handshake's.
func TestTLSIdleBuffers(t *testing.T) {
	l, c, _ := sealed(t, tls.VersionTLS13, 1000, 1000, 10)
	check := func(when string, want bool) {
		t.Helper()
		if has := c.rawInput().Cap() > 0; has != want {
			t.Errorf("%s: %d bytes", when, c.rawInput().Cap())
		}
	}
	check("after the handshake", true)
	l.Tick()
	check("after one idle check", true)
	l.Tick()
	check("after two idle checks", false)
	for range 3 {
		l.Event(0, Readable)
		l.Tick()
		check("in use", true)
	}
	l.Tick()
	check("idle", false)
}

// TestTLSWithoutLayout checks that TLS also works when the layout of crypto/tls is unknown.
func TestTLSWithoutLayout(t *testing.T) {
	tlsLayout.known = false
	defer func() { tlsLayout = newTLSFields() }()
	const requests, reply = 100, 1000
	l, _, h := sealed(t, tls.VersionTLS13, 300, reply, requests)
	for range requests {
		l.Event(0, Readable)
		l.Tick()
	}
	if min, max := requests*reply, requests*(reply+100); h.written < min || h.written > max {
		t.Errorf("%d bytes were answered", h.written)
	}
}
