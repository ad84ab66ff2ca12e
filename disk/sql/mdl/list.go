package mdl

// A Lock is granted to an owner, or awaited by it.
type Lock struct {
	Key     string
	Mode    Mode
	Pending bool
}

// LocksOf returns the locks of an owner, in no particular order.
func (l *Manager) LocksOf(h *Owner) (all []Lock) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h.private.mu.Lock()
	defer h.private.mu.Unlock()
	for _, held := range h.private.locks {
		all = append(all, Lock{Key: held.key, Mode: held.mode})
	}
	for key := range l.granted {
		if mode := l.heldMode(h, key); mode != 0 {
			all = append(all, Lock{Key: key, Mode: mode})
		}
	}
	if want, ok := l.requests[h]; ok {
		all = append(all, Lock{want.table, want.mode, true})
	}
	return all
}

var modeNames = [...]string{SharedRead: "SHARED_READ", SharedForUpdate: "SHARED_WRITE", SharedInsert: "SHARED_WRITE", SharedWrite: "SHARED_WRITE", ReadLocal: "SHARED_READ_ONLY",
	ReadOnly: "SHARED_READ_ONLY", Upgradable: "SHARED_UPGRADABLE", SharedNoWrite: "SHARED_NO_WRITE", Exclusive: "EXCLUSIVE"}

// String returns MySQL's name for the mode.
func (m Mode) String() string { return modeNames[m] }
