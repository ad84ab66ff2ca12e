package personality

// EnforcesChecks reports whether a plain CHECK constraint is kept. MySQL 5.5 parses and discards it.
func (p Personality) EnforcesChecks() bool { return p == MySQL84 }

// KeepsDescendingKeys reports whether a definition keeps the DESC of a key part.
func (p Personality) KeepsDescendingKeys() bool { return p == MySQL84 }

// DefaultsToDynamicRows reports whether an InnoDB table without ROW_FORMAT is DYNAMIC, with key parts of 3072 bytes.
func (p Personality) DefaultsToDynamicRows() bool { return p == MySQL84 }

// ShowsDictionaryDefinitions reports whether definitions are printed as MySQL's data dictionary has them: without
// display widths, with the collations that were declared, and with constraints in the order of their names.
func (p Personality) ShowsDictionaryDefinitions() bool { return p == MySQL84 }

// ValidatesDefinitionsStrictly reports whether DDL refuses what MySQL 5.5 adjusts, such as a key that is too long.
func (p Personality) ValidatesDefinitionsStrictly() bool { return p == MySQL84 }

// NamesKeysAfterFiles reports whether a generated foreign key name begins with the table's encoded file name.
func (p Personality) NamesKeysAfterFiles() bool { return p != MySQL84 }

// TracksForeignKeys reports whether foreign keys follow renamed columns, and have an error code for each fault.
func (p Personality) TracksForeignKeys() bool { return p == MySQL84 }

// ShownKey returns the name of a key in the error for a duplicate.
func (p Personality) ShownKey(table, key string) string {
	if p == MySQL84 {
		return table + "." + key
	}
	return key
}

// ShownTable returns the name of a table in the error for an unknown one.
func (p Personality) ShownTable(schema, table string) string { return p.ShownKey(schema, table) }

// DropsTablesTogether reports whether DROP TABLE and DROP VIEW drop nothing unless they can drop all.
func (p Personality) DropsTablesTogether() bool { return p == MySQL84 }

// AltersOnline reports whether ALTER TABLE answers like online DDL: it admits writers, renames columns in place, does
// not validate unchanged values, and reports affected rows only where MySQL copies them.
func (p Personality) AltersOnline() bool { return p == MySQL84 }

// WarnsOfIgnoredRows reports whether IGNORE raises a warning for each duplicate, and also skips rows that violate a
// foreign key.
func (p Personality) WarnsOfIgnoredRows() bool { return p == MySQL84 }

// ChecksNullAfterTriggers reports whether a BEFORE trigger may supply the value of a NOT NULL column.
func (p Personality) ChecksNullAfterTriggers() bool { return p == MySQL84 }

// FillsAddedTimestamps reports whether existing rows get the current time in every new column with that default.
func (p Personality) FillsAddedTimestamps() bool { return p == MySQL84 }

// WarnsOfLaterFeatures reports whether DDL warns of a table that MySQL 5.5 cannot open.
func (p Personality) WarnsOfLaterFeatures() bool { return p == MySQL55 }

// ZeroDatesNeedStrictMode reports whether DDL accepts zero dates despite NO_ZERO_DATE, unless the mode is also strict.
func (p Personality) ZeroDatesNeedStrictMode() bool { return p == MySQL84 }

// StampsBeforeTriggers reports whether a BEFORE trigger sees, and may replace, the value of ON UPDATE CURRENT_TIMESTAMP.
func (p Personality) StampsBeforeTriggers() bool { return p == MySQL84 }

// FavorsDDL reports whether a deadlock between DDL and row locks is detected, and whether a cascade
// takes a metadata lock. Every deadlock then rolls back and ends its victim's transaction.
func (p Personality) FavorsDDL() bool { return p == MySQL84 }

// RefusesSnapshotsOlderThanTable reports whether a snapshot from before CREATE TABLE or TRUNCATE gets an error, instead of an
// empty table.
func (p Personality) RefusesSnapshotsOlderThanTable() bool { return p == MySQL84 }

// RenamesLockedTables reports whether RENAME TABLE works under LOCK TABLES, and a renamed table stays locked.
func (p Personality) RenamesLockedTables() bool { return p == MySQL84 }

// ForUpdateBlocksReadLocks reports whether LOCK TABLES … READ waits for the transactions that have read the table with
// FOR UPDATE.
func (p Personality) ForUpdateBlocksReadLocks() bool { return p == MySQL84 }

// KeepsStatisticsOptions reports whether a definition keeps STATS_PERSISTENT and its siblings.
func (p Personality) KeepsStatisticsOptions() bool { return p == MySQL84 }

// SelectsPartitions reports whether PARTITION (names) may follow the name of a table.
func (p Personality) SelectsPartitions() bool { return p == MySQL84 }

// HashesNewerRecords reports whether CHECKSUM TABLE, and the KEY partitioning of new tables, read values in MySQL 8's formats.
func (p Personality) HashesNewerRecords() bool { return p == MySQL84 }

// RefusesIdleClauses reports whether DDL refuses the clauses that panda would not act on, such as DATA DIRECTORY.
func (p Personality) RefusesIdleClauses() bool { return p == MySQL84 }

// CopiesColumnAttributes reports whether CREATE TABLE … SELECT keeps a column's CURRENT_TIMESTAMP clauses, its kind of
// geometry and its SRID.
func (p Personality) CopiesColumnAttributes() bool { return p == MySQL84 }

// CreatesKeysInWrittenOrder reports whether a key in a column's definition follows the keys that were written before it.
func (p Personality) CreatesKeysInWrittenOrder() bool { return p == MySQL84 }

// HasDefaultTmpEngine reports whether temporary tables use default_tmp_storage_engine, which is always InnoDB, instead of
// default_storage_engine.
func (p Personality) HasDefaultTmpEngine() bool { return p == MySQL84 }
