package innodb

// RecoverFileNames gives each tablespace file the name that the dictionary has for it. Open does that only after a crash,
// but the rename of a file can also fail. No table may be open.
func (e *Engine) RecoverFileNames() error { return e.recoverFileNames() }
