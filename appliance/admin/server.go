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
	connectionsMax = 64               // scrapers, a profile or two, and up to six for each browser; each is two goroutines
	headerMax      = 16 << 10         // a password and a session's token fit
	headerTimeout  = 5 * time.Second  // of a client that connects and says nothing
	readTimeout    = 10 * time.Second // of a body
	writeTimeout   = 2 * time.Minute  // the longest profile
	idleTimeout    = 2 * time.Minute  // a scraper comes every minute at the latest
	scrapesMax     = 2                // at once: a pair of Prometheus
	readingsMax    = 2                // at once, of /status; further ones wait
	scrapeTimeout  = 10 * time.Second // Prometheus's own default
)

// Errors of Listen and of handlers.
var (
	ErrNotLoopback = errors.New("admin: not a loopback address")
	errDetached    = errors.New("the node stops")
)

// Server is the operator's port.
type Server struct {
	source   Source
	log      *slog.Logger
	listener net.Listener
	http     http.Server
	console  *dashboard.Console
	serving  sync.WaitGroup
	readings chan struct{} // as many as are being made

	scraped      atomic.Pointer[status.Reading] // memcache's figures at the last scrape
	metricsBytes atomic.Int64                   // room for Source.Metrics, from the last scrape

	refusals refusals

	gate     sync.RWMutex // held to ask the source, which Detach ends
	detached bool
}

// Listen binds a loopback address, host:port. Start makes it answer.
func Listen(address string, source Source, logger *slog.Logger) (*Server, error) {
	return ListenBy(net.Listen, address, source, logger)
}

// ListenBy is Listen with a way of its own to bind: the address may be bound already.
func ListenBy(bind func(network, address string) (net.Listener, error), address string, source Source, logger *slog.Logger) (*Server, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("admin: %w", err)
	}
	if !loopback(host) {
		return nil, fmt.Errorf("%w: %s", ErrNotLoopback, address)
	}
	if host == "localhost" {
		host = "127.0.0.1" // whatever this host's files say of it
	}
	listener, err := bind("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, err
	}
	s := &Server{source: source, log: logger, listener: newLimited(listener, connectionsMax), readings: make(chan struct{}, readingsMax)}
	if source.TLS != nil {
		s.listener = eitherListener{s.listener, source.TLS}
	}
	s.console = dashboard.New(s.read, source.Servers, dashboard.Gate{Operator: s.admitPrivate, Doors: source.doors})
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

// Start answers, until Close.
func (s *Server) Start() {
	if s.source.History {
		s.console.Start()
	}
	s.serving.Go(func() {
		if err := s.http.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("the admin port ended", "error", err)
		}
	})
}

// Detach says that the node stops: /healthz and /metrics answer 503 from now on.
// When it returns, nobody asks the source any more.
func (s *Server) Detach() {
	s.gate.Lock()
	s.detached = true
	s.gate.Unlock()
	s.console.Close()
}

// Close ends the port, and what runs on it.
func (s *Server) Close() error {
	s.Detach()
	err := s.http.Close()
	s.serving.Wait()
	return errors.Join(err, closed(s.listener.Close())) // Serve may never have begun
}

// closed forgives closing twice.
func closed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// guard refuses what no scraper and no person sends: changes, and requests that
// a web page makes a browser send here under another name (DNS rebinding).
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := r.Host
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}
		switch {
		case host != "" && !loopback(host): // HTTP/1.0 of a health check may name none; a browser always does
			http.Error(w, "this port answers to localhost only", http.StatusForbidden)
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

// loopback: a name may lead anywhere, even one that begins with 127.
func loopback(host string) bool {
	if len(host) > 2 && host[0] == '[' && host[len(host)-1] == ']' {
		host = host[1 : len(host)-1]
	}
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.Unmap().IsLoopback()
}

// whileAttached answers 503 once the node stops. A scrape that comes just before
// is stopped by the collector.
func (s *Server) whileAttached(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.ask(func() {}); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// ask runs f, which asks the source, unless the node stops.
func (s *Server) ask(f func()) error {
	s.gate.RLock()
	defer s.gate.RUnlock()
	if s.detached {
		return errDetached
	}
	f()
	return nil
}
