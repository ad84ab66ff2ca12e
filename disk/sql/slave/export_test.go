package slave

// CommitSingly gives each group its own commit. No thread may be running.
func (s *Slave) CommitSingly() { s.commitsSingly = true }
