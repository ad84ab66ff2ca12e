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

// HasSystemFiles reports whether the engine uses ibdata1 and a redo log.
func (e *Engine) HasSystemFiles() bool { return e.store != nil }
