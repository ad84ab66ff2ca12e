package sql

import (
	"time"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

// A slave's transaction can hold many groups of its master. These methods of applier.Host and applier.GTIDHost keep
// the groups apart, and hold their GTIDs until the transaction ends.

func (r *replicator) KeepsGTIDs() bool { return r.session.server.gtidMode() != gtid.Off }
func (r *replicator) ReleaseGTID()     { r.session.binlog.endGTID(false) }

func (r *replicator) OwnGTID(id gtid.ID, waits bool) (executed bool, err error) {
	return r.session.binlog.ownGTID(id, waits)
}

func (r *replicator) RunUnlogged(do func() error) error {
	return r.session.runAsStatement(rowEventText, do)
}

func (r *replicator) EndGroup(last binlog.Header) (mayWait bool) {
	r.session.txn.ReleaseSavepoints()
	l := r.session.binlog
	if l == nil {
		return true
	}
	if l.ownsGTID() {
		l.waiting, l.owned = append(l.waiting, l.owned), gtid.ID{}
		l.Origin, r.session.evalSession.Now = last.ServerID, time.Unix(int64(last.Timestamp), 0) // the group may have run no statement
	}
	return l.EndGroup()
}

func (r *replicator) DiscardGroup() {
	if r.session.txn.ReleaseSavepoints(); r.session.binlog != nil {
		r.session.binlog.DiscardGroup()
	}
}

// releaseWaitingGTIDs is called when a slave's transaction has ended. It may be called on nil.
func (l *sessionLog) releaseWaitingGTIDs() {
	if l == nil {
		return
	}
	for _, id := range l.waiting {
		l.session.server.master.history.Release(id)
	}
	if l.waiting = l.waiting[:0]; !l.ownsGTID() {
		l.GTID = gtid.ID{}
	}
}
