package sql

import (
	"strings"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/recorder"
)

// A statementCatalog resolves the tables, triggers and routines that a statement can reach, before the statement runs.
// It implements recorder.Catalog.
type statementCatalog struct{ session *Session }

func (c statementCatalog) Table(schema, name string, mode mdl.Mode, inView bool) (*planner.Source, recorder.TableKind, error) {
	s := c.session
	switch {
	case schema == "":
		return nil, recorder.Permanent, nil
	case strings.EqualFold(schema, infoschema.Schema):
		return nil, recorder.Metadata, nil
	case s.server.isVirtual(schema) || recorder.IsLogTable(schema, name):
		return nil, recorder.Local, nil
	}
	if !inView && len(s.tempTables) > 0 && s.isTemporary(schema, name) {
		return s.tempTables[tempKey(schema, name)], recorder.Temporary, nil
	}
	if mode == mdl.SharedForUpdate {
		mode = tableOpener{s}.forUpdateMode()
	}
	if mode != 0 && s.locks.lockedTables == nil {
		used := s.stmt.usedTable
		err := s.acquireMDL(schema, name, "", mode)
		if s.stmt.usedTable = used; err != nil {
			return nil, recorder.Permanent, err
		}
	}
	source, err := s.server.tables.Open(schema, name)
	if err != nil { // the statement reports a missing or damaged table if it reaches it, but its own read might succeed
		return nil, recorder.Permanent, datadir.ReadFailure(err)
	}
	return source, recorder.Permanent, nil
}

func (c statementCatalog) Triggers(source *planner.Source, each func(event string, body ast.Statement)) error {
	all, err := c.session.loadTriggers(source)
	for _, t := range all {
		each(t.event, t.program.Body)
	}
	return datadir.ReadFailure(err)
}

// routineLock returns the key of the metadata lock that keeps a routine from changing during a logged transaction.
func routineLock(schema, name string, function bool) string {
	return programs.KindOf(function) + " " + schema + " " + strings.ToLower(name)
}

func (c statementCatalog) Routine(schema, name string, function, lock bool) (ast.Statement, error) {
	s := c.session
	r := s.server.routines.Get(schema, name, function)
	if r != nil && lock && s.binlog != nil {
		if err := s.locks.acquire(routineLock(schema, name, function), mdl.SharedRead); err != nil {
			return nil, err
		}
		r = s.server.routines.Get(schema, name, function)
	}
	if r == nil {
		return nil, nil
	}
	p, err := s.compileRoutine(r)
	if err != nil { // the call itself reports the error
		return nil, nil
	}
	return p.Body, nil
}
