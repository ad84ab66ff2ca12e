package stream

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// A session serves requests with a function that the test supplies.
type session struct {
	conn   *Conn
	serve  func(c *Conn) error
	closed chan struct{}
}

func (s *session) Opened() error { return s.conn.Send([]byte("hello")) }
func (s *session) Serve() error  { return s.serve(s.conn) }
func (s *session) Closed()       { close(s.closed) }

// dial starts a server and connects to it.
func dial(t *testing.T, serve func(c *Conn) error) (net.Conn, *session) {
	t.Helper()
	l, err := net.Listen("unix", filepath.Join(t.TempDir(), "s"))
	if err != nil {
		t.Fatal(err)
	}
	opened := make(chan *session, 1)
	server := NewServer(func(c *Conn) Session {
		s := &session{c, serve, make(chan struct{})}
		opened <- s
		return s
	})
	if err := server.Listen(l); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	c, err := net.Dial("unix", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	expect(t, c, "hello")
	return c, <-opened
}

func expect(t *testing.T, c io.Reader, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || string(got) != want {
		t.Fatalf("%q %v, want %q", got, err, want)
	}
}

// echo answers requests of five bytes.
func echo(c *Conn) error {
	p, err := c.Next(5)
	if err != nil {
		return err
	}
	return c.Send(bytes.ToUpper(p))
}

func TestServe(t *testing.T) {
	c, s := dial(t, echo)
	io.WriteString(c, "firstsecon")
	expect(t, c, "FIRSTSECON")
	io.WriteString(c, "th")
	io.WriteString(c, "ird")
	expect(t, c, "THIRD")
	c.Close()
	<-s.closed
}

func TestCloseUnblocksWaiters(t *testing.T) {
	waits := make(chan struct{})
	c, s := dial(t, func(c *Conn) error {
		close(waits)
		_, err := c.Next(5)
		return err
	})
	io.WriteString(c, "x")
	<-waits
	s.conn.Close()
	<-s.closed
}

// TestAbort checks that the client sees the end of the connection while the request is still running.
func TestAbort(t *testing.T) {
	finish := make(chan struct{})
	c, s := dial(t, func(c *Conn) error {
		c.Abort()
		<-finish
		return io.EOF
	})
	io.WriteString(c, "hello")
	if n, err := c.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("the client read %d bytes, %v", n, err)
	}
	close(finish)
	<-s.closed
}

func TestReadTimeout(t *testing.T) {
	failed := make(chan error, 1)
	c, _ := dial(t, func(c *Conn) error {
		c.ReadTimeout(time.Millisecond)
		_, err := c.Next(5)
		failed <- err
		return err
	})
	io.WriteString(c, "x")
	if err := <-failed; err == nil {
		t.Fatal("the server read data that was never sent")
	}
}

// TestThrottle checks that an unconsumed upload blocks its client, even if little was buffered when the session paused.
func TestThrottle(t *testing.T) {
	t.Run("plain", func(t *testing.T) { testThrottle(t, nil) })
	t.Run("TLS", func(t *testing.T) { testThrottle(t, &tls.Config{Certificates: []tls.Certificate{certificate(t)}}) })
}

func testThrottle(t *testing.T, config *tls.Config) {
	const piece, all = 2 << 20, 32 << 20
	paused, release := make(chan struct{}), make(chan struct{})
	c, _ := dial(t, func(c *Conn) error {
		if config != nil && c.TLS() == nil {
			return c.StartTLS(config)
		}
		for read := 0; read < all; read += piece {
			if _, err := c.Next(piece); err != nil {
				return err
			}
			c.Release()
			if c.Throttle(); read == 0 {
				close(paused)
				<-release
			}
		}
		return c.Send(make([]byte, piece)) // more than the socket takes, so the poller is needed
	})
	c.SetDeadline(time.Now().Add(time.Minute))
	if config != nil {
		c = tls.Client(c, &tls.Config{InsecureSkipVerify: true})
	}
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		c.Write(make([]byte, piece))
		<-paused
		c.Write(make([]byte, all-piece))
	}()
	<-paused
	select {
	case <-sent:
		t.Error("the whole upload was accepted")
	case <-time.After(300 * time.Millisecond):
	}
	close(release)
	if _, err := io.CopyN(io.Discard, c, piece); err != nil {
		t.Fatal(err)
	}
}

// TestThrottleOutlastsItsRequest checks that reading stays paused while further requests are buffered, and that a paused
// connection can be closed.
func TestThrottleOutlastsItsRequest(t *testing.T) {
	held := make(chan bool, 3)
	c, s := dial(t, func(c *Conn) error {
		_, err := c.Next(5)
		held <- c.held
		if c.Throttle(); len(held) == cap(held) {
			c.Close()
		}
		return err
	})
	io.WriteString(c, "firstseconthird")
	<-s.closed
	if first, second, third := <-held, <-held, <-held; first || !second || !third {
		t.Errorf("reading was paused: %v, %v, %v", first, second, third)
	}
}

// certificate returns a throwaway certificate.
func certificate(t *testing.T) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// TestTLS checks that requests are served whether they arrive together or in pieces.
func TestTLS(t *testing.T) {
	config := &tls.Config{Certificates: []tls.Certificate{certificate(t)}}
	c, _ := dial(t, func(c *Conn) error {
		if c.TLS() == nil {
			if _, err := c.Next(3); err != nil {
				return err
			}
			c.Release()
			return c.StartTLS(config)
		}
		return echo(c)
	})
	io.WriteString(c, "tls")
	secret := tls.Client(c, &tls.Config{InsecureSkipVerify: true})
	io.WriteString(secret, "firstsecon")
	expect(t, secret, "FIRSTSECON")
	io.WriteString(secret, "th")
	io.WriteString(secret, "irdfour")
	io.WriteString(secret, "!")
	expect(t, secret, "THIRDFOUR!")
	long := bytes.Repeat([]byte("abcde"), 20000)
	go secret.Write(long)
	expect(t, secret, string(bytes.ToUpper(long)))
}

// A connection must not keep the input that it has served. The test is not parallel, because it measures the heap.
func TestServedInputIsFreed(t *testing.T) {
	const request, requests = 64 << 10, 1024
	config := &tls.Config{Certificates: []tls.Certificate{certificate(t)}}
	liveHeap := func() int {
		runtime.GC()
		runtime.GC() // the second cycle empties the pools
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	for _, encrypted := range []bool{false, true} {
		c, _ := dial(t, func(c *Conn) error {
			if encrypted && c.TLS() == nil {
				return c.StartTLS(config)
			}
			defer c.Release()
			if _, err := c.Next(request); err != nil {
				return err
			}
			return c.Send([]byte("ok"))
		})
		if encrypted {
			c = tls.Client(c, &tls.Config{InsecureSkipVerify: true})
		}
		payload, before := make([]byte, request), liveHeap()
		for range requests {
			if _, err := c.Write(payload); err != nil {
				t.Fatal(err)
			}
			expect(t, c, "ok")
		}
		if grown := liveHeap() - before; grown > request*requests/4 {
			t.Errorf("encrypted %v: the heap has grown by %d MB", encrypted, grown>>20)
		}
	}
}

func TestSilentClientsAreProbed(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := NewServer(nil)
	if err := server.Listen(l); err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if on, err := syscall.GetsockoptInt(server.Descriptors()[0], syscall.SOL_SOCKET, syscall.SO_KEEPALIVE); on == 0 {
		t.Errorf("SO_KEEPALIVE is off: %v", err)
	}
}

// TestBusyConnectionDrains checks that a connection closes after its reply, without a poll of Drain having to find it idle.
func TestBusyConnectionDrains(t *testing.T) {
	c, _ := dial(t, func(c *Conn) error {
		c.accepted = c.accepted.Add(-2 * drainGrace)
		c.server.draining.Store(true)
		return echo(c)
	})
	c.SetDeadline(time.Now().Add(time.Minute))
	io.WriteString(c, "firstsecon")
	if got, err := io.ReadAll(c); string(got) != "FIRSTSECON" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}
