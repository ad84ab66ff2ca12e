package mysql

import (
	"database/sql/driver"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/go-sql-driver/mysql"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An engine is a fake Engine whose responses are defined by the test.
type engine struct {
	beforeLogin func()
	recovered   func(cause any)
	logins      map[string]*accounts.Login
	settings    Settings
	run         func(s *session, text string, out results.Output) error
	patience    time.Duration // the timeout for logins
	sha2        bool          // the default plugin is caching_sha2_password
	traffic     func()        // called after each command, if not nil

	overwritten atomic.Bool // the text of a query has changed while it ran

	mu       sync.Mutex
	sessions []*session
}

func newEngine() *engine {
	return &engine{
		patience: time.Minute, logins: map[string]*accounts.Login{"root": {User: "root", Host: "%"}},
		settings: Settings{Packet: 1 << 20, Wait: time.Hour, Read: 30 * time.Second, Write: 30 * time.Second,
			Results: utf8General, Status: results.StatusAutocommit},
	}
}

func (e *engine) Greet(string, string, int) (Greeting, error) {
	return Greeting{ID: 7, Version: "5.5.9", Collation: 8, Timeout: e.patience, SHA2: e.sha2}, nil
}

func (e *engine) Login(user, _, _ string) *accounts.Login {
	if e.beforeLogin != nil {
		e.beforeLogin()
	}
	return e.logins[user]
}

func (e *engine) Connect(c *sql.Client, hangUp func()) (Session, error) {
	s := &session{engine: e, client: c, hangUp: hangUp, closed: make(chan struct{})}
	e.mu.Lock()
	e.sessions = append(e.sessions, s)
	e.mu.Unlock()
	return s, nil
}

func (e *engine) session(i int) *session {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.sessions[i]
}

type session struct {
	engine *engine
	client *sql.Client
	hangUp func()
	schema string
	seen   []string
	closed chan struct{}
}

func (s *session) Run(text []byte, out results.Output) error {
	s.seen = append(s.seen, string(text))
	if s.engine.run == nil {
		return out.End(&results.Status{Flags: results.StatusAutocommit})
	}
	before := string(text)
	err := s.engine.run(s, before, out)
	if string(text) != before {
		s.engine.overwritten.Store(true)
	}
	return err
}

func (s *session) Prepare(text []byte) (Statement, error) {
	return &echo{s, string(text)}, nil
}

func (s *session) Use(schema string) error {
	if schema == "nosuch" {
		return errno.New(errno.BadDbError, schema)
	}
	s.schema = schema
	return nil
}

func (s *session) Fields(_, _ string, out results.Output) error {
	if err := out.Columns([]results.Column{{Name: "a", Type: values.Type{Column: disk.TypeLong, Length: 11}, Default: []byte("5")}}); err != nil {
		return err
	}
	return out.End(&results.Status{Flags: results.StatusAutocommit})
}

func (s *session) Schema() string     { return s.schema }
func (s *session) Statistics() string { return "Uptime: 1" }
func (s *session) Shutdown() error    { return errno.New(errno.SpecificAccessDeniedError, "SHUTDOWN") }
func (s *session) Settings() Settings { return s.engine.settings }

func (s *session) Traffic(_, _ uint64) {
	if s.engine.traffic != nil {
		s.engine.traffic()
	}
}

func (s *session) SetRowCount(int64) {}
func (s *session) Interrupt()        {}
func (s *session) Close()            { close(s.closed) }

// An echo is a statement that returns its parameters as its only row.
type echo struct {
	session *session
	text    string
}

func (e *echo) ParameterTypes() []byte { return nil }

func (e *echo) Parameters() int {
	n := 0
	for _, c := range e.text {
		if c == '?' {
			n++
		}
	}
	return n
}

func (e *echo) Columns() []results.Column {
	columns := make([]results.Column, e.Parameters())
	for i := range columns {
		columns[i] = results.Column{Name: fmt.Sprint("c", i), Type: values.Type{Column: disk.TypeVarChar, Length: 10, Collation: utf8General}}
	}
	return columns
}

func (e *echo) Execute(parameters []values.Value, out results.Output) error {
	columns := e.Columns()
	for i, p := range parameters {
		t := &columns[i].Type
		switch p.Kind {
		case values.Int, values.Uint:
			t.Column, t.Collation = disk.TypeLongLong, collation.Binary
		case values.Double:
			t.Column, t.Collation = disk.TypeDouble, collation.Binary
		case values.DateTime:
			t.Column, t.Collation = disk.TypeDateTime, collation.Binary
		}
	}
	if err := out.Columns(columns); err != nil {
		return err
	}
	for range 3 {
		if err := out.Row(parameters); err != nil {
			return err
		}
	}
	return out.End(&results.Status{Flags: results.StatusAutocommit})
}

func (e *echo) Close() {}

func (e *echo) MayOpenCursor() error { return nil }

// serve starts a server for the engine and returns its address.
func serve(t testing.TB, e *engine) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	s := NewServer(Config{Engine: e, Recovered: e.recovered})
	if err := s.Listen(l); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return path
}

func connect(t testing.TB, address, user, password, options string) (driver.Conn, error) {
	t.Helper()
	config, err := client.ParseDSN(fmt.Sprintf("%s:%s@unix(%s)/?%s", user, password, address, options))
	if err != nil {
		t.Fatal(err)
	}
	connector, err := client.NewConnector(config)
	if err != nil {
		t.Fatal(err)
	}
	c, err := connector.Connect(t.Context())
	if err == nil {
		t.Cleanup(func() { c.Close() })
	}
	return c, err
}

func mustConnect(t testing.TB, address, options string) driver.Conn {
	t.Helper()
	c, err := connect(t, address, "root", "", options)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// all returns the rows of a result as text.
func all(t testing.TB, rows driver.Rows) (out []string) {
	t.Helper()
	row := make([]driver.Value, len(rows.Columns()))
	for rows.Next(row) == nil {
		texts := make([]string, len(row))
		for i, v := range row {
			if b, ok := v.([]byte); ok {
				v = string(b)
			}
			texts[i] = fmt.Sprint(v)
		}
		out = append(out, strings.Join(texts, " "))
	}
	return out
}
