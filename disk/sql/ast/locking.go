package ast

// A LockingClause is FOR UPDATE, FOR SHARE or LOCK IN SHARE MODE.
type LockingClause struct {
	Exclusive          bool
	Of                 []LockedName // nil: all tables of the SELECT
	NoWait, SkipLocked bool
}

// A LockedName refers to a table of the FROM clause. Schema may be empty.
type LockedName struct{ Schema, Alias string }
