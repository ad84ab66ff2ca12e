package personality

// TranslatesMasterDDL reports whether a slave rewrites all DDL that would mean something else than it did on the
// master. Otherwise it only names the collation of MySQL 8's utf8mb4.
func (p Personality) TranslatesMasterDDL() bool { return p == MySQL84 }

// FollowsMySQL8 reports whether the definitions and accounts of a MySQL 8 master keep their meaning.
func (p Personality) FollowsMySQL8() bool { return p == MySQL84 }

// ReplicatesListedDatabases reports whether CREATE, ALTER and DROP DATABASE are applied to the databases of
// replicate-do-db, whatever the table rules say.
func (p Personality) ReplicatesListedDatabases() bool { return p == MySQL84 }

// HasCaseSensitiveTableRules reports whether replicate-do-table and its relatives follow lower_case_table_names.
// Otherwise they always ignore case.
func (p Personality) HasCaseSensitiveTableRules() bool { return p == MySQL84 }
