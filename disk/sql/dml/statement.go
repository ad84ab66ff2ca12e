package dml

import (
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/txn"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A Host is the session that runs the statement.
type Host interface {
	Warn(level string, e *errno.Error)
	// FireTriggers runs a table's BEFORE or AFTER triggers for an INSERT, UPDATE or DELETE of one row. A BEFORE trigger
	// may modify the row.
	FireTriggers(w *Writer, when, event string, old, changed [][]byte) error
	// IsReferenced reports whether a foreign key, possibly the table's own, refers to a table, so that deletes may
	// cascade.
	IsReferenced(source *planner.Source) bool
	// TriggerUses reports whether a table's UPDATE triggers name a column, and whether they may assign it. MySQL
	// assumes that a BEFORE trigger may assign every column of NEW that it names.
	TriggerUses(source *planner.Source, column string) (named, assignable bool)
	// HasDeleteTrigger reports whether a table has a trigger for DELETE.
	HasDeleteTrigger(source *planner.Source) bool
	// CallsFunction reports whether the statement calls a stored function.
	CallsFunction() bool
	// BeforeUnloggedID is called before a replicated statement reserves AUTO_INCREMENT values of a transactional table.
	BeforeUnloggedID() error
}

// A Statement is the state of the running DML statement. A session reuses one for all its statements.
type Statement struct {
	Host
	EvalSession *eval.Session
	Variables   *variables.Session
	Transaction *txn.Txn
	Counts      *variables.SessionStatus
	Log         ChangeLog // nil: there is no binary log
	Replicates  bool      // the session applies another server's binary log
	Progress
}

// Progress holds the counters and flags that are reset for each statement.
type Progress struct {
	Row             int // the row number for warnings
	WarningCount    int
	TruncationCount int    // warnings about values that did not fit their column
	Dropped         int    // rows that ALTER IGNORE did not copy
	FirstNumber     uint64 // the first AUTO_INCREMENT value that ALTER TABLE has generated, or 0
	MultiRow        bool   // the statement has several rows
	LastExplicitID  uint64 // the last AUTO_INCREMENT value that a row supplied itself

	cascadeTrees *computed.Trees // see Regenerate
	StrictWriter *Writer         // of an INSERT or UPDATE whose warnings are errors in strict mode
	StrictError  *errno.Error    // the first such warning
}

// Begin resets the state of the previous statement.
func (s *Statement) Begin() { s.Progress = Progress{} }

// RecordWarning counts a warning, and records it as an error in strict mode.
func (s *Statement) RecordWarning(level string, e *errno.Error) {
	s.WarningCount++
	if s.IsStrictWrite() && s.StrictError == nil && errno.FailsInStrictMode(level, e, s.EvalSession.Personality.RejectsInvalidValues()) {
		s.StrictError = e
	}
}

// IsStrictWrite reports whether warnings about values fail the statement.
func (s *Statement) IsStrictWrite() bool { return s.StrictWriter != nil && s.StrictWriter.isStrict() }

// applyStrictError fails a statement that raised a warning in strict mode, even if no row would have changed.
func (s *Statement) applyStrictError(err *error) {
	if *err == nil && s.StrictError != nil {
		*err = s.StrictError
	}
}
