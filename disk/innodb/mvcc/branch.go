package mvcc

// Absorb makes the changes and row locks of another transaction the newest ones of t. The branch has not spilled, has no
// shared record locks, and must be ended afterwards. The latch is held exclusively.
func (t *Trx) Absorb(branch *Trx) {
	for _, c := range branch.changes {
		t.changes = append(t.changes, c)
		c.Version.trx, c.Version.changeNo = t, t.Changes()
	}
	for _, h := range branch.locks {
		if h.record != nil {
			h.record.exclusive = t
			continue
		}
		for _, r := range h.index.ranges() {
			if r.rangeLocks.moveToList(h.keyRange); r.rangeLocks.soleHolder == branch {
				r.rangeLocks.soleHolder = t
			}
		}
		h.keyRange.holder = t
	}
	t.charge(branch.Bytes())
	branch.charge(-branch.Bytes())
	t.locks, t.bytes, t.lockBytes = append(t.locks, branch.locks...), t.bytes+branch.bytes, t.lockBytes+branch.lockBytes
	t.overfull = t.bytes > t.spillLimit()
	branch.changes, branch.locks, branch.bytes, branch.lockBytes = nil, nil, 0, 0
}
