package mdl

import (
	"cmp"
	"maps"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A TableRef identifies a table by name and alias, as LOCK TABLES and later statements refer to it.
type TableRef struct{ schema, table, alias string }

// NewTableRef returns a TableRef. The alias is empty for an underlying table of a view or MERGE table.
func NewTableRef(schema, table, alias string) TableRef {
	return TableRef{schema, table, strings.ToLower(alias)}
}

// LockedTables maps the tables of LOCK TABLES to whether they are locked for writing.
type LockedTables map[TableRef]bool

// CheckAccess checks that a table may be used in a mode, and reports whether it is one of the locked tables. Any other
// table is an error, unless the parameter `later` allows it to be locked separately.
func (n LockedTables) CheckAccess(schema, table, alias string, mode Mode, later bool) (known bool, err error) {
	writes, known := n[NewTableRef(schema, table, alias)]
	if alias == "" || later {
		for other, w := range n {
			if other.schema == schema && other.table == table {
				writes, known = writes || w, true
			}
		}
	}
	switch {
	case !known && !later:
		return false, errno.New(errno.TableNotLocked, cmp.Or(alias, table))
	case known && mode.Writes() && !writes:
		return true, errno.New(errno.TableNotLockedForWrite, cmp.Or(alias, table))
	}
	return known, nil
}

// CheckFlush returns an error unless all tables are locked for writing, as FLUSH TABLES requires.
func (n LockedTables) CheckFlush() error {
	for name, writes := range n {
		if !writes {
			return errno.New(errno.TableNotLockedForWrite, name.table)
		}
	}
	return nil
}

// Forget removes the tables for which the callback returns true, and reports whether it removed the last table.
func (n LockedTables) Forget(gone func(schema, table string) bool) (emptied bool) {
	before := len(n)
	maps.DeleteFunc(n, func(name TableRef, _ bool) bool { return gone(name.schema, name.table) })
	return before > 0 && len(n) == 0
}

// Rename keeps a table locked under its new name.
func (n LockedTables) Rename(schema, table, toSchema, toTable string) {
	if old := NewTableRef(schema, table, table); n[old] {
		delete(n, old)
		n[NewTableRef(toSchema, toTable, toTable)] = true
	}
}

// Needs reports whether a key is that of a locked table.
func (n LockedTables) Needs(key string) bool {
	for name := range n {
		if name.schema+"."+name.table == key {
			return true
		}
	}
	return false
}
