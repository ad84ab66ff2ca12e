package mvcc

// Seq returns the sequence number of the last commit. The latch is held.
func (s *Store) Seq() uint64 { return s.seq }

// SnapshotPredates reports whether the transaction has a snapshot from before a commit.
func (t *Trx) SnapshotPredates(seq uint64) bool { return t.view != nil && t.view.seq < seq }

// LockWholeTable locks a table and all its gaps exclusively, if no other transaction has a lock in it and the only
// versions are rows that this one has inserted. It never waits. The latch is held.
func (t *Trx) LockWholeTable(r *TableVersions) bool {
	if t.ID != 0 || r.changed.Load() != int64(len(t.changes)) || r.pending.Load() != int64(len(t.changes)) || !r.eachTableConflict(tableLock{t, true, true}, stopAtFirst) {
		return false
	}
	for _, o := range r.versionIndexes {
		for _, s := range o.rangeLocks { // with no stored row, others can lock only gaps
			if s.holder != t {
				return false
			}
		}
	}
	if _, err := t.AcquireTable(r, true, true); err != nil {
		return false
	}
	t.LockRange(r.versionIndexes[0], nil, true)
	return true
}
