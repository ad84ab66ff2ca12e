package personality

// WritesNewerLog reports whether the binary log has the events of MySQL 8.4, with checksums and GTIDs.
func (p Personality) WritesNewerLog() bool { return p == MySQL84 }

// LogsByDefault reports whether mysqld writes a binary log unless an option turns it off.
func (p Personality) LogsByDefault() bool { return p == MySQL84 }

// LogsWithoutDatabase reports whether binlog-do-db admits the statements of a session that has no default database.
func (p Personality) LogsWithoutDatabase() bool { return p == MySQL84 }
