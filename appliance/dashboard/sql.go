package dashboard

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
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
type sqlClient struct{ pages, box sqlLink }

type sqlLink struct {
	who credentials
	link
	server func() SQLServer
	isBox  bool
	schema string // the last database that a request named; the SQL box selects it again after a reconnect
	socket net.Conn
	open   *mysql.Conn // nil: not logged in
}

func newSQLClient(who credentials, s Servers) *sqlClient {
	return &sqlClient{
		pages: sqlLink{who: who, link: link{dial: s.MySQL}, server: s.SQL},
		box:   sqlLink{who: who, link: link{dial: s.MySQL}, server: s.SQL, isBox: true},
	}
}

func (c *sqlClient) connect(ctx context.Context) (account string, err error) {
	if strings.ContainsRune(c.pages.who.User, 0) {
		return "", errors.New("a user name cannot contain a NUL character")
	}
	rows, err := c.pages.query(ctx, "", "SELECT CURRENT_USER()")
	if err != nil || len(rows.Rows) == 0 || rows.Rows[0][0] == nil {
		return c.pages.who.User, err
	}
	return *rows.Rows[0][0], nil
}

func (c *sqlClient) close() {
	c.pages.close()
	c.box.close()
}

func (l *sqlLink) login(ctx context.Context) (err error) {
	if l.socket, err = l.link.open(ctx); err != nil {
		return err
	}
	conn, err := mysql.Login(l.socket, l.who.User, l.who.Password, "", utf8mb4, loginTimeout)
	if err != nil {
		return err
	}
	if l.isBox {
		err = conn.Run(fmt.Appendf(nil, "SET NAMES utf8mb4, sql_select_limit = %d", rowsMax+1), &sqlOutput{})
	} else {
		defer l.server().Exclude(uint64(conn.ID))() // otherwise the pages would mostly show their own polling
		if err = conn.Run([]byte("SET NAMES utf8mb4, autocommit = 1, sql_mode = '', lock_wait_timeout = 5"), &sqlOutput{}); err == nil {
			err = command(conn, comSetOption, "\x01\x00") // one statement at a time, since EXPLAIN is given other users' text
		}
	}
	if err != nil {
		l.socket.Close()
		return err
	}
	l.open = conn
	return nil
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
		schema = cmp.Or(schema, l.schema)
	}
	if l.isBox && schema != "" {
		l.schema = schema
	}
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	killed := make(chan struct{})
	id := l.open.ID
	stop := context.AfterFunc(ctx, func() {
		defer close(killed)
		l.kill(id)
	})
	if err = l.socket.SetDeadline(time.Now().Add(statementTimeout + killTimeout)); err == nil && schema != "" {
		err = command(l.open, comInitDB, schema)
	}
	if err == nil {
		err = l.open.Run([]byte(statements), &out)
	}
	if !stop() {
		<-killed // otherwise the KILL could hit the next statement
	}
	if _, answered := errors.AsType[*mysql.Error](err); err != nil && !answered {
		l.socket.Close()
		l.open, err = nil, fmt.Errorf("the connection was lost, and with it any open transaction: %w", err)
	} else if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("%w; the console limits a statement to %v", err, statementTimeout)
	}
	return out, err
}

// kill ends a connection's statement. If that fails, the connection's deadline ends the wait.
func (l *sqlLink) kill(id uint32) {
	killer := sqlLink{who: l.who, link: link{dial: l.dial}, server: l.server}
	if killer.login(context.Background()) == nil {
		_ = killer.socket.SetDeadline(time.Now().Add(killTimeout))
		_ = killer.open.Run(fmt.Appendf(nil, "KILL QUERY %d", id), &sqlOutput{})
		killer.open.Close()
	}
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
