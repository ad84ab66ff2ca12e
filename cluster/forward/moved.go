package forward

import (
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// A run of local requests is routed once, but can take several turns of the loop. A slot's owner waits only for the
// current turns before it releases the slot, and does not replicate later changes. A run is therefore routed again
// if this node may have lost a slot since the run began.

// A retractor is a local session that can give back an unfinished request. wire/memcache describes the methods.
type retractor interface {
	IsIdle() bool
	AwaitsKeys() bool
	Retract(dst []byte) ([]byte, bool)
}

// routing records the decision that began a run of local requests.
type routing struct {
	table *route.Table
	slot  uint16 // of the first request; if this node no longer serves it, the node's lease may have expired
	head  []byte // the head of the last request, if that request's value is incomplete
}

// beginRun gives the local session the request r and the local requests that follow it in the input.
func (s *session) beginRun(table *route.Table, r *request, in []byte) {
	s.routed = routing{table, r.slot, s.routed.head[:0]}
	for {
		at := s.localBytes
		if s.localBytes += r.n; s.localBytes > len(in) {
			s.routed.head = append(s.routed.head, in[at:at+r.head]...)
		}
		if s.localBytes >= len(in) || s.unauthenticated {
			return
		}
		var ok bool
		if *r, ok = s.parse(s, in[s.localBytes:]); !ok {
			return
		}
		if s.routeRequest(table, r); r.action != runLocal {
			return
		}
	}
}

// recheckRun ends a run from an earlier turn if its routing is outdated. The requests that have not begun are still
// in the input. An unfinished request is taken back from the local session, and continues in session.body.
func (s *session) recheckRun(table *route.Table, in []byte) {
	if table == nil || table == s.routed.table && s.loop.cluster.env.Ready(s.routed.slot) {
		return
	}
	local, ok := s.localSession.(retractor)
	if !ok {
		return
	}
	var begun []byte
	left := s.localBytes
	switch {
	case local.IsIdle():
		left = 0
	case local.AwaitsKeys():
		var rest request
		if rest.list, left = ascii.Line(in[:min(len(in), left)]); left == 0 {
			return
		}
		if s.routeKeys(table, &rest); rest.action == runLocal {
			s.localBytes, s.routed.table = left, table
			return
		}
	case len(s.routed.head) > 0:
		begun = slices.Clip(s.routed.head)
	default:
		return
	}
	if begun, ok = local.Retract(begun); ok {
		s.localBytes, s.body, s.want = 0, begun, len(begun)+left
	}
}
