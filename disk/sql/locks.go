package sql

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/privilege"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

// acquireMDL takes a metadata lock on a table for the current statement. `alias` is the statement's name for the
// table; it is empty if the table is used indirectly, as through a view.
func (s *Session) acquireMDL(schema, name, alias string, mode mdl.Mode) error {
	if mode != mdl.Exclusive {
		return s.acquireOrCheckLocked(schema, name, alias, mode)
	}
	if err := s.withFence(schema, name, func() error { return s.acquireOrCheckLocked(schema, name, alias, mode) }); err != nil {
		return err
	}
	return s.noteExclusiveLock(schema, name)
}

func (s *Session) acquireOrCheckLocked(schema, name, alias string, mode mdl.Mode) error {
	s.stmt.usedTable = true
	if s.txn.InXA() && s.xaStatement().isGuarded() {
		if err := s.txn.CheckXAAccess(mode.Writes()); err != nil {
			return err
		}
	}
	if s.locks.lockedTables != nil && !disk.IsAlterCopy(name) { // ALTER TABLE's copy is exempt
		// Functions, triggers and SHOW may use other tables, which are then locked as usual.
		if known, err := s.locks.lockedTables.CheckAccess(schema, name, alias, mode, s.calls.inSubStatement() || s.stmt.inShow); known || err != nil {
			return err
		}
	}
	if mode.Writes() {
		if err := s.locks.beginWrite(); err != nil {
			return err
		}
		if holdsPrograms(schema, name) && !s.client.internal {
			s.editedPrograms = true
		}
	}
	if err := s.locks.acquire(s.locks.keyOf(schema, name), mode); err != nil || s.replica == nil {
		return err
	}
	return s.checkNotMoved(schema)
}

// lockMergeChildren locks the underlying tables of a MERGE table.
func (s *Session) lockMergeChildren(source *planner.Source, mode mdl.Mode) error {
	for _, part := range tablecache.MergeChildren(source) {
		s.stmt.tables.hasMerge = true
		if err := s.acquireMDL(part.Schema, part.Table, "", mode); err != nil {
			return err
		}
	}
	return nil
}

// writeLockMode returns the lock mode in which a statement uses the table that it changes.
func writeLockMode(statement ast.Statement) mdl.Mode {
	if q, ok := statement.(*ast.Insert); ok && !q.Replace && q.Update == nil {
		return mdl.SharedInsert
	}
	return mdl.SharedWrite
}

// forUpdateMode returns the lock mode of a table that is read with FOR UPDATE. With a read lock, the transaction's later
// UPDATE would deadlock with an ALTER TABLE that has arrived in between.
func (s tableOpener) forUpdateMode() mdl.Mode {
	if s.session.evalSession.Personality.ForUpdateBlocksReadLocks() {
		return mdl.SharedWrite
	}
	return mdl.SharedForUpdate
}

// lockWriteTargets locks the tables that a statement will change. It runs before the statement opens any table. A
// session that took a read lock first and upgraded it later would deadlock with a waiting ALTER TABLE.
func (s *Session) lockWriteTargets(statement ast.Statement) error {
	if s.locks.lockedTables != nil {
		return nil
	}
	mode := writeLockMode(statement)
	_, changed := privilege.TargetsInto(new([1]*ast.TableName), statement)
	if t := s.plans.writtenTable(statement, s.server.tables.Version.Load(), s.schema); t != nil { // saves two lookups under the table cache's lock
		err := s.acquireMDL(t.Schema, t.Name, changed[0].Name, mode)
		if err != nil || s.plans.writtenTable(statement, s.server.tables.Version.Load(), s.schema) != nil { // otherwise DDL has run during the wait
			return err
		}
	}
	named := len(changed) // the base tables of views are appended after these
	for i := 0; i < len(changed); i++ {
		t := changed[i]
		schema := s.resolveSchema(t.Schema)
		if schema == "" || s.server.isVirtual(schema) || i < named && s.tempTables[tempKey(schema, t.Name)] != nil {
			continue
		}
		if i > named && slices.ContainsFunc(changed[named:i], func(done *ast.TableName) bool { return done.Schema == t.Schema && done.Name == t.Name }) {
			continue // RENAME TABLE can make views refer to each other
		}
		at, err := s.server.tables.ResolveName(schema, t.Name)
		if err != nil { // an alias, or a missing table that the planner will report
			continue
		}
		if err := s.acquireMDL(at.Schema, at.Table, t.Name, mode); err != nil {
			return err
		}
		changed = append(changed, s.server.tables.ViewTables(at)...)
	}
	return nil
}

// lockExclusive locks a table exclusively in order to alter or drop it, and opens it. It closes the session's own
// HANDLERs of the table.
func (s *Session) lockExclusive(schema, name string) (*planner.Source, error) {
	s.closeHandlers(schema, name)
	return s.lockAndFind(schema, name, mdl.Exclusive)
}

// withoutCascades runs DDL after waiting for the open transactions that have changed the tables' rows through a
// cascade. A cascade may lack a table lock. The engine would wait for those transactions too, but KILL could not end that
// wait, and the transactions could meanwhile be waiting for the DDL.
func (s *Session) withoutCascades(define func() error, sources ...*planner.Source) error {
	defer s.txn.Abort() // the transaction holds nothing but these locks
	for _, source := range sources {
		if !isInnoDB(source.Table) || len(source.Table.Partitions) > 0 {
			continue
		}
		if err := s.txn.LockTable(source.Rows, false); err != nil && !errors.Is(err, disk.ErrReadOnly) {
			return err
		}
	}
	return define()
}

// lockAndFind locks a table and opens it. It takes no weaker lock first, because two sessions that upgrade would
// deadlock.
func (s *Session) lockAndFind(schema, name string, mode mdl.Mode) (*planner.Source, error) {
	if schema != "" && !strings.EqualFold(schema, infoschema.Schema) && s.tempTables[tempKey(schema, name)] == nil {
		if err := s.locks.acquireSchema(schema, mdl.SharedRead); err != nil {
			return nil, err
		}
		at, err := s.server.tables.ResolveName(schema, name)
		if err == nil {
			err = s.acquireMDL(at.Schema, at.Table, name, mode)
		}
		if err == nil {
			err = s.replica.checkDefined(at)
		}
		if err != nil {
			s.replica.noteOpenError(schema, name, err)
			return nil, err
		}
	}
	return s.Find(schema, name)
}

// execLockTables executes LOCK TABLES.
func (s tableLocking) execLockTables(q *ast.LockTables) error {
	names := mdl.LockedTables{}
	for _, t := range q.Tables {
		alias := cmp.Or(t.Table.Alias, t.Table.Name)
		name := mdl.NewTableRef(s.session.resolveSchema(t.Table.Schema), "", alias)
		if names[name] {
			return errno.New(errno.NonuniqTable, alias)
		}
		names[name] = true
	}
	if err := s.session.endLockTables(); err != nil {
		return err
	}
	if err := s.session.replica.resumeCatchUp(); err != nil {
		return err
	}
	locked, snapshots, seen := mdl.LockedTables{}, map[mdl.TableRef]*planner.Source{}, map[lockRequest]bool{}
	for _, t := range q.Tables {
		schema := s.session.resolveSchema(t.Table.Schema)
		mode, find := mdl.ReadOnly, s.session.Find
		switch {
		case t.Write:
			mode = mdl.Exclusive
			find = func(schema, name string) (*planner.Source, error) {
				return s.session.lockAndFind(schema, name, mdl.Exclusive)
			}
		case t.ReadLocal:
			mode = mdl.ReadLocal
		}
		source, err := find(schema, t.Table.Name)
		if err != nil {
			return err
		}
		if s.session.tempTables[tempKey(schema, t.Table.Name)] != nil {
			continue
		}
		if err := s.lockWithUnderlying(source, cmp.Or(t.Table.Alias, t.Table.Name), mode, locked, snapshots, seen); err != nil {
			return err
		}
	}
	if s.session.onlyReads() {
		if err := s.session.replica.pinTables(); err != nil {
			return err
		}
	}
	s.session.locks.lockedTables, s.session.locks.readLocalSnapshots = locked, snapshots
	return s.session.locks.manager.MarkLockTables(&s.session.locks.owner)
}

// A lockRequest is a table that LOCK TABLES locks in one mode.
type lockRequest struct {
	name mdl.TableRef
	mode mdl.Mode
}

// lockWithUnderlying locks a table for LOCK TABLES, together with the underlying tables of a view or MERGE table. It
// skips the requests in `seen`, because each level of nested views would otherwise double the work.
func (s tableLocking) lockWithUnderlying(source *planner.Source, alias string, mode mdl.Mode, locked mdl.LockedTables, snapshots map[mdl.TableRef]*planner.Source, seen map[lockRequest]bool) error {
	name := mdl.NewTableRef(source.Schema, source.Name, alias)
	if seen[lockRequest{name, mode}] {
		return nil
	}
	seen[lockRequest{name, mode}] = true
	own, pinned := mode, s.session.onlyReads() && (source.View != nil || source.Table.Transactional())
	if pinned {
		own = mdl.SharedRead
	}
	if err := s.session.acquireMDL(source.Schema, source.Name, alias, own); err != nil {
		return err
	}
	below, err := s.underlyingTables(source)
	if err != nil {
		return err
	}
	for _, b := range below {
		if err := s.lockWithUnderlying(b, b.Name, mode, locked, snapshots, seen); err != nil {
			return err
		}
	}
	if g, ok := source.Rows.(disk.ConcurrentInserter); own == mdl.ReadLocal && source.View == nil {
		if !ok || !g.AppendsAtEnd() { // new rows would fill gaps between existing ones
			if err := s.session.acquireMDL(source.Schema, source.Name, alias, mdl.ReadOnly); err != nil {
				return err
			}
		} else {
			snapshots[name] = &planner.Source{Schema: source.Schema, Name: source.Name, Table: source.Table, Rows: g.CurrentRows()}
		}
	}
	locked[name] = locked[name] || mode == mdl.Exclusive
	if source.View == nil && !pinned && isInnoDB(source.Table) && !s.session.variables.Autocommit && s.session.variables.Text("innodb_table_locks") == "ON" {
		return s.session.txn.LockTable(source.Rows, mode == mdl.Exclusive)
	}
	return nil
}

// underlyingTables returns the tables that hold the rows of a view or MERGE table.
func (s tableLocking) underlyingTables(source *planner.Source) (all []*planner.Source, err error) {
	if source.View != nil {
		s.session.plans.openedTables = s.session.plans.openedTables[:0]
		if _, err = s.session.planView(source); err != nil {
			return nil, err
		}
		for _, found := range s.session.plans.openedTables {
			if found != source && s.session.tempTables[tempKey(found.Schema, found.Name)] != found {
				all = append(all, found)
			}
		}
		return all, nil
	}
	for _, part := range tablecache.MergeChildren(source) {
		found, err := s.session.server.tables.Open(part.Schema, part.Table)
		if err != nil {
			return nil, err
		}
		all = append(all, found)
	}
	return all, nil
}

// execUnlockTables ends LOCK TABLES and FLUSH TABLES WITH READ LOCK.
func (s tableLocking) execUnlockTables() error {
	err := s.session.endLockTables()
	s.session.locks.releaseGlobalRead()
	return err
}

// endLockTables commits the transaction and unlocks the tables, if LOCK TABLES is in effect.
func (s *Session) endLockTables() error {
	if s.locks.lockedTables == nil {
		return nil
	}
	err := s.txn.Commit()
	s.txn.Unpin()
	s.locks.lockedTables, s.locks.readLocalSnapshots = nil, nil
	s.locks.releaseTransaction()
	return err
}

// releaseTransactionMDL releases the metadata locks, unless a transaction or LOCK TABLES still needs them.
func (s *Session) releaseTransactionMDL() {
	if !s.txn.Active() && s.locks.lockedTables == nil {
		s.locks.releaseTransaction()
	}
}

// forgetRemovedTables removes dropped and renamed tables from the LOCK TABLES list. LOCK TABLES ends if no table is
// left.
func (s *Session) forgetRemovedTables() error {
	emptied := s.locks.lockedTables.Forget(func(schema, table string) bool {
		_, err := s.server.tables.ResolveName(schema, table)
		return errno.IsNoSuchTable(err)
	})
	if !emptied {
		return nil
	}
	return s.endLockTables()
}
