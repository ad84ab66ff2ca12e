package sql

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// Temporary tables belong to a value of pseudo_thread_id. The output of mysqlbinlog runs the statements of many
// connections in one session, and their tables must not collide by name.

// switchThread makes the temporary tables of pseudo_thread_id the visible ones.
func (s *Session) switchThread() {
	from, to := s.evalSession.PseudoThreadID, s.variables.ThreadID
	s.evalSession.PseudoThreadID = to
	next := s.parkedTempTables[to]
	if len(s.tempTables) == 0 && next == nil || s.client.replicator != nil { // a slave tracks temporary tables itself, by master and thread
		return
	}
	if s.parkedTempTables == nil {
		s.parkedTempTables = map[uint64]map[string]*planner.Source{}
	}
	if len(s.tempTables) > 0 {
		s.parkedTempTables[from] = s.tempTables
	}
	if delete(s.parkedTempTables, to); next == nil {
		next = map[string]*planner.Source{}
	}
	s.tempTables = next
	s.plans.tempTableVersion++
}

// temporaryTableCount returns the number of temporary tables of all values of pseudo_thread_id.
func (s *Session) temporaryTableCount() int {
	n := len(s.tempTables)
	for _, tables := range s.parkedTempTables {
		n += len(tables)
	}
	return n
}

// tempKey returns the key of a table in Session.tempTables. A name may contain a dot, but no zero byte.
func tempKey(schema, name string) string { return schema + "\x00" + name }

// checkTemporaryUnused keeps a function or trigger from dropping a temporary table that a calling statement uses. That
// statement would take it for the permanent table of the same name.
func (s schemaChange) checkTemporaryUnused(tables []*ast.TableName) error {
	for _, t := range tables {
		if source := s.tempTables[tempKey(s.resolveSchema(t.Schema), t.Name)]; source != nil && s.stmt.tables.usedByCaller(source, s.calls.subStatementDepth) {
			return errno.New(errno.CantReopenTable, t.Name)
		}
	}
	return nil
}
