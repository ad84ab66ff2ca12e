package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/recorder"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

// Tables without row locks, such as MyISAM and MEMORY tables, are locked as a whole for one statement. A statement
// locks all tables that it can reach, in name order, before it reads or changes a row. Such statements are therefore
// isolated from each other, and never deadlock.

// The modes of the lock on a table's data.
const (
	dataSnapshot = mdl.SharedRead    // a reader that skips the rows of concurrent inserts
	dataRead     = mdl.ReadOnly      // a reader that blocks inserts
	dataAppend   = mdl.SharedNoWrite // a concurrent insert
	dataWrite    = mdl.Exclusive
)

// dataLocks holds a session's state for the data locks of its running statement.
type dataLocks struct {
	finder    *recorder.TableFinder // nil until it is needed
	requests  []dataRequest
	appending []disk.Appender
	snapshots []dataSnapshotRows
}

// A dataRequest is a lock that a statement needs.
type dataRequest struct {
	key  string
	mode mdl.Mode
	rows disk.OpenTable // for dataSnapshot and dataAppend
}

// dataSnapshotRows are the rows that a table had when it was locked with dataSnapshot.
type dataSnapshotRows struct{ table, visible disk.OpenTable }

// lockData locks the non-transactional tables of the running statement, if they are not locked yet. It is called only
// when the statement opens such a table, reaches a stored program or runs a derived table, so all other statements
// avoid the search for such tables.
func (s *Session) lockData() error {
	scope, d := &s.stmt.scope, &s.locks.data
	if scope.dataLocked || scope.tree == nil && scope.expr == nil || s.locks.lockedTables != nil || s.client.internal {
		return nil
	}
	scope.dataLocked = true
	tree, reusable := scope.tree, s.stmt.astReusable || s.calls.locals != nil
	if tree == nil {
		tree, reusable = &ast.Do{Exprs: []ast.Expr{scope.expr}}, false
	}
	if err := s.tableFinder().EachTable(tree, reusable, s.schema, s.requestData); err != nil {
		return err
	}
	slices.SortFunc(d.requests, func(a, b dataRequest) int { return cmp.Or(strings.Compare(a.key, b.key), cmp.Compare(b.mode, a.mode)) })
	d.requests = slices.CompactFunc(d.requests, func(a, b dataRequest) bool { return a.key == b.key })
	if len(d.requests) == 0 {
		return nil
	}
	return s.locks.acquireRequested(s.priorityOf(tree))
}

// priorityOf returns the priority of a statement's locks on table data.
func (s *Session) priorityOf(statement ast.Statement) mdl.Priority {
	low := false
	switch q := statement.(type) {
	case *ast.SelectStatement:
		if q.Query.Selects[0].HighPriority {
			return mdl.HighPriority
		}
		return 0
	case *ast.Insert:
		if low = q.LowPriority; q.HighPriority {
			return 0
		}
	case *ast.Update:
		low = q.LowPriority
	case *ast.Delete:
		low = q.LowPriority
	case *ast.LoadData:
		low = q.LowPriority
	}
	if low || s.variables.Text("low_priority_updates") == "ON" {
		return mdl.LowPriority
	}
	return 0
}

// lockDataOf is lockData for a statement that has opened a table.
func (s *Session) lockDataOf(source *planner.Source) error {
	if source.Table == nil || source.Table.Transactional() {
		return nil
	}
	return s.lockData()
}

// requestData adds the locks that a statement needs for one table.
func (s *Session) requestData(source *planner.Source, use recorder.Use) {
	if source.Table.Transactional() {
		return
	}
	_, concurrent := source.Rows.(disk.Appender)
	concurrent = concurrent && s.server.variables.Text("concurrent_insert") != "NEVER"
	mode := dataWrite
	switch {
	case use == recorder.Appends && concurrent:
		mode = dataAppend
	case use != recorder.Reads:
	case concurrent && !s.mayLogText():
		mode = dataSnapshot
	default:
		mode = dataRead
	}
	for _, name := range tablecache.NamesWithChildren(source) {
		s.locks.data.requests = append(s.locks.data.requests, dataRequest{mdl.DataPrefix + name, mode, source.Rows})
	}
}

// mayLogText reports whether slaves may re-execute the running statement, or one of its functions. On a slave, the
// statement would see the rows of every insert that was logged before it.
func (s *Session) mayLogText() bool {
	return s.binlog != nil && s.binlog.Enabled() && !s.binlog.LogsRowsOnly() && (s.stmt.scope.outer != readsSnapshot || s.stmt.callsFunction)
}

// acquireRequested acquires the requested locks. It starts over if it deadlocks with a session that locks its tables
// one by one, as the applier of row events does.
func (l *tableLocks) acquireRequested(priority mdl.Priority) (err error) {
	l.owner.Yields, l.owner.Priority, l.owner.Waited = true, priority, false
	for i := 0; i < len(l.data.requests) && err == nil; i++ {
		err = l.acquireData(&l.data.requests[i])
		if i > 0 && mdl.IsDeadlock(err) {
			l.releaseData()
			i, err = -1, nil
		}
	}
	l.countWait()
	clear(l.data.requests)
	l.owner.Yields, l.owner.Priority, l.data.requests = false, 0, l.data.requests[:0]
	return err
}

func (l *tableLocks) acquireData(r *dataRequest) error {
	if err := l.manager.Acquire(&l.owner, r.key, r.mode, &l.owner.DataLocks); err != nil {
		return err
	}
	switch table, _ := r.rows.(disk.Appender); {
	case r.mode == dataSnapshot:
		l.data.snapshots = append(l.data.snapshots, dataSnapshotRows{r.rows, table.CurrentRows()})
	case r.mode != dataAppend:
	case table.BeginAppend():
		l.data.appending = append(l.data.appending, table)
	default: // new rows would fill gaps among the rows that readers see, so exclude readers
		return l.manager.Acquire(&l.owner, r.key, dataWrite, &l.owner.DataLocks)
	}
	return nil
}

// lockNonTransactional excludes all other statements from a non-transactional table, unless lockData has locked the
// table for writing already.
func (l *tableLocks) lockNonTransactional(source *planner.Source) error {
	if source.Table.Transactional() || l.lockedTables != nil {
		return nil
	}
	if table, ok := source.Rows.(disk.Appender); ok && slices.Contains(l.data.appending, table) {
		return nil
	}
	return l.lockOneTable(source, dataWrite)
}

func (l *tableLocks) lockOneTable(source *planner.Source, mode mdl.Mode) error {
	for _, name := range tablecache.NamesWithChildren(source) {
		if err := l.manager.Acquire(&l.owner, mdl.DataPrefix+name, mode, &l.owner.DataLocks); err != nil {
			return err
		}
	}
	return nil
}

// releaseData releases the locks on table data.
func (l *tableLocks) releaseData() {
	if len(l.owner.DataLocks) == 0 {
		return
	}
	d := &l.data
	for _, table := range d.appending {
		table.EndAppend()
	}
	clear(d.appending)
	clear(d.snapshots)
	d.appending, d.snapshots = d.appending[:0], d.snapshots[:0]
	l.manager.Release(&l.owner, &l.owner.DataLocks)
}

// A statementReader reads tables in the session's transaction. It implements eval.Reader.
type statementReader struct{ session *Session }

func (r statementReader) Scan(table disk.OpenTable, s *disk.Scan, lock disk.LockMode) (disk.Cursor, error) {
	return r.session.txn.Scan(table, s, lock)
}

func (r statementReader) VisibleRows(table disk.OpenTable) disk.OpenTable {
	for _, s := range r.session.locks.data.snapshots {
		if s.table == table {
			return s.visible
		}
	}
	return table
}
