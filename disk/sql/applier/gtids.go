package applier

import (
	"fmt"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A GTIDHost is a Host that records the GTIDs of the groups that it applies.
type GTIDHost interface {
	// KeepsGTIDs reports whether gtid_mode allows GTIDs.
	KeepsGTIDs() bool
	// OwnGTID makes the next logged group carry the GTID, unless the server has executed it already. After EndGroup and
	// Commit it counts as executed, even if the group has changed nothing. Unless `waits` is set, a GTID that is in use
	// is an error.
	OwnGTID(id gtid.ID, waits bool) (executed bool, err error)
	// ReleaseGTID gives up the GTID of an incomplete group.
	ReleaseGTID()
}

// applyGTID begins a group.
func (a *Applier) applyGTID(h binlog.Header, event []byte) error {
	if a.InGroup() {
		return fmt.Errorf("%w: a transaction begins within another one", binlog.ErrCorrupt)
	}
	a.inStatement, a.announced = true, true
	switch host := a.options.GTIDs; {
	case host == nil || h.Type == binlog.AnonymousGTIDEvent || !host.KeepsGTIDs():
		return nil
	case h.Type == binlog.TaggedGTIDEvent:
		return errno.New(errno.NotSupportedYet, "tagged GTIDs; with gtid_mode=OFF the replica applies their transactions")
	case !a.options.Logged:
		return errno.New(errno.SlaveFatalError, "GTIDs are stored in the binary log; turn log_replica_updates on, or gtid_mode off")
	}
	g, err := binlog.ParseGTID(event)
	if err != nil {
		return err
	}
	a.boundary.Reset()
	return a.ownGTID(g.ID)
}

func (a *Applier) ownGTID(id gtid.ID) (err error) {
	a.executed, err = a.options.GTIDs.OwnGTID(id, a.merged == 0)
	if err != nil && a.merged > 0 { // its owner may be one of the complete groups, or wait for their locks
		if err := a.commit(a.doubt); err != nil {
			return err
		}
		return a.ownGTID(id)
	} else if err != nil {
		return a.host.MySQLError(err)
	}
	if !a.executed {
		a.owned = id
	}
	return nil
}

func (a *Applier) releaseGTID() {
	if !a.owned.IsZero() {
		a.owned = gtid.ID{}
		a.options.GTIDs.ReleaseGTID()
	}
}

// abandonGroup rolls back a group whose rest will not arrive. A master that finds the position by GTIDs sends the whole
// group again.
func (a *Applier) abandonGroup() error {
	if err := a.mayUndoAlone(); err != nil {
		return err
	}
	a.undoGroup()
	a.forgetGroup()
	a.releaseGTID()
	return nil
}

// runAside runs idempotent DDL that prepares for the current group. The group must have no work yet, and keeps its GTID.
func (a *Applier) runAside(q Statement, text string) error {
	id := a.owned
	a.releaseGTID()
	if err := a.commit(a.doubt); err != nil {
		return err
	}
	if q.Text, q.Admit = []byte(text), admitAll; !id.IsZero() { // it gets our GTID, which a master that follows us must not discard
		q.Header.ServerID = uint32(a.options.Variables.Number("server_id"))
	}
	if err := a.host.RunQuery(&q); err != nil {
		cause := a.host.MySQLError(err)
		return failure(cause, "Error '%s' on query. Query: '%s'", cause.Text, text)
	}
	if id.IsZero() {
		return nil
	}
	if err := a.ownGTID(id); err != nil || !a.executed {
		return err
	}
	return errRepeatSingly // another session has executed the GTID meanwhile
}
