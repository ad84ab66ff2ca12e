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
	// Greet is asked when somebody has connected from a host; open counts the connections,
	// this one too. An error (1040, 1130) is sent in the greeting's place.
	Greet(host, ip string, open int) (Greeting, error)
	// Login finds the account of a user who comes from a host, whose address may be empty; nil: there is none.
	Login(user, host, ip string) *accounts.Login
	// Connect begins the session of a client whose password was right. hangUp ends the
	// connection, and may be called from any goroutine (KILL): the session is closed then.
	Connect(c *sql.Client, hangUp func()) (Session, error)
}

// A ShardedEngine is an Engine whose accounts may lie on other nodes. The protocol calls LoginTo instead of Login, and
// tells Connect in Client.Schema which database it will select next.
type ShardedEngine interface {
	// LoginTo is Login for a client that asks for a database, which may be empty.
	LoginTo(user, host, ip, schema string) (*accounts.Login, error)
}

// A Pinger is a Session that can find out at COM_PING that it is broken.
type Pinger interface{ Ping() error }

// A Greeting is what a server says of itself.
type Greeting struct {
	ID        uint64 // CONNECTION_ID()
	Version   string
	Collation uint16        // character_set_server's
	Timeout   time.Duration // connect_timeout
	Secure    bool          // secure_auth: passwords from before 4.1 are refused
}

// A Session is one connection's. But for Interrupt, one goroutine calls it at a time, and
// not always the same. Errors are *errno.Error; any other ends the connection.
//
// The protocol turns COM_PROCESS_INFO, COM_PROCESS_KILL, COM_REFRESH into statements and
// changes Client.Statements (COM_SET_OPTION) between calls. COM_CHANGE_USER closes the
// session and connects again, as the same user if the new login fails.
type Session interface {
	// Run runs a text's statements. The flags of each result's end say whether another
	// follows (StatusMoreResults). The text is good until it returns.
	Run(text []byte, out results.Output) error
	Prepare(text []byte) (Statement, error)
	Use(schema string) error
	// Schema is the current database.
	Schema() string
	// Fields gives the columns of a table with their defaults, and no rows (COM_FIELD_LIST).
	// like may be empty.
	Fields(table, like string, out results.Output) error
	// Statistics is the line that mysqladmin status prints.
	Statistics() string
	// Shutdown stops the server, if the client may do so. It returns before that.
	Shutdown() error
	// Settings are the variables that the protocol heeds; it asks before each command.
	Settings() Settings
	// Traffic counts bytes that came and went since it was called last.
	Traffic(received, sent uint64)
	// Interrupt ends what runs, since the server stops. Any goroutine may call it.
	Interrupt()
	// Close ends the session: its transaction is rolled back.
	Close()
}

// Settings are variables of a session.
type Settings struct {
	Packet  int           // max_allowed_packet
	Wait    time.Duration // wait_timeout, or interactive_timeout
	Read    time.Duration // net_read_timeout
	Write   time.Duration // net_write_timeout
	Results uint16        // the collation of character_set_results; 0: texts stay as they are
	Status  results.StatusFlags

	Released bool // the connection ends after the command: COMMIT RELEASE
}

// A Statement was prepared.
type Statement interface {
	// Parameters counts its question marks.
	Parameters() int
	// Columns are those of its result; none: it has no rows.
	Columns() []results.Column
	// MayOpenCursor returns an error if it cannot be executed with a cursor.
	MayOpenCursor() error
	// Execute runs it. The parameters are good until it returns.
	Execute(parameters []values.Value, out results.Output) error
	Close()
}
