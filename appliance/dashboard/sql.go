package dashboard

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	mysql "github.com/pandabeardb/panda/wire/mysql/client"
)

const (
	statementTimeout = time.Minute
	killTimeout      = 10 * time.Second // how long to wait after KILL QUERY before closing the connection
	rowsMax          = 1000
	cellMax          = 4 << 10 // bytes of a value that are shown
	resultsMax       = 100

	utf8mb4      = 45 // utf8mb4_general_ci
	comInitDB    = 2
	comSetOption = 27
)

// An sqlClient holds a session's connections to the MySQL server. The SQL input box has a separate connection, so that
// its transaction, variables and long statements do not disturb the other pages.
type sqlClient struct {
	pages, box sqlLink
	account    string // CURRENT_USER()
}

type sqlLink struct {
	who credentials
	link
	server func() SQLServer
	isBox  bool
	spare  *sqlLink // sends this connection's KILL if no further login is possible; may be nil
	schema string   // the SQL box's current database, if known; it is selected again after a reconnect
	socket net.Conn
	open   *mysql.Conn // nil: not logged in

	changed func(account string) bool // since before the first login; see SQLServer.WatchAccounts

	killing sync.Mutex // held while a KILL is sent, so that it cannot hit the next statement
	running uint32     // the connection's ID while it runs a statement, or 0
}

func newSQLClient(who credentials, s Servers) *sqlClient {
	c := &sqlClient{
		pages: sqlLink{who: who, link: link{dial: s.MySQL}, server: s.SQL},
		box:   sqlLink{who: who, link: link{dial: s.MySQL}, server: s.SQL, isBox: true},
	}
	c.box.spare = &c.pages
	return c
}

func (c *sqlClient) connect(ctx context.Context) (account string, err error) {
	if strings.ContainsRune(c.pages.who.User, 0) {
		return "", errors.New("a user name cannot contain a NUL character")
	}
	rows, err := c.pages.query(ctx, "", "SELECT CURRENT_USER()")
	if err != nil || len(rows.Rows) == 0 || rows.Rows[0][0] == nil {
		return c.pages.who.User, err
	}
	c.account = *rows.Rows[0][0]
	return c.account, nil
}

// isRevoked reports whether the account has changed. MySQL's connections would outlast DROP USER, and keep their global
// privileges after REVOKE.
func (c *sqlClient) isRevoked() bool { return c.pages.changed(c.account) }

func (c *sqlClient) close() {
	c.pages.close()
	c.box.close()
}

func (l *sqlLink) login(ctx context.Context) (err error) {
	if l.socket, err = l.link.open(ctx); err != nil {
		return err
	}
	if l.changed == nil {
		l.changed = l.server().WatchAccounts()
	}
	conn, err := mysql.Login(l.socket, l.who.User, l.who.Password, "", utf8mb4, loginTimeout)
	if err != nil {
		return err
	}
	_ = l.socket.SetDeadline(time.Now().Add(loginTimeout))
	if l.isBox {
		err = conn.Run(fmt.Appendf(nil, "SET NAMES utf8mb4, sql_select_limit = %d", rowsMax+1), &sqlOutput{})
	} else {
		defer l.server().Exclude(uint64(conn.ID))() // otherwise the pages would mostly show their own polling
		err = configurePages(conn)
	}
	if err != nil {
		l.socket.Close()
		return err
	}
	l.open = conn
	return nil
}

// pageSettings make the pages independent of the server's options. The end of the session closes an idle connection.
const pageSettings = "SET NAMES utf8mb4, autocommit = 1, sql_mode = '', lock_wait_timeout = 5, " +
	"sql_select_limit = 18446744073709551615, sql_big_selects = 1, wait_timeout = 2147483"

func configurePages(conn *mysql.Conn) error {
	if err := conn.Run([]byte(pageSettings), &sqlOutput{}); err != nil {
		return err
	}
	// Without this mode, a GRANT in MySQL 5.5 would recreate a dropped account without a password. MySQL 8.4 never does,
	// and lacks the mode.
	if err := conn.Run([]byte("SET sql_mode = 'NO_AUTO_CREATE_USER'"), &sqlOutput{}); err != nil && !hasCode(err, wrongValue) {
		return err
	}
	return command(conn, comSetOption, "\x01\x00") // one statement at a time, since EXPLAIN is given other users' text
}

// refusesAccount reports whether a login failed because the account or its password is no longer valid.
func refusesAccount(err error) bool {
	return hasCode(err, accessDenied) || hasCode(err, hostNotAllowed) || hasCode(err, passwordExpired) || hasCode(err, accountLocked)
}

// command sends a command whose reply is one packet.
func command(conn *mysql.Conn, code byte, argument string) error {
	err := conn.Send(append([]byte{code}, argument...))
	if err == nil {
		_, err = conn.Receive()
	}
	return err
}

// run runs statements in the given database, or in the current one if none is given. The statements are killed when ctx
// ends.
func (l *sqlLink) run(ctx context.Context, schema, statements string) (out sqlOutput, err error) {
	l.busy.Lock()
	defer l.busy.Unlock()
	if l.open == nil {
		if err := l.login(ctx); err != nil {
			return out, &loginError{err}
		}
		schema, l.schema = cmp.Or(schema, l.schema), ""
	}
	if err = l.use(schema); err == nil {
		err = l.execute(ctx, statements, &out)
		if hasCode(err, noDatabase) { // it was dropped, and may have been created again
			l.schema = ""
		}
		if l.isBox && !isBroken(err) && mayUse(statements) {
			if failed := l.readSchema(); isBroken(failed) {
				err = failed
			}
			out.Schema = l.schema
		}
	}
	if isBroken(err) {
		l.socket.Close()
		l.open = nil
		return out, fmt.Errorf("the connection was lost, and with it any open transaction; the statement may still take effect: %w", err)
	}
	return out, err
}

// isBroken reports whether an error is not the server's reply, and so leaves the connection unusable.
func isBroken(err error) bool {
	_, answered := errors.AsType[*mysql.Error](err)
	return err != nil && !answered
}

// use selects a database, unless the name is empty.
func (l *sqlLink) use(schema string) error {
	if schema == "" || schema == l.schema { // in a cluster, selecting it again would count as a use by the open transaction
		return nil
	}
	_ = l.socket.SetDeadline(time.Now().Add(statementTimeout))
	err := command(l.open, comInitDB, schema)
	switch {
	case !l.isBox || isBroken(err):
	case err == nil:
		l.schema = schema
	case hasCode(err, unknownDatabase): // a statement such as CREATE DATABASE may run if it cannot hit another database
		if failed := l.readSchema(); failed != nil || l.schema == "" {
			return failed
		}
	case !hasCode(err, notSupported): // a cluster's open transaction refuses another shard, and stays where it is
		l.schema = ""
	}
	return err
}

// execute runs statements, and kills them when ctx ends or after statementTimeout.
func (l *sqlLink) execute(ctx context.Context, statements string, out *sqlOutput) error {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	killed := make(chan struct{})
	l.setRunning(l.open.ID)
	defer l.setRunning(0)
	stop := context.AfterFunc(ctx, func() {
		defer close(killed)
		_, _ = l.kill() // if it fails, the connection's deadline ends the wait
	})
	_ = l.socket.SetDeadline(time.Now().Add(statementTimeout + killTimeout))
	err := l.open.Run([]byte(statements), out)
	if !stop() {
		<-killed // otherwise the KILL could hit the next statement
	}
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("%w; the console limits a statement to %v", err, statementTimeout)
	}
	return err
}

var (
	useKeyword = regexp.MustCompile(`(?i)(^|[;/!\d\n])[[:space:]]*use\b`)
	indexHint  = regexp.MustCompile(`(?i)\buse\s+(index|key)(\s*\(|\s+for\s)`)
)

// mayUse reports whether text may have a USE statement. Only such text is followed by readSchema, which resets the
// connection's warnings, FOUND_ROWS() and ROW_COUNT().
func mayUse(text string) bool { return useKeyword.MatchString(indexHint.ReplaceAllString(text, "")) }

// readSchema sets l.schema to the connection's current database, or to "" if it has none or the query fails.
func (l *sqlLink) readSchema() error {
	var out sqlOutput
	l.schema = ""
	_ = l.socket.SetDeadline(time.Now().Add(statementTimeout))
	err := l.open.Run([]byte("SELECT DATABASE() AS name LIMIT 1"), &out)
	if err == nil {
		l.schema = out.Results[0].cell(out.Results[0].Rows[0], "name")
	}
	return err
}

func (l *sqlLink) setRunning(id uint32) {
	l.killing.Lock()
	defer l.killing.Unlock()
	l.running = id
}

// kill interrupts the running statement, if there is one. Only that statement's reply tells whether it took effect.
func (l *sqlLink) kill() (running bool, err error) {
	l.killing.Lock()
	defer l.killing.Unlock()
	if l.running == 0 {
		return false, nil
	}
	statement, killer := fmt.Sprint("KILL QUERY ", l.running), &sqlLink{who: l.who, link: link{dial: l.dial}, server: l.server}
	err = killer.login(context.Background())
	if err == nil {
		defer killer.open.Close()
		_ = killer.socket.SetDeadline(time.Now().Add(killTimeout))
		return true, killer.open.Run([]byte(statement), &sqlOutput{})
	}
	if l.spare != nil {
		_, err = l.spare.run(context.Background(), "", statement)
	}
	return true, err
}

// cancelSQL interrupts the statement of the SQL box. It reports whether there was one, since the request may overtake it.
func cancelSQL(_ context.Context, c *sqlClient, _ struct{}) (any, error) {
	running, err := c.box.kill()
	if err != nil {
		return nil, errors.New("the statement could not be cancelled: " + err.Error()) // not a loginError, which would log the page out
	}
	return map[string]bool{"running": running}, nil
}

// query runs one statement and returns its result.
func (l *sqlLink) query(ctx context.Context, schema, statement string) (*sqlResult, error) {
	out, err := l.run(ctx, schema, statement)
	if err != nil {
		return nil, err
	}
	return out.Results[0], nil
}

type sqlRequest struct {
	Statement string `json:"statement"`
	Schema    string `json:"schema"` // "": the current one
	Box       bool   `json:"box"`    // the request comes from the SQL box
}

// runSQL returns the results of the statements that succeeded, even if a later one fails.
func runSQL(ctx context.Context, c *sqlClient, r sqlRequest) (any, error) {
	l := &c.pages
	if r.Box {
		l = &c.box
	}
	began := time.Now()
	out, err := l.run(ctx, r.Schema, r.Statement)
	if err != nil && len(out.Results) == 0 {
		return nil, err
	}
	if out.Seconds = time.Since(began).Seconds(); err != nil {
		out.Stopped = err.Error()
	}
	return &out, nil
}

type sqlColumn struct {
	Name    string `json:"name"`
	Numeric bool   `json:"numeric"`
}

type sqlResult struct {
	Columns   []sqlColumn `json:"columns"` // null: the statement returns no rows
	Rows      [][]*string `json:"rows"`
	Truncated bool        `json:"truncated"`
	Affected  uint64      `json:"affected"`
	Warnings  int         `json:"warnings"`
	Info      string      `json:"info"`
}

// sqlOutput keeps results up to the limits, and discards the rest.
type sqlOutput struct {
	Results []*sqlResult `json:"results"`
	Omitted int          `json:"omitted_results"`
	Stopped string       `json:"stopped,omitempty"` // the error after the last result
	Seconds float64      `json:"seconds"`
	Schema  string       `json:"schema,omitempty"` // the SQL box's database after a USE

	current *sqlResult
	bytes   int
}

func (o *sqlOutput) Columns(columns []mysql.Column) error {
	o.current = &sqlResult{Rows: [][]*string{}}
	for i := range columns {
		o.current.Columns = append(o.current.Columns, sqlColumn{columns[i].Name, columns[i].Numeric()})
	}
	return nil
}

func (o *sqlOutput) Row(values [][]byte) error {
	if len(o.current.Rows) == rowsMax || o.bytes > replyMax {
		o.current.Truncated = true
		return nil
	}
	row := make([]*string, len(values))
	for i, v := range values {
		if o.bytes += 4; v != nil {
			row[i] = new(cellText(v))
			o.bytes += len(*row[i])
		}
	}
	o.current.Rows = append(o.current.Rows, row)
	return nil
}

func (o *sqlOutput) End(s mysql.Status) error {
	r := o.current
	if o.current = nil; r == nil {
		r = &sqlResult{}
	}
	r.Affected, r.Warnings, r.Info = s.Affected, s.Warnings, s.Info
	if len(o.Results) == resultsMax {
		o.Omitted++
	} else {
		o.Results = append(o.Results, r)
	}
	return nil
}

// cellText returns a value as text, or in hexadecimal if it is binary. It marks a value that is truncated.
func cellText(v []byte) string {
	end := min(len(v), cellMax)
	for end < len(v) && end > cellMax-utf8.UTFMax && !utf8.RuneStart(v[end]) {
		end--
	}
	text := string(v[:end])
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r < '\t' }) {
		text = "0x" + strings.ToUpper(hex.EncodeToString(v[:end]))
	}
	if end < len(v) {
		text += fmt.Sprintf("… (%d bytes)", len(v))
	}
	return text
}
