package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	lockName             = "'panda import'"
	firstLockWaitSeconds = 10
	// relockWaitSeconds is the time allowed for the import's own lost session to end. It is short, because the import
	// continues to write meanwhile.
	relockWaitSeconds = 1
	// lockCheckInterval is how often a copy confirms that it still holds the lock.
	lockCheckInterval = 500 * time.Millisecond
)

// lockTarget locks out other imports until close is called. It waits for the lock, which a killed import may still hold.
func (im *importer) lockTarget(ctx context.Context, waitSeconds int) error {
	holder, err := connect(context.WithoutCancel(ctx), "target", &im.config.Target)
	if err != nil {
		return err
	}
	im.lockHolder = holder
	if granted, err := holder.value(fmt.Sprintf("GET_LOCK(%s, %d)", lockName, waitSeconds)); err != nil || granted != "1" {
		return cmp.Or(err, errors.New("another panda import is running on the target"))
	}
	return nil
}

// confirmLock returns an error unless the import may continue to change the target. A failover or KILL ends the
// connection that holds the lock. The import then takes the lock again, and continues if no other import has changed
// the state meanwhile.
func (im *importer) confirmLock() error {
	if held, _ := im.lockHolder.value("IS_USED_LOCK(" + lockName + ") = CONNECTION_ID()"); held == "1" {
		return nil
	}
	im.lockHolder.close()
	if err := im.lockAgain(); err != nil {
		return fmt.Errorf("the import has lost its lock on the target, and has stopped: %w", err)
	}
	return nil
}

func (im *importer) lockAgain() error {
	if err := im.lockTarget(context.Background(), relockWaitSeconds); err != nil {
		return err
	}
	if im.stateOwner == "" { // another import could have run meanwhile without leaving a trace
		return errors.New("run it again")
	}
	stored, err := readState(im.target.conn)
	if err == nil && stored.owner() != im.stateOwner {
		return errors.New("another panda import has changed the target")
	}
	return err
}

// watchLock confirms the lock at intervals, and calls `abort` if that fails. The returned function confirms the lock a
// last time. Until that function is called, nothing else may use the control connections to the target.
func (im *importer) watchLock(abort func()) (stop func() error) {
	stopped, result := make(chan struct{}), make(chan error, 1)
	go func() {
		for {
			select {
			case <-stopped:
				result <- im.confirmLock()
				return
			case <-time.After(lockCheckInterval):
			}
			if err := im.confirmLock(); err != nil {
				abort()
				result <- err
				return
			}
		}
	}()
	return func() error {
		close(stopped)
		return <-result
	}
}

// writeState stores the state, with this import as its owner.
func (im *importer) writeState(s *state) error {
	s.run, im.stateOwner = im.run, im.run
	return s.write(im.target.conn)
}
