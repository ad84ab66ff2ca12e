package sql

import (
	"context"
	"errors"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

func TestOnlyRejectedChangesCountAsSuch(t *testing.T) {
	failed := func(code errno.Code) error { return applyError{&applier.Failure{Cause: &errno.Error{Code: code}}} }
	if !IsRejectedChange(failed(errno.NoSuchTable)) {
		t.Error("a missing table does not count as a rejected change")
	}
	for i, err := range []error{nil, context.Canceled, syscall.ENOSPC, failed(errno.RecordFileFull), failed(errno.GetErrno),
		applyError{syscall.EMFILE}, applyError{&applier.Failure{Cause: toMySQLError(syscall.ENFILE)}},
		applyError{syscall.ENOSPC}, applyError{binlog.ErrCorrupt}, errors.Join(failed(errno.NoSuchTable), syscall.ENOSPC)} {
		if IsRejectedChange(err) {
			t.Errorf("error %d counts as a rejected change: %v", i, err)
		}
	}
}
