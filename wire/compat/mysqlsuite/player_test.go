package mysqlsuite

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

const (
	null = "\x00NULL"
	// keptBytesMax is the size of the largest result that is kept whole. For a larger result, only a digest is kept.
	keptBytesMax = 256 << 10
	// vardir is MYSQLTEST_VARDIR, relative to the data directory so that a recording suits any server.
	vardir = "../.."
	// fixedTime is what NOW() returns in every session.
	fixedTime = "SET timestamp = 1700000000"
	// noAnswer is the code of a statement that ended its connection or ran out of time.
	noAnswer = 2013
	// observer names the connection that reads the tables after a write.
	observer = " observer"
)

// A step is one action of a test file.
type step struct {
	Action   string // query, table, connect, disconnect, write_file, append_file or remove_file
	Place    string // the line; in an included file NAME:LINE
	Conn     string
	Name     string // a user, a file or a table
	Password string
	Text     string // a statement, a database, or a file's contents
	AnyOrder bool   // the order of the rows is not compared
}

// An answer is a server's response to a step. The rows of several results follow each other.
type answer struct {
	Code               int
	Message            string
	Affected, InsertID uint64
	Columns            []string
	Rows               [][]string
	Count              int // the number of rows, even if Rows holds only their digest
}

type collector struct {
	answer
	size int
}

func (c *collector) Columns(columns []client.Column) error {
	for _, column := range columns {
		c.answer.Columns = append(c.answer.Columns, column.Name)
	}
	return nil
}

func (c *collector) Row(values [][]byte) error {
	row := make([]string, len(values))
	for i, value := range values {
		if row[i] = string(value); value == nil {
			row[i] = null
		}
		c.size += len(value) + 1
	}
	c.Rows = append(c.Rows, row)
	c.Count++
	return nil
}

func (c *collector) End(status client.Status) error {
	c.Affected, c.InsertID = status.Affected, status.InsertID
	return nil
}

func sortedRows(rows [][]string) [][]string {
	return slices.SortedFunc(slices.Values(rows), slices.Compare)
}

func digest(rows [][]string) [][]string {
	hash := sha256.New()
	for _, row := range sortedRows(rows) {
		io.WriteString(hash, strings.Join(row, "\x00")+"\n")
	}
	return [][]string{{fmt.Sprintf("%d rows with the digest %.8x", len(rows), hash.Sum(nil))}}
}

// A dialect holds what the harness must do differently for MySQL 5.5 and MySQL 8.
type dialect struct {
	options      []string                 // of every server
	collation    byte                     // of the connections
	isolation    string                   // the variable for the isolation level
	cleanUp      string                   // removes the databases and accounts that the tests do not expect
	functions    string                   // lists the stored functions
	tableOf      func(file string) string // the base table that a file of a database belongs to, or ""
	groupsSorted bool                     // GROUP BY implies ORDER BY
}

var dialect55 = &dialect{
	options:   slices.Concat(suiteOptions, statementOptions, []string{"--max-allowed-packet=1M"}),
	collation: 8, // latin1_swedish_ci
	isolation: "tx_isolation",
	cleanUp:   "DROP DATABASE IF EXISTS sys; DELETE FROM mysql.user WHERE user <> 'root' OR host <> 'localhost'; DELETE FROM mysql.db; DELETE FROM mysql.tables_priv;",
	functions: "SELECT LOWER(name) FROM mysql.proc WHERE type = 'FUNCTION'",
	tableOf: func(file string) string {
		if table, ok := strings.CutSuffix(filepath.Base(file), ".frm"); ok {
			if text, _ := os.ReadFile(file); len(text) > 0 && text[0] != 'T' { // TYPE=VIEW
				return table
			}
		}
		return ""
	},
	groupsSorted: true,
}

// A product is panda or one of the originals.
type product struct {
	*dialect
	name     string
	command  []string
	template string // a data directory with the objects that the tests expect
}

var statementOptions = []string{"--skip-networking", "--innodb-flush-log-at-trx-commit=0", "--innodb-lock-wait-timeout=1", "--lock-wait-timeout=1",
	"--innodb-buffer-pool-size=32M", "--innodb-log-file-size=5M"}

func panda(t *testing.T, binary string) *product {
	return newProduct(t, dialect55, "panda", t.TempDir(), binary, "mysqld", "--no-defaults")
}

func mysql55(t *testing.T) *product {
	home := mysqld.Home(t, "mysql-5.5.9")
	share := filepath.Join(home, "share", "share")
	return newProduct(t, dialect55, "5.5.9", mysqld.NewDir(t), filepath.Join(home, "mysqld"), "--no-defaults", "--basedir="+share, "--lc-messages-dir="+share,
		"--character-sets-dir="+filepath.Join(share, "charsets"), "--skip-sync-frm", "--skip-stack-trace", "--innodb-use-native-aio=0")
}

// mysql57 has the defaults of MySQL 5.5.
func mysql57(t *testing.T) *product {
	home := mysqld.Home(t, "mysql-5.7")
	command := []string{filepath.Join(home, "bin", "mysqld"), "--no-defaults", "--lc-messages-dir=" + filepath.Join(home, "share", "mysql"),
		"--character-sets-dir=" + filepath.Join(home, "share", "mysql", "charsets"), "--sql-mode=", "--show-compatibility-56", "--secure-file-priv=",
		"--performance-schema=0", "--innodb-strict-mode=0", "--innodb-large-prefix=0", "--innodb-default-row-format=compact", "--innodb-file-per-table=0",
		"--innodb-stats-persistent=0", "--innodb-doublewrite=0", "--innodb-use-native-aio=0", "--innodb-buffer-pool-load-at-startup=0", "--skip-ssl",
		"--internal-tmp-disk-storage-engine=MyISAM", "--optimizer-switch=derived_merge=off", "--skip-sync-frm", "--skip-stack-trace"}
	return newProduct(t, dialect55, "5.7", initializeDir(t, command), command...)
}

// initializeDir returns a new data directory of MySQL 5.7 or later.
func initializeDir(t *testing.T, command []string) string {
	dir := t.TempDir()
	initialize := exec.Command(command[0], slices.Concat(command[1:], statementOptions, []string{"--user=root", "--datadir=" + dir, "--initialize-insecure"})...)
	if out, err := initialize.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

func newProduct(t *testing.T, d *dialect, name, dir string, command ...string) *product {
	p := &product{dialect: d, name: name, command: slices.Concat(command, d.options), template: dir}
	s := p.start(t, "", nil)
	defer s.stop()
	grant := "('%%', '%s', '', 'Y','Y','Y','Y','Y','Y','N','Y','Y','Y','Y','Y','Y','Y','Y','N','N','Y','Y')"
	zones := readText(t, filepath.Join(mysqld.Home(t, "mariadb"), "usr/share/mysql/mysql_test_data_timezone.sql"))
	if a := s.ask(observer, "USE mysql;"+zones+"CREATE DATABASE IF NOT EXISTS test;"+d.cleanUp+
		"INSERT INTO mysql.db VALUES "+fmt.Sprintf(grant+","+grant, "test", `test\\_%`)); a.Code != 0 {
		t.Fatalf("%s: %s", name, a.Message)
	}
	must(t, s.process.Process.Signal(syscall.SIGTERM))
	<-s.exited
	p.template = t.TempDir()
	must(t, os.Remove(p.template))
	must(t, os.Rename(s.data, p.template))
	os.Remove(filepath.Join(p.template, "ibtmp1"))
	return p
}

// A player is a running server with the connections of a test file.
type player struct {
	*dialect
	home, data string
	options    []string
	process    *exec.Cmd
	exited     chan struct{}
	conns      map[string]*connection
	patience   time.Duration // for one statement
}

type connection struct {
	*client.Conn
	socket net.Conn
}

// start runs the product on a copy of its template. `tests` is the folder whose std_data the statements may load.
func (p *product) start(t *testing.T, tests string, options []string) *player {
	home, err := os.MkdirTemp("", "statements")
	must(t, err)
	s := &player{dialect: p.dialect, home: home, data: filepath.Join(home, "mysqld.1", "data"), options: options, exited: make(chan struct{}),
		conns: map[string]*connection{}, patience: 3 * time.Minute}
	must(t, os.CopyFS(s.data, os.DirFS(p.template)))
	must(t, os.Mkdir(filepath.Join(home, "tmp"), 0o755))
	must(t, os.Symlink(filepath.Join(tests, "std_data"), filepath.Join(home, "std_data")))
	log, err := os.Create(filepath.Join(home, "log"))
	must(t, err)
	defer log.Close()
	s.process = exec.Command(p.command[0], slices.Concat(p.command[1:], options,
		[]string{"--user=root", "--datadir=" + s.data, "--socket=" + home + "/socket", "--tmpdir=" + home + "/tmp"})...)
	s.process.Env, s.process.Dir, s.process.Stdout, s.process.Stderr = append(os.Environ(), "TZ=GMT-3"), s.data, log, log
	must(t, s.process.Start())
	go func() { s.process.Wait(); close(s.exited) }()
	for s.connect(step{Conn: observer, Text: "*NO-ONE*"}).Code != 0 {
		select {
		case <-s.exited:
			defer s.stop()
			t.Fatalf("%s does not start: %s", p.name, s.log())
		case <-time.After(pollEvery):
		}
	}
	return s
}

func (s *player) log() string {
	text, _ := os.ReadFile(filepath.Join(s.home, "log"))
	return lastLines(string(text), 40)
}

func (s *player) stop() {
	s.process.Process.Kill()
	<-s.exited
	for _, c := range s.conns {
		c.socket.Close()
	}
	os.RemoveAll(s.home)
}

// play executes a step.
func (s *player) play(st step) *answer {
	switch st.Action {
	case "query":
		a := s.ask(st.Conn, st.Text)
		s.awaitEvent(st.Text)
		return a
	case "table":
		a := s.ask(observer, "SELECT * FROM "+st.Name)
		if a.Rows = sortedRows(a.Rows); len(a.Rows) > 100 {
			a.Rows = digest(a.Rows)
		}
		return a
	case "connect":
		return s.connect(st)
	case "disconnect":
		s.disconnect(st.Conn)
	default:
		s.changeFile(st)
	}
	return new(answer)
}

var immediateEvent = regexp.MustCompile(`(?i)^\s*create event (\w+)\s+on schedule at now\(\)\s+on completion not preserve`)

// awaitEvent waits for the end of an event that a statement has scheduled for now, because the tests' own waits are omitted.
func (s *player) awaitEvent(statement string) {
	m := immediateEvent.FindStringSubmatch(statement)
	for began := time.Now(); m != nil && time.Since(began) < time.Minute; {
		if s.ask(observer, "SELECT SLEEP(0.02) FROM information_schema.events WHERE @@event_scheduler = 'ON' AND event_name = '"+m[1]+"'").Count == 0 {
			return
		}
	}
}

// changeFile writes or removes a file in the run's tmp folder, and nowhere else.
func (s *player) changeFile(st step) {
	file := filepath.Join(s.data, st.Name)
	if filepath.Dir(file) != filepath.Join(s.home, "tmp") {
		return
	}
	var before []byte
	if st.Action == "append_file" {
		before, _ = os.ReadFile(file)
	}
	if os.Remove(file); st.Action != "remove_file" {
		os.WriteFile(file, append(before, st.Text...), 0o644)
	}
}

func (s *player) connect(st step) *answer {
	s.disconnect(st.Conn)
	socket, err := net.Dial("unix", s.home+"/socket")
	if err != nil {
		return failure(err)
	}
	database := strings.TrimPrefix(cmp.Or(st.Text, "test"), "*NO-ONE*")
	c, err := client.Login(socket, cmp.Or(st.Name, "root"), st.Password, database, s.collation, s.patience)
	if err != nil {
		return failure(err)
	}
	s.conns[st.Conn] = &connection{c, socket}
	if st.Conn == observer {
		return s.ask(observer, "SET character_set_results = binary, character_set_client = utf8, sql_mode = '', time_zone = '+00:00', "+s.isolation+" = 'READ-UNCOMMITTED'")
	}
	return s.ask(st.Conn, fixedTime)
}

// disconnect returns when the server has closed the connection.
func (s *player) disconnect(name string) {
	if c := s.conns[name]; c != nil {
		const comQuit = 1
		c.socket.SetDeadline(time.Now().Add(s.patience))
		c.Send([]byte{comQuit})
		c.Receive()
		c.socket.Close()
		delete(s.conns, name)
	}
}

func (s *player) ask(conn, statement string) *answer {
	c := s.conns[conn]
	if c == nil {
		return &answer{Code: 2006, Message: "not connected"}
	}
	c.socket.SetDeadline(time.Now().Add(s.patience))
	var out collector
	if err := c.Run([]byte(statement), &out); err != nil {
		return failure(err)
	}
	if out.size > keptBytesMax {
		out.Rows = digest(out.Rows)
	}
	return &out.answer
}

func failure(err error) *answer {
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		return &answer{Code: refusal.Code, Message: refusal.Text}
	}
	return &answer{Code: noAnswer, Message: err.Error()}
}
