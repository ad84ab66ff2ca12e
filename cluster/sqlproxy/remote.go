package sqlproxy

import (
	"context"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/varbin"
)

// aliveFor is the period after a leader's last reply during which the front assumes that the leader is alive. During
// that time the front consents to a write in advance; afterwards the leader must ask first. A connection therefore
// survives if it had been idle for that long when its leader died.
const aliveFor = 2 * time.Millisecond

// A remote is a link to a session on another node.
type remote struct {
	front  *Front
	stream *stream
	key    hostedKey
	serial serial

	repliedAt time.Time
	mayCommit bool  // the current statement may have had effects that must not be repeated
	refused   error // the client's side has refused a result, so the remaining results are dropped

	reply    reply
	progress progress
	columns  []results.Column
	row      []values.Value
	status   results.Status
}

func (l *remote) do(q *request, to receiver) *reply {
	s := l.stream
	l.mayCommit, l.refused = false, nil
	if s.closed.Load() {
		return l.broken()
	}
	q.mayWrite = q.mayWrite && time.Since(l.repliedAt) < aliveFor
	l.mayCommit = q.mayWrite
	if s.send(appendRequest(s.begin(frameRequest), q)) != nil {
		return l.broken()
	}
	if q.op == opCloseStatement {
		return nil
	}
	if q.op == opDump {
		defer func() {
			if l.reply.outcome == done { // the stream carries acknowledgements until the connection ends
				s.close()
			}
		}()
	}
	defer func() { clear(l.row) }()
	for {
		kind, payload, err := s.receive()
		if err != nil {
			return l.broken()
		}
		in := varbin.NewReader(payload)
		if kind == frameReply {
			return l.finish(&in)
		}
		if l.deliver(kind, &in, q, to) != nil || in.Err() != nil {
			return l.broken()
		}
	}
}

func (l *remote) broken() *reply {
	l.stream.close()
	if l.reply = (reply{outcome: lost}); l.mayCommit || l.refused != nil {
		l.reply.outcome = unknown
	}
	return &l.reply
}

func (l *remote) finish(in *varbin.Reader) *reply {
	r := &l.reply
	if decodeReply(in, r); in.Err() != nil {
		return l.broken()
	}
	if l.repliedAt = time.Now(); l.refused != nil {
		if r.err = l.refused; r.outcome != done {
			r.outcome = unknown
		}
	}
	return r
}

// deliver passes a frame on to the front. An error ends the link.
func (l *remote) deliver(kind frameKind, in *varbin.Reader, q *request, to receiver) (err error) {
	switch {
	case l.refused != nil && (kind == frameColumns || kind == frameRow || kind == frameEnd):
		return nil
	case l.refused != nil: // otherwise the leader would keep running statements whose results the client cannot receive
		return l.refused
	}
	switch kind {
	case frameColumns:
		settings := decodeSettings(in)
		if l.columns = decodeColumns(in, l.columns); in.Err() == nil {
			err = to.columns(l.columns, settings)
		}
	case frameRow:
		if l.row = decodeValues(in, l.row); len(l.row) != len(l.columns) || in.Err() != nil {
			return varbin.ErrMalformed
		}
		err = to.row(l.row)
	case frameEnd:
		if decodeStatus(in, &l.status); in.Err() == nil {
			err = to.end(&l.status)
		}
	case frameAnnounce:
		l.mayCommit = true
		return l.stream.send(l.stream.begin(frameProceed))
	case frameStatementEnded:
		if decodeProgress(in, &l.progress); in.Err() == nil {
			err, l.mayCommit = to.statementEnded(&l.progress), false
		}
	case frameFile:
		return l.sendFile(string(in.Bytes()), to)
	default:
		err = l.deliverEvent(kind, in, q)
	}
	if _, isSQL := err.(*errno.Error); err != nil {
		if l.refused = err; isSQL { // such as a row that is too large
			return nil
		}
	}
	return err
}

// sendFile passes the file of LOAD DATA LOCAL from the client to the leader.
func (l *remote) sendFile(name string, to receiver) error {
	s := l.stream
	var broken error
	err := to.file(name, func(piece []byte) error {
		if len(piece) > 0 {
			broken = s.end(append(s.begin(frameFilePiece), piece...))
		}
		return broken
	})
	if _, isSQL := err.(*errno.Error); broken != nil || err != nil && !isSQL {
		if err != broken { // the client has failed, so its connection must end
			l.refused = err
		}
		return err
	}
	return s.send(appendError(s.begin(frameFileEnd), err))
}

// deliverEvent passes on the frames of a dump of the binary log.
func (l *remote) deliverEvent(kind frameKind, in *varbin.Reader, q *request) error {
	s := l.stream
	var flag bool
	switch in.Flags(&flag); {
	case q.op != opDump:
		return varbin.ErrMalformed
	case kind == frameEvent:
		return q.events.Send(in.Bytes(), flag)
	case kind == frameFlush:
		return q.events.Flush()
	case kind != frameDumpStart:
		return varbin.ErrMalformed
	}
	var acknowledge func(disk.LogPosition)
	if flag { // from now on only this function writes to the stream
		acknowledge = func(at disk.LogPosition) {
			s.send(varbin.AppendBytes(varbin.AppendUints(s.begin(frameAcknowledge), at.Offset), at.File))
		}
	}
	gone := q.events.Start(acknowledge)
	go func() {
		<-gone
		s.close()
	}()
	l.mayCommit = true // a dump is never repeated
	return nil
}

func (l *remote) interruptRequest(n uint64) error {
	ctx, cancel := context.WithTimeout(l.front.ctx, callTimeout)
	defer cancel()
	_, err := l.front.call(ctx, l.stream.node, &call{Op: callInterrupt, Shard: l.key.shard, Access: onAnyReplica, Client: sql.Client{ID: l.key.id},
		Serial: l.serial, Request: n})
	return err
}

func (l *remote) sever() { l.stream.close() }

// close waits until the session has released its locks, and then keeps the stream for reuse.
func (l *remote) close(aborted bool) {
	timer := time.AfterFunc(callTimeout, l.stream.close)
	if r := l.do(&request{op: opClose, aborted: aborted}, &relay{}); !timer.Stop() || r.outcome != done {
		l.stream.close()
	}
	l.front.peers.release(l.stream)
}
