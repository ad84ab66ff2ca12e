package admin

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Reset implements RESET for a server that has no binary log. There is no query cache to reset, and the session handles
// RESET SLAVE.
func Reset(q *ast.Reset) error {
	if slices.Contains(q.What, ast.ResetMaster) {
		return errno.New(errno.FlushMasterBinlogClosed, "RESET MASTER")
	}
	return nil
}
