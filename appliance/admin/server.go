package admin

import (
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/status"
)

const (
	connectionsMax = 64               // enough for scrapers, a profile or two, and six per browser; each connection uses two goroutines
	headerMax      = 16 << 10         // large enough for a password and a session token
	headerTimeout  = 5 * time.Second  // for a client that connects and sends nothing
	readTimeout    = 10 * time.Second // of a body
	writeTimeout   = 2 * time.Minute  // the longest profile
	idleTimeout    = 2 * time.Minute  // scrapers connect at least once a minute
	scrapesMax     = 2                // concurrent scrapes; enough for a redundant pair of Prometheus servers
	readingsMax    = 2                // concurrent requests for /status; further ones wait
	scrapeTimeout  = 10 * time.Second // Prometheus's own default
)

// Errors of Listen and of handlers.
var (
	ErrNotLoopback = errors.New("admin: not a loopback address")
	errDetached    = errors.New("the node is stopping")
)

// Server serves the admin port.
type Server struct {
	source   Source
	log      *slog.Logger
	listener net.Listener
	http     http.Server
	console  *dashboard.Console
	serving  sync.WaitGroup
	readings chan struct{} // a semaphore for readings in progress

	scraped      atomic.Pointer[status.Reading] // memcache's figures at the last scrape
	metricsBytes atomic.Int64                   // the buffer size for Source.Metrics, based on the last scrape

	refusals refusals

	gate     sync.RWMutex // held while calling the source; Detach waits for it
	detached bool
}

// Listen binds a loopback address, given as host:port. The server answers requests only after Start.
func Listen(address string, source Source, logger *slog.Logger) (*Server, error) {
	return ListenBy(net.Listen, address, source, logger)
}

// ListenBy is Listen with a custom bind function, which may return an inherited listener.
func ListenBy(bind func(network, address string) (net.Listener, error), address string, source Source, logger *slog.Logger) (*Server, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("admin: %w", err)
	}
	if !loopback(host) {
		return nil, fmt.Errorf("%w: %s", ErrNotLoopback, address)
	}
	if host == "localhost" {
		host = "127.0.0.1" // regardless of the hosts file
	}
	listener, err := bind("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, err
	}
	s := &Server{source: source, log: logger, listener: newLimited(listener, connectionsMax), readings: make(chan struct{}, readingsMax)}
	if source.TLS != nil {
		s.listener = eitherListener{s.listener, source.TLS}
	}
	s.console = dashboard.New(s.read, source.Servers, dashboard.Gate{Operator: s.admitPrivate, Owner: CheckOwner, Doors: source.doors})
	s.http = http.Server{
		Handler:           s.guard(s.mux()),
		ConnContext:       withCaller,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    headerMax,
		ErrorLog:          log.New(io.Discard, "", 0), // a client's mistakes are not the node's problems
	}
	return s, nil
}

// Addr is the address that was bound.
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Start serves requests until Close.
func (s *Server) Start() {
	if s.source.History {
		s.console.Start()
	}
	s.serving.Go(func() {
		if err := s.http.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("the admin port stopped serving", "error", err)
		}
	})
}

// Detach marks the node as stopping, so that /healthz and /metrics answer 503. After it returns, the source is no
// longer called.
func (s *Server) Detach() {
	s.gate.Lock()
	s.detached = true
	s.gate.Unlock()
	s.console.Close()
}

// Close closes the port and its connections.
func (s *Server) Close() error {
	s.Detach()
	err := s.http.Close()
	s.serving.Wait()
	return errors.Join(err, closed(s.listener.Close())) // Serve may never have begun
}

// closed returns err, or nil if err only reports a second close.
func closed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// guard rejects requests that no scraper or operator sends: disallowed changes, and browser requests addressed to a
// foreign host name (DNS rebinding).
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := r.Host
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}
		switch {
		case host != "" && !loopback(host): // an HTTP/1.0 health check may omit the host; a browser never does
			http.Error(w, "this port answers only requests that are addressed to localhost", http.StatusForbidden)
		default:
			w.Header().Set("X-Content-Type-Options", "nosniff")
			allow, err := allowed(r)
			if err == nil {
				next.ServeHTTP(w, r)
				return
			}
			code := http.StatusForbidden
			if allow != "" {
				w.Header().Set("Allow", allow)
				code = http.StatusMethodNotAllowed
			}
			http.Error(w, err.Error(), code)
		}
	})
}

// loopback reports whether host is certainly a loopback address. A name may resolve to anything, even if it begins with
// 127.
func loopback(host string) bool {
	if len(host) > 2 && host[0] == '[' && host[len(host)-1] == ']' {
		host = host[1 : len(host)-1]
	}
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.Unmap().IsLoopback()
}

// whileAttached answers 503 once the node is stopping. If the node begins to stop just after this check, the collector
// rejects the scrape.
func (s *Server) whileAttached(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.ask(func() {}); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// ask runs f, which calls the source, unless the node is stopping.
func (s *Server) ask(f func()) error {
	s.gate.RLock()
	defer s.gate.RUnlock()
	if s.detached {
		return errDetached
	}
	f()
	return nil
}
