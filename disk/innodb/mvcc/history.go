package mvcc

// A historyEntry is a row that a commit changed while a read view still needed its old version.
type historyEntry struct {
	seq   uint64
	row   *VersionChain
	bytes int64
}

// spareHistoryMax is the largest empty history list that keeps its memory.
const spareHistoryMax = 256

// HistoryLength returns how many committed changes are not purged yet.
func (s *Store) HistoryLength() (n int) {
	for i := range s.stripes {
		p := &s.stripes[i]
		p.historyMu.Lock()
		n += len(p.history)
		p.historyMu.Unlock()
	}
	return n
}

func (s *Store) isHistoryFull() bool {
	bytes := int64(0)
	for i := range s.stripes {
		bytes += s.stripes[i].historyBytes.Load()
	}
	return bytes >= s.capped(s.HistoryBytes)
}

// addToHistory appends entries to the history list of the Guard's stripe.
func (g *Guard) addToHistory(entries []historyEntry) {
	if len(entries) == 0 {
		return
	}
	g.releasePartitions()
	p, bytes := g.stripe, int64(0)
	for _, e := range entries {
		bytes += e.bytes
	}
	p.historyMu.Lock()
	defer p.historyMu.Unlock()
	if p.history = append(p.history, entries...); len(p.history) == len(entries) {
		p.oldestChange.Store(entries[0].seq)
	}
	p.historyBytes.Add(bytes)
}

// hasWorkForPurge reports whether all read views see a commit whose old versions still exist. It needs no latch.
func (s *Store) hasWorkForPurge() bool {
	seq, stripes := s.purgeSeq.Load()-1, s.stripes
	for i := range stripes {
		seq = min(seq, stripes[i].oldestChange.Load())
	}
	return seq != noSeq && seq <= s.oldestView()
}

// purge drops the versions that no read view can see any more.
func (g *Guard) purge() {
	s := g.store
	s.wakePurgeIfDue()
	oldest := s.oldestView()
	for i := range s.stripes {
		g.purgeStripe(&s.stripes[i], oldest)
	}
}

func (g *Guard) purgeStripe(p *stripe, oldest uint64) {
	if p.oldestChange.Load() > oldest {
		return
	}
	g.releasePartitions()
	p.historyMu.Lock()
	defer p.historyMu.Unlock()
	n, bytes := 0, int64(0)
	for ; n < len(p.history) && p.history[n].seq <= oldest; n++ {
		r := p.history[n].row
		g.latchOnly(r.home)
		r.purge(g, oldest)
		r.recycle()
		bytes += p.history[n].bytes
	}
	g.releasePartitions()
	p.historyBytes.Add(-bytes)
	clear(p.history[:n]) // the array must not keep the purged entries' rows alive
	if n < len(p.history) {
		p.history = p.history[n:]
		p.oldestChange.Store(p.history[0].seq)
		return
	}
	if p.history = p.history[:0]; cap(p.history) > spareHistoryMax {
		p.history = nil
	}
	p.oldestChange.Store(noSeq)
}

// PurgeAfter asks for WakePurge once all read views see a commit.
func (s *Store) PurgeAfter(seq uint64) { s.setPurgeSeq(seq + 1) }

// CancelPurge withdraws the request of PurgeAfter.
func (s *Store) CancelPurge() { s.setPurgeSeq(0) }

func (s *Store) setPurgeSeq(seq uint64) {
	if s.purgeSeq.Load() != seq { // every transaction reads the field
		s.purgeSeq.Store(seq)
	}
}

func (s *Store) wakePurgeIfDue() {
	if seq := s.purgeSeq.Load(); seq != 0 && seq-1 <= s.oldestView() {
		s.WakePurge()
	}
}

// dropRowsMin is the number of rows from which dropAll is faster than a purge of each.
const dropRowsMin = 8

// dropAll drops the chains of rows whose newest versions all readers see, if they are all the chains of one table.
func (g *Guard) dropAll(rows []*VersionChain) bool {
	if len(rows) < dropRowsMin {
		return false
	}
	table := rows[0].table
	for _, r := range rows {
		if r.table != table {
			return false
		}
	}
	if table.chainCount() != len(rows) {
		return false
	}
	g.releasePartitions()
	defer g.releasePartitions()
	for _, r := range table.versionIndexes[0].ranges() {
		g.require(r.partition)
	}
	for _, r := range rows {
		if r.pins > 0 {
			return false
		}
	}
	if table.chainCount() != len(rows) {
		return false
	}
	for _, x := range table.versionIndexes {
		x.clear(g)
	}
	for _, r := range rows {
		r.newest = nil
	}
	return true
}

// clear removes all entries. All partitions of the clustered index are held.
func (x *Index) clear(g *Guard) {
	for _, r := range x.ranges() {
		if r.isEmpty() {
			continue
		}
		visited := g.visit(r.partition)
		r.changed.Clear(true)
		if r.removed.Store(r.added.Load()); visited {
			g.unlock(r.partition)
		}
	}
}
