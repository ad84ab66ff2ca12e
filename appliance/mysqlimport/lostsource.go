package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
)

var (
	errSourceReturned = errors.New(noSwitchOver + ": the source has come back; run the import again")
	errNeverConnected = errors.New("the target has not connected to the source since its replication was set up or reset")
)

// switchWithoutSource ends replication when the import cannot connect to the source, usually because it was shut down.
func (im *importer) switchWithoutSource(ctx context.Context, s *state, cause error) error {
	at, err := im.drainRelayLog(ctx, cause)
	partial := errors.Is(err, errPartialTransaction)
	if err != nil && !partial && !errors.Is(err, errNeverConnected) {
		return err
	}
	if s.doubt != "" && !im.config.NoVerify {
		im.config.Note("the tables could not be compared; start the source and use --verify before clients write to the target")
	}
	if err != nil {
		return fmt.Errorf("%s: %v; %w. %s", noSwitchOver, cause, err, im.adviceForLostSource(partial))
	}
	err = im.endReplication(at, nil)
	if im.result.Unconfirmed = im.result.Switched; im.result.Switched {
		im.config.Note(fmt.Sprintf("%v. The target has applied all changes that it received; its events stay disabled until ALTER EVENT enables them", cause))
	}
	return err
}

// drainRelayLog waits until the target has applied all that it has received from a source that is down. The source may
// return and send more during the wait, so only a single status that shows both conditions ends it.
func (im *importer) drainRelayLog(ctx context.Context, cause error) (at Position, err error) {
	for waited := false; ; waited = true {
		// The I/O thread may be stopped or between two attempts, so its state does not prove that the source is still down.
		if waited && CheckLogin(ctx, &im.config.Source) == nil {
			return at, errSourceReturned
		}
		status, err := im.target.slaveStatus()
		if err != nil || status == nil {
			return at, cmp.Or(err, status.failure())
		}
		switch at = status.received(); {
		case status["slave_io_running"] == "Yes": // the source is up, but this program cannot reach it
			return at, fmt.Errorf("%s: %w", noSwitchOver, cause)
		case at.File == "": // with GTIDs, only a connection sets the position
			return at, errNeverConnected
		case status.applied().compare(at) == 0:
			return at, nil
		}
		if _, err := im.target.awaitPosition(ctx, at); err != nil {
			return at, err
		}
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

// adviceForLostSource names the ways out of a switch-over that cannot finish without the source.
func (im *importer) adviceForLostSource(partial bool) string {
	advice := fmt.Sprintf("Start the source and run the import again. If the source is lost, run \"%s; DROP DATABASE %s\" on the target, "+
		"and enable the scheduled events with ALTER EVENT", im.target.inOwnTerms("STOP SLAVE; "+im.target.forgetMaster()), stateDatabase)
	if partial {
		advice += ". That discards the transaction, except for its changes to MyISAM tables"
	}
	if xid, _ := im.pendingXID(); xid != "" { // the advice is useful even if this query fails
		advice += ". The target also lacks the changes of the prepared XA transaction " + xid
	}
	return advice
}
