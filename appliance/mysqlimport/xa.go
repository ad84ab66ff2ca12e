package mysqlimport

import (
	"errors"
	"fmt"
	"time"

	"github.com/pandabeardb/panda/disk/sql/applier"
)

// snapshotTriesMax limits how often the import locks the source to find a moment without a prepared XA transaction.
const snapshotTriesMax = 30

var errPreparedXA = errors.New("the source has a prepared XA transaction, whose changes are neither in a snapshot nor in the log after it; " +
	"see XA RECOVER, and run the import again when there is none")

// checkNonePrepared fails if the source has logged the first half of an XA transaction. If the account may not ask, such
// a transaction stops the slave when it commits.
func (im *importer) checkNonePrepared() error {
	const needsRecoverAdmin = 1401
	if im.config.Once || !im.source.isNewer() || im.source.isPanda {
		return nil
	}
	switch prepared, err := im.source.record("XA RECOVER"); {
	case prepared != nil:
		return errPreparedXA
	case !hasCode(err, needsRecoverAdmin) && !hasCode(err, codeNeedsSuper):
		return err
	}
	return nil
}

// takeCompleteSnapshot is takeSnapshot at a moment when no XA transaction is prepared.
func (im *importer) takeCompleteSnapshot(shares []*share, whileLocked func() error) (Position, error) {
	for try := 1; ; try++ {
		at, err := im.source.takeSnapshot(shares, func() error {
			if err := im.checkNonePrepared(); err != nil {
				return err
			}
			return whileLocked()
		})
		if err != errPreparedXA || try == snapshotTriesMax {
			return at, err
		}
		for _, s := range shares {
			if err := s.end(); err != nil {
				return at, err
			}
		}
		time.Sleep(pollEvery)
	}
}

// checkNonePending fails if the target waits for the outcome of an XA transaction.
func (im *importer) checkNonePending() error {
	xid, err := im.pendingXID()
	if xid != "" {
		return fmt.Errorf("%s: the XA transaction %s is prepared; commit it or roll it back on the source", noSwitchOver, xid)
	}
	return err
}

// pendingXID returns the ID of an XA transaction whose outcome the target has not received, or "".
func (im *importer) pendingXID() (string, error) {
	xid, err := im.target.value("xid FROM mysql." + applier.PreparedTable + " LIMIT 1")
	return xid, unlessMissing(err)
}

// forgetPending removes the XA transactions that the target has received for an earlier copy.
func (im *importer) forgetPending() error {
	return unlessMissing(im.target.exec("DELETE FROM mysql." + applier.PreparedTable))
}

func unlessMissing(err error) error {
	if hasCode(err, codeNoSuchTable) {
		return nil
	}
	return err
}
