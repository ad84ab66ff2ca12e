package sql

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// ALGORITHM=COPY, LOCK=SHARED and LOCK=EXCLUSIVE do what they say. INSTANT, INPLACE and LOCK=NONE refuse to change a
// column's type, as in MySQL. Some other changes need a copy only here. They are made with a warning, because the
// migrations of applications would otherwise fail.

// onlineClause returns the clause with which the statement asks not to copy the table, or "".
func (p *alterPlan) onlineClause() string {
	switch q := p.statement; {
	case q.Algorithm == ast.AlgorithmInstant || q.Algorithm == ast.AlgorithmInPlace:
		return "ALGORITHM=" + q.Algorithm
	case q.Lock == ast.AlterLockNone:
		return "LOCK=NONE"
	}
	return ""
}

// checkAlgorithm validates ALGORITHM and LOCK against the new definition.
func (p *alterPlan) checkAlgorithm() error {
	switch q, clause := p.statement, p.onlineClause(); {
	case clause == "":
	case q.Algorithm == ast.AlgorithmInstant && q.Lock != "":
		return errno.New(errno.WrongUsage, clause, "LOCK=NONE/SHARED/EXCLUSIVE")
	case q.Algorithm == ast.AlgorithmCopy:
		return errno.New(errno.AlterNotSupported, clause, "COPY algorithm requires a lock", "LOCK=SHARED")
	case !p.definition.ChangesColumnType(p.source.Table):
	case q.Algorithm == "":
		return errno.New(errno.AlterNotSupported, clause, "Cannot change column type INPLACE", "LOCK=SHARED")
	default:
		return errno.New(errno.AlterNotSupported, clause, "Cannot change column type INPLACE", "ALGORITHM=COPY")
	}
	return nil
}

// warnOfCopy tells a client that asked for an online change that rows were copied.
func (p *alterPlan) warnOfCopy(rows uint64) {
	if clause := p.onlineClause(); clause != "" && rows > 0 {
		p.session.warn("Warning", &errno.Error{Code: errno.AlterNotSupported, State: errno.State(errno.AlterNotSupported),
			Text: clause + " is not supported for this change. The table was copied, and writes had to wait."})
	}
}
