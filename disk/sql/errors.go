package sql

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/partitioned"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const (
	handlerErrDuplicateKey  = 121  // HA_ERR_FOUND_DUPP_KEY
	innodbRecordBytesMax    = 8126 // half of an empty page
	redundantRecordBytesMax = 8123
)

// toMySQLError maps a storage engine error to a MySQL error code.
func toMySQLError(err error) *errno.Error {
	var e *errno.Error
	var refused *disk.ForeignKeyError
	var full *disk.FullError
	var unlogged *binlog.WriteError
	var cascaded *datadir.CascadeDuplicateError
	switch {
	case errors.As(err, &e):
		return e
	case errors.As(err, &cascaded):
		const foreignDuplicateKey = 1557 // MySQL's text names neither the child nor its key
		return &errno.Error{Code: foreignDuplicateKey, State: errno.State(foreignDuplicateKey), Text: cascaded.Error()}
	case errors.As(err, &unlogged):
		return errno.New(errno.ErrorOnWrite, unlogged.File, cmp.Or(disk.IOErrno(err), int(syscall.EIO)))
	case errors.Is(err, disk.ErrBypassesLog): // the server's own writes are replicated as statements
		table, _, _ := strings.Cut(err.Error(), ": ")
		return errno.New(errno.NotSupportedYet, table+" in InnoDB in a cluster; convert it to MyISAM")
	case errors.Is(err, disk.ErrLockWaitTimeout):
		return errno.New(errno.LockWaitTimeout)
	case errors.Is(err, disk.ErrRowLocked):
		return errno.New(errno.LockNowait)
	case errors.Is(err, disk.ErrDeadlock):
		return errno.New(errno.LockDeadlock)
	case errors.Is(err, disk.ErrTransactionTooLarge):
		return errno.New(errno.LockTableFull)
	case errors.Is(err, disk.ErrCascadeTooDeep):
		return errno.New(errno.FKDepthExceeded, disk.CascadeMax)
	case errors.As(err, &refused):
		code := errno.NoReferencedRow2
		if refused.Parent {
			code = errno.RowIsReferenced2
		}
		return errno.New(code, frm.ConstraintText(refused, false))
	case errors.Is(err, disk.ErrKilled):
		return errno.New(errno.QueryInterrupted)
	case errors.As(err, &full):
		return errno.New(errno.RecordFileFull, full.Table)
	case errors.Is(err, partitioned.ErrDuplicateInMember):
		return &errno.Error{Code: errno.DupEntry, State: errno.State(errno.DupEntry), Text: err.Error()}
	case errors.Is(err, disk.ErrDuplicateForeignKey): // two sessions created the same key at once
		return errno.New(errno.GetErrno, handlerErrDuplicateKey)
	case disk.IOErrno(err) != 0:
		return errno.New(errno.GetErrno, disk.IOErrno(err))
	case disk.IsOutOfDescriptors(err): // with UnknownError, a replica would take its tables for damaged or diverged
		return &errno.Error{Code: errno.GetErrno, State: errno.State(errno.GetErrno), Text: err.Error()}
	case errors.Is(err, frm.ErrFileTooLarge):
		return &errno.Error{Code: errno.FparserTooBigFile, State: errno.State(errno.FparserTooBigFile), Text: err.Error()}
	case errors.Is(err, frm.ErrRowTooLarge):
		return errno.New(errno.TooBigRowsize, frm.RowBytesMax)
	case errors.Is(err, datadir.ErrUndoTooLong):
		return errno.New(errno.UndoRecordTooBig)
	case errors.Is(err, datadir.ErrRedundantRowTooLong):
		return errno.New(errno.TooBigRowsize, redundantRecordBytesMax)
	case errors.Is(err, disk.ErrRowTooLong):
		return errno.New(errno.TooBigRowsize, innodbRecordBytesMax)
	case errors.Is(err, frm.ErrTooMany), errors.Is(err, datadir.ErrTooManyColumns):
		return errno.New(errno.TooManyFields)
	case datadir.MismatchError(err) != nil:
		return datadir.MismatchError(err)
	case errors.Is(err, datadir.ErrIndexTooNew):
		return errno.New(errno.TableDefChanged)
	case errors.Is(err, datadir.ErrBadMergeTable):
		return errno.New(errno.WrongMrgTable)
	}
	return &errno.Error{Code: errno.UnknownError, State: "HY000", Text: fmt.Sprint(err)}
}

// toHandlerError maps a storage engine error to the error that handlers of stored programs see. Inside a function or
// trigger, where `nested` is set, a failure to acquire a lock is not mapped. No handler can then catch the failure, so
// it ends the calling statement.
func toHandlerError(err error, nested bool) error {
	if err == nil || nested && (errors.Is(err, disk.ErrDeadlock) || errors.Is(err, disk.ErrLockWaitTimeout) || errors.Is(err, disk.ErrTransactionTooLarge)) {
		return err
	}
	if known := toMySQLError(err); known.Code != errno.UnknownError {
		return known
	}
	return err
}
