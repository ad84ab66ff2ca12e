package innodb

// Tables returns the paths of the tables and partitions in the dictionary, and whether each has an .ibd file.
func (e *Engine) Tables() map[string]bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	tables := make(map[string]bool, len(e.tables))
	for path, entry := range e.tables {
		tables[path] = entry.space != 0
	}
	return tables
}

// HasOwnFile reports whether the dictionary refers to an .ibd file for a table or partition.
func (e *Engine) HasOwnFile(path string) bool {
	entry := e.dictionaryEntry(path)
	return entry != nil && entry.space != 0
}

// HasSystemFiles reports whether the engine uses ibdata1 and a redo log.
func (e *Engine) HasSystemFiles() bool { return e.store != nil }
