package link

import (
	"fmt"

	"github.com/pandabeardb/panda/wire"
)

// A refusal is the session of a stream with an unknown protocol. The other node has a different version and must
// learn why its requests fail. The reply is a Redis error, because Redis clients may receive it.
type refusal struct{ protocol uint8 }

// refuse returns a refusal, and logs it once per connection.
func (s *Server) refuse(c *session, protocol uint8) wire.Session {
	if !c.refused {
		c.refused = true
		s.Log.Warn("another node runs an incompatible version; its requests are refused", "from", c.peer.Remote, "protocol", protocol)
	}
	return refusal{protocol}
}

// Feed implements wire.Session.
func (r refusal) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	out.Buf = fmt.Appendf(out.Buf, "-ERR this node runs another version, and does not know protocol %d for inter-node requests\r\n", r.protocol)
	return len(in), wire.Close
}

// Body implements wire.Session.
func (refusal) Body(dst [][]byte) [][]byte { return dst }

// Filled implements wire.Session.
func (refusal) Filled(int, *wire.Out) wire.Next { return wire.Close }

// Close implements wire.Session.
func (refusal) Close(wire.Reason) {}
