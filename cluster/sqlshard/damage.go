package sqlshard

import (
	"errors"
	"sync/atomic"
)

var errBadTable = errors.New("this replica cannot read a table; run `panda cluster slots --check`. If no replica can read the table, drop it first")

// damage records the known corruption in an open directory. The replica continues, since it may have the only good
// copy of other tables, but it gives up leadership. A comparison then decides whether a copy replaces the replica.
type damage struct {
	// badPage stays set, because a comparison neither reads secondary indexes nor rereads cached pages from disk.
	badPage atomic.Bool
	// badTable means that a table cannot be read. Each comparison recomputes the flag, since the table may be dropped.
	badTable   atomic.Bool
	handedOver atomic.Bool // leadership was transferred because of the damage
}

// forgetTables is called when a comparison begins.
func (d *damage) forgetTables() {
	if d.badTable.Swap(false) {
		d.handedOver.Store(false)
	}
}

// Damaged reports whether a damaged page or an unreadable table has been found in the directory.
func (s *Shard) Damaged() bool {
	in := s.serving()
	return in != nil && (in.badPage.Load() || in.badTable.Load())
}

func (s *Shard) hasBadPage() bool {
	in := s.serving()
	return in != nil && in.badPage.Load()
}

// ReportDamage records the damage and transfers leadership. It stops after one successful transfer, because the next
// leader may be damaged too.
func (c sqlConsensus) ReportDamage(err error) {
	in := c.serving()
	if in == nil {
		return
	}
	found := &in.badTable
	if in.dir.OwnsBadPage(err) {
		found = &in.badPage
	}
	if !found.Swap(true) {
		c.options.Log.Error("[mysql] a statement has found a damaged or missing file; `panda cluster slots --check` repairs the replica", "error", err)
	}
	if !in.handedOver.Load() && c.group.Status().Serving {
		c.handOver("the leader has a damaged or missing file", func() { in.handedOver.Store(true) })
	}
}
