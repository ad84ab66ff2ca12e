package sql

import (
	"fmt"

	"github.com/pandabeardb/panda/disk/frm"
)

// ReportLeaks makes sessions check after each statement that they hold nothing that belongs to the statement, or to a
// transaction that has ended. It is for tests.
func (s *Server) ReportLeaks(report func(args ...any)) { s.leakReport.Store(&report) }

// checkLeaks is called after a statement has released its locks.
func checkLeaks(s *Session, text []byte) {
	if report := s.server.leakReport.Load(); report != nil && s.client.replicator == nil {
		if what := leakOf(s); what != "" {
			(*report)(fmt.Sprintf("the session still has %s after: %.200s", what, text))
		}
	}
}

// leakOf names something that the session must not have between statements, or returns "".
func leakOf(s *Session) string {
	idle := !s.txn.Active() && s.locks.lockedTables == nil
	switch c, owner := &s.calls, &s.locks.owner; {
	case idle && s.txn.UsesEngine():
		return "a transaction of the storage engine"
	case idle && len(owner.TransactionLocks) > 0, len(owner.StatementLocks)+len(owner.DataLocks)+len(s.locks.data.requests) > 0:
		return "a table lock"
	case len(c.routines)+c.subStatementDepth+len(c.savedOptions) > 0 || c.locals != nil || c.definer != (frm.Account{}) || c.inStrictWrite:
		return "the state of a stored program"
	case s.stmt.atomic || s.stmt.inShow || s.stmt.inExplain || s.stmt.readsNoRows || s.stmt.outParameters:
		return "a flag of the statement"
	}
	return ""
}
