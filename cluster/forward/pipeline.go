package forward

import (
	"bytes"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

// A turn holds the pipelined replies that a session waits for, in request order.
type turn struct {
	batch     link.Batch
	parts     []*part
	used      []*link.Client // clients with unflushed requests
	asked     []route.NodeID // the nodes to which those requests go
	sinceMS   int64          // start of the retry period
	refusedMS int64          // when a node last refused a request as Moved
	nextMS    int64          // earliest time for the next retry
	seen      uint64         // value of Cluster.changes at the last retry; if it has changed since, the next retry ignores nextMS
	askedMS   int64          // when requests were last sent
	dedicated bool           // the turn has a single request, which may block or needs its own remote session
	late      bool           // the retry period was restarted because a node was silent; see silentMS

	// For a request that concerns all keys (keyspace.go): the table by which it was sent, and how to send it by another.
	table  *route.Table
	resend func(*route.Table)
}

// isExclusive reports whether there is a turn that takes no further requests.
func (t *turn) isExclusive() bool { return t != nil && (t.dedicated || t.resend != nil) }

// A part is a reply, or a piece of one.
type part struct {
	call     link.Call // the reply from another node
	localOut wire.Out  // the reply if it was produced locally
	isLocal  bool
	text     []byte // the request, kept for retries
	target   link.Target
	size     int // size of the reply

	list      bool         // the next part continues the reply, so END or OK is omitted
	mute      bool         // the reply is suppressed unless it is an error
	reads     bool         // the request changes nothing
	overtaken bool         // the request is a failed read, and a later write to its slot may have been executed
	quiet     bool         // the reply is suppressed even if it is an error
	headOnly  bool         // only the request's head was sent
	packet    bool         // a binary request
	reply     binary.Reply // the fields of a binary request that the reply echoes

	redis bool      // a Redis request
	merge mergeKind // in a reply's first part: how to merge the parts
	skip  int       // number of lines to skip before the reply
	once  bool      // the request is never retried; if it was not executed, the client gets the reply of an aborted EXEC
	multiGet
	scripts  []script        // the scripts that the request names
	watch    *watch          // set if the request is a WATCH
	blocking *blockedCommand // set if the request is a blocking command
	node     route.NodeID    // for mergeKeys and mergeScan: only the keys that part.table assigns to this node ID are returned
	table    *route.Table
	scan     scanPosition // for mergeScan
}

// Texts of errors that only a cluster has.
const (
	textAway      = "SERVER_ERROR the node that has this key cannot be reached\r\n"
	textUnknown   = "SERVER_ERROR the connection to the node that has this key broke\r\n"
	textLarge     = "SERVER_ERROR object too large for cache\r\n"
	textLongLine  = "CLIENT_ERROR in a cluster, a line may have at most 512 KB\r\n"
	textMalformed = "SERVER_ERROR unexpected reply from another node\r\n"

	statusAway = binary.TemporaryFailure
)

var listEnd = []byte("END\r\n")

// begin returns the session's current turn, and starts one if necessary.
func (s *session) begin(out *wire.Out) *turn {
	if s.turn != nil {
		return s.turn
	}
	l := s.loop
	var t *turn
	if n := len(l.turns); n > 0 {
		t, l.turns = l.turns[n-1], l.turns[:n-1]
	} else {
		t = new(turn)
	}
	t.batch.Waker, t.batch.FD, t.sinceMS, t.nextMS = l, s.fd, out.NowMS, 0
	t.askedMS, t.refusedMS, t.dedicated, t.late = out.NowMS, 0, false, false
	t.batch.Begin()
	s.turn = t
	return t
}

// add appends a part.
func (t *turn) add(l *loop) *part {
	var p *part
	if n := len(l.parts); n > 0 {
		p, l.parts = l.parts[n-1], l.parts[:n-1]
	} else {
		p = new(part)
	}
	p.call.Batch = &t.batch
	t.parts = append(t.parts, p)
	return p
}

// localOut returns the output for the local session while earlier replies are outstanding.
func (t *turn) localOut(l *loop, out *wire.Out) *wire.Out {
	if n := len(t.parts); n == 0 || !t.parts[n-1].isLocal || t.parts[n-1].total > 0 {
		t.add(l).isLocal = true
	}
	p := t.parts[len(t.parts)-1]
	p.localOut.NowMS = out.NowMS
	return &p.localOut
}

const (
	turnsKept = 64
	partsKept = 1024
	textKept  = 4 << 10
)

// recycleTurn keeps a turn and its parts for reuse.
func (l *loop) recycleTurn(t *turn) {
	l.recycleParts(t)
	if t.table, t.resend = nil, nil; len(l.turns) < turnsKept {
		l.turns = append(l.turns, t)
	}
}

func (l *loop) recycleParts(t *turn) {
	for _, p := range t.parts {
		l.recordReplySize(p.size)
		if len(l.parts) == partsKept {
			continue
		}
		if p.pinned {
			p.call.Reply = nil
		}
		p.call.Recycle()
		if cap(p.text) > textKept {
			p.text = nil
		}
		clear(p.scripts)
		*p = part{call: p.call, localOut: p.localOut, text: p.text[:0], scripts: p.scripts[:0], multiGet: multiGet{order: p.order[:0]}}
		l.parts = append(l.parts, p)
	}
	clear(t.parts)
	t.parts = t.parts[:0]
}

// drop releases the items pinned by local replies.
func (t *turn) drop() {
	for _, p := range t.parts {
		if p.isLocal {
			p.localOut.Drop()
		}
	}
}

// sendPart sends a part's request to its node. A turn's requests for one node form a chain; see package link.
func (s *session) sendPart(p *part, node route.NodeID) {
	s.loadScripts(p, node)
	var c *link.Client
	if s.turn.dedicated {
		c = s.dedicatedClient(p, node)
	} else {
		c = s.loop.client(node)
	}
	if p.target.Follows = !s.turn.dedicated && slices.Contains(s.turn.asked, node); !p.target.Follows {
		s.turn.asked = append(s.turn.asked, node)
	}
	c.Send(&p.call, p.target, p.text)
	if !slices.Contains(s.turn.used, c) {
		s.turn.used = append(s.turn.used, c)
	}
}

// sendBefore sends a Redis request to the remote session that is about to run a part. The reply is ignored.
func (s *session) sendBefore(p *part, node route.NodeID, name string, args ...[]byte) {
	q := &part{target: p.target, once: p.once, watch: p.watch, text: s.loop.cluster.appendOwnRequest(nil, name, args...)}
	q.target.Anywhere, q.call.Batch = true, &s.turn.batch
	s.sendPart(q, node)
}

// retryEvery is the minimum interval between retries, in ms, while two nodes disagree about a slot's owner.
const retryEvery = 10

// After silentMS without a reply, a node is assumed to be stalled or partitioned. The retry period then restarts,
// because a failover begins only when the failure is detected.
const silentMS = 500

// retryTurn resends the unexecuted requests to their current owners, while a retry can still succeed. It reports
// whether any request is in flight or will be retried.
func (s *session) retryTurn(nowMS int64) (waits bool) {
	t, table := s.turn, s.loop.cluster.env.Router.Load()
	if slices.ContainsFunc(t.parts, (*part).mayLackScripts) {
		s.loop.scripts = sentScripts{}
	}
	if nowMS-t.askedMS > silentMS && (t.dedicated || !t.late) { // the failure was detected only now
		t.sinceMS, t.late = nowMS, true
	}
	if table == nil || !slices.ContainsFunc(t.parts, (*part).canRetry) || s.hasTimedOut(nowMS) {
		return false
	}
	if abandonOvertakenReads(t.parts, map[uint16]bool{}); !slices.ContainsFunc(t.parts, (*part).canRetry) {
		return false
	}
	if t.resend != nil && slices.ContainsFunc(t.parts, (*part).isInDoubt) { // a flush that runs late could remove later writes
		return false
	}
	changes := s.loop.cluster.changes.Load()
	if nowMS < t.nextMS && changes == t.seen {
		s.wakeLater()
		return true
	}
	t.nextMS, t.seen, t.askedMS = nowMS+retryEvery, changes, nowMS
	t.batch.Begin()
	if t.resend != nil && t.table != table {
		s.loop.recycleParts(t)
		t.table = table
		t.resend(table)
	} else {
		for _, p := range t.parts {
			s.retry(table, p, nowMS)
		}
	}
	s.flush()
	if t.batch.End() { // no request could be sent
		s.wakeLater()
	}
	return true
}

// hasTimedOut reports whether the turn's retry period is over. A handover or a lease renewal can outlast a failover if
// the nodes are busy, so the period is longer while live nodes refuse requests and the voters can end that.
//
// A client that has disconnected may have written the key again over a new connection, and a retry would overwrite that
// value. A client that has only closed its side keeps the short period, since it may still read the replies or expect
// none.
func (s *session) hasTimedOut(nowMS int64) bool {
	t := s.turn
	if slices.ContainsFunc(t.parts, (*part).isRefused) {
		t.refusedMS = nowMS
	}
	waited := nowMS - t.sinceMS
	closed, reset := link.ReadDisconnect(s.fd)
	return reset || waited > handoverMS || waited > retryMS && (closed || nowMS-t.refusedMS > retryMS || !s.loop.cluster.env.HasQuorum())
}

// isRefused reports whether a node has answered that it does not serve the request's slot.
func (p *part) isRefused() bool {
	if p.singles != nil {
		return slices.ContainsFunc(p.singles, (*part).isRefused)
	}
	return p.call.State == link.Moved && p.canRetry()
}

// isInDoubt reports whether the request is a write that may have been executed, or may still be.
func (p *part) isInDoubt() bool { return p.call.State == link.Failed && !p.reads }

func (s *session) retry(table *route.Table, p *part, nowMS int64) {
	if !p.canRetry() {
		return
	}
	if p.target.Many && p.singles == nil {
		s.split(p)
	}
	if p.singles != nil {
		for _, q := range p.singles {
			s.retry(table, q, nowMS)
		}
		return
	}
	p.target.Epoch = uint32(table.Epoch)
	if p.watch != nil && p.watch.count > 1 { // the node may have ended the session that had the earlier watches
		p.watch.lost = true
	}
	if p.blocking != nil {
		s.sendBlocking(p, table.Owner(p.target.Slot), p.blocking.remaining(nowMS))
		return
	}
	s.sendPart(p, table.Owner(p.target.Slot))
}

// abandonOvertakenReads prevents the retry of a failed read if a later write to the same slot may have been executed,
// because the read would return that write's result. It collects the slots of such writes in `written`.
func abandonOvertakenReads(parts []*part, written map[uint16]bool) {
	for _, p := range slices.Backward(parts) {
		switch state := p.call.State; {
		case p.singles != nil:
			abandonOvertakenReads(p.singles, written)
		case p.isLocal || p.target.Anywhere || state == link.Moved || state == link.Unsent:
		case !p.reads:
			p.eachSlot(func(slot uint16) { written[slot] = true })
		case state == link.Failed:
			p.eachSlot(func(slot uint16) { p.overtaken = p.overtaken || written[slot] })
		}
	}
}

// eachSlot calls f with the slots of a part's request.
func (p *part) eachSlot(f func(slot uint16)) {
	if !p.target.Many {
		f(p.target.Slot)
		return
	}
	for key, rest := ascii.Key(p.keys()); len(key) > 0; key, rest = ascii.Key(rest) {
		f(route.Slot(key))
	}
}

// wakeLater resumes the session when it may retry. If its descriptor was reused meanwhile, the wake-up is harmless.
func (s *session) wakeLater() {
	l, fd := s.loop, s.fd
	time.AfterFunc(retryEvery*time.Millisecond, func() { l.Wake(fd) })
}

// canRetry reports whether the request may be sent again.
func (p *part) canRetry() bool {
	switch {
	case p.once || p.overtaken:
		return false
	case p.singles != nil:
		return slices.ContainsFunc(p.singles, (*part).canRetry)
	}
	switch p.call.State {
	case link.Moved, link.Unsent:
		return !p.isLocal && !p.target.Anywhere
	case link.Failed:
		return !p.isLocal && !p.target.Anywhere && p.reads
	}
	return false
}

// write appends the replies to `out`. If a node has closed a memcache request's session, as it does when it refuses
// writes, the client's connection must close too. Later replies are then omitted, because they would acknowledge a quiet
// request.
func (t *turn) write(out *wire.Out) (closes bool) {
	broken, joined := false, 0 // broken: an error has ended this part's reply; joined: number of parts already merged
	for i, p := range t.parts {
		switch {
		case broken || closes:
			p.localOut.Drop()
		case p.redis:
			if p.merge != mergeNone || i >= joined {
				joined = i + max(p.partCount, 1)
				writeRedis(out, t.parts[i:joined])
			}
		case p.total > 0:
			if i >= joined {
				joined = i + p.partCount
				writeMultiGet(out, t.parts[i:joined])
			}
		case p.isLocal:
			p.localOut.MoveTo(out)
		default:
			broken = p.writeCall(out)
		}
		broken, closes = broken && p.list, closes || p.isClosed()
	}
	return closes
}

// isClosed reports whether another node has closed the session of a memcache request.
func (p *part) isClosed() bool {
	if p.singles != nil {
		return slices.ContainsFunc(p.singles, (*part).isClosed)
	}
	return !p.redis && !p.isLocal && p.call.State == link.Closed
}

// isFlushed reports whether the reply to a flush is a success.
func (p *part) isFlushed() bool {
	const status = 6 // offset in a binary reply
	b := p.call.Reply
	if p.packet && len(b) >= binary.HeaderLen {
		return b[status]|b[status+1] == 0
	}
	return len(b) == 0 || string(b) == "OK\r\n"
}

// writeCall writes another node's reply.
func (p *part) writeCall(out *wire.Out) (broken bool) {
	switch b := p.call.Reply; {
	case p.call.State != link.Answered && p.call.State != link.Closed:
		p.fail(out)
		return true
	case p.mute && p.isFlushed():
		return false
	case p.headOnly && len(b) == 0 && !p.quiet:
		p.writeError(out, binary.TooLarge, textLarge)
		return false
	case p.list && bytes.HasSuffix(b, listEnd):
		p.call.Reply = b[:len(b)-len(listEnd)]
	case p.list:
		broken = true
	}
	p.size = len(p.call.Reply)
	if b := p.call.Reply; len(b) >= wire.PinMin {
		out.Pin(b, nil, 0) // `out` owns the buffer now
		p.call.Reply = nil
	} else {
		out.Buf = append(out.Buf, b...)
	}
	return broken
}

// fail writes the error for a node that has not answered.
func (p *part) fail(out *wire.Out) {
	if p.quiet {
		return
	}
	text := textAway
	if p.call.State == link.Failed {
		text = textUnknown
	}
	p.writeError(out, statusAway, text)
}

func (p *part) writeError(out *wire.Out, status binary.Status, text string) {
	if p.packet {
		out.Buf = p.reply.AppendText(out.Buf, status, text[len("SERVER_ERROR "):len(text)-2])
	} else {
		out.Buf = append(out.Buf, text...)
	}
}
