package memcache

import "github.com/pandabeardb/panda/wire"

// Known reports whether the client is authenticated.
func (s *session) Known() bool { return s.authenticated }

// DetectProtocol selects the protocol by the start of a connection's input, which may go to another node instead.
func (s *session) DetectProtocol(in []byte) {
	if s.state == stateFirst {
		s.first(in)
	}
}

// OpenTrusted is like OpenAs, for a client that another node has authenticated. peer.FD must not be in use by another
// session.
func (s *Server) OpenTrusted(protocol Protocol, loop int, peer wire.Peer) wire.Session {
	w := s.workers[loop]
	c := &session{worker: w, fd: int32(peer.FD), authenticated: true, conn: &connection{peer: peer}}
	c.setProtocol(protocol)
	return c
}
