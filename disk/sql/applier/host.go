package applier

import (
	"errors"
	"io"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/txn"
)

// ErrSkipTable is returned by RowHost.OpenForRows for a table whose events are to be skipped.
var ErrSkipTable = errors.New("the table is not replicated")

// A RowHost is the session in which row events are applied.
type RowHost interface {
	Txn() *txn.Txn
	EvalSession() *eval.Session
	// RunRows runs the callback as one statement. h and flags come from the statement's first row event.
	RunRows(h binlog.Header, flags uint16, do func() error) error
	// OpenForRows locks and opens a permanent base table for writing.
	OpenForRows(schema, name string) (*planner.Source, error)
	// BeforeRows must be called before a statement's first change of a table.
	BeforeRows(table *planner.Source) error
	// RowChanged counts and logs a change. The row `before` is nil for an insert, and the row `after` is nil for a delete.
	RowChanged(table *planner.Source, before, after [][]byte) error
	// MySQLError converts a storage engine's error to a MySQL error.
	MySQLError(err error) *errno.Error
}

// A Host is the session of an Applier. It calls Applier.BeforeWrite before it changes a non-transactional table.
type Host interface {
	RowHost
	RunQuery(q *Statement) error
	// RunUnlogged runs the callback as a statement whose changes are logged already.
	RunUnlogged(do func() error) error
	// SetTimeZone sets the zone in which the expressions of table definitions are evaluated for row events.
	SetTimeZone(name string) error
	// HasTemporaryTable reports whether a name refers to a temporary table of the connection that ran q.
	HasTemporaryTable(q *Statement, schema, name string) bool
	// TableOfTrigger returns the table whose trigger the current statement would drop, or nil.
	TableOfTrigger(q *ast.DropTrigger) *ast.TableName
	// OpenForReading locks and opens a permanent table or view. Only the callback of RunRows may call it.
	OpenForReading(schema, name string) (*planner.Source, error)
	// EndGroup is called after the last event of a group. It reports whether further groups may join the transaction.
	EndGroup(last binlog.Header) (mayWait bool)
	// DiscardGroup is called when the changes since EndGroup have been undone.
	DiscardGroup()
	// Commit ends the transaction. Unless p is nil, it stores p in the same transaction.
	Commit(p *disk.SourcePosition, delayedSync bool) error
	// Rollback ends the transaction and releases its locks.
	Rollback()
	// StorePosition stores p outside the transaction.
	StorePosition(p disk.SourcePosition, delayedSync bool) error
	// DropTemporaryTables drops the temporary tables of all replicated connections.
	DropTemporaryTables()
}

// A Statement is a query event with the context of the events before it.
type Statement struct {
	binlog.Query
	Header      binlog.Header
	FromMariaDB bool                    // its group began with a MariaDB GTID
	From55      bool                    // the master has the rules of MySQL 5.5, and this server has not
	FromRC1     bool                    // the last format description that this Applier has read is of release 1.0.0-rc1
	Personality personality.Personality // of this server

	InsertID        uint64
	LastInsertID    uint64
	HasLastInsertID bool
	Seeds           [2]uint64
	HasSeeds        bool
	UserVars        []binlog.UserVar
	LoadFile        io.Reader            // the input of LOAD DATA, or the row events of CREATE TABLE … START TRANSACTION
	End             *disk.SourcePosition // the position after the statement; set if Admit decides that the host must store this position

	// Admit is called with the parsed statement, which runs only if Admit returns true.
	Admit func(ast.Statement) (bool, error)
}

func (s *Statement) fromNewerMaster() bool { return s.Newer || s.FromMariaDB }

// needsInspection reports whether ALTER TABLE may give other rows here than on the master.
func (s *Statement) needsInspection() bool { return s.fromNewerMaster() || s.From55 }

func admitAll(ast.Statement) (bool, error) { return true, nil }

// clearContext clears the context that applied only to the last statement.
func (s *Statement) clearContext() {
	s.InsertID, s.HasLastInsertID, s.HasSeeds, s.UserVars, s.LoadFile, s.Text = 0, false, false, nil, nil, nil
	s.End = nil
}
