//go:build linux

package netio_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire"
)

// asker parks until its request has completed, and then answers with a line.
type asker struct {
	echo
	ask func()
	has func() bool
}

func (a *asker) Feed(in []byte, out *wire.Out) (int, wire.Next) {
	if !a.has() {
		a.ask()
		return 0, wire.Park
	}
	out.Buf = append(out.Buf, in...)
	return len(in), wire.More
}

func (a *asker) Resume(*wire.Out) wire.Next {
	if !a.has() {
		return wire.Park
	}
	return wire.More
}

// A loop calls Ready for a watched descriptor, resumes the waiting sessions, and calls AfterBatch, so that work
// submitted in AfterBatch completes without another event. A Wake from Ready posts no task.
func TestWatch(t *testing.T) {
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	s, err := netio.New(netio.Config{Loops: 1, TickEvery: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	var asked, came bool // used only on the loop's goroutine
	var readies, behinds, ends atomic.Int64
	check(t, s.Watch(0, netio.Watched{
		FD: fd,
		Ready: func() {
			readies.Add(1)
			came = true
			s.Wake(0)
		},
		Ended: func() { ends.Add(1) },
		AfterBatch: func() {
			behinds.Add(1)
			if asked {
				asked = false
				one := [8]byte{1}
				if _, err := unix.Write(fd, one[:]); err != nil {
					t.Error(err)
				}
			}
		},
	}))
	open := func(int, wire.Peer) wire.Session {
		return &asker{ask: func() { asked = true }, has: func() bool { return came }}
	}
	address, err := s.Listen(netio.Listener{Network: "tcp", Address: "127.0.0.1:0", Open: open})
	check(t, err)
	check(t, s.Start())
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second) // lingering connections never time out, because there are no ticks
		defer cancel()
		_ = s.Stop(ctx)
		if ends.Load() != 1 {
			t.Errorf("Ended was called %d times", ends.Load())
		}
	}()
	if s.Watch(0, netio.Watched{FD: fd}) == nil {
		t.Error("Watch succeeded on a running server")
	}
	c := dial(t, "tcp", address.String())
	expect(t, c, "line\n")
	if readies.Load() != 1 || behinds.Load() == 0 {
		t.Errorf("%d readiness events, %d batches", readies.Load(), behinds.Load())
	}
	c.Close()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
