package stream

import (
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cloudwego/netpoll"
)

// An exhaustedListener fails a given number of accepts for lack of descriptors.
type exhaustedListener struct {
	netpoll.Listener
	file     *os.File // listener.Close finds this field by name
	failures atomic.Int32
}

func (l *exhaustedListener) Fd() int      { return int(l.file.Fd()) }
func (l *exhaustedListener) Close() error { return nil }

func (l *exhaustedListener) Accept() (net.Conn, error) {
	if l.failures.Add(-1) >= 0 {
		return nil, syscall.EMFILE
	}
	return l.Listener.Accept()
}

// TestAcceptPausesWithoutDescriptors checks that each shortage, not only the first, is waited out, and that
// shortages in quick succession are reported once.
func TestAcceptPausesWithoutDescriptors(t *testing.T) {
	var warnings atomic.Int32
	OnWarning(func(string) { warnings.Add(1) })
	defer warn.Store(nil)
	socket, err := net.Listen("unix", filepath.Join(t.TempDir(), "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	l := &exhaustedListener{}
	if l.file, err = socket.(*net.UnixListener).File(); err != nil {
		t.Fatal(err)
	}
	if l.Listener, err = netpoll.ConvertListener(socket); err != nil {
		t.Fatal(err)
	}
	server := NewServer(func(c *Conn) Session { return &session{c, echo, make(chan struct{})} })
	if err := server.Listen(l); err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	const failures = 2
	for shortage := range 2 {
		l.failures.Store(failures)
		began := time.Now()
		c, err := net.Dial("unix", socket.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		expect(t, c, "hello")
		c.Close()
		if took, n := time.Since(began), warnings.Load(); took < failures*acceptPause || n != 1 {
			t.Errorf("shortage %d: %d warnings, and the retries took %v", shortage, n, took)
		}
	}
}

func TestWarningIsRepeatedAfterItsInterval(t *testing.T) {
	var l listener
	now := time.Now()
	for i, want := range []bool{true, false, true, false} {
		if got := l.mayWarn(now.Add(time.Duration(i) * warnInterval / 2)); got != want {
			t.Errorf("after %d half intervals: %v", i, got)
		}
	}
}
