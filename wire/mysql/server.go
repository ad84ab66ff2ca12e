package mysql

import (
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/netio/stream"
)

// A Config configures a Server.
type Config struct {
	Engine Engine
	// TempDir holds the rows of large cursors. If it is empty, the system's default applies.
	TempDir string
	// TLS returns the current TLS configuration. If the function is nil, TLS depends on Greeting.SelfSigned.
	TLS func() *tls.Config
	// SelfSigned returns the configuration for Greeting.SelfSigned. The function and its result may be nil.
	SelfSigned func() *tls.Config
	// Host resolves an address to a host name. If Host is nil, addresses are not resolved.
	Host func(ip net.IP) string
	// Account may replace the account that matches a client, or refuse the client by returning nil. The callback is
	// optional.
	Account func(found *accounts.Login, from Socket) *accounts.Login
	// Recovered receives a panic that closes a connection, and may panic again. If it is nil, a panic ends the process.
	Recovered func(cause any)
	// LoggedIn is called once for a connection, before the client learns that its login succeeded. If it returns an error,
	// the connection ends. LoggedIn may be nil.
	LoggedIn func(s Session) error
	// Aborted is called when a client disconnects after the greeting without logging in. err is the reason why the
	// login failed, or nil if the client sent nothing. Aborted may be nil.
	Aborted func(host, ip string, err error)
}

// A Socket is a client's connection.
type Socket interface {
	LocalAddr() net.Addr
	RemoteAddr() net.Addr
	PeerUser() int // user ID of a Unix socket's peer; -1: unknown
}

// A Server speaks the protocol on its listeners.
type Server struct {
	Config
	streams *stream.Server
	open    atomic.Int64
	digests digestCache
}

// NewServer makes a server without listeners.
func NewServer(config Config) *Server {
	s := &Server{Config: config}
	s.streams = stream.NewServer(func(c *stream.Conn) stream.Session {
		return &conn{server: s, stream: c, in: input{stream: c}}
	})
	return s
}

// OnSocketWarning sets the callback for warnings about the sockets of all servers, such as a lack of descriptors.
func OnSocketWarning(f func(message string)) { stream.OnWarning(f) }

// Listen accepts connections from a TCP or Unix socket listener until Close is called.
func (s *Server) Listen(l net.Listener) error { return s.streams.Listen(l) }

// Descriptors returns the listening sockets.
func (s *Server) Descriptors() []int { return s.streams.Descriptors() }

// Drain stops accepting, and closes each connection once it is between two commands. It stops waiting when ctx ends.
func (s *Server) Drain(ctx context.Context) { s.streams.Drain(ctx) }

// Open returns the number of open connections.
func (s *Server) Open() int { return int(s.open.Load()) }

// Close ends listeners and connections, and returns when all sessions are closed.
func (s *Server) Close() { s.streams.Close() }

// A peer is a client's origin, as used by accounts and SHOW PROCESSLIST.
type peer struct {
	host, ip string // ip is empty for a Unix socket
	port     int
}

func (s *Server) peer(a net.Addr) peer {
	tcp, ok := a.(*net.TCPAddr)
	if !ok {
		return peer{host: "localhost"}
	}
	p := peer{tcp.IP.String(), tcp.IP.String(), tcp.Port}
	if s.Host != nil {
		if name := s.Host(tcp.IP); name != "" {
			p.host = name
		}
	}
	return p
}
