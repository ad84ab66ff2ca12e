package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
)

// execFlush executes FLUSH.
func (s tableLocking) execFlush(q *ast.Flush) error {
	for _, what := range q.What {
		switch what {
		case ast.FlushTables:
			if err := s.flushTables(q); err != nil {
				return err
			}
		case ast.FlushStatus:
			s.session.counters.Reset()
			s.session.server.master.SemiSync.ResetCounters()
		case ast.FlushPrivileges:
			if server := s.session.server; server.accounts.Load() == nil && !(server.options.FlushEnablesAccounts && s.session.client.LoggedIn) {
				continue
			}
			if err := s.session.locks.useCatalog(accountsLock, mdl.SharedRead, func() error { return s.session.server.loadAccounts(nil) }); err != nil {
				return err
			}
		case ast.FlushHosts:
			if flush := s.session.server.options.FlushHosts; flush != nil {
				flush()
			}
		case ast.FlushLogs, ast.FlushQueryCache, ast.FlushErrorLogs, ast.FlushEngineLogs, ast.FlushGeneralLogs, ast.FlushSlowLogs, ast.FlushBinaryLogs, ast.FlushRelayLogs,
			ast.FlushDesKeyFile:
		case ast.FlushUserResources:
			s.session.server.usage.Reset()
		case ast.FlushMaster: // with a binary log, execFlushLogs handles this option
			return errno.New(errno.FlushMasterBinlogClosed, "RESET MASTER")
		default:
			return errno.New(errno.NotSupportedYet, fmt.Sprint("FLUSH ", strings.ToUpper(what.String())))
		}
	}
	return s.session.slaveCommands().flushRelayLog(q)
}

func (s tableLocking) flushTables(q *ast.Flush) error {
	if err := s.session.client.requireSchemas(s.session.schema, q.Tables); err != nil {
		return err
	}
	for _, h := range s.session.handlers {
		if len(q.Tables) == 0 || slices.ContainsFunc(q.Tables, func(t *ast.TableName) bool { return h.IsOnTable(s.session.resolveSchema(t.Schema), t.Name) }) {
			h.ResetPosition()
		}
	}
	s.session.server.tables.Flush(s.session.server.locks.IfUnused)
	switch {
	case s.session.locks.lockedTables != nil && q.ReadLock:
		return errno.New(errno.LockOrActiveTransaction)
	case s.session.locks.lockedTables != nil && len(q.Tables) == 0:
		return s.session.locks.lockedTables.CheckFlush()
	case s.session.locks.lockedTables != nil:
		for _, t := range q.Tables {
			if _, err := s.session.locks.lockedTables.CheckAccess(s.session.resolveSchema(t.Schema), t.Name, "", mdl.Exclusive, false); err != nil {
				return err
			}
		}
		return nil
	case !q.ReadLock:
		return nil
	}
	if len(q.Tables) == 0 {
		s.session.locks.releaseStatement() // release the intention lock of the implicit commit
		err := s.session.locks.acquireGlobalRead(&s.session.locks.globalRead)
		s.session.server.tables.Flush(s.session.server.locks.IfUnused) // other sessions may have opened tables meanwhile
		return err
	}
	lock := &ast.LockTables{}
	for _, t := range q.Tables {
		if view, err := s.session.findView(s.session.resolveSchema(t.Schema), t.Name); err != nil {
			return err
		} else if view != nil {
			return errno.New(errno.WrongObject, s.session.resolveSchema(t.Schema), t.Name, "BASE TABLE")
		}
		lock.Tables = append(lock.Tables, ast.LockedTable{Table: t})
	}
	return s.execLockTables(lock)
}
