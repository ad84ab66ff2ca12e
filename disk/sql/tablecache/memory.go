package tablecache

// EmptyMemoryTables removes the rows of all MEMORY tables, as a restart does. No session may be using them.
func (t *Cache) EmptyMemoryTables() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.memory {
		m.Truncate()
	}
}

// HasMemoryRows reports whether any MEMORY table has rows. It does not block: the result `known` is false while a table
// is being opened.
func (t *Cache) HasMemoryRows() (has, known bool) {
	if !t.mu.TryLock() {
		return false, false
	}
	defer t.mu.Unlock()
	for _, m := range t.memory {
		if m.Count() > 0 {
			return true, true
		}
	}
	return false, true
}
