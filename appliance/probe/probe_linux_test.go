package probe

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
)

func TestProbes(t *testing.T) {
	address := ports.Address(t)
	t.Setenv(ListenVariable, address)
	var log strings.Builder
	listen := func() (*Server, error) { return Listen(false, false, slog.New(slog.NewTextHandler(&log, nil))) }
	want := func(reason error, answers ...string) {
		t.Helper()
		for i, path := range []string{"/livez", "/readyz", "/metrics"} {
			reply, err := http.Get("http://" + address + path)
			if err != nil {
				t.Fatal(err)
			}
			body, _ := io.ReadAll(reply.Body)
			reply.Body.Close()
			if got := fmt.Sprintf("%d %s", reply.StatusCode, body); !strings.HasPrefix(got, answers[i]) {
				t.Errorf("%s: %q, want %q", path, got, answers[i])
			}
		}
		if err := Ask(); fmt.Sprint(err) != fmt.Sprint(reason) {
			t.Errorf("Ask: %v, want %v", err, reason)
		}
	}
	s, err := listen()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	want(errStarting, "200 ok", "503 unavailable", "404")
	s.Attach(Checks{Metrics: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})})
	want(nil, "200", "200", "404")
	hung := errors.New("a loop hangs")
	s.Attach(Checks{Live: func() error { return hung }, Ready: func() error { return hung }})
	want(hung, "503 unavailable", "503 unavailable", "404")
	s.Detach()
	want(errStopping, "200", "503", "404")

	if _, err := listen(); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a configured port in use: %v", err)
	}
	t.Setenv(ListenVariable, "")
	second, err := listen()
	if second.Close(); err != nil || !strings.Contains(log.String(), "healthcheck") {
		t.Errorf("a second server without a port: %v, and the log has %q", err, &log)
	}
	t.Setenv(ListenVariable, "no port")
	if _, err := listen(); err == nil {
		t.Error("a wrong address is accepted")
	}
	t.Setenv(MetricsVariable, "1")
	if _, err := listen(); err != errMetrics {
		t.Errorf("metrics without an admin port: %v", err)
	}
	t.Setenv(ListenVariable, "")
	if _, err := Listen(true, false, nil); err != errNoPort {
		t.Errorf("metrics without a port: %v", err)
	}
}

func TestAskWithoutServer(t *testing.T) {
	for socket, want := range map[string]error{"": errNoProc, "@" + t.TempDir(): errNoServer} {
		if err := ask(socket); err != want {
			t.Errorf("%q: got %v, want %v", socket, err, want)
		}
	}
}

func TestIdleConnectionsLockOutNoProbe(t *testing.T) {
	address := ports.Address(t)
	t.Setenv(ListenVariable, address)
	s, err := Listen(false, false, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	idle := make([]net.Conn, connectionsMax)
	for i := range idle {
		if idle[i], err = net.Dial("tcp", address); err != nil {
			t.Fatal(err)
		}
		defer idle[i].Close()
	}
	reply, err := http.Get("http://" + address + "/livez")
	if err != nil {
		t.Fatal(err)
	}
	reply.Body.Close()
	idle[0].SetReadDeadline(time.Now().Add(requestTimeout / 2))
	if _, err := idle[0].Read(make([]byte, 1)); err != io.EOF || reply.StatusCode != http.StatusOK {
		t.Errorf("the probe gets %s, and the oldest connection %v", reply.Status, err)
	}
}
