package ast

// The types in this file stand for keywords. The zero value of each means that no keyword was written, and String
// returns the keywords.

// Named returns the constant of type T whose String method returns the given keywords.
func Named[T interface {
	~uint8
	String() string
}](words string) T {
	for k := T(0); k == 0 || k.String() != ""; k++ {
		if k.String() == words {
			return k
		}
	}
	panic("BUG: no constant for the keywords " + words)
}

func keywordsOf[T ~uint8](k T, all []string) string {
	if int(k) < len(all) {
		return all[k]
	}
	return ""
}

// A ShowKind is what a SHOW statement shows.
type ShowKind uint8

const (
	_ ShowKind = iota
	ShowAuthors
	ShowBinlogEvents
	ShowCharset
	ShowCollation
	ShowColumns
	ShowContributors
	ShowCreateDatabase
	ShowCreateEvent
	ShowCreateFunction
	ShowCreateProcedure
	ShowCreateTable
	ShowCreateTrigger
	ShowCreateUser
	ShowCreateView
	ShowDatabases
	ShowEngineLogs
	ShowEngineMutex
	ShowEngineStatus
	ShowEngines
	ShowErrors
	ShowEvents
	ShowFunctionCode
	ShowFunctionStatus
	ShowGrants
	ShowKeys
	ShowMasterLogs
	ShowMasterStatus
	ShowOpenTables
	ShowPlugins
	ShowPrivileges
	ShowProcedureCode
	ShowProcedureStatus
	ShowProcesslist
	ShowProfile
	ShowProfiles
	ShowRelaylogEvents
	ShowSlaveHosts
	ShowSlaveStatus
	ShowStatus
	ShowTableStatus
	ShowTables
	ShowTriggers
	ShowVariables
	ShowWarnings
)

var showKindKeywords = []string{
	ShowAuthors: "authors", ShowBinlogEvents: "binlog events", ShowCharset: "charset", ShowCollation: "collation",
	ShowColumns: "columns", ShowContributors: "contributors", ShowCreateDatabase: "create database", ShowCreateEvent: "create event",
	ShowCreateFunction: "create function", ShowCreateProcedure: "create procedure", ShowCreateTable: "create table",
	ShowCreateTrigger: "create trigger", ShowCreateView: "create view", ShowDatabases: "databases", ShowEngineLogs: "engine logs",
	ShowEngineMutex: "engine mutex", ShowEngineStatus: "engine status", ShowEngines: "engines", ShowErrors: "errors",
	ShowEvents: "events", ShowFunctionCode: "function code", ShowFunctionStatus: "function status", ShowGrants: "grants",
	ShowKeys: "keys", ShowMasterLogs: "master logs", ShowMasterStatus: "master status", ShowOpenTables: "open tables",
	ShowPlugins: "plugins", ShowPrivileges: "privileges", ShowProcedureCode: "procedure code",
	ShowProcedureStatus: "procedure status", ShowProcesslist: "processlist", ShowProfile: "profile", ShowProfiles: "profiles",
	ShowRelaylogEvents: "relaylog events", ShowSlaveHosts: "slave hosts", ShowSlaveStatus: "slave status", ShowStatus: "status",
	ShowTableStatus: "table status", ShowTables: "tables", ShowTriggers: "triggers", ShowVariables: "variables",
	ShowWarnings: "warnings", ShowCreateUser: "create user",
}

func (k ShowKind) String() string { return keywordsOf(k, showKindKeywords) }

// An AdminAction is a table maintenance operation.
type AdminAction uint8

const (
	_ AdminAction = iota
	AdminAnalyze
	AdminCheck
	AdminChecksum
	AdminOptimize
	AdminRepair
	AdminCacheIndex
	AdminLoadIndex
)

var adminActionKeywords = []string{
	AdminAnalyze: "analyze", AdminCheck: "check", AdminChecksum: "checksum", AdminOptimize: "optimize", AdminRepair: "repair",
	AdminCacheIndex: "cache index", AdminLoadIndex: "load index",
}

func (k AdminAction) String() string { return keywordsOf(k, adminActionKeywords) }

// An XAAction is the verb of an XA statement.
type XAAction uint8

const (
	_ XAAction = iota
	XAStart
	XAEnd
	XAPrepare
	XACommit
	XARollback
	XARecover
)

var xaActionKeywords = []string{
	XAStart: "start", XAEnd: "end", XAPrepare: "prepare", XACommit: "commit", XARollback: "rollback", XARecover: "recover",
}

func (k XAAction) String() string { return keywordsOf(k, xaActionKeywords) }

// A FlushOption is one of the things that FLUSH flushes.
type FlushOption uint8

const (
	_ FlushOption = iota
	FlushTables
	FlushErrorLogs
	FlushEngineLogs
	FlushGeneralLogs
	FlushSlowLogs
	FlushBinaryLogs
	FlushRelayLogs
	FlushQueryCache
	FlushHosts
	FlushPrivileges
	FlushLogs
	FlushStatus
	FlushSlave
	FlushMaster
	FlushDesKeyFile
	FlushUserResources
)

var flushOptionKeywords = []string{
	FlushTables: "tables", FlushErrorLogs: "error logs", FlushEngineLogs: "engine logs", FlushGeneralLogs: "general logs",
	FlushSlowLogs: "slow logs", FlushBinaryLogs: "binary logs", FlushRelayLogs: "relay logs", FlushQueryCache: "query cache",
	FlushHosts: "hosts", FlushPrivileges: "privileges", FlushLogs: "logs", FlushStatus: "status", FlushSlave: "slave",
	FlushMaster: "master", FlushDesKeyFile: "des_key_file", FlushUserResources: "user_resources",
}

func (k FlushOption) String() string { return keywordsOf(k, flushOptionKeywords) }

// A ResetOption is one of the things that RESET resets.
type ResetOption uint8

const (
	_ ResetOption = iota
	ResetSlave
	ResetSlaveAll
	ResetMaster
	ResetQueryCache
)

var resetOptionKeywords = []string{
	ResetSlave: "slave", ResetSlaveAll: "slave all", ResetMaster: "master", ResetQueryCache: "query cache",
}

func (k ResetOption) String() string { return keywordsOf(k, resetOptionKeywords) }

// A ReplicationAction is a statement that controls the slave.
type ReplicationAction uint8

const (
	_ ReplicationAction = iota
	ChangeMaster
	StartSlave
	StopSlave
)

var replicationActionKeywords = []string{
	ChangeMaster: "change master", StartSlave: "start slave", StopSlave: "stop slave",
}

func (k ReplicationAction) String() string { return keywordsOf(k, replicationActionKeywords) }

// A Verb is CREATE, ALTER or DROP. It is used where one node type represents all three statements.
type Verb uint8

const (
	_ Verb = iota
	VerbCreate
	VerbAlter
	VerbDrop
)

var verbKeywords = []string{
	VerbCreate: "create", VerbAlter: "alter", VerbDrop: "drop",
}

func (k Verb) String() string { return keywordsOf(k, verbKeywords) }

// A GrantObject is the type of object that GRANT or REVOKE names.
type GrantObject uint8

const (
	GrantOnAny GrantObject = iota // no type is given, so it follows from the object's name
	GrantOnTable
	GrantOnFunction
	GrantOnProcedure
)

var grantObjectKeywords = []string{
	GrantOnTable: "table", GrantOnFunction: "function", GrantOnProcedure: "procedure",
}

func (k GrantObject) String() string { return keywordsOf(k, grantObjectKeywords) }

// A TLSKind is the REQUIRE clause of GRANT. TLSSpecified has a cipher, an issuer or a subject.
type TLSKind uint8

const (
	TLSUnchanged TLSKind = iota
	TLSNone
	TLSSSL
	TLSX509
	TLSSpecified
)

var tlsKindKeywords = []string{
	TLSNone: "none", TLSSSL: "ssl", TLSX509: "x509", TLSSpecified: "specified",
}

func (k TLSKind) String() string { return keywordsOf(k, tlsKindKeywords) }

// A PartitionMethod assigns rows to partitions.
type PartitionMethod uint8

const (
	_ PartitionMethod = iota
	ByRange
	ByList
	ByHash
	ByKey
)

var partitionMethodKeywords = []string{
	ByRange: "RANGE", ByList: "LIST", ByHash: "HASH", ByKey: "KEY",
}

func (k PartitionMethod) String() string { return keywordsOf(k, partitionMethodKeywords) }

// A PartitionOperation is what ALTER TABLE does to partitions.
type PartitionOperation uint8

const (
	PartitionBy PartitionOperation = iota // a new PARTITION BY clause
	PartitionAdd
	PartitionDrop
	PartitionCoalesce
	PartitionReorganize
	PartitionTruncate
	PartitionRebuild
	PartitionAnalyze
	PartitionCheck
	PartitionOptimize
	PartitionRepair
	PartitionRemove
)

var partitionOperationKeywords = []string{
	PartitionAdd: "add", PartitionDrop: "drop", PartitionCoalesce: "coalesce", PartitionReorganize: "reorganize",
	PartitionTruncate: "truncate", PartitionRebuild: "rebuild", PartitionAnalyze: "analyze", PartitionCheck: "check",
	PartitionOptimize: "optimize", PartitionRepair: "repair", PartitionRemove: "remove",
}

func (k PartitionOperation) String() string { return keywordsOf(k, partitionOperationKeywords) }

// IsRoutine reports whether the object is a stored function or procedure.
func (k GrantObject) IsRoutine() bool { return k == GrantOnFunction || k == GrantOnProcedure }
