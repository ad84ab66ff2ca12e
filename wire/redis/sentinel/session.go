package sentinel

import (
	"net"
	"strings"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// These limits are small, because a request holds only a few names and a client subscribes to only a few channels.
const (
	requestBytesMax  = 4 << 10
	subscriptionsMax = 64
)

const switchChannel = "+switch-master"

// A Node is a member of the cluster.
type Node struct {
	ID       string // 40 characters, like Redis's run IDs
	Redis    string // host:port
	Sentinel string // host:port; "": it has no such listener
	Down     bool
}

// A View is the cluster as one node sees it.
type View struct {
	Self   string // the node's ID
	Owner  string // the master's ID; "" unless the cluster has one owner
	Unsure bool   // the node cannot reach a majority of the voters, so the master may have changed
	Epoch  uint64
	Nodes  []Node
}

func (v *View) master() (Node, bool) {
	for _, n := range v.Nodes {
		if n.ID == v.Owner && n.Redis != "" {
			return n, true
		}
	}
	return Node{}, false
}

// A Server creates the sessions of Sentinel's clients.
type Server struct {
	Name     string // the master's name
	User     string
	Password string // "": none is needed
	View     func() View
}

type session struct {
	server        *Server
	id            int
	request       resp.Request
	reply         resp.Writer
	authenticated bool
	closing       bool
	subscriptions [2][]string // channels and patterns
	announced     string      // the master's address, as subscribers know it
}

// Open creates the session for a new connection.
func (srv *Server) Open(_ int, peer wire.Peer) wire.Session {
	return &session{server: srv, id: peer.FD, authenticated: srv.Password == "", request: resp.Request{MaxBulk: requestBytesMax, MaxQuery: requestBytesMax}}
}

// Feed implements wire.Session.
func (s *session) Feed(in []byte, out *wire.Out) (used int, next wire.Next) {
	for !out.Full() {
		n, whole, err := s.request.Parse(in[used:])
		used += n
		s.reply.Buf = out.Buf
		switch {
		case err != nil:
			s.reply.Error("ERR " + err.Error())
			s.closing = true
		case !whole:
			s.reply.Buf = nil
			return used, s.rest()
		case len(s.request.Args) > 0:
			s.run(s.request.Args)
		}
		if out.Buf, s.reply.Buf = s.reply.Buf, nil; s.closing {
			return len(in), wire.Close
		}
	}
	return used, wire.Full
}

func (s *session) subscriptionCount() int { return len(s.subscriptions[0]) + len(s.subscriptions[1]) }

func (s *session) rest() wire.Next {
	if s.subscriptionCount() > 0 {
		return wire.Park
	}
	return wire.More
}

// Resume implements wire.Parked.
func (s *session) Resume(out *wire.Out) wire.Next {
	v := s.server.View()
	if master, ok := v.master(); ok && master.Redis != s.announced {
		if s.announced != "" {
			s.reply.Buf = out.Buf
			s.announce(strings.Join([]string{s.server.Name, spaced(s.announced), spaced(master.Redis)}, " "))
			out.Buf, s.reply.Buf = s.reply.Buf, nil
		}
		s.announced = master.Redis
	}
	return s.rest()
}

func spaced(address string) string {
	host, port, _ := net.SplitHostPort(address)
	return host + " " + port
}

func (s *session) announce(text string) {
	for _, channel := range s.subscriptions[0] {
		if channel == switchChannel {
			s.push("message", switchChannel, text)
		}
	}
	for _, pattern := range s.subscriptions[1] {
		if command.Match(pattern, switchChannel, false) {
			s.push("pmessage", pattern, switchChannel, text)
		}
	}
}

func (s *session) push(words ...string) {
	s.reply.Push(len(words))
	for _, word := range words {
		s.reply.BulkString(word)
	}
}

// Body implements wire.Session.
func (s *session) Body(dst [][]byte) [][]byte { return dst }

// Filled implements wire.Session.
func (s *session) Filled(int, *wire.Out) wire.Next { return wire.More }

// Close implements wire.Session.
func (s *session) Close(wire.Reason) {}
