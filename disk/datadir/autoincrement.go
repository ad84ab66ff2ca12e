package datadir

// AutoIncrements is innodb.Engine.AutoIncrements. The other engines keep their counters in their own files.
func (d *Dir) AutoIncrements() map[string]uint64 {
	if e, err := innodbOf(d); err == nil {
		return e.AutoIncrements()
	}
	return nil
}

// ResumeAutoIncrements is innodb.Engine.ResumeAutoIncrements.
func (d *Dir) ResumeAutoIncrements(counters map[string]uint64) {
	if e, err := innodbOf(d); err == nil {
		e.ResumeAutoIncrements(counters)
	}
}
