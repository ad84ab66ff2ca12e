package applier

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/partitions"
)

// An abandonableDDL is a running statement that has no effect if it is killed while it waits for a metadata lock.
type abandonableDDL struct {
	mu                 sync.Mutex
	running, abandoned bool
}

func (d *abandonableDDL) begin() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.running = true
}

// end reports whether the statement has been killed. No kill arrives afterwards.
func (d *abandonableDDL) end() (abandoned bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	abandoned, d.running, d.abandoned = d.abandoned, false, false
	return abandoned
}

// AbandonDDL calls `kill` if the current statement is DDL that can be applied again after a kill during a lock wait. If
// the kill makes it fail, Apply returns ErrInterrupted. If it succeeds all the same, its group is completed. Any
// goroutine may call AbandonDDL.
func (a *Applier) AbandonDDL(kill func()) {
	d := &a.ddl
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.running {
		d.abandoned = true
		kill()
	}
}

// isAbandonable reports whether DDL gets all its locks before it changes anything, or else undoes its changes. Table
// maintenance does not qualify, because it reports a kill as a row of a successful result.
func isAbandonable(statement ast.Statement) bool {
	switch q := statement.(type) {
	case *ast.AlterTable:
		return !slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool {
			_, maintains := partitions.Maintenance(c.Operation)
			return c.Kind == ast.ChangePartitions && maintains
		})
	case *ast.CreateTable:
		return q.Query == nil && !q.StartsTransaction
	case *ast.DropTable, *ast.RenameTable, *ast.Truncate, *ast.CreateTrigger, *ast.DropTrigger, *ast.CreateView:
		return true
	}
	return false
}
