package sql

import (
	"bytes"
	"encoding/base64"
	"errors"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/txn"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// rowHost lets row events change tables through a session. It implements applier.RowHost.
type rowHost struct{ session *Session }

func (s rowHost) Txn() *txn.Txn                     { return s.session.txn }
func (s rowHost) MySQLError(err error) *errno.Error { return toMySQLError(err) }

func (s rowHost) RunRows(_ binlog.Header, flags uint16, do func() error) error {
	v := s.session.variables
	defer func(foreign, unique bool) { v.ForeignKeyChecks, v.UniqueChecks = foreign, unique }(v.ForeignKeyChecks, v.UniqueChecks)
	v.ForeignKeyChecks, v.UniqueChecks = flags&binlog.RowsNoForeignKeyChecks == 0, flags&binlog.RowsRelaxedUniqueChecks == 0
	return s.session.runRowStatement(do)
}

func (s rowHost) OpenForRows(schema, name string) (*planner.Source, error) {
	if s.session.server.isVirtual(schema) {
		return nil, s.session.schemaAccessDenied(schema)
	}
	if err := s.session.acquireMDL(schema, name, name, mdl.SharedWrite); err != nil {
		return nil, err
	}
	source, err := s.session.findPermanentTable(schema, name)
	s.session.plans.openedTables = s.session.plans.openedTables[:0]
	switch {
	case err != nil:
		return nil, err
	case source.View != nil:
		return nil, errno.New(errno.WrongObject, schema, name, "BASE TABLE")
	}
	if err := s.session.lockMergeChildren(source, mdl.SharedWrite); err != nil {
		return nil, err
	}
	if err := s.session.locks.lockNonTransactional(source); err != nil {
		return nil, err
	}
	s.session.limitHeap(source)
	return source, nil
}

func (s rowHost) BeforeRows(source *planner.Source) error {
	if s.session.binlog != nil {
		s.session.binlog.BeginIrreversible(source)
	}
	return s.session.beforeReplicatedWrite(source)
}

func (s rowHost) RowChanged(source *planner.Source, before, after [][]byte) error {
	all, innodb := variables.HandlerUpdate, variables.InnodbRowsUpdated
	if before == nil {
		all, innodb = variables.HandlerWrite, variables.InnodbRowsInserted
	} else if after == nil {
		all, innodb = variables.HandlerDelete, variables.InnodbRowsDeleted
	}
	if s.session.counters.Add(all, 1); source.Table.Transactional() {
		s.session.counters.Add(innodb, 1)
	}
	return s.session.logRow(source, before, after)
}

// execBinlog executes BINLOG, with which mysqlbinlog passes a format description, or the row events of one statement.
func (s *Session) execBinlog(q *ast.Binlog) error {
	events, err := decodeBase64Pieces(q.Event)
	if err != nil {
		return err
	}
	rows := applier.NewRowApplier(rowHost{s}, applier.RowOptions{Variables: s.server.variables, FoldNames: s.server.options.FoldNames, Foreign: true})
	for len(events) > 0 && err == nil {
		h, failed := binlog.ParseHeader(events)
		if failed != nil || int(h.Size) > len(events) {
			return errno.New(errno.SyntaxError)
		}
		err = s.applyClientEvent(rows, h, events[:h.Size])
		events = events[h.Size:]
	}
	if errors.Is(err, binlog.ErrCorrupt) {
		return errno.New(errno.SlaveCorruptEvent)
	}
	if err != nil {
		return err
	}
	return rows.Flush()
}

func (s *Session) applyClientEvent(rows *applier.RowApplier, h binlog.Header, event []byte) error {
	switch {
	case h.Type == binlog.FormatEvent:
		format, err := binlog.ParseFormat(event)
		if err == nil {
			s.client.binlogFormat = &format
		}
		return err
	case s.client.binlogFormat == nil:
		return errno.New(errno.NoFormatDescriptionEventBeforeBinlogStatement, h.Type.String())
	case h.Type == binlog.RowsQueryEvent || h.Type == binlog.AnnotateRowsEvent: // comments
		return nil
	case h.Type != binlog.TableMapEvent && !h.Type.IsRows():
		return errno.New(errno.NotSupportedYet, h.Type.String()+" events in a BINLOG statement")
	}
	event, err := s.client.binlogFormat.StripChecksum(event)
	if err == nil {
		_, err = rows.Add(event)
	}
	return err
}

// decodeBase64Pieces decodes text in which each event is encoded and padded on its own.
func decodeBase64Pieces(text []byte) (decoded []byte, err error) {
	if text = bytes.Join(bytes.Fields(text), nil); len(text) == 0 {
		return nil, errno.New(errno.SyntaxError)
	}
	for len(text) > 0 {
		end := len(text)
		if padding := bytes.IndexByte(text, '='); padding >= 0 {
			end = min(padding/4*4+4, end)
		}
		if decoded, err = base64.StdEncoding.AppendDecode(decoded, text[:end]); err != nil {
			return nil, errno.New(errno.Base64DecodeError)
		}
		text = text[end:]
	}
	return decoded, nil
}

// EvalSession implements applier.RowHost.
func (s rowHost) EvalSession() *eval.Session { return &s.session.evalSession }
