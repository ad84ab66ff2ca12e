package tablecache

// EmptyMemoryTables removes the rows of all MEMORY tables, as a restart does. No session may be using them.
func (t *Cache) EmptyMemoryTables() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.memory {
		m.Truncate()
	}
}

// HasMemoryRows reports whether any MEMORY table may have rows. It does not wait for a table that is being opened.
func (t *Cache) HasMemoryRows() bool {
	if !t.mu.TryLock() {
		return true
	}
	defer t.mu.Unlock()
	for _, m := range t.memory {
		if m.Count() > 0 {
			return true
		}
	}
	return false
}
