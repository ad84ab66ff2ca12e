package recorder

import (
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

// A batch holds the complete groups of a slave that applies several of its master's transactions in one of its own.
// They are committed together, but each keeps its GTID and its boundaries in the log.
type batch struct {
	groups     []*binlog.Group // elements beyond the length are reused
	size       int64           // of the events and cascades
	withEngine bool
}

// keptGroupBytesMax is the size of the largest group whose memory is kept for the next batch.
const keptGroupBytesMax = 4 << 10

// add returns an empty group at the end of the batch.
func (b *batch) add() *binlog.Group {
	n := len(b.groups)
	if n < cap(b.groups) && b.groups[:n+1][n] != nil {
		b.groups = b.groups[:n+1]
	} else {
		b.groups = append(b.groups, &binlog.Group{Body: new(binlog.Cache), Cascades: new(binlog.Cache), Dependent: n > 0})
	}
	return b.groups[n]
}

// joinEngine makes the batch valid only if InnoDB commits. Recovery removes only groups that end with an XID.
func (b *batch) joinEngine(log *binlog.Log) {
	b.withEngine = true
	for _, g := range b.groups {
		h, _ := binlog.ParseHeader(g.Tail) // of its COMMIT
		g.Tail = binlog.AppendXID(g.Tail[:0], binlog.Header{Timestamp: h.Timestamp, ServerID: h.ServerID}, log.NextXID())
	}
}

func (b *batch) reset() {
	for i, g := range b.groups {
		if g.Len()+g.CascadesLen() > keptGroupBytesMax {
			b.groups[i] = nil
		}
		g.Body.Reset()
		g.Cascades.Reset()
	}
	*b = batch{groups: b.groups[:0]}
}

// EndGroup completes the transaction's events so far, and the GTID, as a group that waits for the commit. If the group
// would have to be logged even after a rollback, EndGroup returns false, and the commit must come before further events.
func (r *Recorder) EndGroup() (mayWait bool) {
	b, p, s := &r.batch, &r.pending, &r.transaction
	switch {
	case s.cache.Len() > 0 && (p.keep > 0 || p.definedTemporary || p.changedNonTransactional || p.unframed || p.createsTable):
		return false
	case s.cache.Len() > 0 || !r.GTID.IsZero():
		if !b.withEngine && (p.changedInnoDB || !r.GTID.IsZero()) { // a GTID must stay or go with the slave's position
			b.joinEngine(r.server.Log)
		}
		end := commitText
		if b.withEngine {
			end = nil
		}
		g, framed := b.add(), r.frame(s, end)
		g.Head, g.Tail = append(g.Head[:0], framed.Head...), append(g.Tail[:0], framed.Tail...)
		g.GTID, r.GTID = r.GTID, gtid.ID{}
		b.size += framed.Len() + framed.CascadesLen()
		r.countUse(s)
		s.cache.MoveTo(g.Body)
		s.cascades.MoveTo(g.Cascades)
	}
	r.DiscardGroup()
	return true
}

// DiscardGroup drops the events since the last EndGroup.
func (r *Recorder) DiscardGroup() {
	r.resetStream(&r.transaction)
	r.pending = pendingTransaction{unlogged: r.pending.unlogged}
}
