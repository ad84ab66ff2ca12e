package sql

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/point"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A pointPlan is the part of a cachedPlan that runs a point select.
type pointPlan struct {
	*point.Select
	lockKey string // of the table's metadata lock
}

// newPointPlan returns the pointPlan of a query that is being cached, or nil.
func (s *Session) newPointPlan(q *ast.Query, k *cachedPlan) *pointPlan {
	if len(k.sources) != 1 || s.evalSession.Limits.Unoptimized || s.calls.locals != nil || s.isTemporary(k.sources[0].Schema, k.sources[0].Name) {
		return nil
	}
	compiled := point.Compile(q, k.plan, k.sources[0], &s.evalSession)
	if compiled == nil {
		return nil
	}
	return &pointPlan{compiled, k.sources[0].Schema + "." + k.sources[0].Name}
}

// execPointSelect answers a query if it is a cached point select. If `done` is false, the call's only effect was to
// take metadata locks that the query needs anyway.
func (s *Session) execPointSelect(q *ast.Query, parameters []values.Value, out Output) (done bool, err error) {
	k := s.plans.entries[q]
	if k == nil || k.point == nil || s.calls.inSubStatement() || s.txn.InXA() || s.variables.SelectLimit == 0 || !s.canCachePlan(q) || !k.isValid(s.planDependencies(), parameters, s.stmt.startTime) {
		return false, nil
	}
	t, ok := s.txn.ForPointRead()
	if k.point.ForUpdate {
		ok = s.txn.Active() && s.checkMayChange() == nil
	}
	if !ok {
		return false, nil
	}
	s.stmt.usedTable = true
	mode := mdl.SharedRead
	if k.point.ForUpdate {
		if err := s.locks.beginWrite(); err != nil {
			return true, err
		}
		mode = tableOpener{s}.forUpdateMode()
	}
	if err := s.locks.acquireUncounted(k.point.lockKey, mode); err != nil {
		s.locks.countWait()
		return true, err
	}
	if k.definitionVersion != s.server.tables.Version.Load() { // DDL has run during the wait
		s.locks.countWait()
		return false, nil
	}
	if s.replica != nil && s.txn.Active() {
		if err = s.checkNotMoved(k.sources[0].Schema); err != nil {
			return true, err
		}
	}
	var row []values.Value
	if k.point.ForUpdate {
		err = s.inTransaction(func() (err error) {
			row, err = k.point.Lock(s.txn, parameters)
			return err
		})
		ok = row != nil
	} else {
		row, ok = k.point.Run(t, parameters)
	}
	if !ok || err != nil {
		return err != nil, err
	}
	s.countPointSelect(row != nil)
	if !s.txn.Active() {
		s.counters.Add(variables.HandlerCommit, 1)
	}
	s.evalSession.FoundRows, s.evalSession.RowCount = 0, -1
	if err = out.Columns(k.point.Columns); err == nil && row != nil {
		s.evalSession.FoundRows, err = 1, out.Row(row)
	}
	if err != nil {
		return true, err
	}
	s.stmt.status = s.newStatus()
	s.stmt.status.EndsResultSet = true
	return true, out.End(&s.stmt.status)
}

// countPointSelect counts the read and the table lock of a point select.
func (s *Session) countPointSelect(found bool) {
	reads, waited := &s.stmt.reads, s.locks.owner.Waited
	if reads.Key++; found && !waited && s.calls.locals == nil {
		reads.Point = true
		return
	}
	if s.locks.countLock(); found {
		reads.InnodbRows++
	}
}
