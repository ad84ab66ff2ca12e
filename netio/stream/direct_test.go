package stream

import (
	"bytes"
	"io"
	"runtime"
	"testing"
	"time"
)

// TestDirect checks that a connection with back-to-back requests is read directly, and that the connection goes back to
// the poller when its client pauses or stops reading.
func TestDirect(t *testing.T) {
	t.Run("blocking", func(t *testing.T) { testDirect(t, directMax) })
	t.Run("parked", func(t *testing.T) { testDirect(t, 0) })
}

func testDirect(t *testing.T, blockingMax int32) {
	const long = 8 << 20 // more than a socket takes
	seen := make(chan bool, 1)
	c, s := dial(t, func(c *Conn) error {
		c.blockingMax = blockingMax
		p, err := c.Next(5)
		if err != nil {
			return err
		}
		if string(p) == "state" {
			seen <- c.direct
		}
		if string(p) == "leave" {
			return io.EOF
		}
		if string(p) == "large" {
			return c.Send(bytes.Repeat([]byte("x"), long))
		}
		return c.Send(bytes.ToUpper(p))
	})
	ask := func(text, want string) {
		t.Helper()
		io.WriteString(c, text)
		expect(t, c, want)
	}
	direct := func() bool {
		ask("state", "STATE")
		return <-seen
	}
	quiet := func() {
		t.Helper()
		for limit := time.Now().Add(10 * time.Second); directs.Load() > 0; runtime.Gosched() {
			if time.Now().After(limit) {
				t.Fatal("the poller does not get the connection back")
			}
		}
	}
	for limit := time.Now().Add(10 * time.Second); !direct(); {
		if time.Now().After(limit) {
			t.Fatal("the connection stays with the poller: does netpoll still have the private fields that poller.go uses?")
		}
	}
	ask("firstsecon", "FIRSTSECON")
	io.WriteString(c, "th")
	quiet() // returns the connection to the poller in the middle of a request
	ask("ird", "THIRD")
	io.WriteString(c, "large")
	quiet()
	if n, err := io.CopyN(io.Discard, c, long); err != nil {
		t.Fatalf("%d bytes of %d: %v", n, long, err)
	}
	ask("after", "AFTER")
	direct()
	io.WriteString(c, "leave") // the session ends, and netpoll releases the socket
	<-s.closed
	if n := directs.Load(); n != 0 {
		t.Errorf("%d connections are still counted", n)
	}
}
