package mvcc

// Adopt takes over the old versions of a table whose secondary indexes have changed, so that snapshots stay intact. The
// table must have no uncommitted changes. Adopt returns the last commit whose old versions are in undo records, because
// a new index has no entries for those versions. The latch is held exclusively.
func (r *TableVersions) Adopt(old *TableVersions) (loggedSeq uint64) {
	r.changedSeq, r.loggedSeq, r.firstLoggedID = old.changedSeq, old.loggedSeq, old.firstLoggedID
	r.undoSeq.Store(old.undoSeq.Load())
	var versions []*Version
	g := new(Guard)
	old.eachChain(func(row *VersionChain) {
		for v := row.newest; v != nil; v = v.older {
			versions = append(versions, v)
		}
		row.table, row.home, row.newest = r, r.versionIndexes[0].partitionOf(row.Key), nil
		for ; len(versions) > 0; versions = versions[:len(versions)-1] {
			v := versions[len(versions)-1]
			clear(v.fewEntries[:])
			row.push(g, v, len(r.versionIndexes), nil)
		}
	})
	for _, o := range old.versionIndexes {
		o.clear(g)
	}
	old.NotePagesChanged()
	return r.loggedSeq
}
