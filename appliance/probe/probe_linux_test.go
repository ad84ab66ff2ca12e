package probe

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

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

	second, err := listen()
	if second.Close(); err != nil || !strings.Contains(log.String(), ListenVariable) {
		t.Errorf("a port in use: %v, and the log has %q", err, &log)
	}
	t.Setenv(ListenVariable, "no port")
	if _, err := listen(); err == nil {
		t.Error("a wrong address is accepted")
	}
	t.Setenv(MetricsVariable, "1")
	if _, err := listen(); err != errMetrics {
		t.Errorf("metrics without an admin port: %v", err)
	}
}
