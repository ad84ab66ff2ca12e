package sql

import (
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// openWriter locks a table for writing, and returns its Writer for the current statement. `alias` is the name that the
// statement uses for the table.
func (s *Session) openWriter(ctx *eval.Context, source *planner.Source, alias string, mode mdl.Mode, ignore bool) (*dml.Writer, error) {
	return openWriterIn(s, new(dml.Writer), ctx, source, alias, mode, ignore)
}

// openWriterIn is openWriter for a caller that supplies the Writer's memory.
func openWriterIn(s *Session, w *dml.Writer, ctx *eval.Context, source *planner.Source, alias string, mode mdl.Mode, ignore bool) (*dml.Writer, error) {
	if s.server.isVirtual(source.Schema) {
		return nil, s.schemaAccessDenied(source.Schema)
	}
	if source.View != nil {
		return nil, errno.New(errno.NonUpdatableTable, source.Name, "INSERT")
	}
	permanent := len(s.tempTables) == 0 || s.tempTables[tempKey(source.Schema, source.Name)] != source
	if permanent {
		if err := s.acquireMDL(source.Schema, source.Name, alias, mode); err != nil {
			return nil, err
		}
		if err := s.checkMayChange(); err != nil {
			return nil, err
		}
		if err := s.lockMergeChildren(source, mode); err != nil {
			return nil, err
		}
	}
	triggers, err := s.loadTriggers(source)
	if err == nil && permanent && (len(triggers) > 0 || !source.Table.Transactional()) {
		if s.route != nil && !source.Table.Transactional() { // a rollback would not undo the change
			err = s.route.router.AnnounceWrite()
		}
		if err == nil {
			err = s.lockData()
		}
		if err == nil {
			err = s.locks.lockNonTransactional(source)
		}
	}
	if err != nil {
		return nil, err
	}
	if s.stmt.tables.usedByCaller(source, s.calls.subStatementDepth) {
		if !permanent {
			return nil, errno.New(errno.CantReopenTable, source.Name)
		}
		return nil, errno.New(errno.CantUpdateUsedTableInSfOrTrg, source.Name)
	}
	if err := s.beforeReplicatedWrite(source); err != nil {
		return nil, err
	}
	s.limitHeap(source)
	if s.binlog != nil {
		if err := s.binlog.Opened(source, s.calls.inSubStatement()); err != nil {
			return nil, err
		}
	}
	w.Open(&s.dmlState, ctx, source, ignore, len(triggers) > 0)
	return w, nil
}
