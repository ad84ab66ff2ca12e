package stream

import (
	"bytes"
	"testing"
	"time"
	"unsafe"

	"github.com/cloudwego/netpoll"
)

// afterStep returns `now` as it would be read after a step of the system clock: with the same monotonic reading.
func afterStep(t *testing.T, now time.Time, step time.Duration) time.Time {
	const wallSecondShift = 30 // in a Time's first word
	moved := now
	*(*uint64)(unsafe.Pointer(&moved)) += uint64(int64(step/time.Second) << wallSecondShift)
	if !moved.Equal(now) || moved.UnixNano()-now.UnixNano() != int64(step) {
		t.Fatalf("the layout of time.Time has changed: %v became %v", now, moved)
	}
	return moved
}

func TestIdleTimeoutIgnoresClockSteps(t *testing.T) {
	var c Conn
	since := time.Now()
	c.idleSince.Store(monotonicNS(since))
	c.IdleTimeout(10 * time.Minute)
	for _, step := range []time.Duration{0, 2 * time.Hour, -2 * time.Hour} {
		for idle, want := range map[time.Duration]bool{time.Second: false, 10 * time.Minute: true} {
			if got := c.overdue(afterStep(t, since.Add(idle), step)); got != want {
				t.Errorf("idle for %v, with a step of %v: overdue is %v", idle, step, got)
			}
		}
	}
}

// A slowLink is a netpoll connection that transfers `rate` bytes per timeout period. A longer wait times out.
type slowLink struct {
	netpoll.Connection
	rate              int
	coming, delivered []byte
	in                slowInput
	out               slowOutput
}

type slowInput struct {
	netpoll.Reader
	link     *slowLink
	buffered []byte
}

type slowOutput struct {
	netpoll.Writer
	link    *slowLink
	pending []byte
}

func newSlowLink(rate int, coming []byte) *slowLink {
	l := &slowLink{rate: rate, coming: coming}
	l.in.link, l.out.link = l, l
	return l
}

func (l *slowLink) Reader() netpoll.Reader { return &l.in }
func (l *slowLink) Writer() netpoll.Writer { return &l.out }
func (r *slowInput) Len() int              { return len(r.buffered) }

func (r *slowInput) Peek(n int) ([]byte, error) {
	if l := r.link; len(r.buffered) < n {
		arrived := min(l.rate, len(l.coming))
		r.buffered, l.coming = append(r.buffered, l.coming[:arrived]...), l.coming[arrived:]
	}
	if len(r.buffered) < n {
		return nil, netpoll.ErrReadTimeout
	}
	return r.buffered[:n], nil
}

func (r *slowInput) Next(n int) ([]byte, error) {
	p, err := r.Peek(n)
	r.buffered = r.buffered[len(p):]
	return p, err
}

func (w *slowOutput) WriteBinary(p []byte) (int, error) {
	w.pending = append(w.pending, p...)
	return len(p), nil
}

func (w *slowOutput) Flush() error {
	if len(w.pending) > w.link.rate {
		return netpoll.ErrWriteTimeout
	}
	w.link.delivered, w.pending = append(w.link.delivered, w.pending...), nil
	return nil
}

func TestProgressRestartsTheTimeouts(t *testing.T) {
	packet := bytes.Repeat([]byte("0123456"), 200_000)
	link := newSlowLink(300_000, append(bytes.Clone(packet), "next"...))
	c := &Conn{raw: link}
	if got, err := c.Next(len(packet)); err != nil || !bytes.Equal(got, packet) {
		t.Errorf("received %d bytes: %v", len(got), err)
	}
	if c.plain != nil {
		t.Error("the packet was copied out of netpoll's buffer")
	}
	if left := string(link.in.buffered); left != "next" {
		t.Errorf("%d bytes are left for StartTLS, want 4", len(left))
	}
	if _, err := c.Next(5); err == nil {
		t.Error("a silent client does not time out")
	}
	if err := c.Send(packet); err != nil || !bytes.Equal(link.delivered, packet) {
		t.Errorf("sent %d bytes: %v", len(link.delivered), err)
	}
}
