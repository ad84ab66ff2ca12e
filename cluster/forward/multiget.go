package forward

import (
	"bytes"
	"math"
	"slices"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// A multi-key get becomes one request for each node that owns some of the keys, including this node. The values are
// written in the order of the client's keys.

// listMax limits the length of a request in bytes. Further keys for the same node go into a new request.
const listMax = 8 << 10

// multiGet holds the extra state of a part of a multi-key get.
type multiGet struct {
	order     []keyRun // in the first part: which parts supply the values, in key order
	partCount int      // in the first part: the number of parts

	verb    int    // length of the request text before the keys
	total   int    // number of keys
	asked   []byte // while values are written: the remaining keys
	values  []byte // while values are written: the remaining reply
	pinned  bool   // the output refers to the reply's memory
	done    int
	singles []*part // one request per key, after the combined request failed
}

// A keyRun is a series of consecutive keys that belong to one part.
type keyRun struct{ part, keys uint16 }

// sendMultiGet sends one request to each node that has some of the keys.
func (s *session) sendMultiGet(table *route.Table, r *request, out *wire.Out) {
	from, byLink, self := len(s.turn.parts), s.needsLink(r), s.loop.cluster.env.Self()
	at, order := math.MaxUint16, []keyRun(nil) // `at` is the index of the previous key's part
	for list := r.list; ; {
		key, rest := ascii.Key(list)
		if len(key) == 0 {
			break
		}
		list = rest
		r.slot = route.Slot(key)
		r.node = table.Owner(r.slot)
		if !byLink && s.isHere(r.node, r.slot) {
			r.node = 0
		}
		byLink = byLink || r.node == self // a repeated key must not overtake itself if its slot opens meanwhile
		parts := s.turn.parts[from:]
		if at == math.MaxUint16 || parts[at].node != r.node || len(parts[at].text) > listMax {
			at = slices.IndexFunc(parts, func(p *part) bool { return p.node == r.node && len(p.text) <= listMax })
			if at < 0 {
				at = len(parts)
				p := s.newPart(table, r)
				p.node, p.isLocal = r.node, r.node == 0
				p.text, p.verb = append(p.text, r.verb...), len(r.verb)
			}
			if order == nil {
				order = s.turn.parts[from].order
			}
			order = append(order, keyRun{uint16(at), 0})
		}
		if order[len(order)-1].keys == math.MaxUint16 {
			order = append(order, keyRun{uint16(at), 0})
		}
		order[len(order)-1].keys++
		p := s.turn.parts[from+at]
		p.total++
		p.text = append(append(p.text, ' '), key...)
	}
	parts := s.turn.parts[from:]
	parts[0].order, parts[0].partCount = order, len(parts)
	for _, p := range parts {
		p.text = append(p.text, '\r', '\n')
		if p.isLocal {
			p.localOut.NowMS = out.NowMS
			s.runLocally(&p.localOut, p.text)
			continue
		}
		if p.target.Many = p.total > 1; !p.target.Many || !r.expires {
			s.sendPart(p, p.node)
			continue
		}
		s.split(p) // any new table interrupts a request with several keys, and this one could not run again
		for _, q := range p.singles {
			s.sendPart(q, p.node)
		}
	}
}

// split replaces a part's request by one per key, because the keys may now have different owners.
func (s *session) split(p *part) {
	for list := p.keys(); ; {
		key, rest := ascii.Key(list)
		if len(key) == 0 {
			return
		}
		list = rest
		q := &part{target: p.target, reads: p.reads, list: true}
		q.target.Slot, q.target.Many = route.Slot(key), false
		q.text = append(append(append(append(q.text, p.text[:p.verb]...), ' '), key...), '\r', '\n')
		q.call.Batch, q.call.State = &s.turn.batch, link.Unsent
		p.singles = append(p.singles, q)
	}
}

// keys returns a part's keys, separated by spaces.
func (p *part) keys() []byte { return p.text[p.verb : len(p.text)-len("\r\n")] }

// writeMultiGet merges the parts of a multi-key get in the order of the keys.
func writeMultiGet(out *wire.Out, parts []*part) {
	if p := parts[0]; len(parts) == 1 && p.singles == nil && !p.isLocal {
		p.writeCall(out)
		return
	}
	for _, p := range parts {
		p.beginValues(out)
	}
	defer func() {
		for _, p := range parts {
			p.localOut.Drop()
		}
	}()
	for _, r := range parts[0].order {
		for range r.keys {
			if broken := parts[r.part].writeNext(out); broken {
				return
			}
		}
	}
	out.Buf = append(out.Buf, listEnd...)
}

// beginValues prepares a part for writeNext.
func (p *part) beginValues(out *wire.Out) {
	p.asked, p.values, p.size = p.keys(), p.call.Reply, len(p.call.Reply)
	if !p.isLocal {
		return
	}
	var plain bool
	if p.values, plain = p.localOut.Plain(); !plain { // the output contains pinned values
		p.values = slices.Concat(p.localOut.AppendVectors(nil, math.MaxInt)...)
	}
	out.Barrier = max(out.Barrier, p.localOut.Barrier)
}

// writeNext writes the value of a part's next key, if there is one. It reports whether it wrote an error instead.
func (p *part) writeNext(out *wire.Out) (broken bool) {
	if p.singles != nil {
		p.done++
		return p.singles[p.done-1].writeCall(out)
	}
	if !p.isLocal && p.call.State != link.Answered && p.call.State != link.Closed {
		p.fail(out)
		return true
	}
	key, rest := ascii.Key(p.asked)
	p.asked = rest
	b := p.values
	n := valueLen(b, key)
	switch {
	case n > 0:
	case n < 0 || len(b) == 0:
		p.writeError(out, statusAway, textMalformed)
		return true
	case bytes.HasPrefix(b, valueHead) || bytes.Equal(b, listEnd):
		return false // it is a miss
	default:
		out.Buf = append(out.Buf, b...)
		return true
	}
	if p.values = b[n:]; n >= wire.PinMin && !p.isLocal {
		out.Pin(b[:n], nil, 0)
		p.pinned = true
	} else {
		out.Buf = append(out.Buf, b[:n]...)
	}
	return false
}

var valueHead = []byte("VALUE ")

// valueLen returns the length of key's VALUE block at the start of b, or 0 if b starts with something else. It
// returns -1 if the block is malformed.
func valueLen(b, key []byte) int {
	at := len(valueHead) + len(key)
	if len(b) <= at || b[at] != ' ' || !bytes.HasPrefix(b, valueHead) || !bytes.Equal(b[len(valueHead):at], key) {
		return 0
	}
	for at++; at < len(b) && b[at] != ' '; at++ { // the flags
	}
	n := 0
	for at++; at < len(b) && b[at] >= '0' && b[at] <= '9' && n < len(b); at++ {
		n = 10*n + int(b[at]-'0')
	}
	if at >= len(b) {
		return -1
	}
	line := bytes.IndexByte(b[at:], '\n')
	end := at + line + 1 + n + len("\r\n")
	if line < 0 || end > len(b) || string(b[end-2:end]) != "\r\n" {
		return -1
	}
	return end
}
