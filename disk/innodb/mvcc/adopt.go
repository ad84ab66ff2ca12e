package mvcc

// Adopt takes over the old versions of a table whose secondary indexes have changed, so that snapshots stay intact. The
// table must have no uncommitted changes. Adopt returns the last commit whose old versions are in undo records, because
// a new index has no entries for those versions. The latch is held.
func (r *TableVersions) Adopt(old *TableVersions) (loggedSeq uint64) {
	r.changedSeq, r.loggedSeq, r.firstLoggedID = old.changedSeq, old.loggedSeq, old.firstLoggedID
	r.undoSeq.Store(old.undoSeq.Load())
	var versions []*Version
	old.versionIndexes[0].changed.Ascend(func(s *indexEntry) bool {
		row := s.row
		for v := row.newest; v != nil; v = v.older {
			versions = append(versions, v)
		}
		row.table, row.clears, row.newest = r, r.clears, nil
		for ; len(versions) > 0; versions = versions[:len(versions)-1] {
			v := versions[len(versions)-1]
			clear(v.fewEntries[:])
			row.push(v, len(r.versionIndexes), nil)
		}
		r.changed.Add(1)
		return true
	})
	for _, o := range old.versionIndexes {
		o.changed.Clear(false)
	}
	old.changed.Store(0)
	old.NotePagesChanged()
	return r.loggedSeq
}
