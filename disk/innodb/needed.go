package innodb

// OwnFiles returns the names of the .ibd files that the dictionary refers to.
func (e *Engine) OwnFiles() (names []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for path, entry := range e.tables {
		if entry.space != 0 {
			names = append(names, path+".ibd")
		}
	}
	return names
}

// HasOwnFile reports whether the dictionary refers to an .ibd file for a table or partition.
func (e *Engine) HasOwnFile(path string) bool {
	entry := e.dictionaryEntry(path)
	return entry != nil && entry.space != 0
}

// HasSystemFiles reports whether the engine uses ibdata1 and a redo log.
func (e *Engine) HasSystemFiles() bool { return e.store != nil }
