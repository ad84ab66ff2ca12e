package mysqld

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/appliance/fingerprint"
	"github.com/pandabeardb/panda/appliance/querylog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/wire/mysql"
)

// openLogs opens the general and the slow query log, and reconfigures them whenever their system variables change.
func (e *Engine) openLogs(dir string) error {
	v := e.Variables()
	if err := e.nameLogs(dir); err != nil {
		return err
	}
	program, _ := os.Executable()
	e.logs.Head = fmt.Sprintf("%s, Version: %s. started with:\nTcp port: %s  Unix socket: %s\nTime                 Id Command    Argument\n",
		program, v.Personality().Version()+"-panda", v.Text("port"), v.Text("socket"))
	configured := []string{v.Text("general_log_file"), v.Text("slow_query_log_file")}
	resolve := func(name string) (string, error) {
		isClients := !slices.Contains(configured, name)
		if !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		if whole, _ := filepath.Abs(name); isClients {
			return name, e.CheckFileWrite(whole)
		}
		return name, nil
	}
	e.logs.Open = func(name string) (io.WriteCloser, error) {
		name, err := resolve(name) // a port may have begun to require a login since SET GLOBAL
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		return OpenLog(name, "")
	}
	e.CheckLogFile = func(variable, file string) error {
		name, err := resolve(file)
		if err == nil && (isOptionFile(name) || !canAppendTo(name)) {
			err = errno.New(errno.WrongValueForVar, variable, file)
		}
		return err
	}
	e.logs.Store = e.storeLogEntry
	e.logs.Failed = func(err error) { e.log.Error("a statement could not be logged", "error", err) }
	use := func() {
		output := strings.Split(v.Text("log_output"), ",")
		s := querylog.Settings{General: v.Number("general_log") != 0, GeneralFile: v.Text("general_log_file"), Slow: v.Number("slow_query_log") != 0, SlowFile: v.Text("slow_query_log_file")}
		for _, o := range output {
			s.Files, s.Tables = s.Files || o == "FILE", s.Tables || o == "TABLE"
		}
		if slices.Contains(output, "NONE") {
			s.Files, s.Tables = false, false
		}
		e.logs.Use(s)
	}
	e.OnSetGlobal = func(name string) {
		switch name {
		case "general_log", "general_log_file", "slow_query_log", "slow_query_log_file", "log_output":
			e.nameLogs(dir) // SET ... = DEFAULT restores the default name
			use()
		}
	}
	use()
	return nil
}

func (e *Engine) storeLogEntry(insert string) error {
	err := e.RunInternal("SET lock_wait_timeout=1; " + insert)
	if refused, ok := errors.AsType[*errno.Error](err); ok {
		switch refused.Code {
		case errno.LockWaitTimeout, errno.LockDeadlock:
			return querylog.ErrLocked
		}
	}
	return err
}

// isOptionFile reports whether a server could read a file as its settings. A log there would turn queries into options.
func isOptionFile(name string) bool {
	extension := strings.ToLower(filepath.Ext(name))
	return extension == ".cnf" || extension == ".ini"
}

// canAppendTo reports whether a file can be written or created, without doing either.
func canAppendTo(name string) bool {
	const write, search = 2, 1 // W_OK, X_OK
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return syscall.Access(filepath.Dir(name), write|search) == nil
	}
	return err == nil && !info.IsDir() && syscall.Access(name, write) == nil
}

// nameLogs gives each unnamed log file a default name, based on the host name.
func (e *Engine) nameLogs(dir string) error {
	host, _ := os.Hostname()
	for name, end := range map[string]string{"general_log_file": ".log", "slow_query_log_file": "-slow.log"} {
		if e.Variables().Text(name) != "" {
			continue
		}
		if err := e.Variables().Configure(name, filepath.Join(dir, host+end)); err != nil {
			return err
		}
	}
	return nil
}

// logged returns a session whose commands are logged.
func (e *Engine) logged(inner *sql.Session, c *sql.Client) *session {
	s := &session{Session: inner, engine: e, client: c, known: querylog.Client{ID: c.ID, User: c.User, Host: c.Host, IP: c.IP, AccountUser: c.AccountUser}}
	if c.AllPrivileges {
		s.known.AccountUser = "" // the account has not been looked up
	}
	if e.logs.General() {
		as := " "
		if s.known.AccountUser != c.User {
			as = " as " + s.known.AccountUser + " "
		}
		s.log("Connect", c.User+"@"+c.Host+as+"on "+c.Schema)
	}
	return s
}

// log writes a command into the general log, if the session has not turned that off.
func (s *session) log(command, text string) {
	if s.engine.logs.General() && s.Variables().Text("sql_log_off") != "ON" {
		s.engine.logs.Command(&s.known, command, s.WithoutPasswords(text), s.charset())
	}
}

// charset returns the character set of the client's statements.
func (s *session) charset() string {
	info, _ := collation.Lookup(s.Variables().Client)
	return info.Charset
}

// counted is an Output that counts rows.
type counted struct {
	results.Output
	rows int64
}

func (c *counted) Row(row []values.Value) error {
	c.rows++
	return c.Output.Row(row)
}

// timed runs a statement, and writes it into the slow log if it takes long.
func (s *session) timed(text string, out results.Output, run func(results.Output) error) error {
	if !s.engine.logs.Slow() {
		return run(out)
	}
	c := &counted{Output: out}
	began, ordinary := time.Now(), s.Variables().OrdinaryStatements
	err := run(c)
	if took := time.Since(began); s.isSlow(took) && (s.Variables().OrdinaryStatements > ordinary || s.logsAdministration()) {
		s.engine.Status().Add(variables.SlowQueries, 1)
		schema, examined := s.LastStatement()
		s.engine.logs.Statement(&s.known, &querylog.Statement{Began: began, Took: took, Sent: c.rows, Examined: int64(examined), Schema: schema, Text: s.WithoutPasswords(text), Charset: s.charset()})
	}
	return err
}

func (s *session) logsAdministration() bool {
	g := s.engine.Variables()
	return !g.Has("log_slow_admin_statements") || g.Number("log_slow_admin_statements") != 0
}

// isSlow says whether the statement that has just run belongs in the slow log.
func (s *session) isSlow(took time.Duration) bool {
	if took < s.Variables().LongQueryTime && (!s.ScannedTable() || s.engine.Variables().Number("log_queries_not_using_indexes") == 0) {
		return false
	}
	least, _ := strconv.ParseUint(s.Variables().Text("min_examined_row_limit"), 10, 64)
	_, examined := s.LastStatement()
	return uint64(examined) >= least
}

func (s *session) runLogged(text []byte, out results.Output) error {
	if !s.engine.logs.On() {
		return s.Session.Run(text, out)
	}
	shown := querylog.Trim(text)
	s.log("Query", shown)
	return s.timed(shown, out, func(out results.Output) error { return s.Session.Run(text, out) })
}

func (s *session) Use(schema string) error {
	s.log("Init DB", schema)
	return sql.SelectSchema(s.Session, schema)
}

// Ping implements mysql.Pinger.
func (s *session) Ping() error {
	sql.RestartIdleTime(s.Session)
	return nil
}

func (s *session) Fields(table, like string, out results.Output) error {
	s.log("Field List", table+" "+like)
	return s.Session.Fields(table, like, out)
}

func (s *session) Statistics() string {
	s.log("Statistics", "")
	return s.Session.Statistics()
}

func (s *session) Prepare(text []byte) (mysql.Statement, error) {
	p, err := s.Session.Prepare(text)
	if err != nil {
		return nil, err
	}
	shown := querylog.Trim(text)
	s.log("Prepare", shown)
	statement := s.statement(text)
	return &prepared{p, s, shown, statement.Schema, statement.ID()}, nil
}

// prepared is a prepared statement that is logged with its parameter values.
type prepared struct {
	*sql.Prepared
	session *session
	text    string
	schema  string
	id      fingerprint.ID
}

func (p *prepared) executeLogged(parameters []values.Value, out results.Output) error {
	if !p.session.engine.logs.On() {
		return p.Prepared.Execute(parameters, out)
	}
	shown := querylog.Filled(p.text, parameters)
	p.session.log("Execute", shown)
	return p.session.timed(shown, out, func(out results.Output) error { return p.Prepared.Execute(parameters, out) })
}

func (p *prepared) Close() {
	p.session.log("Close stmt", "")
	p.Prepared.Close()
}
