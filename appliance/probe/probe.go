package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// The environment variables.
const (
	ListenVariable  = "PANDA_HEALTH_LISTEN"  // host:port; if it is empty, only Ask reaches the server
	MetricsVariable = "PANDA_HEALTH_METRICS" // not empty: serve /metrics too
)

const (
	connectionsMax = 256 // over TCP; a further one displaces the oldest, so that idle connections lock out no probe
	headerMax      = 8 << 10
	requestTimeout = 10 * time.Second
	rebindEvery    = time.Second
)

var (
	errStarting = errors.New("the server is starting")
	errStopping = errors.New("the server is stopping")
	errNoServer = errors.New("no server answers: none is running in this container")
	errNoProc   = errors.New("cannot find a server, because /proc is not mounted")
	errMetrics  = errors.New(MetricsVariable + " needs the admin port, which collects the metrics")
	errNoPort   = errors.New(MetricsVariable + " needs " + ListenVariable)
)

// Checks describe a running server. A nil function always passes.
type Checks struct {
	Live, Ready func() error
	Metrics     http.Handler // nil without an admin port
}

// A Server answers probes. The methods of a nil Server do nothing.
type Server struct {
	http    http.Server
	metrics bool
	closed  chan struct{}

	mu     sync.RWMutex // read-locked during a check
	checks Checks

	openMu sync.Mutex
	open   []net.Conn // the oldest first
}

// Listen starts answering that the server is not ready. It returns nil if ListenVariable is not set. The parameter
// `succeeds` means that this process replaces another, which still has the addresses.
func Listen(hasAdminPort, succeeds bool, logger *slog.Logger) (*Server, error) {
	address, wanted := os.LookupEnv(ListenVariable)
	if !wanted {
		return nil, nil
	}
	s := &Server{metrics: os.Getenv(MetricsVariable) != "", closed: make(chan struct{}), checks: Checks{Ready: func() error { return errStarting }}}
	if s.metrics && !hasAdminPort {
		return nil, errMetrics
	} else if s.metrics && address == "" {
		return nil, errNoPort
	}
	s.http = http.Server{
		Handler: http.HandlerFunc(s.answer), ConnState: s.limit, ErrorLog: log.New(io.Discard, "", 0),
		ReadTimeout: requestTimeout, WriteTimeout: requestTimeout, MaxHeaderBytes: headerMax,
	}
	for network, address := range map[string]string{"tcp": address, "unix": localSocket()} {
		if address == "" {
			continue
		}
		switch err := s.bind(network, address); {
		case err == nil:
		case succeeds && errors.Is(err, syscall.EADDRINUSE):
			go s.bindLater(network, address)
		case network == "tcp": // probes would reach another server
			s.Close()
			return nil, fmt.Errorf("%s: %w", ListenVariable, err)
		default: // nobody has asked for the socket, so it must not stop a start
			logger.Warn("panda healthcheck does not reach this server", "error", err)
		}
	}
	return s, nil
}

// localSocket returns the name of the Unix socket, or "" without Linux's /proc.
func localSocket() string {
	namespace, err := os.Readlink("/proc/self/ns/mnt")
	if err != nil {
		return ""
	}
	return "@panda-health/" + namespace
}

func (s *Server) bind(network, address string) error {
	l, err := net.Listen(network, address)
	if err == nil {
		go s.http.Serve(l) // ends with Close
	}
	return err
}

func (s *Server) bindLater(network, address string) {
	for s.bind(network, address) != nil {
		select {
		case <-s.closed:
			return
		case <-time.After(rebindEvery):
		}
	}
}

func (s *Server) limit(c net.Conn, state http.ConnState) {
	s.openMu.Lock()
	defer s.openMu.Unlock()
	switch {
	case c.LocalAddr().Network() == "unix":
	case state == http.StateNew:
		if len(s.open) == connectionsMax {
			s.open[0].Close()
			s.open = slices.Delete(s.open, 0, 1)
		}
		s.open = append(s.open, c)
	case state == http.StateClosed:
		s.open = slices.DeleteFunc(s.open, func(other net.Conn) bool { return other == c })
	}
}

func (s *Server) answer(w http.ResponseWriter, r *http.Request) {
	s.mu.RLock()
	metrics := s.checks.Metrics
	check, known := map[string]func() error{"/livez": s.checks.Live, "/readyz": s.checks.Ready}[r.URL.Path]
	var unwell error
	if check != nil {
		unwell = check()
	}
	s.mu.RUnlock()
	switch {
	case r.URL.Path == "/metrics" && s.metrics && metrics != nil:
		metrics.ServeHTTP(w, r)
	case !known:
		http.NotFound(w, r)
	case unwell == nil:
		fmt.Fprintln(w, "ok")
	case r.Context().Value(http.LocalAddrContextKey).(net.Addr).Network() == "unix":
		http.Error(w, unwell.Error(), http.StatusServiceUnavailable)
	default:
		http.Error(w, "unavailable", http.StatusServiceUnavailable)
	}
}

// Attach starts using the checks. When it returns, the previous ones are no longer called.
func (s *Server) Attach(c Checks) {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.checks = c
	}
}

// Detach reports that the server is stopping.
func (s *Server) Detach() { s.Attach(Checks{Ready: func() error { return errStopping }}) }

// Close closes the listeners and their connections.
func (s *Server) Close() {
	if s != nil {
		close(s.closed)
		s.http.Close()
	}
}

// Ask returns nil if the server in this mount namespace is ready, and otherwise the reason.
func Ask() error { return ask(localSocket()) }

func ask(socket string) error {
	if socket == "" {
		return errNoProc
	}
	client := http.Client{Timeout: requestTimeout, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
	}}
	reply, err := client.Get("http://localhost/readyz")
	if errors.Is(err, syscall.ECONNREFUSED) {
		return errNoServer
	} else if err != nil {
		return fmt.Errorf("no server answers: %w", errors.Unwrap(err))
	}
	defer reply.Body.Close()
	reason, err := io.ReadAll(reply.Body)
	if err != nil || reply.StatusCode == http.StatusOK {
		return err
	}
	return errors.New(strings.TrimSpace(string(reason)))
}
