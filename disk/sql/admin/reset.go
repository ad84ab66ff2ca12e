package admin

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Reset implements RESET without a binary log. There is no query cache, and the session resets the slave.
func Reset(q *ast.Reset) error {
	if slices.Contains(q.What, ast.ResetMaster) {
		return errno.New(errno.FlushMasterBinlogClosed, "RESET MASTER")
	}
	return nil
}
