package forward

import (
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

// action is where a request is to be executed.
type action uint8

const (
	runLocal        action = iota // in the local session
	runLocalOrdered               // likewise, once all earlier requests are answered
	runAtOwner                    // on the owner of the request's key
	runAtOwners                   // on the owners of a list of keys, not all of them local
	runOnAll                      // on every node, once all earlier requests are answered
)

// A request is the result of a requestParser.
type request struct {
	n        int // length in bytes
	head     int // bytes before the value; 0: no value
	action   action
	key      []byte
	verb     []byte // for runAtOwners: the command up to the first key
	list     []byte // for runAtOwners: the keys
	reads    bool   // the request changes nothing
	expires  bool   // a gat that may expire its keys at once
	quiet    bool   // noreply
	headOnly bool   // only the request's head is sent
	tooLong  bool   // the line exceeds lineMax
	badKey   bool   // a gat with an overlong key; the local session would touch the keys before that one
	packet   bool
	reply    binary.Reply

	slot uint16
	node route.NodeID
}

// routeKeys checks whether this node owns all keys in a request's list.
func (s *session) routeKeys(table *route.Table, r *request) {
	r.action = runLocal
	for list := r.list; ; {
		key, rest := ascii.Key(list)
		if len(key) == 0 {
			return
		}
		if r.slot = route.Slot(key); !s.isHere(table.Owner(r.slot), r.slot) {
			r.action = runAtOwners
			return
		}
		list = rest
	}
}

// send sends a request to the nodes that execute it. `text` holds the request's bytes.
func (s *session) send(table *route.Table, r *request, text []byte, out *wire.Out) {
	if r.action == runOnAll {
		s.sendFlush(table, *r, text, out)
		return
	}
	if s.begin(out); r.action == runAtOwners {
		s.sendMultiGet(table, r, out)
		return
	}
	p := s.newPart(table, r)
	p.text = append(p.text, text...)
	s.sendPart(p, r.node)
}

// needsLink reports whether the local part of a multi-node request goes through the link to this node.
func (s *session) needsLink(r *request) bool {
	if r.reads {
		return s.loop.cluster.env.ReadsByLink
	}
	return s.loop.cluster.env.WritesByLink
}

func (s *session) newPart(table *route.Table, r *request) *part {
	p := s.turn.add(s.loop)
	p.target = s.target(table, r)
	p.reads, p.quiet, p.headOnly, p.packet, p.reply = r.reads, r.quiet, r.headOnly, r.packet, r.reply
	return p
}

// runLocally makes the local session execute a complete request, no matter how many turns that takes.
func (s *session) runLocally(out *wire.Out, text []byte) {
	for len(text) > 0 {
		n, next := s.localSession.Feed(text, out)
		text = text[n:]
		if next != wire.Yield && next != wire.Full {
			return
		}
	}
}
