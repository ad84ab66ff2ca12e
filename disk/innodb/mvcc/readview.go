package mvcc

// A ReadView is a snapshot: everything committed up to one point, plus its own transaction's changes.
type ReadView struct {
	seq         uint64
	trx         *Trx     // nil: the view of a whole transaction
	changeLimit int      // how many of the transaction's changes are visible; a statement must not see its own later changes
	latest      bool     // sees the latest committed versions
	dirty       bool     // also sees uncommitted versions
	locking     bool     // belongs to a locking read
	ids         Snapshot // the same point in time, for records in the pages

	stripe       *stripe // nil: closed
	older, newer *ReadView
}

// openLatest makes a view see the last commit. The latch and p.mu are held.
func (s *Store) openLatest(p *stripe, v *ReadView) {
	if p.views.newer == &p.views {
		p.oldestView.Store(s.seq.Load()) // a purge that misses this store has read no higher number than the next line does
	}
	v.seq = s.seq.Load()
	v.ids = Snapshot{s.idLimit.Load(), s.activeIDs}
	v.linkAfter(p, p.views.older)
	p.noteOldestView()
}

// linkAfter inserts the view into the ring of open views.
func (v *ReadView) linkAfter(p *stripe, older *ReadView) {
	v.stripe, v.older, v.newer = p, older, older.newer
	v.older.newer, v.newer.older = v, v
}

func (p *stripe) noteOldestView() (changed bool) {
	seq := uint64(noSeq)
	if v := p.views.newer; v != &p.views {
		seq = v.seq
	}
	if changed = seq != p.oldestView.Load(); changed {
		p.oldestView.Store(seq)
	}
	return changed
}

// close reports whether the view was the last one with its stripe's lowest sequence number.
func (v *ReadView) close() (wasOldest bool) {
	p := v.stripe
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	v.older.newer, v.newer.older = v.newer, v.older
	v.stripe, v.older, v.newer = nil, nil, nil
	return p.noteOldestView()
}

// OpenView initializes a cursor's read view. A locking read sees the latest committed state, and a dirty read also sees
// uncommitted changes. Any other read sees the transaction's snapshot. The latch is held.
func (t *Trx) OpenView(v *ReadView, locking, dirty bool) {
	p := t.Guard.stripe
	p.mu.Lock()
	defer p.mu.Unlock()
	*v = ReadView{trx: t, changeLimit: t.Changes(), latest: locking || dirty, dirty: dirty && !locking, locking: locking}
	if v.latest {
		t.store.openLatest(p, v)
		return
	}
	if t.view == nil {
		t.view = new(ReadView)
		t.store.openLatest(p, t.view)
	}
	v.seq, v.ids = t.view.seq, t.view.ids
	v.linkAfter(p, t.view) // both views have the same sequence number
}

// TakeSnapshot opens the transaction's view, which must not exist yet. The latch is not held.
func (t *Trx) TakeSnapshot() {
	p := t.Guard.stripe
	t.store.Latch.holders.enter(p.number)
	defer t.store.Latch.holders.leave(p.number)
	p.mu.Lock()
	defer p.mu.Unlock()
	t.view = new(ReadView)
	t.store.openLatest(p, t.view)
}

// HasView reports whether the transaction has taken its snapshot. It needs no latch.
func (t *Trx) HasView() bool { return t.view != nil }

// DropView discards the snapshot, so that the next read takes a new one. The latch is held.
func (t *Trx) DropView() {
	if v := t.view; v != nil {
		if t.view = nil; v.close() && t.store.hasWorkForPurge() {
			t.Guard.purge()
		}
	}
}

// CopyView opens a read view that sees the same data as another open view.
func CopyView(v, of *ReadView) {
	of.stripe.mu.Lock()
	defer of.stripe.mu.Unlock()
	*v = *of
	v.linkAfter(of.stripe, of)
}

// ReleaseView closes a cursor's read view. The latch is not held.
func (g *Guard) ReleaseView(v *ReadView) {
	if v.close() && g.store.hasWorkForPurge() {
		g.Enter()
		defer g.Leave()
		g.purge()
	}
}

// oldestView returns the newest commit that all open and future read views see. It needs no latch.
func (s *Store) oldestView() uint64 {
	seq, stripes := s.seq.Load(), s.stripes
	for i := range stripes {
		seq = min(seq, stripes[i].oldestView.Load())
	}
	return seq
}

// A Horizon is the point up to which all open and future read views see every commit. Versions that were replaced
// before it are no longer needed.
type Horizon struct {
	Snapshot
	Seq uint64
	// HistoryFull means that commits must write undo records, because the memory for old versions is full.
	HistoryFull bool
}

// Horizon returns the current horizon. The latch is not held.
func (s *Store) Horizon() (h Horizon) {
	s.Latch.RLock()
	defer s.Latch.RUnlock()
	h.Seq = s.seq.Load()
	h.Snapshot = Snapshot{s.idLimit.Load(), s.activeIDs}
	hasViews, stripes := false, s.stripes
	for i := range stripes {
		if seq := stripes[i].oldestView.Load(); seq != noSeq {
			if hasViews = true; seq <= h.Seq {
				stripes[i].lower(&h)
			}
		}
	}
	h.HistoryFull = hasViews && s.isHistoryFull()
	return h
}

// PeekHorizon is like Horizon, but takes no lock. The Snapshot of its result sees no transaction.
func (s *Store) PeekHorizon() Horizon {
	seq, oldest, stripes := s.seq.Load(), uint64(noSeq), s.stripes
	for i := range stripes {
		oldest = min(oldest, stripes[i].oldestView.Load())
	}
	return Horizon{Seq: min(seq, oldest), HistoryFull: oldest != noSeq && s.isHistoryFull()}
}

// lower moves a horizon back to the stripe's oldest view.
func (p *stripe) lower(h *Horizon) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if v := p.views.newer; v != &p.views && (v.seq < h.Seq || v.seq == h.Seq && v.ids.limit <= h.limit) {
		h.Snapshot, h.Seq = v.ids, v.seq
	}
}
