package tablecache

// EmptyMemoryTables removes the rows of all MEMORY tables, as a restart does. No session may be using them.
func (t *Cache) EmptyMemoryTables() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.memory {
		m.Truncate()
	}
}
