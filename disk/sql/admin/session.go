package admin

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// ErrTemporaryTable means that a table has no .frm file to be rebuilt from.
var ErrTemporaryTable = errors.New("the table is temporary")

// A Session provides the tables and the connection state that these statements need.
type Session interface {
	Find(schema, name string) (*planner.Source, error)
	// ScanTable calls the callback for every row of a scan, and stops if the callback returns an error. A row is valid
	// only during the callback.
	ScanTable(source *planner.Source, scan *disk.Scan, each func(*disk.Row) error) error
	// ScanIndexes is like ScanTable for whole indexes. Index -1 means storage order. All scans see the same rows, even
	// if other sessions write.
	ScanIndexes(source *planner.Source, indexes []int, each func(index int, row *disk.Row) error) error
	Planner(parameters []values.Value) *planner.Planner
	Frame(p *planner.Planner, parameters []values.Value) *eval.Context
	Warn(level string, e *errno.Error)
	// CheckView returns an error if a view cannot be read. The warnings give its causes.
	CheckView(view *planner.Source) (warnings []string, err error)
	// SaveStatistics writes the sampled statistics of all tables to disk.
	SaveStatistics() error
	// NullsEqual reports whether index statistics treat all NULLs as equal.
	NullsEqual() bool
	// Rebuild recreates the files of a MyISAM table from its definition and its rows, and returns warnings.
	// It returns ErrTemporaryTable if the name is that of a temporary table.
	Rebuild(schema, name string) (warnings []string, err error)
	// ReclaimSpace frees the space of a MyISAM table's deleted rows. The caller must look the table up again
	// afterwards.
	ReclaimSpace(schema, name string) (rewritten bool, err error)
	// Mend rebuilds a MyISAM table if it does not match its checksums. The caller must look the table up again
	// afterwards.
	Mend(schema, name string) (warnings []string, err error)
	// Protect verifies the checksums of a table's files, and adds any missing checksums.
	Protect(source *planner.Source) error
	// ClientError maps an error to a MySQL error.
	ClientError(err error) *errno.Error
}
