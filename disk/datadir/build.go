package datadir

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb"
)

// InnoDB's bulk operations, for the SQL server.
type (
	Load              = innodb.Load
	ChangeLog         = innodb.ChangeLog
	IndexBuild        = innodb.IndexBuild
	DuplicateRowError = innodb.DuplicateRowError
)

// CascadeDuplicateError is innodb.CascadeDuplicateError.
type CascadeDuplicateError = innodb.CascadeDuplicateError

// ErrIndexTooNew is innodb.ErrIndexTooNew.
var ErrIndexTooNew = innodb.ErrIndexTooNew

// A Loader is a transaction that has faster ways to insert many rows.
type Loader interface {
	ExpectRows(r disk.OpenTable, rows int) error
	BeginLoad(r disk.OpenTable, skipDuplicates bool) (*Load, error)
}

// CanAlterInPlace reports whether AlterInPlace can give an open table a new definition.
func (d *Dir) CanAlterInPlace(r disk.OpenTable, now *disk.Table) bool {
	return isInnoDB(now) && len(now.Partitions) == 0 && innodb.CanAlterInPlace(r, now)
}

// BeginIndexBuild is innodb.BeginIndexBuild.
func (d *Dir) BeginIndexBuild(r disk.OpenTable, now *disk.Table, o disk.TransactionOptions) *IndexBuild {
	return innodb.BeginIndexBuild(r, now, o)
}

// BeginChangeLog is innodb.BeginChangeLog.
func BeginChangeLog(r disk.OpenTable, o disk.TransactionOptions) (*ChangeLog, error) {
	return innodb.BeginChangeLog(r, o)
}
