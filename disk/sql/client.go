package sql

import (
	"fmt"
	"math"
	"time"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/admin"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A Client describes a connection and the account that it logged in to.
type Client struct {
	ID              uint64 // CONNECTION_ID()
	User, Host      string // the login name, and the host that the client connects from
	IP              string // empty for a Unix socket
	Port            int
	Schema          string // initial database; may be empty
	Collation       uint16 // from the handshake response
	FoundRows       bool   // UPDATE reports matched rows, not changed rows
	IgnoreSpace     bool
	Interactive     bool
	MultiStatements bool // the client may send several statements at once
	LocalFiles      bool // the client supports LOAD DATA LOCAL
	Compressed      bool // the protocol is compressed
	Aborted         bool // the connection ended without COM_QUIT, or was killed
	AccountUser     string
	AccountHost     string // together with AccountUser, identifies the account whose privileges apply: CURRENT_USER()
	AllPrivileges   bool   // accounts are not checked (--skip-grant-tables)
	OutParameters   bool   // the client accepts the OUT parameters of a prepared CALL as a result set
	GuardsExplain   bool   // EXPLAIN runs no stored function, since the client explains other users' statements
	ReadOnly        bool   // on a replica: the session changes nothing, and so need not run on the leader
	PasswordExpired bool   // the client must set a new password first
	IsReset         bool   // the session replaces one that COM_RESET_CONNECTION has ended
	Continues       bool   // in a cluster: the session continues one of another shard or another leader
	LoggedIn        bool   // the client came through the protocol
	follower        bool   // the session applies a cluster's log
	internal        bool   // the session belongs to the server itself
	runsEvent       bool
	recoversXA      bool // the session only holds a branch that was prepared before the start

	// HasLeft reports whether the client has closed its connection. It may be nil, and any goroutine may call it.
	HasLeft func() bool

	Inherited             LoginState // from the connection's previous session
	InheritedSchema       string     // that session's database, which stays the current one even if Use fails
	TLSVersion, TLSCipher string

	replicator   *replicator    // not nil for a session that applies a binary log
	binlogFormat *binlog.Format // from the last BINLOG statement that had one
}

// Variables returns the global system variables. They may be set before the server accepts clients.
func (s *Server) Variables() *variables.Global { return s.variables }

// Status returns the global status counters.
func (s *Server) Status() *variables.Status { return s.status }

// LastStatement returns the database in which the last statement ran and the number of rows that it examined.
func (s *Session) LastStatement() (schema string, examined uint32) {
	return s.schema, s.stmt.previousReads.RowsExamined()
}

// Variables returns the session's system variables. Only the session's goroutine may use them.
func (s *Session) Variables() *variables.Session { return s.variables }

// Schema is the current database, or "" if there is none.
func (s *Session) Schema() string { return s.schema }

// SelectSchema is Session.Use for a login or COM_INIT_DB, whose name is in the client's character set.
func SelectSchema(s *Session, name string) error {
	defer s.setProcessInfo(nil)
	if name == s.client.InheritedSchema && name == s.schema || values.IsASCII([]byte(name)) { // an inherited name is in UTF-8
		return s.Use(name)
	}
	converted, exact := values.ConvertCharset(nil, []byte(name), s.variables.Dialect().Client, utf8ID)
	isUTF8 := utf8.ValidString(name) && canUse(s, name) && !canUse(s, string(converted)) // some clients declare UTF-8 only after their login
	if !exact || isUTF8 {
		return s.Use(name)
	}
	return s.Use(string(converted))
}

// canUse reports whether a database exists, and the client may access it.
func canUse(s *Session, schema string) bool {
	schema = s.server.foldName(schema)
	exists, _ := s.server.hasSchema(schema) // Use reports an error
	exists = exists || s.route != nil && s.route.locate(schema).Exists
	g := s.privilegeChecker()
	return exists && (g == nil || g.CheckSchemaAccess(schema) == nil)
}

// RestartIdleTime sets an idle session's Time in SHOW PROCESSLIST to 0.
func RestartIdleTime(s *Session) { s.setProcessInfo(nil) }

// Flags returns the server status flags of the session.
func (s *Session) Flags() results.StatusFlags { return s.statusFlags() }

// Released reports whether the connection must be closed after the current statement.
func (s *Session) Released() bool { return s.mustDisconnect }

// Traffic counts the bytes received from the client and sent to it.
func (s *Session) Traffic(received, sent uint64) {
	s.counters.Add(variables.BytesReceived, received)
	s.counters.Add(variables.BytesSent, sent)
	s.counters.Publish()
}

// SetRowCount sets ROW_COUNT() after a command that is not a statement.
func (s *Session) SetRowCount(n int64) { s.evalSession.RowCount = n }

// Statistics is the line that mysqladmin status prints.
func (s *Session) Statistics() string {
	count := s.server.status.Count
	seconds := max(uint64(time.Since(s.server.started)/time.Second), 1)
	s.server.mu.Lock()
	threads := len(s.server.sessions)
	s.server.mu.Unlock()
	questions := count(variables.Questions)
	return fmt.Sprintf("Uptime: %d  Threads: %d  Questions: %d  Slow queries: %d  Opens: %d  Flush tables: %d  Open tables: %d  Queries per second avg: %d.%03d",
		seconds, threads, questions, count(variables.SlowQueries), count(variables.OpenedTables), count(variables.FlushCommands),
		count(variables.OpenTables), questions/seconds, questions%seconds*1000/seconds)
}

// Fields answers COM_FIELD_LIST: it sends a table's columns whose names match a pattern, with their defaults. It sends
// no rows.
func (s *Session) Fields(table, like string, out Output) error {
	text := []byte("COM_FIELD_LIST") // without a text, the session would count as idle, and ignore KILL
	defer checkLeaks(s, text)
	return s.runAsStatement(text, func() error { return s.listFields(table, like, out) })
}

func (s *Session) listFields(table, like string, out Output) error {
	if s.route != nil && s.schema != "" {
		if err := s.route.use(s.schema); err != nil {
			return err
		}
	}
	table = s.server.foldName(table)
	parsed, _, err := parser.Parse([]byte("SELECT * FROM "+frm.QuoteIdentifier(table)), &parser.Options{Charset: utf8ID})
	if err != nil {
		return err
	}
	if err := s.authorize(&ast.Describe{Table: &ast.TableName{Name: table}}); err != nil {
		return err
	}
	defer s.locks.releaseSince(len(s.locks.owner.TransactionLocks)) // the transaction has not used the table
	p := newCheckingPlanner(s, nil)
	p.Privileges, p.Function = nil, s.resolveFunctionUnchecked // SHOW COLUMNS decides which columns are visible
	plan, err := p.PlanQuery(parsed.(*ast.SelectStatement).Query)
	if err != nil {
		return err
	}
	limit, found := s.variables.SelectLimit, s.evalSession.FoundRows // the client has not sent this SHOW
	defer func() { s.variables.SelectLimit, s.evalSession.FoundRows = limit, found }()
	s.variables.SelectLimit = math.MaxUint64
	shown := &admin.DefaultsCollector{ByColumn: map[string][]byte{}}
	if err := s.showStatement().execShow(&ast.Show{What: ast.ShowColumns, Name: table, Like: likePattern(like)}, nil, shown); err != nil {
		return err
	}
	var columns []Column
	for _, c := range results.ColumnsOf(plan) {
		if text, ok := shown.ByColumn[c.Name]; ok {
			c.Default, c.Table, c.TableOrigin, c.Origin = text, table, table, c.Name // also for a view
			if text == nil && c.Flags&results.ColumnNotNull != 0 {
				c.Default = implicitDefault(&c.Type)
			}
			columns = append(columns, c)
		}
	}
	if err := out.Columns(columns); err != nil {
		return err
	}
	return out.End(s.okStatus())
}

// implicitDefault returns, as text, the implicit default value of a NOT NULL column.
func implicitDefault(t *values.Type) []byte {
	if t.Class() == values.ClassString {
		return []byte{}
	}
	return []byte("0")
}

func likePattern(like string) []byte {
	if like == "" {
		return nil
	}
	return []byte(like)
}

// MayShutDown returns an error unless the client has the SHUTDOWN privilege.
func (s *Session) MayShutDown() error {
	if r := s.securityContext(); r != nil {
		return s.recordError(firstError(s.accountChange().checkExpiry(nil), r.RequireGlobal(accounts.Shutdown)))
	}
	return nil
}

// worksForServer reports whether the session does the server's own work, such as replication or a backup.
func (c *Client) worksForServer() bool { return c.AllPrivileges && !c.LoggedIn }
