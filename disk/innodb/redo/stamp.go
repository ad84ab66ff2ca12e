package redo

// WithoutCheckpoints calls `do` while no checkpoint is being written. A checkpoint reads its block and writes all of it
// back, so it would lose a concurrent change of the block's unused bytes.
func (l *Log) WithoutCheckpoints(do func() error) error {
	l.checkpointing.Lock()
	defer l.checkpointing.Unlock()
	return do()
}
