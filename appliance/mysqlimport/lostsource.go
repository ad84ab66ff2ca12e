package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
)

var errSourceReturned = errors.New(noSwitchOver + ": the source has come back; run the import again")

// switchWithoutSource ends replication after the operator has shut the source down.
func (im *importer) switchWithoutSource(ctx context.Context, s *state, cause error) error {
	at, err := im.drainRelayLog(ctx, cause)
	partial := errors.Is(err, errPartialTransaction)
	if err != nil && !partial {
		return err
	}
	if s.doubt != "" && !im.config.NoVerify {
		im.config.Note("the tables could not be compared; start the source and use --verify before clients write to the target")
	}
	if partial {
		return fmt.Errorf("%s: %v; %w. %s", noSwitchOver, cause, err, im.adviceForPartialTransaction())
	}
	err = im.endReplication(at, nil)
	if im.result.Unconfirmed = im.result.Switched; im.result.Switched {
		im.config.Note(fmt.Sprintf("%v. The target has applied all changes that it received; its events stay SLAVESIDE_DISABLED until ALTER EVENT enables them", cause))
	}
	return err
}

// drainRelayLog waits until the target has applied all that it has received from a source that is down. The source may
// return and send more during the wait, so only a single status that shows both conditions ends it.
func (im *importer) drainRelayLog(ctx context.Context, cause error) (at Position, err error) {
	sourceIsUp := fmt.Errorf("%s: %w", noSwitchOver, cause) // only this program cannot reach it
	for {
		status, err := im.target.slaveStatus()
		if err != nil || status == nil {
			return at, cmp.Or(err, status.failure())
		}
		if status["slave_io_running"] == "Yes" {
			return at, sourceIsUp
		}
		if at = status.received(); status.applied().compare(at) == 0 {
			return at, nil
		}
		if _, err := im.target.awaitPosition(ctx, at); err != nil {
			return at, err
		}
		sourceIsUp = errSourceReturned
	}
}

// stopUnlessBeyond stops the slave, so that it receives nothing more. It restarts the slave and fails if the source has
// returned at the last moment.
func (im *importer) stopUnlessBeyond(at Position) error {
	if err := im.target.exec("STOP SLAVE"); err != nil {
		return err
	}
	status, err := im.target.slaveStatus()
	if err != nil || status.received() == at {
		return err
	}
	return cmp.Or(im.target.exec("START SLAVE"), errSourceReturned)
}

func (im *importer) adviceForPartialTransaction() string {
	advice := fmt.Sprintf("Start the source and run the import again. If the source is lost, discard that transaction, except for its changes to "+
		"MyISAM tables, with \"%s; DROP DATABASE %s\" on the target. Then enable the scheduled events with ALTER EVENT",
		im.target.inOwnTerms("STOP SLAVE; "+im.target.forgetMaster()), stateDatabase)
	if xid, _ := im.pendingXID(); xid != "" { // the advice is useful even if this query fails
		advice += ". The target also lacks the changes of the prepared XA transaction " + xid
	}
	return advice
}
