package sql

import "github.com/pandabeardb/panda/disk/sql/errno"

// The errors of a statement whose server has ceased to lead its shard.
var (
	ErrNotLeader      = &errno.Error{Code: errno.GetTemporaryErrmsg, State: "HY000", Text: "This replica does not lead its shard; nothing was done"}
	ErrRolledBack     = errno.New(errno.LockDeadlock)
	ErrOutcomeUnknown = &errno.Error{Code: errno.ErrorDuringCommit, State: "HY000", Text: "The leader has changed; the statement may have been committed"}
)
