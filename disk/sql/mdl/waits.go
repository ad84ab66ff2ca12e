package mdl

// Blockers returns the owners that keep h waiting: those with a conflicting lock, or else those whose exclusive
// request is queued before the request of h.
func (l *Manager) Blockers(h *Owner) (blockers []*Owner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	want, ok := l.requests[h]
	if !ok {
		return nil
	}
	for _, u := range l.granted[want.table] {
		if u.blocks(h, want.mode) {
			blockers = append(blockers, u.owner)
		}
	}
	if len(blockers) > 0 {
		return blockers
	}
	for other, r := range l.requests {
		if other != h && r.table == want.table && r.mode == Exclusive {
			blockers = append(blockers, other)
		}
	}
	return blockers
}
