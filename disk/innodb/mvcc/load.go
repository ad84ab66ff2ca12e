package mvcc

import "slices"

// MarkActive makes all later snapshots treat a transaction ID as uncommitted. The latch is held exclusively.
func (s *Store) MarkActive(id uint64) { s.activeIDs = append(slices.Clip(s.activeIDs), id) }

// MarkInactive undoes MarkActive. The latch is held exclusively.
func (s *Store) MarkInactive(id uint64) {
	s.activeIDs = slices.DeleteFunc(slices.Clone(s.activeIDs), func(other uint64) bool { return other == id })
}

// MarkLoaded records that the last commit has bulk-loaded a table. The new records have an active ID, and no versions
// in memory. Earlier snapshots skip them by that ID, like the inserts of a transaction that has spilled. It follows Hide.
// The latch is held exclusively.
func (s *Store) MarkLoaded(r *TableVersions, id uint64) {
	r.show(id, s.Seq())
	s.MarkInactive(id)
}

// Seq returns the sequence number of the last commit. The latch is held exclusively.
func (s *Store) Seq() uint64 { return s.seq.Load() }

// NextSeq takes a sequence number that all open snapshots predate, and no later one. The latch is held exclusively.
func (s *Store) NextSeq() uint64 { return s.seq.Add(1) }

// ChangedSeq returns the last commit that may have changed the table. The latch is held exclusively.
func (r *TableVersions) ChangedSeq() uint64 { return max(r.changedSeq, r.loggedSeq) }

// SnapshotPredates reports whether the transaction has a snapshot from before a commit.
func (t *Trx) SnapshotPredates(seq uint64) bool { return t.view != nil && t.view.seq < seq }

// LockWholeTable tries to lock a table and all its gaps exclusively. It succeeds if no other transaction has a lock in
// the table, and the only versions are rows that this transaction has inserted. It never waits. The latch is held exclusively.
// The hidden tables hold the table's FULLTEXT indexes.
func (t *Trx) LockWholeTable(r *TableVersions, hidden []*TableVersions) bool {
	chains, foreign := 0, false
	for _, table := range append(hidden[:len(hidden):len(hidden)], r) {
		table.eachChain(func(row *VersionChain) { chains, foreign = chains+1, foreign || row.newest.trx != t })
	}
	if t.ID != 0 || foreign || chains != len(t.changes) || !t.store.eachTableConflict(tableLock{r, t, true, true}, stopAtFirst) {
		return false
	}
	for _, o := range r.versionIndexes {
		for _, p := range o.ranges() { // the holder of a record lock has failed the test of the table lock
			if slices.ContainsFunc(p.rangeLocks.all(), func(l listedLock) bool { return l.lock.holder != t }) {
				return false
			}
		}
	}
	if _, err := t.AcquireTable(r, true, true); err != nil {
		return false
	}
	_, err := t.LockRange(r.versionIndexes[0], nil, nil, false, true)
	return err == nil
}
