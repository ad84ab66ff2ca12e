package ast

// Scope is the scope of a system variable.
type Scope uint8

const (
	ScopeDefault Scope = iota // not specified
	ScopeSession
	ScopeGlobal
	ScopeLocal // a variable of a stored program or of the session
)

type (
	// A SetStatement is SET with all of its assignments.
	SetStatement struct {
		Items   []Assignment
		OneShot bool // SET ONE_SHOT
	}
	// An Assignment is one item of a SET statement. Kind says which fields apply.
	Assignment struct {
		Kind               AssignmentKind
		Scope              Scope
		Persistence        Persistence // unless it is Transient, Scope is ScopeGlobal
		Unscoped           bool        // @@name without GLOBAL or SESSION; Scope is ScopeSession
		Group, Name        string
		Value              Expr // nil: DEFAULT
		Charset, Collation string
		Account            *Account
		Roles              *RoleSet
		IfExists           bool
		Isolation          string // READ UNCOMMITTED …; "": unchanged
		Access             AccessMode
	}

	Use struct{ Schema string }

	Begin struct {
		Snapshot bool
		Access   AccessMode
	}
	// EndTransaction is COMMIT or ROLLBACK.
	EndTransaction struct {
		Rollback           bool
		Chain, Release     bool
		To                 string // ROLLBACK TO SAVEPOINT
		NoChain, NoRelease bool   // these override completion_type
	}
	Savepoint struct {
		Name    string
		Release bool
	}
	XA struct {
		Action                          XAAction
		Global, Branch                  []byte
		Format                          uint64
		Join, Resume, Suspend, OnePhase bool // OnePhase is ONE PHASE
		Migrate, ConvertXID             bool
	}

	LockTables struct{ Tables []LockedTable }
	// LockedTable is one table of a LOCK TABLES statement.
	LockedTable struct {
		Table                         *TableName
		Write, LowPriority, ReadLocal bool // ReadLocal is READ LOCAL
	}
	UnlockTables struct{}

	// Show is any SHOW statement.
	Show struct {
		What         ShowKind
		Full         bool
		Scope        Scope
		Schema, Name string // name of a table, view, routine or engine; Schema also holds the database of FROM
		Like         []byte // nil: none
		Where        Expr
		Limit        *Limit
		Account      *Account
		Using        []Account // the roles of SHOW GRANTS
		Count        bool      // SHOW COUNT(*) WARNINGS
		File         string
		Position     uint64
		Types        []string // of SHOW PROFILE
		Query        int
		IfNotExists  bool // of SHOW CREATE DATABASE
		ReplicaTerms bool // the statement is in the vocabulary of REPLICA and SOURCE
	}

	// Describe is DESC table [column].
	Describe struct {
		Table *TableName
		Like  []byte
	}

	// Admin is a table maintenance statement (ANALYZE, CHECK, CHECKSUM, OPTIMIZE, REPAIR, CACHE INDEX or LOAD INDEX).
	Admin struct {
		Action     AdminAction
		Tables     []*TableName
		Partitions []string // empty: all
		Options    []string // quick, fast, medium, extended, changed, for upgrade, use_frm …
		Cache      string
		Local      bool // NO_WRITE_TO_BINLOG
	}
	Flush struct {
		Local    bool
		What     []FlushOption
		Tables   []*TableName
		ReadLock bool
	}
	Reset struct{ What []ResetOption }
	Purge struct {
		To     string
		Before Expr
	}
	Kill struct {
		Query bool // KILL QUERY
		ID    Expr
	}
	Help struct{ Topic string }

	Prepare struct {
		Name string
		Text Expr // a string, or a UserVariable
	}
	Execute struct {
		Name  string
		Using []string
	}
	Deallocate struct{ Name string }
	Comment    struct{} // a statement that consists only of a comment

	// An Account is 'user'@'host'. Current is CURRENT_USER.
	Account struct {
		User, Host string
		Current    bool
	}
	// A Grant is GRANT or REVOKE.
	Grant struct {
		Revoke       bool
		Privileges   []Privilege
		All          bool
		Kind         GrantObject
		Schema       string // empty: the current one
		Name         string // empty unless the statement is about one table or routine
		Global       bool   // ON *.*
		AllObjects   bool   // ON *.*, ON db.* or ON *
		Users        []User
		Option       bool // WITH GRANT OPTION, or REVOKE GRANT OPTION
		OptionListed bool // GRANT OPTION is among the privileges
		Limits       map[string]uint64
		TLS          TLSRequirement
		Proxy        *Account

		Roles                   []Account // granted instead of privileges; Option is then WITH ADMIN OPTION
		Dynamic                 []string  // dynamic privileges, in upper case
		IfExists, IgnoreUnknown bool      // REVOKE IF EXISTS … IGNORE UNKNOWN USER
	}
	Privilege struct {
		Name    string // in lower case
		Columns []string
	}
	User struct {
		Account  Account
		Password []byte // nil: none was given
		Hashed   bool   // IDENTIFIED BY PASSWORD
		Plugin   string
		Auth     []byte
		Stored   *Credential // set in the copy that is executed
	}
	TLSRequirement struct {
		Kind                    TLSKind
		Cipher, Issuer, Subject string
	}

	RenameUser struct{ Pairs [][2]Account }

	// Replication is CHANGE MASTER, START SLAVE or STOP SLAVE.
	Replication struct {
		Action  ReplicationAction
		Options map[string]Expr
		Threads []string
	}
	// A Plugin is INSTALL or UNINSTALL PLUGIN.
	Plugin struct {
		Remove     bool
		Name, File string
	}
	// A Server is CREATE, ALTER or DROP SERVER.
	Server struct {
		Action        Verb
		Name, Wrapper string
		IfExists      bool
		Options       map[string]string
	}
	// Binlog is BINLOG '…'.
	Binlog struct{ Event []byte }
)

// An AssignmentKind is what an Assignment sets.
type AssignmentKind uint8

const (
	AssignSystem       AssignmentKind = iota // Scope, Group, Name, Value; also a program's own variable
	AssignUser                               // @Name
	AssignNames                              // SET NAMES Charset COLLATE Collation; empty: DEFAULT
	AssignCharset                            // SET CHARACTER SET
	AssignPassword                           // SET PASSWORD FOR Account = Value
	AssignIsolation                          // SET TRANSACTION ISOLATION LEVEL
	AssignNew                                // SET NEW.column in a trigger: Name
	AssignRole                               // SET ROLE Roles
	AssignResetPersist                       // RESET PERSIST [IF EXISTS] [Name]; Scope is ScopeGlobal
)

// A Persistence says whether an assignment outlasts a restart.
type Persistence uint8

const (
	Transient Persistence = iota
	Persist
	PersistOnly // the running server keeps its value
)

// An AccessMode says whether a transaction may change data.
type AccessMode uint8

const (
	AccessUnchanged AccessMode = iota
	ReadWrite
	ReadOnly
)
