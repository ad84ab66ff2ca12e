package innodb

// WithoutCheckpoints calls `do`, which may change the unused bytes of the redo log's checkpoint blocks. It must not use
// the engine.
func (e *Engine) WithoutCheckpoints(do func() error) error {
	if e.store == nil {
		return do()
	}
	return e.store.log.WithoutCheckpoints(do)
}
