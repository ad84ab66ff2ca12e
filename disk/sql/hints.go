package sql

import "github.com/pandabeardb/panda/disk/sql/ast"

// applyHints gives variables the values of a statement's SET_VAR hints, until `restore` is called.
func (s setStatement) applyHints(hints []ast.VariableHint) (restore func()) {
	now := s.evalSession.Now
	undo, warnings := s.variables.ApplyHints(hints)
	for _, warning := range warnings {
		s.warn("Warning", warning)
	}
	sync := func() {
		id, isSet := s.evalSession.LastInsertID, s.evalSession.LastInsertSet
		if s.syncEvalSession(); s.variables.Timestamp == 0 {
			s.evalSession.Now = now.In(s.evalSession.Zone)
		}
		s.evalSession.LastInsertID, s.evalSession.LastInsertSet = id, isSet
	}
	sync()
	return func() {
		undo()
		sync()
	}
}
