package forward

import (
	"context"
	"net"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A blocking command, or WATCH with its EXEC, runs in the client's private session on the keys' owner, over a dedicated
// connection. If the keys move, a blocked command continues on the new owner, and a transaction aborts as if a watched
// key had changed.

// A dedicatedLink is a client's private connection to a node.
type dedicatedLink struct {
	client   *link.Client // nil if there is no connection
	node     route.NodeID
	protocol uint8 // of the remote session
}

// watchLink is the index in session.dedicated of the link for WATCH and EXEC. Blocking commands have the other link,
// because they may need another node meanwhile.
const watchLink = 1

// dedicatedStream is the only stream of a dedicatedLink.
const dedicatedStream = 1

// The method `blocks` reports whether the turn consists of a blocking command.
func (t *turn) blocks() bool { return t.dedicated && t.parts[0].blocking != nil }

var helloVersions = [...][]byte{Redis2: []byte("2"), Redis3: []byte("3")}

// dedicatedClient returns the connection for a part that needs its own remote session.
func (s *session) dedicatedClient(p *part, node route.NodeID) *link.Client {
	d := &s.dedicated[0]
	if p.watch != nil || p.once {
		d = &s.dedicated[watchLink]
	}
	if c := d.client; c != nil && (p.once || d.node == node && (p.watch != nil || d.protocol == p.target.Protocol) && !c.Ended()) {
		if p.watch != nil {
			p.watch.away = c
		}
		if d.protocol != p.target.Protocol { // a new session would lack the watches
			d.protocol = p.target.Protocol
			s.sendBefore(p, node, "HELLO", helloVersions[Protocol(d.protocol)])
		}
		return c
	}
	s.closeDedicated(d)
	c, l := link.NewDedicatedClient(func(ctx context.Context) (net.Conn, error) { return s.loop.cluster.env.Dial(ctx, node) }), s.loop
	l.mu.Lock()
	l.dedicated[c] = node
	l.mu.Unlock()
	*d = dedicatedLink{c, node, p.target.Protocol}
	if w := p.watch; w != nil {
		w.away, w.lost = c, w.lost || w.count > 1 // earlier watches ended with the old connection
	}
	return c
}

// closeDedicated closes a dedicated connection. Any calls that are pending on it fail.
func (s *session) closeDedicated(d *dedicatedLink) {
	c, l := d.client, s.loop
	if c == nil {
		return
	}
	l.mu.Lock()
	delete(l.dedicated, c)
	l.mu.Unlock()
	go c.Close() // Close waits for goroutines
	*d = dedicatedLink{}
}

// dedicatedPart begins a turn of one request on the dedicated connection.
func (s *redisSession) dedicatedPart(table *route.Table, row *command.Spec, slot uint16, out *wire.Out) *part {
	p := s.relayPart(table, row, slot, out)
	s.relay.turn.dedicated = true
	p.target.Stream = dedicatedStream
	return p
}

// mayBlock reports whether a command may block until another client acts.
func mayBlock(row *command.Spec, args [][]byte) bool {
	return row.Flags&command.Blocking != 0 && (row.Name[0] != 'x' || blockAt(args) > 0)
}

// blockAt returns the position of the timeout among the arguments of XREAD, or 0 if there is none.
func blockAt(args [][]byte) int {
	for i := 1; i+1 < len(args) && !command.Equal(args[i], "streams"); i++ {
		if command.Equal(args[i], "block") {
			return i + 1
		}
		if command.Equal(args[i], "group") {
			i += 2
		}
	}
	return 0
}

// A blockedCommand is a blocked command, kept so that it can continue on another node with its remaining timeout.
type blockedCommand struct {
	args    [][]byte
	at      int     // position of the timeout argument
	unit    float64 // the timeout argument's unit, in ms
	sinceMS int64
	ends    []streamEnd // of an XREAD on another node
}

func newBlockedCommand(row *command.Spec, args [][]byte, nowMS int64) *blockedCommand {
	w := &blockedCommand{args: cloneArgs(args), at: len(args) - 1, unit: 1000, sinceMS: nowMS}
	switch row.Name {
	case "blmpop", "bzmpop":
		w.at = 1
	case "xread", "xreadgroup":
		w.at, w.unit = blockAt(args), 1
	}
	return w
}

// remaining returns the command's arguments with the remaining timeout.
func (w *blockedCommand) remaining(nowMS int64) [][]byte {
	args := slices.Clone(w.args)
	if f, err := strconv.ParseFloat(string(args[w.at]), 64); err == nil && f > 0 {
		left := max(f*w.unit-float64(nowMS-w.sinceMS), 1)
		args[w.at] = strconv.AppendFloat(nil, left/w.unit, 'f', -1, 64)
	}
	return args
}

// A streamEnd stands for a "$" among the arguments of XREAD. If a retry still had "$", the client would miss the entries
// that were added since the first attempt. Each attempt is therefore preceded by a request for the stream's last entry,
// until one of them is answered.
type streamEnd struct {
	key, id int   // positions in the arguments
	query   *part // nil: not sent yet
}

// findStreamEnds takes the keys of an XREAD.
func (w *blockedCommand) findStreamEnds(keys []command.KeyRef) {
	for _, k := range keys {
		if id := int(k.Arg) + len(keys); id < len(w.args) && string(w.args[id]) == "$" {
			w.ends = append(w.ends, streamEnd{key: int(k.Arg), id: id})
		}
	}
}

// lastID returns the ID of the stream's last entry, or nil if the query has failed.
func (e *streamEnd) lastID() []byte {
	if e.query == nil || e.query.call.State != link.Answered {
		return nil
	}
	switch entries, ok := e.query.elements(); {
	case ok && len(entries) == 0:
		return []byte("0-0")
	case ok && len(entries[0].Values) > 0:
		return entries[0].Values[0].Text
	}
	return nil
}

// sendBlocking sends a blocking command, for the first time or again.
func (s *session) sendBlocking(p *part, node route.NodeID, args [][]byte) {
	w := p.blocking
	for i := range w.ends {
		e := &w.ends[i]
		if id := e.lastID(); id != nil {
			args[e.id] = id
			continue
		}
		e.query = &part{target: p.target, text: s.loop.cluster.appendOwnRequest(nil, "XREVRANGE", args[e.key], []byte("+"), []byte("-"), []byte("COUNT"), []byte("1"))}
		e.query.call.Batch = &s.turn.batch
		s.sendPart(e.query, node)
	}
	p.text = appendRequest(p.text[:0], args...)
	s.sendPart(p, node)
}

func cloneArgs(args [][]byte) [][]byte {
	list := make([][]byte, len(args))
	for i, a := range args {
		list[i] = slices.Clone(a)
	}
	return list
}

// trackBlocking remembers a command that may block in the local session.
func (s *redisSession) trackBlocking(row *command.Spec, args [][]byte, nowMS int64) {
	if mayBlock(row, args) && !s.multi {
		s.blocked = newBlockedCommand(row, args, nowMS)
		s.cluster.waiting.Add(s.relay.loop.id, s.relay.fd)
	}
}

func (s *redisSession) endWaiting() {
	if s.blocked != nil {
		s.blocked = nil
		s.cluster.waiting.Remove(s.relay.fd)
	}
}

// hasMoved reports whether a command blocked on this node must run again, because its keys have a new owner.
func (s *redisSession) hasMoved(nowMS int64) bool {
	if s.blocked == nil {
		return false
	}
	if !s.localSession.Waits() {
		s.endWaiting()
		return false
	}
	args, resolved := s.blocked.args, s.localSession.Blocked()
	row, table := s.localSession.Command(args), s.cluster.env.Router.Load()
	keys, ok := row.AppendKeys(s.keys[:0], args)
	s.keys = keys
	isAway := func(k command.KeyRef) bool { return table.Owner(route.Slot(args[k.Arg])) != s.cluster.env.Self() }
	if !ok || table == nil || !slices.ContainsFunc(keys, isAway) || !s.localSession.GiveUp() { // the keys are in several slots if it blocked before the node joined
		return false
	}
	s.blocked.args = resolved
	s.pending = s.blocked.remaining(nowMS)
	s.endWaiting()
	return true
}

// withdrawPostponed takes back a request that the local session has postponed, if this node has stopped serving its
// keys meanwhile. It reports whether the request must be routed again.
func (s *redisSession) withdrawPostponed() bool {
	args, table := s.localSession.Postponed(), s.cluster.env.Router.Load()
	if args == nil || table == nil || s.multi {
		return false
	}
	row, slots := s.localSession.Command(args), s.lastExecSlots
	if row.Name != "exec" {
		s.keys, _ = row.AppendKeys(s.keys[:0], args)
		slots = nil
		for _, k := range s.keys {
			slots = append(slots, route.Slot(args[k.Arg]))
		}
	}
	env := &s.cluster.env
	if !slices.ContainsFunc(slots, func(slot uint16) bool { return table.Owner(slot) != env.Self() || !env.Ready(slot) }) {
		return false
	}
	switch {
	case row.Name == "exec": // a proxied one is refused, because its watch has ended
		s.multi, s.multiFailed, s.execSlots = true, s.proxy, append(s.execSlots, slots...)
	case row.Name == "watch" && s.relay.watch.count > 0:
		s.relay.watch.count--
	}
	s.pending = s.localSession.Withdraw()
	return true
}

// A watch describes the keys that a client watches, which are all in one slot.
type watch struct {
	count int // number of WATCH commands since the last EXEC
	slot  uint16
	away  *link.Client // connection to the keys' owner; nil: this node owns them
	lost  bool         // it is no longer known whether a key has changed

	isUnrouted bool // the client watches keys from before the node joined, which the other fields do not cover
}

// relayWatch sends WATCH to the keys' owner, if that is another node.
func (s *redisSession) relayWatch(table *route.Table, row *command.Spec, args [][]byte, slot uint16, here bool, out *wire.Out) (done bool) {
	w := &s.relay.watch
	if w.count > 0 && w.slot != slot {
		s.replyInOrder(out, redisCross)
		return true
	}
	w.slot = slot
	if w.count++; here && (w.count == 1 || w.away == nil) {
		return false
	}
	w.lost = w.lost || w.count > 1 && w.away == nil
	p := s.dedicatedPart(table, row, slot, out)
	p.watch, p.text = &s.relay.watch, appendRequest(p.text, args...)
	s.relay.sendPart(p, table.Owner(slot))
	return true
}

// beginQueue handles MULTI. The transaction's keys must be in the slot of the watched keys.
func (r *relay) beginQueue(table *route.Table) {
	r.queue, r.scripts, r.queued, r.node, r.local = nil, nil, 0, 0, false
	if r.watch.count > 0 && table != nil {
		r.node, r.slot = table.Owner(r.watch.slot), r.watch.slot
	}
}

// endWatch ends the watch on another node, if any.
func (r *relay) endWatch() {
	if r.watch.away != nil {
		r.watch.away.End(link.Target{Protocol: r.dedicated[watchLink].protocol, Stream: dedicatedStream, Anywhere: true})
	}
	r.watch = watch{}
}

// execWatched runs the transaction of a client that watches keys. The result `known` is false if the client watches
// none.
func (s *redisSession) execWatched(table *route.Table, out *wire.Out) (done, known bool) {
	r, w := s.relay, s.relay.watch
	if w.count == 0 {
		return false, false
	}
	if w.away == nil && table != nil && table.Owner(w.slot) == s.cluster.env.Self() && s.cluster.env.Ready(w.slot) {
		return false, true // the local session has the watch
	}
	r.watch = watch{}
	p := s.execPart(table, out)
	p.once, p.target.Stream, r.turn.dedicated = true, dedicatedStream, true
	d := &r.dedicated[watchLink]
	if w.lost || w.away == nil || w.away != d.client {
		r.closeDedicated(d) // its remote session may still watch keys
		p.call.State = link.Unsent
		return true, true
	}
	r.sendPart(p, d.node)
	return true, true
}

// abortedExecReply returns EXEC's reply when a watched key has changed.
func abortedExecReply(isRESP3 bool) []byte {
	w := resp.Writer{RESP3: isRESP3}
	w.NullArray()
	return w.Buf
}
