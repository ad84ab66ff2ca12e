package txn

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// Pristine reports whether the transaction, if there is one, has not yet read, written or set a savepoint. Such a
// transaction can be restarted on another server with no visible effect.
func (t *Txn) Pristine() bool {
	return t.onDisk == nil && !t.irreversible && len(t.savepoints) == 0 && !t.InXA()
}

// HasSavepoints reports whether the session has set a savepoint.
func (t *Txn) HasSavepoints() bool { return len(t.savepoints) > 0 }

// SavepointNames yields the names of the savepoints, the oldest first.
func (t *Txn) SavepointNames(yield func(string) bool) {
	for i := range t.savepoints {
		if !yield(t.savepoints[i].name) {
			return
		}
	}
}

// InXA reports whether the session has an XA branch.
func (t *Txn) InXA() bool { return t.xa.state != xaNone }

// NextIsolation returns the level of the open transaction, or the one that SetNextIsolation has set.
func (t *Txn) NextIsolation() (level disk.Isolation, set bool) {
	return max(t.isolation, 1) - 1, t.isolation > 0
}

// Access returns the access mode of the current transaction, or the one that SetNextAccess has set.
func (t *Txn) Access() ast.AccessMode { return t.access }
