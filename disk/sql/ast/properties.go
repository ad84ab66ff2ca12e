package ast

// Properties describes one kind of statement. Kinds are finer than node types: CREATE TEMPORARY TABLE and CREATE TABLE
// are different kinds.
type Properties struct {
	Name    string // the statement's keywords, for messages
	Counter string // its status variable without "Com_", if it has one
	Number  int    // its position in AllProperties
	flags   Property
}

// PropertiesOf returns the properties of a statement's kind.
func PropertiesOf(s Statement) *Properties { return s.properties() }

// Has reports whether the kind has any of the given properties.
func (p *Properties) Has(any Property) bool { return p.flags&any != 0 }

// A Property is a fact about a kind of statement, or a set of such facts.
type Property uint32

const (
	CommitsImplicitly      Property = 1 << iota // the open transaction is committed before the statement runs
	EndsTransaction                             // it commits or rolls back by itself
	WritesRows                                  // INSERT, REPLACE, UPDATE, DELETE and LOAD DATA
	Defines                                     // DDL and account management
	ChangesData                                 // it counts towards max_updates_per_hour, and read_only refuses it unless its tables are temporary
	ChangesReplication                          // the read port refuses it, although read_only permits it
	ReadsNoTables                               // it can reach no table, so a replica need not catch up first
	ReturnsRows                                 // it sends a result set, so it is not allowed in functions and triggers
	DynamicSQL                                  // PREPARE, EXECUTE and DEALLOCATE, which functions and triggers may not use
	Reloads                                     // FLUSH and RESET, which functions and triggers may not use
	Preparable                                  // it can be prepared; clients must send other statements as text
	Cacheable                                   // the parse cache may keep it
	RefusedUnderLockTables                      // refused no matter which tables are locked
	NotProfiled                                 // SHOW PROFILES does not list it
	Administrative                              // log_slow_admin_statements decides whether the slow log has it

	// A statement clears the previous warnings if it raises a condition or uses a table. The following properties are
	// exceptions to that rule.

	ClearsWarnings // even if it reaches no table
	KeepsWarnings  // even if it uses tables
	ShowsWarnings  // it lists the warnings, and never changes them
	DiscardsError  // SHOW WARNINGS does not list its error
)

const (
	dml         = WritesRows | ChangesData | Preparable | Cacheable
	ddl         = Defines | ChangesData | CommitsImplicitly
	show        = ReturnsRows | Preparable
	maintenance = ReturnsRows | CommitsImplicitly
	flush       = Reloads | CommitsImplicitly | Preparable
)

// AllProperties lists every kind of statement.
var AllProperties []*Properties

func newKind(name, counter string, flags Property) *Properties {
	p := &Properties{name, counter, len(AllProperties), flags}
	AllProperties = append(AllProperties, p)
	return p
}

// The table of statement kinds. TestStatementKinds in package sql compares each row with MySQL.
var (
	// Queries and changes of rows.
	kindSelect         = newKind("SELECT", "select", Preparable|Cacheable|ReturnsRows)
	kindSelectFrom     = newKind("SELECT", "select", Preparable|Cacheable|ReturnsRows|ClearsWarnings)
	kindSelectInto     = newKind("SELECT", "select", Preparable)
	kindSelectFromInto = newKind("SELECT", "select", Preparable|ClearsWarnings)
	kindInsert         = newKind("INSERT", "insert", dml)
	kindInsertSelect   = newKind("INSERT", "insert_select", dml)
	kindReplace        = newKind("REPLACE", "replace", dml)
	kindReplaceSelect  = newKind("REPLACE", "replace_select", dml)
	kindUpdate         = newKind("UPDATE", "update", dml)
	kindUpdateMulti    = newKind("UPDATE", "update_multi", dml)
	kindDelete         = newKind("DELETE", "delete", dml)
	kindDeleteMulti    = newKind("DELETE", "delete_multi", dml)
	kindLoadData       = newKind("LOAD DATA", "load", WritesRows|ChangesData)
	kindDo             = newKind("DO", "do", Preparable)
	kindCall           = newKind("CALL", "call_procedure", Preparable)
	kindExplain        = newKind("EXPLAIN", "select", Preparable|ReturnsRows)
	kindHandlerOpen    = newKind("HANDLER", "ha_open", ClearsWarnings|RefusedUnderLockTables)
	kindHandlerRead    = newKind("HANDLER", "ha_read", ClearsWarnings|RefusedUnderLockTables|ReturnsRows)
	kindHandlerClose   = newKind("HANDLER", "ha_close", ClearsWarnings|RefusedUnderLockTables)

	// Definitions.
	kindCreateSchema     = newKind("CREATE DATABASE", "create_db", ddl|Preparable|RefusedUnderLockTables)
	kindAlterSchema      = newKind("ALTER DATABASE", "alter_db", ddl|RefusedUnderLockTables)
	kindUpgradeSchema    = newKind("ALTER DATABASE", "alter_db_upgrade", ddl|Preparable|RefusedUnderLockTables)
	kindDropSchema       = newKind("DROP DATABASE", "drop_db", ddl|Preparable|RefusedUnderLockTables)
	kindCreateTable      = newKind("CREATE TABLE", "create_table", ddl|Preparable)
	kindCreateTemporary  = newKind("CREATE TEMPORARY TABLE", "create_table", Defines|ChangesData|Preparable|ClearsWarnings)
	kindAlterTable       = newKind("ALTER TABLE", "alter_table", ddl|Preparable|Administrative)
	kindCreateIndex      = newKind("CREATE INDEX", "create_index", ddl|Preparable|Administrative)
	kindDropIndex        = newKind("DROP INDEX", "drop_index", ddl|Preparable|Administrative)
	kindDropTable        = newKind("DROP TABLE", "drop_table", ddl|Preparable|ClearsWarnings)
	kindDropTemporary    = newKind("DROP TEMPORARY TABLE", "drop_table", Defines|ChangesData|Preparable|ClearsWarnings)
	kindRenameTable      = newKind("RENAME TABLE", "rename_table", ddl|Preparable|RefusedUnderLockTables)
	kindTruncate         = newKind("TRUNCATE", "truncate", ddl|Preparable)
	kindCreateView       = newKind("CREATE VIEW", "create_view", ddl|Preparable|RefusedUnderLockTables|ClearsWarnings)
	kindAlterView        = newKind("ALTER VIEW", "create_view", ddl|RefusedUnderLockTables|ClearsWarnings)
	kindDropView         = newKind("DROP VIEW", "drop_view", ddl|Preparable|RefusedUnderLockTables|ClearsWarnings)
	kindCreateProcedure  = newKind("CREATE PROCEDURE", "create_procedure", ddl|RefusedUnderLockTables)
	kindAlterProcedure   = newKind("ALTER PROCEDURE", "alter_procedure", ddl|RefusedUnderLockTables)
	kindDropProcedure    = newKind("DROP PROCEDURE", "drop_procedure", ddl|RefusedUnderLockTables)
	kindCreateFunction   = newKind("CREATE FUNCTION", "create_function", ddl|RefusedUnderLockTables)
	kindAlterFunction    = newKind("ALTER FUNCTION", "alter_function", ddl|RefusedUnderLockTables)
	kindDropFunction     = newKind("DROP FUNCTION", "drop_function", ddl|RefusedUnderLockTables)
	kindCreateTrigger    = newKind("CREATE TRIGGER", "create_trigger", ddl)
	kindDropTrigger      = newKind("DROP TRIGGER", "drop_trigger", ddl|KeepsWarnings)
	kindCreateEvent      = newKind("CREATE EVENT", "create_event", ddl|RefusedUnderLockTables)
	kindAlterEvent       = newKind("ALTER EVENT", "alter_event", ddl|RefusedUnderLockTables)
	kindDropEvent        = newKind("DROP EVENT", "drop_event", ddl|RefusedUnderLockTables)
	kindLoadableFunction = newKind("CREATE FUNCTION … SONAME", "create_udf", 0)
	kindTablespace       = newKind("TABLESPACE", "alter_tablespace", 0)
	kindCreateServer     = newKind("CREATE SERVER", "create_server", CommitsImplicitly)
	kindAlterServer      = newKind("ALTER SERVER", "alter_server", CommitsImplicitly)
	kindDropServer       = newKind("DROP SERVER", "drop_server", CommitsImplicitly)

	// Accounts.
	kindCreateUser     = newKind("CREATE USER", "create_user", ddl|Preparable)
	kindDropUser       = newKind("DROP USER", "drop_user", ddl|Preparable)
	kindRenameUser     = newKind("RENAME USER", "rename_user", ddl|Preparable)
	kindGrant          = newKind("GRANT", "grant", ddl|Preparable)
	kindGrantOnObject  = newKind("GRANT", "grant", ddl|Preparable|ClearsWarnings)
	kindRevoke         = newKind("REVOKE", "revoke", ddl|Preparable)
	kindRevokeOnObject = newKind("REVOKE", "revoke", ddl|Preparable|ClearsWarnings)
	kindRevokeAll      = newKind("REVOKE ALL", "revoke_all", ddl)
	kindSetPassword    = newKind("SET PASSWORD", "set_option", CommitsImplicitly|Preparable)

	// The session and its transaction.
	kindSet                 = newKind("SET", "set_option", Preparable)
	kindUse                 = newKind("USE", "", 0)
	kindBegin               = newKind("BEGIN", "begin", EndsTransaction|Cacheable|ReadsNoTables)
	kindBeginSnapshot       = newKind("BEGIN", "begin", EndsTransaction|Cacheable)
	kindCommit              = newKind("COMMIT", "commit", EndsTransaction|Preparable|Cacheable|ReadsNoTables)
	kindRollback            = newKind("ROLLBACK", "rollback", EndsTransaction|Preparable|Cacheable|ReadsNoTables)
	kindSavepoint           = newKind("SAVEPOINT", "savepoint", ReadsNoTables)
	kindReleaseSavepoint    = newKind("RELEASE SAVEPOINT", "release_savepoint", ReadsNoTables)
	kindRollbackToSavepoint = newKind("ROLLBACK TO SAVEPOINT", "rollback_to_savepoint", Cacheable|ReadsNoTables)
	kindXAStart             = newKind("XA START", "xa_start", 0)
	kindXAEnd               = newKind("XA END", "xa_end", 0)
	kindXAPrepare           = newKind("XA PREPARE", "xa_prepare", 0)
	kindXACommit            = newKind("XA COMMIT", "xa_commit", 0)
	kindXARollback          = newKind("XA ROLLBACK", "xa_rollback", 0)
	kindXARecover           = newKind("XA RECOVER", "xa_recover", 0)
	kindLockTables          = newKind("LOCK TABLES", "lock_tables", CommitsImplicitly)
	kindUnlockTables        = newKind("UNLOCK TABLES", "unlock_tables", ReadsNoTables)
	kindPrepare             = newKind("PREPARE", "prepare_sql", DynamicSQL)
	kindExecute             = newKind("EXECUTE", "execute_sql", DynamicSQL)
	kindDeallocate          = newKind("DEALLOCATE PREPARE", "dealloc_sql", DynamicSQL)
	kindSignal              = newKind("SIGNAL", "signal", 0)
	kindResignal            = newKind("RESIGNAL", "resignal", 0)
	kindComment             = newKind("comment", "empty_query", ReadsNoTables)
	kindCompound            = newKind("compound statement", "", 0)

	// Information. Each SHOW has a counter of its own.
	kindShow           = newKind("SHOW", "", show)
	kindShowWarnings   = newKind("SHOW", "", show|ShowsWarnings)
	kindShowProfiles   = newKind("SHOW", "", show|NotProfiled)
	kindShowTables     = newKind("SHOW", "", show|DiscardsError)
	kindShowOpenTables = newKind("SHOW", "", show|ClearsWarnings)
	kindShowThreads    = newKind("SHOW", "", show|KeepsWarnings)
	kindDescribe       = newKind("DESCRIBE", "show_fields", show|DiscardsError)
	kindHelp           = newKind("HELP", "help", ReturnsRows|KeepsWarnings)

	// Administration.
	kindAnalyze          = newKind("ANALYZE TABLE", "analyze", maintenance|Preparable|Administrative)
	kindCheck            = newKind("CHECK TABLE", "check", maintenance|Administrative)
	kindChecksum         = newKind("CHECKSUM TABLE", "checksum", ReturnsRows|Preparable)
	kindOptimize         = newKind("OPTIMIZE TABLE", "optimize", maintenance|Preparable|Administrative)
	kindRepair           = newKind("REPAIR TABLE", "repair", maintenance|Preparable|Administrative)
	kindCacheIndex       = newKind("CACHE INDEX", "assign_to_keycache", maintenance|Preparable)
	kindLoadIndex        = newKind("LOAD INDEX", "preload_keys", maintenance|Preparable)
	kindFlush            = newKind("FLUSH", "flush", flush|KeepsWarnings)
	kindFlushNamedTables = newKind("FLUSH", "flush", flush|ClearsWarnings)
	kindFlushReplication = newKind("FLUSH", "flush", flush|KeepsWarnings|ChangesReplication)
	kindResetQueryCache  = newKind("RESET", "reset", flush)
	kindResetReplication = newKind("RESET", "reset", flush|ChangesReplication)
	kindPurge            = newKind("PURGE", "purge", ChangesReplication)
	kindKill             = newKind("KILL", "kill", Preparable|ReadsNoTables)
	kindChangeMaster     = newKind("CHANGE MASTER", "change_master", Preparable|ChangesReplication)
	kindStartSlave       = newKind("START SLAVE", "slave_start", Preparable|ChangesReplication)
	kindStopSlave        = newKind("STOP SLAVE", "slave_stop", Preparable|ChangesReplication)
	kindBinlog           = newKind("BINLOG", "binlog", Preparable|ChangesReplication)
	kindInstallPlugin    = newKind("INSTALL PLUGIN", "install_plugin", CommitsImplicitly|ChangesData|Preparable|ChangesReplication)
	kindUninstallPlugin  = newKind("UNINSTALL PLUGIN", "uninstall_plugin", CommitsImplicitly|ChangesData|Preparable|ChangesReplication)
)
