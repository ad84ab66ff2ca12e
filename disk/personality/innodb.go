package personality

// StoresAutoIncrement reports whether InnoDB's AUTO_INCREMENT counter survives a restart. An UPDATE then advances it, too.
func (p Personality) StoresAutoIncrement() bool { return p == MySQL84 }

// LocksRowAfterRange reports whether a locking read also locks the first row past its range.
func (p Personality) LocksRowAfterRange() bool { return p == MySQL55 }

// HasInnoDBFulltext reports whether InnoDB tables can have FULLTEXT indexes. They must not be in a directory that MySQL 5.5
// can open: its cascades and its crash recovery change a table without reading the .frm file.
func (p Personality) HasInnoDBFulltext() bool { return p == MySQL84 }

// ReportsCascadeDepth reports whether a cascade that is too deep has its own error, which IGNORE does not skip.
func (p Personality) ReportsCascadeDepth() bool { return p == MySQL84 }
