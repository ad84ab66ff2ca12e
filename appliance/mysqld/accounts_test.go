package mysqld

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/wire/mysql"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

// remoteConn makes the client treat a Unix socket as insecure, so that it encrypts the password with RSA.
type remoteConn struct{ net.Conn }

func (remoteConn) LocalAddr() net.Addr { return &net.TCPAddr{} }

// logIn expects an error code, or 0 for success.
func (s *testServer) logIn(o client.Options, want int) *client.Conn {
	s.t.Helper()
	socket, err := net.Dial("unix", s.config.Socket)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { socket.Close() })
	o.Timeout, o.Collation = time.Minute, latin1
	c, err := client.LoginWith(remoteConn{socket}, o)
	if refused, _ := err.(*client.Error); (err == nil) != (want == 0) || err != nil && (refused == nil || refused.Code != want) {
		s.t.Fatalf("%s with %q: %v; want %d", o.User, o.Password, err, want)
	}
	return c
}

const comInitDB, comQuery, comChangeUser, comReset = "\x02", "\x03", "\x11", "\x1f"

// sendAll sends commands whose answer must be OK.
func sendAll(t *testing.T, c *client.Conn, commands ...string) {
	t.Helper()
	for _, command := range commands {
		sent := c.Send([]byte(command))
		if _, err := c.Receive(); sent != nil || err != nil {
			t.Fatalf("%q: %v, %v", command, sent, err)
		}
	}
}

func TestSHA2Logins(t *testing.T) {
	dir := t.TempDir()
	s := startWith(t, "--no-defaults", "--datadir="+dir, "--panda-mysql-version=8.4", "--log-bin=bin", "--server-id=1", "--tls-version=TLSv1.2", "--general-log", "--general-log-file=general")
	s.expect("root", "CREATE USER ann IDENTIFIED BY 'clear1', old IDENTIFIED WITH mysql_native_password BY 'clear1'; CREATE ROLE r", "")
	for range 2 { // the second round finds the digest in the cache
		for _, user := range []string{"ann", "old"} {
			s.logIn(client.Options{User: user}, 1045)
			s.logIn(client.Options{User: user, Password: "wrong"}, 1045)
			s.logIn(client.Options{User: user, Password: "clear1"}, 0)
		}
	}
	s.logIn(client.Options{User: "nobody", Password: "clear1"}, 1045)
	s.logIn(client.Options{User: "r"}, 3118)
	s.expect("root", `PREPARE s FROM "SET PASSWORD FOR ann = 'clear2'"; EXECUTE s; ALTER USER ann REQUIRE SSL`, "")
	secure := &tls.Config{InsecureSkipVerify: true}
	s.logIn(client.Options{User: "ann", Password: "clear1", TLS: secure}, 1045)
	c := s.logIn(client.Options{User: "ann", Password: "clear2", TLS: secure}, 0)
	s.expect("root", "CREATE DATABASE e; CREATE TABLE e.t (v TEXT); GRANT INSERT ON e.* TO r; GRANT r TO ann", "")
	sendAll(t, c, comQuery+"SET ROLE r", comReset, comQuery+"INSERT e.t SELECT variable_value FROM performance_schema.session_status WHERE variable_name = 'Ssl_version'")
	s.expect("root", "TABLE e.t", "TLSv1.2")
	s.logIn(client.Options{User: "ann", Password: "clear2"}, 1045)
	s.expect("root", "SET timestamp = 1000000000; ALTER USER old IDENTIFIED BY 'clear3' PASSWORD EXPIRE INTERVAL 9 DAY", "")
	s.logIn(client.Options{User: "old", Password: "clear3"}, 1862)
	for _, clause := range []string{"IDENTIFIED BY RANDOM PASSWORD", "PASSWORD HISTORY 3", "FAILED_LOGIN_ATTEMPTS 3", "IDENTIFIED BY 'clear4' RETAIN CURRENT PASSWORD"} {
		s.expect("root", "ALTER USER ann "+clause, "E1235")
	}
	for _, log := range []string{"general", "bin.000001"} {
		if text, err := os.ReadFile(filepath.Join(dir, log)); !bytes.Contains(text, []byte("IDENTIFIED")) || bytes.Contains(text, []byte("clear")) {
			t.Errorf("%s: %v: %q", log, err, text)
		}
	}
}

func TestConvertKeepsAccounts(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE USER IF NOT EXISTS ann@localhost; ALTER USER ann@localhost IDENTIFIED BY 'one'; GRANT SELECT ON d.* TO ann@localhost", "")
	s.expect("root", "ALTER USER ann@localhost ACCOUNT LOCK", "E1235")
	s.close()
	if err := Convert(s.config.DataDir, personality.MySQL84, true, io.Discard); err != nil {
		t.Fatal(err)
	}
	s = startWith(t, "--no-defaults", "--datadir="+s.config.DataDir)
	s.logIn(client.Options{User: "ann"}, 1045)
	s.logIn(client.Options{User: "ann", Password: "one", Schema: "d"}, 0)
	s.expect("root", "CREATE ROLE r; GRANT r TO ann@localhost", "")
}

func TestResetConnection(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE TABLE d.t (n INT) ENGINE=InnoDB; GRANT ALL ON d.* TO ann@localhost WITH MAX_CONNECTIONS_PER_HOUR 1", "")
	c := s.logIn(client.Options{User: "ann", Schema: "d"}, 0)
	sendAll(t, c, comQuery+"SET @a = GET_LOCK('l', 0), autocommit = 0", comQuery+"INSERT t VALUES (1)", comReset, comQuery+"INSERT t VALUES (IFNULL(@a, 7))")
	s.expect("root", "SELECT n, IS_FREE_LOCK('l') FROM d.t", "7 1")
}

// send sends a command, answers a request for a password with the empty one, and expects an error code, or 0 for OK.
func send(t *testing.T, c *client.Conn, command string, want int) {
	t.Helper()
	var reply []byte
	err := c.Send([]byte(command))
	if err == nil {
		reply, err = c.Receive()
	}
	if err == nil && command[0] == comChangeUser[0] && reply[0] == 0xfe {
		if err = c.Reply(nil); err == nil {
			_, err = c.Receive()
		}
	}
	if refused, _ := err.(*client.Error); (err == nil) != (want == 0) || err != nil && (refused == nil || refused.Code != want) {
		t.Fatalf("%q: %v; want %d", command, err, want)
	}
}

// A reset and a failed change of user keep the current database, even if the client could not select it now.
func TestReuseKeepsTheDatabase(t *testing.T) {
	s := start(t)
	for command, want := range map[string]int{comReset: 0, comChangeUser + "root\x00\x00missing\x00": 1049} {
		s.expect("root", "CREATE DATABASE e; GRANT ALL ON e.* TO ann@localhost", "")
		c := s.logIn(client.Options{User: "ann", Schema: "e"}, 0)
		s.expect("root", "DROP DATABASE e", "")
		send(t, c, command, want)
		s.expect("root", "CREATE DATABASE e", "")
		send(t, c, comQuery+"CREATE TABLE t (n INT)", 0)
		s.expect("root", "REVOKE ALL ON e.* FROM ann@localhost", "")
		send(t, c, command, want)
		send(t, c, comQuery+"INSERT t VALUES (1)", 1142)
		send(t, c, comQuery+"SHOW TABLES", 1044)
		send(t, c, comInitDB+"e", 1044)
		s.expect("root", "GRANT INSERT ON e.* TO ann@localhost", "")
		send(t, c, comQuery+"INSERT t VALUES (1)", 0)
		s.expect("root", "DROP DATABASE e", "")
	}
}

func TestReuseKeepsTheMultiStatementOption(t *testing.T) {
	c := start(t).logIn(client.Options{User: "root"}, 0)
	for command, want := range map[string]int{comReset: 0, comChangeUser + "root\x00\x00\x00": 0, comChangeUser + "root\x00\x00missing\x00": 1049} {
		for option, failure := range map[string]int{"\x1b\x00\x00": 1046, "\x1b\x01\x00": 1064} {
			send(t, c, option, 0)
			send(t, c, command, want)
			send(t, c, comQuery+"SHOW TABLES; DO 1", failure)
		}
	}
}

// A pool's connection may be idle from its login or reset on. Tools kill connections by their database and idle time.
func TestProcessListBeforeTheFirstStatement(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE DATABASE e; GRANT SELECT ON *.* TO ann@localhost", "")
	const listed = "SELECT IFNULL(db, 'none'), time < 3600 FROM information_schema.processlist WHERE user = 'ann'"
	c := s.logIn(client.Options{User: "ann"}, 0)
	s.expect("root", listed, "none 1")
	for _, step := range [][2]string{{comInitDB + "d", "d 1"}, {comReset, "d 1"}, {comChangeUser + "ann\x00\x00e\x00", "e 1"}} {
		send(t, c, step[0], 0)
		s.expect("root", listed, step[1])
	}
	e := s.server.engine
	idle, err := e.Connect(&sql.Client{ID: sql.InternalIDMax + 1}, nil) // Processes lists only such IDs
	if err != nil {
		t.Fatal(err)
	}
	defer idle.Close()
	before := e.Processes()[0].Since
	if p, ok := idle.(mysql.Pinger); !ok || p.Ping() != nil || !e.Processes()[0].Since.After(before) {
		t.Error("COM_PING does not restart the idle time")
	}
}

// The name of a database is in the client's character set, which is latin1 here.
func TestSelectedDatabaseIsConverted(t *testing.T) {
	s := start(t)
	s.expect("root", "SET NAMES utf8; CREATE DATABASE é; CREATE TABLE é.t (n INT)", "")
	const insert = comQuery + "INSERT t VALUES (1)"
	c := s.logIn(client.Options{User: "root", Schema: "\xe9"}, 0)
	sendAll(t, c, insert, comInitDB+"d", comInitDB+"\xe9", insert)
	send(t, c, comChangeUser+"root\x00\x00\xe9\x00", 0)
	sendAll(t, c, insert, comInitDB+"d", comInitDB+"é", insert) // UTF-8 is accepted while no database has the converted name
	sendAll(t, c, comQuery+"CREATE DATABASE `é`", comInitDB+"é")
	send(t, c, insert, 1146)
	sendAll(t, c, comInitDB+"\xe9", comReset, insert)
}

func TestUserNameIsConverted(t *testing.T) {
	s := start(t)
	s.expect("root", "SET NAMES utf8; CREATE TABLE d.seen (name VARBINARY(40)); GRANT INSERT ON d.* TO 'zoé'@'%'", "")
	const note = comQuery + "INSERT d.seen VALUES (CURRENT_USER())"
	sendAll(t, s.logIn(client.Options{User: "zo\xe9"}, 0), note, comReset, note)
	sendAll(t, s.logIn(client.Options{User: "zoé"}, 0), note)
	s.logIn(client.Options{User: "zo\xe8"}, 1045)

	c := s.logIn(client.Options{User: "root"}, 0)
	send(t, c, comChangeUser+"zo\xe9\x00\x00\x00", 0)
	sendAll(t, c, note)
	s.expect("root", "SELECT COUNT(*) FROM d.seen WHERE name = X'7A6FC3A94025'", "4")
}

// As in MySQL, CLIENT_IGNORE_SPACE applies after a login and a change of user, but not after a reset.
func TestIgnoreSpaceFlag(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE TABLE d.seen (id SERIAL, mode TEXT); SET GLOBAL sql_mode = ANSI_QUOTES", "")
	const note, changeUser = comQuery + "INSERT d.seen (mode) VALUES (@@sql_mode)", "\x11root\x00\x00\x00"
	c := s.logIn(client.Options{User: "root", IgnoreSpace: true}, 0)
	sendAll(t, c, comQuery+"DO NOW ()", note, comReset, note, changeUser)
	sent := c.Reply(nil) // the empty password
	if _, err := c.Receive(); sent != nil || err != nil {
		t.Fatal(sent, err)
	}
	sendAll(t, c, note)
	sendAll(t, s.logIn(client.Options{User: "root"}, 0), note)
	s.expect("root", "SELECT GROUP_CONCAT(mode ORDER BY id SEPARATOR '/') FROM d.seen", "ANSI_QUOTES,IGNORE_SPACE/ANSI_QUOTES/ANSI_QUOTES,IGNORE_SPACE/ANSI_QUOTES")
}

// The expected values are those of MySQL 8.4.
func TestRowCountAfterCommands(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE TABLE d.t (n INT); CREATE TABLE d.seen (id SERIAL, n INT)", "")
	c := s.logIn(client.Options{User: "root", Schema: "d"}, 0)
	const ping, use, missingSchema, missingStatement, unknown = "\x0e", "\x02d", "\x02none", "\x1a\x09\x00\x00\x00", "\x05"
	for _, command := range []string{ping, use, missingSchema, missingStatement, unknown} {
		sendAll(t, c, comQuery+"INSERT t VALUES (1), (2)")
		if err := c.Send([]byte(command)); err != nil {
			t.Fatal(err)
		}
		_, _ = c.Receive() // some of the commands fail
		sendAll(t, c, comQuery+"INSERT seen (n) VALUES (ROW_COUNT())")
	}
	s.expect("root", "SELECT GROUP_CONCAT(n ORDER BY id) FROM d.seen", "0,0,-1,-1,-1")
}

// Only the client's own change of an expired password frees its session, and the sessions that follow a reset.
func TestExpiredPassword(t *testing.T) {
	s := startWith(t, "--no-defaults", "--datadir="+t.TempDir(), "--panda-mysql-version=8.4", "--skip-log-bin")
	s.expect("root", "CREATE USER ann; CREATE USER bob", "")
	s.expect("bob", "RESET PERSIST", "E1227")
	var state sql.LoginState
	for _, step := range []struct {
		statement string
		confined  bool
	}{{"DO 1", true}, {"SET PASSWORD FOR bob = 'x'", true}, {"SET PASSWORD = 'x'", false}, {"DO 1", false}} {
		e := s.server.engine.Server
		session, err := e.Connect(&sql.Client{ID: e.NextID(), AccountUser: "ann", AccountHost: "%", PasswordExpired: true, Inherited: state}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := session.Run([]byte(step.statement), nowhere{}); hasCode(err, errno.MustChangePassword) != step.confined {
			t.Errorf("%s: %v", step.statement, err)
		}
		state = session.LoginState()
		session.Close()
	}
}
