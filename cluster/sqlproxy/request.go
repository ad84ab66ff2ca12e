package sqlproxy

import (
	"bytes"
	"errors"
	"time"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/master"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/varbin"
	"github.com/pandabeardb/panda/wire/mysql"
)

// An operation is the action that a request asks a session to perform. Its values are sent between nodes.
type operation uint8

const (
	opRun operation = iota
	opPrepare
	opExecute
	opCloseStatement // this operation has no reply
	opUse
	opFields
	opStatistics
	opMayShutDown
	opPing
	opLoggedIn
	opImport
	opRegisterSlave
	opDump
	opClose
)

// A request is one command for a hosted session. Its slices are valid until the command ends.
type request struct {
	op          operation
	text        []byte // SQL, or the name of a database or a table
	data        []byte // the session's image, or the image of a statement that is not yet prepared on this link; for opFields, the pattern
	statement   uint64
	parameters  []values.Value
	transaction sql.TransactionState // for opImport

	multiStatements bool
	mayWrite        bool // the first statement need not announce a write
	console         bool
	aborted         bool // for opClose
	received, sent  uint64
	rowCount        rowCountChange

	slave  *master.Host
	dump   *master.Request
	events master.Stream // not sent between nodes
}

// A rowCountChange is what the commands that the front has answered by itself have done to ROW_COUNT().
type rowCountChange struct{ zero, negative bool }

// An outcome says what a request has done.
type outcome uint8

const (
	done    outcome = iota // the request has ended, possibly with an error
	moved                  // the current statement did nothing; the rest of the request belongs in another shard
	lost                   // the session and its transaction are gone; the current statement has had no lasting effect
	unknown                // the session is gone, and the current statement may have committed
)

// progress is the state of a session after a statement.
type progress struct {
	length   int // length of the statement, if more statements follow in the text
	settings mysql.Settings
	state    sql.State
	changes  []byte // changes to the session's image
}

// A reply ends a request. It is valid until the next request.
type reply struct {
	outcome outcome
	err     error
	progress
	move sql.Move

	text       []byte // for opStatistics, the text; for opPrepare, the statement's image
	parameters int
	types      []byte // of the parameters
	columns    []results.Column
	noCursor   error
}

// A receiver accepts the output that a request produces before its reply.
type receiver interface {
	columns(columns []results.Column, s mysql.Settings) error
	row(row []values.Value) error
	end(s *results.Status) error
	file(name string, each func(piece []byte) error) error
	// announceWrite returns once the front knows that the current statement must not be repeated.
	announceWrite() error
	statementEnded(p *progress) error
}

// A link is the front's connection to a hosted session.
type link interface {
	do(q *request, to receiver) *reply
	// interruptRequest ends the running statement if it belongs to the link's nth request, and `sever` ends the session.
	// Any goroutine may call them.
	interruptRequest(n uint64) error
	sever()
	close(aborted bool)
}

func appendRequest(dst []byte, q *request) []byte {
	dst = varbin.AppendUints(dst, uint64(q.op), q.statement, uint64(q.transaction), q.received, q.sent)
	dst = varbin.AppendFlags(dst, q.multiStatements, q.mayWrite, q.console, q.aborted, q.rowCount.zero, q.rowCount.negative)
	dst = appendValues(varbin.AppendBytes(varbin.AppendBytes(dst, q.text), q.data), q.parameters)
	switch q.op {
	case opRegisterSlave:
		h := q.slave
		dst = varbin.AppendUints(dst, uint64(h.ServerID), uint64(h.MasterID), uint64(h.Port))
		dst = varbin.AppendBytes(varbin.AppendBytes(varbin.AppendBytes(dst, h.Name), h.User), h.Password)
	case opDump:
		d := q.dump
		dst = varbin.AppendFlags(varbin.AppendBytes(varbin.AppendUints(dst, uint64(d.ServerID), d.From.Offset), d.From.File), d.StopAtEnd, d.Executed != nil)
		if d.Executed != nil {
			dst = varbin.AppendBytes(dst, d.Executed.Encode())
		}
	}
	return dst
}

func decodeRequest(r *varbin.Reader, q *request) {
	q.op, q.statement, q.transaction, q.received, q.sent = operation(r.Uint()), r.Uint(), sql.TransactionState(r.Uint()), r.Uint(), r.Uint()
	r.Flags(&q.multiStatements, &q.mayWrite, &q.console, &q.aborted, &q.rowCount.zero, &q.rowCount.negative)
	q.text, q.data = r.Bytes(), r.Bytes()
	q.parameters = decodeValues(r, q.parameters)
	switch q.op {
	case opRegisterSlave:
		h := &master.Host{ServerID: uint32(r.Uint()), MasterID: uint32(r.Uint()), Port: uint16(r.Uint())}
		h.Name, h.User, h.Password, q.slave = string(r.Bytes()), string(r.Bytes()), string(r.Bytes()), h
	case opDump:
		d := &master.Request{ServerID: uint32(r.Uint())}
		d.From.Offset, d.From.File, q.dump = r.Uint(), string(r.Bytes()), d
		var byGTIDs bool
		if r.Flags(&d.StopAtEnd, &byGTIDs); byGTIDs {
			executed, _ := gtid.Decode(r.Bytes()) // the other node has decoded it before
			d.Executed = &executed
		}
	}
}

func appendReply(dst []byte, a *reply) []byte {
	dst = varbin.AppendUints(dst, uint64(a.outcome), uint64(a.move.Shard), uint64(a.parameters))
	dst = appendProgress(appendError(appendError(varbin.AppendFlags(dst, a.move.Bootstrap, len(a.types) > 0), a.err), a.noCursor), &a.progress)
	if dst = appendColumns(varbin.AppendBytes(dst, a.text), a.columns); len(a.types) > 0 {
		dst = varbin.AppendBytes(dst, a.types)
	}
	return dst
}

func decodeReply(r *varbin.Reader, a *reply) {
	a.outcome, a.move.Shard, a.parameters = outcome(r.Uint()), int(r.Uint()), int(r.Uint())
	var hasTypes bool
	r.Flags(&a.move.Bootstrap, &hasTypes)
	a.err, a.noCursor = decodeError(r), decodeError(r)
	decodeProgress(r, &a.progress)
	if a.text, a.columns, a.types = r.Bytes(), decodeColumns(r, nil), nil; hasTypes {
		a.types = r.Bytes()
	}
}

func appendProgress(dst []byte, p *progress) []byte {
	dst = appendSettings(varbin.AppendUints(dst, uint64(p.length), uint64(p.state.Transaction)), p.settings)
	return varbin.AppendBytes(varbin.AppendBytes(varbin.AppendFlags(dst, p.state.Pinned), p.state.Schema), p.changes)
}

func decodeProgress(r *varbin.Reader, p *progress) {
	p.length, p.state.Transaction, p.settings = int(r.Uint()), sql.TransactionState(r.Uint()), decodeSettings(r)
	r.Flags(&p.state.Pinned)
	r.Text(&p.state.Schema)
	p.changes = r.Bytes()
}

func appendSettings(dst []byte, s mysql.Settings) []byte {
	dst = varbin.AppendUints(dst, uint64(s.Packet), uint64(s.Wait), uint64(s.Read), uint64(s.Write), uint64(s.Results), uint64(s.Status))
	return varbin.AppendFlags(dst, s.Released)
}

func decodeSettings(r *varbin.Reader) (s mysql.Settings) {
	s.Packet, s.Wait, s.Read, s.Write = int(r.Uint()), time.Duration(r.Uint()), time.Duration(r.Uint()), time.Duration(r.Uint())
	s.Results, s.Status = uint16(r.Uint()), results.StatusFlags(r.Uint())
	r.Flags(&s.Released)
	return s
}

// appendError encodes an error: nil, a MySQL error, or the text of an error that closes the client's connection.
func appendError(dst []byte, err error) []byte {
	e, isSQL := err.(*errno.Error)
	switch dst = varbin.AppendFlags(dst, err != nil, isSQL); {
	case isSQL:
		return varbin.AppendBytes(varbin.AppendBytes(varbin.AppendUints(dst, uint64(e.Code)), e.State), e.Text)
	case err != nil:
		return varbin.AppendBytes(dst, err.Error())
	}
	return dst
}

func decodeError(r *varbin.Reader) error {
	var failed, isSQL bool
	switch r.Flags(&failed, &isSQL); {
	case isSQL:
		return &errno.Error{Code: errno.Code(r.Uint()), State: string(r.Bytes()), Text: string(r.Bytes())}
	case failed:
		return errors.New(string(r.Bytes()))
	}
	return nil
}

func appendValues(dst []byte, row []values.Value) []byte {
	dst = varbin.AppendUints(dst, uint64(len(row)))
	for i := range row {
		dst = row[i].AppendMessage(dst)
	}
	return dst
}

// decodeValues decodes a row, reusing the memory of the given slice.
func decodeValues(r *varbin.Reader, row []values.Value) []values.Value {
	row = row[:0]
	for i := range r.Count() {
		row = append(row, values.Value{})
		row[i].ReadMessage(r)
	}
	return row
}

func appendColumns(dst []byte, columns []results.Column) []byte {
	dst = varbin.AppendUints(dst, uint64(len(columns)))
	for i := range columns {
		c := &columns[i]
		for _, name := range [...]string{c.Schema, c.Table, c.TableOrigin, c.Name, c.Origin} {
			dst = varbin.AppendBytes(dst, name)
		}
		dst = varbin.AppendBytes(varbin.AppendFlags(varbin.AppendUints(c.Type.AppendMessage(dst), uint64(c.Flags)), c.Default != nil), c.Default)
	}
	return dst
}

// decodeColumns decodes column definitions, reusing the memory of the given slice. It also reuses the names if they are
// unchanged.
func decodeColumns(r *varbin.Reader, columns []results.Column) []results.Column {
	n := r.Count()
	if n == 0 {
		return nil
	}
	if n > cap(columns) {
		columns = make([]results.Column, n)
	}
	for i := range columns[:n] {
		c := &columns[:n][i]
		for _, name := range [...]*string{&c.Schema, &c.Table, &c.TableOrigin, &c.Name, &c.Origin} {
			r.Text(name)
		}
		c.Type.ReadMessage(r)
		c.Flags, c.Default = results.ColumnFlags(r.Uint()), nil
		var hasDefault bool
		r.Flags(&hasDefault)
		if text := r.Bytes(); hasDefault {
			c.Default = bytes.Clone(text)
		}
	}
	return columns[:n]
}

func appendStatus(dst []byte, s *results.Status) []byte {
	dst = varbin.AppendUints(dst, s.Affected, s.InsertID, uint64(s.Warnings), uint64(s.Flags))
	return varbin.AppendFlags(varbin.AppendBytes(dst, s.Info), s.EndsResultSet)
}

func decodeStatus(r *varbin.Reader, s *results.Status) {
	s.Affected, s.InsertID, s.Warnings, s.Flags = r.Uint(), r.Uint(), int(r.Uint()), results.StatusFlags(r.Uint())
	r.Text(&s.Info)
	r.Flags(&s.EndsResultSet)
}
