package mysql

import (
	"time"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An Engine runs the statements of connections.
type Engine interface {
	// Greet is called when a client has connected from a host. The parameter `open` is the number of connections,
	// including this one. An error (1040, 1130) is sent instead of the greeting.
	Greet(host, ip string, open int) (Greeting, error)
	// Login returns the account that matches a user and host, or nil. ip may be empty.
	Login(user, host, ip string) *accounts.Login
	// Connect starts the session of an authenticated client. hangUp closes the connection and then the session. Any
	// goroutine may call hangUp, for example for KILL.
	Connect(c *sql.Client, hangUp func()) (Session, error)
}

// A ShardedEngine is an Engine whose accounts may be stored on other nodes. The protocol layer calls LoginTo instead of
// Login. Before calling Connect, the protocol layer sets Client.Schema to the database that will be selected.
type ShardedEngine interface {
	// LoginTo is Login for a client that asks for a database. The database name may be empty.
	LoginTo(user, host, ip, schema string) (*accounts.Login, error)
}

// A LoginKeeper is a Session that passes its sql.LoginState to the connection's next session.
type LoginKeeper interface{ LoginState() sql.LoginState }

// A Pinger is a Session that handles COM_PING, and can report that it is no longer usable.
type Pinger interface{ Ping() error }

// A Greeting holds the server's side of the handshake.
type Greeting struct {
	ID          uint64 // CONNECTION_ID()
	Version     string
	Collation   uint16        // of character_set_server
	Timeout     time.Duration // connect_timeout
	Secure      bool          // secure_auth: passwords from before 4.1 are refused
	SHA2        bool          // the default plugin is caching_sha2_password
	SelfSigned  bool          // without a configured certificate, TLS uses a generated one
	RequiresTLS bool          // require_secure_transport

	ClosesOnFailedChange bool // the first failure of COM_CHANGE_USER ends the connection
}

// A Session belongs to one connection. Except for Interrupt, its methods are called by one goroutine at a time, though
// not always by the same goroutine. Errors are *errno.Error; any other error closes the connection.
//
// The protocol turns COM_PROCESS_INFO, COM_PROCESS_KILL and COM_REFRESH into statements, and
// changes Client.Statements (COM_SET_OPTION) between calls. COM_CHANGE_USER closes the session and opens a new one. If
// the new login fails, the new session belongs to the previous user.
type Session interface {
	// Run executes the statements in `text`. The final flags of each result say whether another follows
	// (StatusMoreResults). `text` is valid until Run returns.
	Run(text []byte, out results.Output) error
	Prepare(text []byte) (Statement, error)
	// Use selects a database. The name is in the client's character set, unless it is Client.InheritedSchema.
	Use(schema string) error
	// Schema returns the current database.
	Schema() string
	// Fields sends the columns of a table with their defaults, and no rows (COM_FIELD_LIST). The pattern `like` may be
	// empty.
	Fields(table, like string, out results.Output) error
	// Statistics returns the line that mysqladmin status prints.
	Statistics() string
	// Shutdown stops the server, if the client has the privilege. It returns before the server has stopped.
	Shutdown() error
	// Settings returns the variables that affect the protocol. It is called before each command.
	Settings() Settings
	// Traffic reports the bytes received and sent since the previous call.
	Traffic(received, sent uint64)
	// SetRowCount sets ROW_COUNT() after a command that is not a statement: to 0 if the reply is OK, and otherwise to -1.
	SetRowCount(n int64)
	// Interrupt aborts the running statement because the server is stopping. Any goroutine may call it.
	Interrupt()
	// Close ends the session and rolls back its transaction.
	Close()
}

// Settings are variables of a session.
type Settings struct {
	Packet  int           // max_allowed_packet
	Wait    time.Duration // wait_timeout, or interactive_timeout
	Read    time.Duration // net_read_timeout
	Write   time.Duration // net_write_timeout
	Results uint16        // the collation of character_set_results; 0: no conversion
	Status  results.StatusFlags

	Released bool // the connection ends after the command: COMMIT RELEASE
}

// A Statement is a prepared statement.
type Statement interface {
	// Parameters returns the number of placeholders.
	Parameters() int
	// ParameterTypes returns values.ExpectsSigned, values.ExpectsUnsigned or 0 for each placeholder. It may be empty.
	ParameterTypes() []byte
	// Columns returns the columns of the result, or none if the statement returns no rows.
	Columns() []results.Column
	// MayOpenCursor returns an error if the statement cannot be executed with a cursor.
	MayOpenCursor() error
	// Execute runs the statement. The parameters are valid until it returns.
	Execute(parameters []values.Value, out results.Output) error
	Close()
}
