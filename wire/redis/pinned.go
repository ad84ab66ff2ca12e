package redis

// On the short path, GET sends a large value straight from the arena. A command that changes a pinned value must copy
// it, so the output is written before the client's next command that could do so.

const (
	// pinnedValueMin is a size at which the saved copy pays for an extra write.
	pinnedValueMin = 32 << 10
	// pinnedValueMax limits the copy that another client's SETBIT or SETRANGE may have to make.
	pinnedValueMax = 1 << 20
	// pinnedOutputMax is the total at which the output is written. It limits what a slow client keeps in the arena.
	pinnedOutputMax = 2 << 20
	// All clients together may pin 1/pinnedShare of the store, so that stalled readers cannot fill it.
	pinnedShare = 16
)

// pinBudget counts the bytes that a server's unwritten replies have pinned.
type pinBudget struct{ server *Server }

// take adds n bytes, unless that would exceed the budget.
func (b pinBudget) take(n int) bool {
	s := b.server
	if _, limit := s.env.Store.MemoryBytes(); s.pinnedBytes.Add(int64(n)) > limit/pinnedShare {
		s.pinnedBytes.Add(-int64(n))
		return false
	}
	return true
}

// Release implements wire.Releaser.
func (b pinBudget) Release(token uint64) {
	store := b.server.env.Store
	b.server.pinnedBytes.Add(-int64(store.PinnedLen(token)))
	store.Release(token)
}

// getPinned answers the running GET without copying the value, and reports whether it did. It does so only if the output
// goes directly to an event loop, which sets Out.Cap.
func (w *worker) getPinned() bool {
	c, s := &w.call, w.current
	if w.Out.Cap == 0 || s.trusted || s.deliveries != nil || w.server.isMember() {
		return false
	}
	budget := pinBudget{w.server}
	v, ok := w.space.PinString(c.Args[1], func(n int) bool { return n >= pinnedValueMin && n <= pinnedValueMax && budget.take(n) })
	if !ok {
		return false
	}
	c.BulkHeader(v.Len())
	w.Out.Buf = c.Buf
	for offset := 0; offset < v.Len(); {
		piece := v.Segment(offset)
		if offset += len(piece); offset < v.Len() {
			w.Out.Pin(piece, nil, 0)
		} else {
			w.Out.Pin(piece, budget, v.Token())
		}
	}
	c.Buf = append(c.Buf, "\r\n"...)
	w.pinnedBytes += v.Len()
	return true
}
