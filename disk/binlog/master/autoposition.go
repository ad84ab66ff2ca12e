package master

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

const (
	errSlaveAhead FatalError = "Replica has more GTIDs than the source has, using the source's SERVER_UUID. " +
		"The source has lost transactions or was reset, so set the replica up again from a new copy"
	errPurged = "Cannot replicate because the source purged required binary logs. " +
		"Set the replica up again from a new copy; the missing transactions are '%.300s'"
	errAnonymous = "Cannot replicate anonymous transaction when AUTO_POSITION = 1, at file %s, position %d."
)

// An autoPosition is the state of a dump that omits the transactions that the slave has.
type autoPosition struct {
	resumed     bool // the slave has read a part of the first file before
	beforeGTIDs bool // the first file has no GTID up to here; the slave's copy includes such transactions
	skipping    bool // the slave has the current group
	unreported  bool // events were omitted since the slave last got a position
}

// firstFile returns the newest file before which the slave lacks nothing.
func (d *dump) firstFile() (string, error) {
	has, executed := *d.request.Executed, d.log.History().Executed()
	if has.Subtract(executed).HasSource(d.request.Source) {
		return "", errSlaveAhead
	}
	if missing := d.log.PurgedGTIDs().Subtract(has); !missing.IsEmpty() {
		return "", FatalError(fmt.Sprintf(errPurged, missing))
	}
	for _, name := range slices.Backward(d.log.Files().Names()) {
		previous, err := d.log.PreviousGTIDs(name)
		if err != nil {
			return "", fatalError(err, errCannotOpen)
		}
		if has.Contains(previous) {
			d.resumed, d.beforeGTIDs = has.Overlaps(executed.Subtract(previous)), previous.IsEmpty()
			return name, nil
		}
	}
	return "", errNotInIndex // a purge has intervened
}

// skips reports whether an event belongs to a group that the slave has.
func (d *dump) skips(h *binlog.Header, event []byte, has *gtid.Set) (bool, error) {
	switch h.Type {
	case binlog.GTIDEvent:
		g, err := binlog.ParseGTID(event)
		if err != nil || !d.format.IsIntact(event) { // the slave does not check an omitted event
			return false, errBogus
		}
		d.skipping, d.beforeGTIDs = has.Has(g.ID), false
	case binlog.AnonymousGTIDEvent:
		if d.skipping = true; !d.beforeGTIDs {
			return false, FatalError(fmt.Sprintf(errAnonymous, d.reader.Position().File, h.End-h.Size))
		}
	case binlog.FormatEvent:
		d.skipping = false
	case binlog.RotateEvent, binlog.StopEvent: // a change of gtid_mode ends the file
		d.skipping, d.beforeGTIDs = false, false
	}
	return d.skipping, nil
}

// reportSkipped moves the slave's position past the omitted events, if there are any. They count as acknowledged.
func (d *dump) reportSkipped(at disk.LogPosition) error {
	if !d.unreported {
		return nil
	}
	if d.unreported = false; d.semiSync != nil {
		d.semiSync.acknowledge(at)
	}
	return d.sendHeartbeat(at)
}
