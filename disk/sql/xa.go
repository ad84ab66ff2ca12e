package sql

import (
	"fmt"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/txn"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A prepared branch can outlive its connection. Its closed session is then called detached: it stays in Server.detached
// with its transaction, locks and binary log cache. The session that removes it from there owns it, and ends the branch.

// execXA executes the XA statements.
func (x xaStatement) execXA(q *ast.XA, out Output) error {
	s := x.session
	switch id := txn.XIDOf(q); {
	case q.Action == ast.XARecover:
		return x.execRecover(q, out)
	case s.calls.inSubStatement():
		return errno.New(errno.CommitNotAllowedInSfOrTrg)
	case (q.Action == ast.XACommit || q.Action == ast.XARollback) && s.server.isDetached(id):
		return s.sendOK(x.endDetached(id, q.Action == ast.XACommit), out)
	}
	return s.sendOK(s.txn.ExecXA(q, s.locks.lockedTables != nil), out)
}

// execRecover executes XA RECOVER. An XID consists of arbitrary bytes, which must not be converted.
func (x xaStatement) execRecover(q *ast.XA, out Output) error {
	s := x.session
	data := results.StringColumn("data", txn.XIDSizeMax)
	if q.ConvertXID {
		data = results.StringColumn("data", len("0x")+2*txn.XIDSizeMax)
	} else if to := s.variables.Results; to != 0 && to != collation.Binary {
		data.Type.Collation = to
	}
	var rows [][]values.Value
	for _, id := range s.server.xaRegistry.Prepared() {
		text := id.GTRID + id.BQual
		if q.ConvertXID {
			text = fmt.Sprintf("0x%X", text)
		}
		rows = append(rows, []values.Value{values.OfUint(id.FormatID), values.OfInt(int64(len(id.GTRID))), values.OfInt(int64(len(id.BQual))), stringValue(text)})
	}
	columns := []Column{results.IntegerColumn("formatID", 21), results.IntegerColumn("gtrid_length", 21), results.IntegerColumn("bqual_length", 21), data}
	return s.sendRows(out, columns, rows...)
}

// isGuarded reports whether the state of the branch restricts statements. A prepared branch must never change.
func (x xaStatement) isGuarded() bool {
	return x.session.txn.IsPrepared() || x.session.evalSession.Personality.GuardsEndedXABranches()
}

// checkNotEnded refuses savepoints and temporary tables after XA PREPARE, or after XA END if the personality does so.
func (x xaStatement) checkNotEnded() error {
	s := x.session
	if s.txn.HasEndedXA() && x.isGuarded() {
		return s.txn.CheckNoXA()
	}
	return nil
}

// outlivesConnection reports whether the session has a prepared branch that the end of its connection leaves prepared. In
// a cluster it has none, because XA RECOVER and XA COMMIT reach only one shard.
func (x xaStatement) outlivesConnection() bool {
	s := x.session
	if !s.txn.IsPrepared() || s.replica != nil || s.client.runsEvent || s.client.worksForServer() && !s.client.recoversXA {
		return false
	}
	return s.evalSession.Personality.KeepsPreparedXABranches() || s.client.recoversXA || s.server.shuttingDown.Load()
}

// endDetached commits or rolls back the branch of a detached session.
func (x xaStatement) endDetached(id txn.XID, commit bool) error {
	s := x.session
	if err := s.txn.CheckNoTransaction(); err != nil {
		return err
	}
	if commit {
		if err := (txnHost{s}).AwaitCommit(); err != nil {
			return err
		}
	}
	owner := s.server.takeDetached(id)
	if owner == nil {
		return errno.New(errno.XaerNota)
	}
	defer s.server.returnDetached(owner)
	return owner.runAsStatement(nil, func() error {
		owner.evalSession.Killed, owner.disconnect = s.evalSession.Killed, s.disconnect // for the wait for a semi-synchronous slave
		return owner.txn.EndPrepared(commit)
	})
}

func (s *Server) isDetached(id txn.XID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.detached[id] != nil
}

// takeDetached removes and returns a detached session. The result is nil if another session has been faster.
func (s *Server) takeDetached(id txn.XID) *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	owner := s.detached[id]
	delete(s.detached, id)
	return owner
}

// returnDetached releases a session that takeDetached has returned, or puts it back if its branch is still prepared.
func (s *Server) returnDetached(owner *Session) {
	if !owner.txn.IsPrepared() {
		owner.releaseResources()
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.detached[owner.txn.XID()] = owner
}

// leaveDetached releases the detached sessions. Their stored branches stay prepared for the next start.
func (s *Server) leaveDetached() {
	for _, id := range s.xaRegistry.Prepared() {
		if owner := s.takeDetached(id); owner != nil {
			if owner.txn.LeavePrepared() && owner.binlog != nil {
				owner.binlog.Close() // drops the events, which a rollback could log
			}
			owner.releaseResources()
		}
	}
}
