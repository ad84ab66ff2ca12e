package memcache

import (
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// Certificates gives sessions access to the transport's TLS certificates.
type Certificates struct {
	// Refresh reloads the certificates. It returns "" on success, and otherwise the reply for refresh_certs. It is
	// called on the loops.
	Refresh func() string

	// RefreshedMS returns the Unix time of the last reload, or 0 if there has been none.
	RefreshedMS func() int64
}

// refreshCerts reloads the certificates for new connections.
func refreshCerts(w *worker, _ *session) wire.Next {
	c := w.server.env.Certificates
	if c == nil {
		return w.replyAlways("Error TLS not enabled\r\n")
	}
	if text := c.Refresh(); text != "" {
		return w.replyAlways(text)
	}
	return w.reply(replyOK)
}

// appendTLS appends the TLS statistics, if TLS is enabled. ssl_new_sessions counts the handshakes that did not resume a
// session; memcached counts the handshakes for which it sent a ticket.
func (s *Server) appendTLS(l *statList, nowMS int64, t *wire.Transport) {
	c := s.env.Certificates
	if c == nil {
		return
	}
	if s.config.Settings.SSLSessionCache {
		l.n("ssl_new_sessions", t.TLSNewSessions)
	}
	l.n("ssl_handshake_errors", t.TLSHandshakeErrors)
	if s.dialect == ascii.New {
		l.n("ssl_proto_errors", t.TLSRecordErrors)
	}
	since := c.RefreshedMS()
	if since == 0 {
		since = s.clockStartMS()
	}
	l.n("time_since_server_cert_refresh", max(nowMS/1000-since/1000, 0))
}
