package sqlproxy

import (
	"context"
	"net"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/varbin"
	"github.com/pandabeardb/panda/wire/mysql"
)

// Serve answers another node's calls and runs its sessions. The caller must have authenticated that node as a member of
// the cluster. When the connection ends, Serve closes it and returns.
func (f *Front) Serve(from route.NodeID, _ string, conn net.Conn) {
	if !f.enterWork() {
		conn.Close()
		return
	}
	defer f.work.Done()
	s := newStream(conn, from)
	defer f.peers.accept(s)()
	defer func() {
		if cause := recover(); cause != nil {
			f.panics.Recovered(cause)
		}
	}()
	for f.serveCall(s) == nil {
	}
}

func (f *Front) serveCall(s *stream) error {
	var q call
	if err := s.receiveObject(frameCall, &q); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(f.ctx, callTimeout)
	defer cancel()
	if q.Op == callLink {
		return f.serveLink(ctx, s, &q)
	}
	var a answer
	if q.Op != callOpen {
		a.setError(f.answer(ctx, &q, &a))
		return s.sendObject(frameAnswer, &a)
	}
	h, err := f.host(ctx, s.node, &q, s.close)
	if a.setError(err); err != nil {
		return s.sendObject(frameAnswer, &a)
	}
	defer h.close(true)
	a.Term, a.Serial = h.replica.term, h.serial
	if err := s.sendObject(frameAnswer, &a); err != nil {
		return err
	}
	return serveSession(s, h)
}

// serveSession executes requests until the front closes the session. It keeps answering after the replica has dropped
// the session, so that the front learns that its next command was not executed.
func serveSession(s *stream, h *hosted) error {
	var q request
	var buffer []byte // a separate buffer, because a request must stay valid while later frames are read
	w := &frameWriter{stream: s}
	for {
		kind, payload, err := s.receiveInto(&buffer)
		if err != nil {
			return err
		}
		in := varbin.NewReader(payload)
		if decodeRequest(&in, &q); kind != frameRequest || in.Err() != nil {
			return varbin.ErrMalformed
		}
		if q.op == opClose {
			h.close(q.aborted)
			return s.send(appendReply(s.begin(frameReply), &reply{}))
		}
		q.events = w
		w.markStatement()
		r := h.do(&q, w)
		clear(q.parameters)
		if q.text, q.data = nil, nil; q.op == opCloseStatement {
			continue
		}
		if r.outcome == lost {
			w.dropStatement()
		}
		if err := s.send(appendReply(s.begin(frameReply), r)); err != nil {
			return err
		}
		if w.dumping {
			<-w.gone // closing first could discard the reply
			return net.ErrClosed
		}
	}
}

// A frameWriter is the receiver of a remote session, and the master.Stream of its dump.
type frameWriter struct {
	*stream
	statementStart, statementFlushes int

	dumping bool
	gone    chan struct{}
}

func (w *frameWriter) markStatement() { w.statementStart, w.statementFlushes = len(w.out), w.flushes }

// dropStatement discards the current statement's results if none has been sent yet, so that the statement can be
// retried.
func (w *frameWriter) dropStatement() {
	if w.flushes == w.statementFlushes {
		w.out = w.out[:w.statementStart]
	}
}

func (w *frameWriter) columns(columns []results.Column, s mysql.Settings) error {
	return w.stream.end(appendColumns(appendSettings(w.begin(frameColumns), s), columns))
}

func (w *frameWriter) row(row []values.Value) error {
	if err := mysql.CheckRow(row); err != nil {
		return err
	}
	return w.stream.end(appendValues(w.begin(frameRow), row))
}

func (w *frameWriter) end(s *results.Status) error {
	return w.stream.end(appendStatus(w.begin(frameEnd), s))
}

func (w *frameWriter) statementEnded(p *progress) error {
	defer w.markStatement()
	return w.stream.end(appendProgress(w.begin(frameStatementEnded), p))
}

func (w *frameWriter) announceWrite() error {
	if err := w.send(w.begin(frameAnnounce)); err != nil {
		return err
	}
	kind, _, err := w.receive()
	if err == nil && kind != frameProceed {
		return varbin.ErrMalformed
	}
	return err
}

func (w *frameWriter) file(name string, each func(piece []byte) error) error {
	if err := w.send(varbin.AppendBytes(w.begin(frameFile), name)); err != nil {
		return err
	}
	var failed error
	for {
		kind, payload, err := w.receive()
		switch {
		case err != nil:
			return err
		case kind == frameFilePiece && failed == nil:
			failed = each(payload)
		case kind == frameFilePiece: // the client sends the rest of the file in any case
		case kind != frameFileEnd:
			return varbin.ErrMalformed
		case failed != nil:
			return failed
		default:
			in := varbin.NewReader(payload)
			if err := decodeError(&in); err != nil {
				return err
			}
			return each(nil)
		}
	}
}

func (w *frameWriter) Start(acknowledged func(disk.LogPosition)) <-chan struct{} {
	w.dumping, w.gone = true, make(chan struct{})
	w.send(varbin.AppendFlags(w.begin(frameDumpStart), acknowledged != nil)) // the reading side will notice a failure
	go func() {
		defer close(w.gone)
		for {
			kind, payload, err := w.receive()
			if err != nil || kind != frameAcknowledge || acknowledged == nil {
				return
			}
			in := varbin.NewReader(payload)
			if at := (disk.LogPosition{Offset: in.Uint(), File: string(in.Bytes())}); in.Err() == nil {
				acknowledged(at)
			}
		}
	}()
	return w.gone
}

func (w *frameWriter) Send(event []byte, requestAck bool) error {
	err := w.stream.end(varbin.AppendBytes(varbin.AppendFlags(w.begin(frameEvent), requestAck), event))
	if err == nil && requestAck {
		return w.flush()
	}
	return err
}

func (w *frameWriter) Flush() error { return w.send(varbin.AppendFlags(w.begin(frameFlush))) }
