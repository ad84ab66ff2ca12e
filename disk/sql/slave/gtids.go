package slave

import (
	"context"
	"encoding/binary"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const (
	comBinlogDumpGTID = 0x1e
	dumpThroughGTID   = 4 // BINLOG_THROUGH_GTID
)

// checkAutoPosition checks the options of a CHANGE MASTER that leaves MASTER_AUTO_POSITION on.
func (s *Slave) checkAutoPosition(o Settings) error {
	switch {
	case o.hasAny("master_log_file", "master_log_pos", "relay_log_file", "relay_log_pos"):
		return errno.New(errno.PositionWithAutoPosition)
	case s.options.GTIDMode() == gtid.Off:
		return errno.New(errno.AutoPositionWithoutGTIDs)
	}
	return nil
}

// UsesAutoPosition reports whether MASTER_AUTO_POSITION is on.
func (s *Slave) UsesAutoPosition() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.master.AutoPosition
}

// requestByGTIDs asks for all transactions that are neither executed nor complete in the relay log.
func (d *dump) requestByGTIDs() error {
	mode, err := d.variable("gtid_mode")
	if err != nil {
		return err
	}
	if mode != "ON" || !d.options.GTIDMode().AssignsIDs() {
		return fatalError{errno.New(errno.SlaveFatalError, "SOURCE_AUTO_POSITION needs gtid_mode=ON on both servers")}
	}
	if own, err := gtid.ParseUUID(d.options.Variables.Text("server_uuid")); err == nil && d.options.ExecutedGTIDs().HasLossMark(own) {
		return fatalError{errno.New(errno.SlaveFatalError, "a crash has lost the GTIDs of committed transactions, which SOURCE_AUTO_POSITION would apply again. "+
			"To continue with the same source, set SOURCE_AUTO_POSITION=0. sync_binlog=1 prevents this")}
	}
	d.mu.Lock()
	retrieved := d.retrieved.Set()
	d.mu.Unlock()
	known := retrieved.Union(d.options.ExecutedGTIDs()).Encode()
	le := binary.LittleEndian
	p := le.AppendUint32([]byte{comBinlogDumpGTID, dumpThroughGTID, 0}, uint32(d.options.Variables.Number("server_id")))
	p = le.AppendUint64(le.AppendUint32(p, 0), firstOffset) // an empty file name
	return d.conn.Send(append(le.AppendUint32(p, uint32(len(known))), known...))
}

// pinMaster makes sure that the address still leads to the server that it led to after CHANGE MASTER. The shards of a cluster
// recognize repeated events by their positions, which mean nothing in another server's log.
func (d *dump) pinMaster(ctx context.Context) error {
	switch pinned := d.master.PinnedUUID; {
	case !d.autoPosition || !d.options.Replicated || pinned == d.masterUUID:
		return nil
	case pinned != "" && d.options.Spreads():
		return fatalError{errno.New(errno.SlaveFatalError, "another server has taken the source's address, and this cluster has spread databases. "+
			"Let the SQL thread catch up, then run STOP REPLICA, CHANGE REPLICATION SOURCE TO with SOURCE_HOST, and START REPLICA")}
	}
	for !d.control.TryLock() { // STOP SLAVE holds the lock while it waits for this thread
		if !sleep(ctx, interruptInterval) {
			return ctx.Err()
		}
	}
	defer d.control.Unlock()
	d.update(func() { d.master.PinnedUUID = d.masterUUID })
	return d.share(d.Running())
}

// An arrivingGroup is the group that the receiver is within.
type arrivingGroup struct {
	id       gtid.ID // zero between groups, and for an anonymous one
	boundary binlog.Boundary
}

// trackGTID notes the GTID of each group that is complete in the batch.
func (d *dump) trackGTID(h binlog.Header, event []byte) {
	switch g := &d.arriving; {
	case h.Type == binlog.GTIDEvent || h.Type == binlog.AnonymousGTIDEvent:
		parsed, _ := binlog.ParseGTID(event) // the SQL thread reports a damaged event
		g.id = parsed.ID
		g.boundary.Reset()
	case !g.id.IsZero() && g.boundary.IsEnd(event):
		d.complete, g.id = append(d.complete, g.id), gtid.ID{}
	}
}

// beginsUntilGTID reports whether an event begins a transaction of SQL_BEFORE_GTIDS. It notes those of
// SQL_AFTER_GTIDS.
func (t *sqlThread) beginsUntilGTID(h binlog.Header, event []byte) bool {
	if t.until.gtids() == "" || h.Type != binlog.GTIDEvent {
		return false
	}
	g, err := binlog.ParseGTID(event)
	if err != nil || !t.untilGTIDs.Has(g.ID) {
		return false
	}
	t.begunGTIDs.Add(g.ID)
	return t.until.beforeGTIDs != ""
}

// commitPassesUntilGTIDs reports whether the groups that wait for their commit may complete SQL_AFTER_GTIDS.
func (t *sqlThread) commitPassesUntilGTIDs() bool {
	return t.until.afterGTIDs != "" && t.options.ExecutedGTIDs().Union(t.begunGTIDs.Set()).Contains(t.untilGTIDs)
}

// passedUntilGTIDs reports whether the executed transactions fulfill the UNTIL condition.
func (t *sqlThread) passedUntilGTIDs() bool {
	return t.until.afterGTIDs != "" && t.options.ExecutedGTIDs().Contains(t.untilGTIDs) ||
		t.until.beforeGTIDs != "" && t.options.ExecutedGTIDs().Overlaps(t.untilGTIDs)
}
