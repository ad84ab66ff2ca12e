package mysql

import (
	"bytes"
	"context"
	"crypto/rsa"
	"database/sql/driver"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/go-sql-driver/mysql"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/testenv"
)

func query(t testing.TB, c driver.Conn, text string, args ...any) (driver.Rows, error) {
	t.Helper()
	named := make([]driver.NamedValue, len(args))
	for i, a := range args {
		named[i] = driver.NamedValue{Ordinal: i + 1, Value: a}
	}
	return c.(driver.QueryerContext).QueryContext(context.Background(), text, named)
}

// The function `two` writes a result with two columns.
func two(out results.Output, rows int, flags results.StatusFlags) error {
	columns := []results.Column{
		{Name: "n", Type: values.Type{Column: disk.TypeLong, Length: 11, Collation: collation.Binary}},
		{Name: "t", Type: values.Type{Column: disk.TypeVarChar, Length: 10, Collation: 8}},
	}
	if err := out.Columns(columns); err != nil {
		return err
	}
	for i := range rows {
		if err := out.Row([]values.Value{values.OfInt(int64(i)), values.OfString([]byte("caf\xe9"))}); err != nil {
			return err
		}
	}
	return out.End(&results.Status{Flags: results.StatusAutocommit | flags})
}

func TestQuery(t *testing.T) {
	e := newEngine()
	e.run = func(_ *session, text string, out results.Output) error {
		switch text {
		case "rows":
			return two(out, 2, 0)
		case "none":
			return errno.New(errno.NoSuchTable, "test", "none")
		}
		return out.End(&results.Status{Affected: 300, InsertID: 70000, Flags: results.StatusAutocommit})
	}
	for _, options := range []string{"", "compress=true"} {
		c := mustConnect(t, serve(t, e), options)
		rows, err := query(t, c, "rows")
		if err != nil {
			t.Fatal(err)
		}
		if got := all(t, rows); !slices.Equal(got, []string{"0 café", "1 café"}) {
			t.Fatal(got)
		}
		rows.Close()
		_, err = query(t, c, "none")
		if mysqlError := (&client.MySQLError{}); !errors.As(err, &mysqlError) || mysqlError.Number != 1146 ||
			string(mysqlError.SQLState[:]) != "42S02" || mysqlError.Message != "Table 'test.none' doesn't exist" {
			t.Fatal(err)
		}
		result, err := c.(driver.ExecerContext).ExecContext(t.Context(), "change", nil)
		if err != nil {
			t.Fatal(err)
		}
		affected, _ := result.RowsAffected()
		if id, _ := result.LastInsertId(); affected != 300 || id != 70000 {
			t.Fatal(affected, id)
		}
		if err := c.(driver.Pinger).Ping(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSeveralResults(t *testing.T) {
	e := newEngine()
	e.run = func(_ *session, _ string, out results.Output) error {
		if err := two(out, 1, results.StatusMoreResults); err != nil {
			return err
		}
		return two(out, 3, 0)
	}
	c := mustConnect(t, serve(t, e), "multiStatements=true")
	rows, err := query(t, c, "both")
	if err != nil {
		t.Fatal(err)
	}
	first := len(all(t, rows))
	if err := rows.(driver.RowsNextResultSet).NextResultSet(); err != nil {
		t.Fatal(err)
	}
	if second := len(all(t, rows)); first != 1 || second != 3 {
		t.Fatal(first, second)
	}
	if !e.session(0).client.MultiStatements {
		t.Fatal("the client's multi-statement capability was not recorded")
	}
}

func TestLogin(t *testing.T) {
	e := newEngine()
	e.logins["native"] = &accounts.Login{User: "native", Host: "%", Password: accounts.Hash([]byte("secret"))}
	e.logins["old"] = &accounts.Login{User: "old", Host: "%", Password: accounts.OldHash([]byte("secret"))}
	address := serve(t, e)
	for _, c := range []struct {
		user, password, options string
		code                    uint16
	}{
		{"native", "secret", "", 0},
		{"native", "wrong", "", 1045},
		{"native", "", "", 1045},
		{"root", "", "", 0},
		{"root", "x", "", 1045},
		{"nobody", "", "", 1045},
		{"old", "secret", "allowOldPasswords=true", 0},
		{"old", "wrong", "allowOldPasswords=true", 1045},
	} {
		_, err := connect(t, address, c.user, c.password, c.options)
		got := uint16(0)
		if mysqlError := (&client.MySQLError{}); errors.As(err, &mysqlError) {
			got = mysqlError.Number
		} else if err != nil {
			t.Fatal(err)
		}
		if got != c.code {
			t.Errorf("%s with %q: %v", c.user, c.password, err)
		}
	}
	// The expected hashes come from MySQL 5.5.9.
	if got := accounts.Hash([]byte("x")) + accounts.OldHash([]byte("secret")); got != "*B69027D44F6E5EDC07F1AEAD1477967B16F28227428567f408994404" {
		t.Fatal(got)
	}
}

func TestPrepared(t *testing.T) {
	c := mustConnect(t, serve(t, newEngine()), "")
	s, err := c.Prepare("select ?, ?, ?, ?, ?")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	long := strings.Repeat("x", 70000)
	rows, err := s.(driver.StmtQueryContext).QueryContext(t.Context(), []driver.NamedValue{
		{Ordinal: 1, Value: int64(-5)}, {Ordinal: 2, Value: 1.5}, {Ordinal: 3, Value: nil}, {Ordinal: 4, Value: "text"}, {Ordinal: 5, Value: long}})
	if err != nil {
		t.Fatal(err)
	}
	got := all(t, rows)
	if want := "-5 1.5 <nil> text " + long; len(got) != 3 || got[2] != want {
		t.Fatalf("%d rows, %.100s, want %.100s", len(got), got, want)
	}
}

func TestLongPackets(t *testing.T) {
	e := newEngine()
	e.settings.Packet = 64 << 20
	e.run = func(_ *session, text string, out results.Output) error {
		if err := out.Columns([]results.Column{{Name: "t", Type: values.Type{Column: disk.TypeLongBlob, Collation: collation.Binary}}}); err != nil {
			return err
		}
		if err := out.Row([]values.Value{values.OfString([]byte(text))}); err != nil {
			return err
		}
		return out.End(&results.Status{})
	}
	address := serve(t, e)
	for _, options := range []string{"maxAllowedPacket=100000000", "maxAllowedPacket=100000000&compress=true"} {
		c := mustConnect(t, address, options)
		// The reply adds a header of its own, so one of these sizes gives a packet of exactly the maximum length.
		for _, n := range []int{packetMax - 1, packetMax - 4, packetMax, packetMax + 1, 2*packetMax - 1} {
			text := strings.Repeat("abcdefg", n/7+1)[:n]
			rows, err := query(t, c, text)
			if err != nil {
				t.Fatal(err)
			}
			if got := all(t, rows); len(got) != 1 || got[0] != text {
				t.Fatalf("%d bytes came back as %d rows", n, len(got))
			}
		}
	}
	e.settings.Packet = 1000
	c := mustConnect(t, address, "maxAllowedPacket=100000000")
	if _, err := query(t, c, strings.Repeat("x", 2000)); err == nil {
		t.Fatal("a packet above max_allowed_packet was accepted")
	}
}

func TestFiles(t *testing.T) {
	e := newEngine()
	received := make(chan []string, 2)
	e.run = func(_ *session, text string, out results.Output) error {
		var got []string
		err := out.File("Reader::it", func(piece []byte) error {
			if text == "refuse" {
				return errno.New(errno.DupEntry, "1", "PRIMARY")
			}
			got = append(got, string(piece))
			return nil
		})
		if received <- got; err != nil {
			return err
		}
		return out.End(&results.Status{Affected: 1, Info: "Records: 1"})
	}
	client.RegisterReaderHandler("it", func() io.Reader { return strings.NewReader("a\nb\n") })
	defer client.DeregisterReaderHandler("it")
	c := mustConnect(t, serve(t, e), "")
	if _, err := c.(driver.ExecerContext).ExecContext(t.Context(), "load", nil); err != nil {
		t.Fatal(err)
	}
	if got := <-received; strings.Join(got, "|") != "a\nb\n|" {
		t.Fatalf("%q", got)
	}
	_, err := c.(driver.ExecerContext).ExecContext(t.Context(), "refuse", nil)
	if mysqlError := (&client.MySQLError{}); !errors.As(err, &mysqlError) || mysqlError.Number != 1062 {
		t.Fatal(err) // the error arrives after the whole file has been read
	}
}

// An endingFile holds back all but its first piece until the load has begun, and reports when the client has read all of it.
type endingFile struct {
	left         int
	isOpen       bool
	begun, ended chan struct{}
}

func (f *endingFile) Read(p []byte) (int, error) {
	if f.isOpen {
		<-f.begun
	}
	f.isOpen = true
	if f.left -= len(p); f.left < 0 {
		close(f.ended)
		return 0, io.EOF
	}
	return len(p), nil
}

// TestFileIsNotBufferedWhileTheLoadWaits makes the first piece wait, as it would for a row lock.
func TestFileIsNotBufferedWhileTheLoadWaits(t *testing.T) {
	e, file := newEngine(), &endingFile{left: 32 << 20, begun: make(chan struct{}), ended: make(chan struct{})}
	e.run = func(_ *session, _ string, out results.Output) error {
		wait := sync.OnceFunc(func() {
			close(file.begun)
			select {
			case <-file.ended:
				t.Error("the server has accepted the whole file")
			case <-time.After(300 * time.Millisecond):
			}
		})
		name := strings.Repeat("/", 4<<20) + "Reader::ending" // fills the socket, which ends the direct mode of stream.Conn
		err := out.File(name, func([]byte) error { wait(); return nil })
		return errors.Join(err, out.End(&results.Status{}))
	}
	client.RegisterReaderHandler("ending", func() io.Reader { return file })
	defer client.DeregisterReaderHandler("ending")
	c := mustConnect(t, serve(t, e), "")
	if _, err := c.(driver.ExecerContext).ExecContext(t.Context(), "load", nil); err != nil {
		t.Fatal(err)
	}
}

// A pacedFile sends each piece of a file only after the server has handled the previous piece.
type pacedFile struct {
	pieces  int
	handled chan struct{}
}

func (f *pacedFile) Read(p []byte) (int, error) {
	<-f.handled
	if f.pieces--; f.pieces < 0 {
		return 0, io.EOF
	}
	return copy(p, strings.Repeat("x", 2000)), nil
}

func TestFileDoesNotOverwriteItsQuery(t *testing.T) {
	e, handled := newEngine(), make(chan struct{}, 1)
	e.run = func(_ *session, _ string, out results.Output) error {
		err := out.File("Reader::paced", func([]byte) error {
			handled <- struct{}{}
			return nil
		})
		return errors.Join(err, out.End(&results.Status{}))
	}
	handled <- struct{}{}
	client.RegisterReaderHandler("paced", func() io.Reader { return &pacedFile{8, handled} })
	defer client.DeregisterReaderHandler("paced")
	c := mustConnect(t, serve(t, e), "multiStatements=true")
	for _, prefix := range slices.Repeat([]string{"", " ", "/* import */", "DO 1;"}, 4) {
		if _, err := c.(driver.ExecerContext).ExecContext(t.Context(), prefix+"LOAD DATA LOCAL InFile 'f'", nil); err != nil {
			t.Fatal(err)
		}
	}
	if e.overwritten.Load() {
		t.Error("the file has overwritten the text of a query")
	}
}

// TestHangUp tests KILL: the connection ends, and the session is closed.
func TestHangUp(t *testing.T) {
	e := newEngine()
	c := mustConnect(t, serve(t, e), "")
	s := e.session(0)
	s.hangUp()
	<-s.closed
	if err := c.(driver.Pinger).Ping(t.Context()); err == nil {
		t.Fatal("the connection still answers a ping")
	}
}

// TestLostClients checks which clients SHOW STATUS counts as aborted. A client that sends COM_QUIT does not count, but
// a client counts if the server disconnects it.
func TestLostClients(t *testing.T) {
	e := newEngine()
	address := serve(t, e)
	for i, c := range []struct {
		options   string
		end       func(c driver.Conn, s *session)
		lost, zip bool
	}{
		{"compress=true", func(c driver.Conn, _ *session) { c.Close() }, false, true},
		{"", func(_ driver.Conn, s *session) { s.hangUp() }, true, false},
	} {
		connection := mustConnect(t, address, c.options)
		s := e.session(i)
		c.end(connection, s)
		<-s.closed
		if s.client.Aborted != c.lost || s.client.Compressed != c.zip {
			t.Errorf("%+v: lost %v, compressed %v", c.options, s.client.Aborted, s.client.Compressed)
		}
	}
}

// TestCommitRelease checks that after COMMIT RELEASE the reply is sent, and then the connection closes.
func TestCommitRelease(t *testing.T) {
	e := newEngine()
	e.settings.Released = true
	c := mustConnect(t, serve(t, e), "")
	if _, err := c.(driver.ExecerContext).ExecContext(t.Context(), "commit release", nil); err != nil {
		t.Fatal(err)
	}
	s := e.session(0)
	<-s.closed
	if s.client.Aborted {
		t.Error("a close that the client requested counts as an abort")
	}
}

// TestIdleAfterLogin checks that the login timeout stops applying after the login, even if the client has not sent its
// first command yet.
func TestIdleAfterLogin(t *testing.T) {
	t.Parallel()
	e := newEngine()
	e.patience = time.Second
	address := serve(t, e)
	var c driver.Conn
	var err error
	testenv.Await(t, "a login within its timeout", func() bool {
		c, err = connect(t, address, "root", "", "")
		return err == nil
	}, func() string { return err.Error() })
	<-time.After(2500 * time.Millisecond) // the server checks idle connections once a second
	if err := c.(driver.Pinger).Ping(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestSlowLoginTimesOut sends a login packet byte by byte, so that no single read times out.
func TestSlowLoginTimesOut(t *testing.T) {
	t.Parallel()
	e := newEngine()
	e.patience = 500 * time.Millisecond
	c, err := net.Dial("unix", serve(t, e))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, err = c.Write([]byte{0, 0, 1, 1}) // announces 64 KB
	for began := time.Now(); err == nil; _, err = c.Write([]byte{0}) {
		if time.Since(began) > 20*time.Second {
			t.Fatal("the connection is still open")
		}
		<-time.After(20 * time.Millisecond) // well within the read timeout
	}
}

func TestSlowServerDoesNotEndALogin(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	e := newEngine()
	e.patience = 2 * time.Second
	e.beforeLogin = func() { <-time.After(2 * e.patience) } // the timeout is checked once per second
	mustConnect(t, serve(t, e), "")
}

// This test is not parallel, because it replaces exchangeKey.
func TestSlowKeyGenerationDoesNotEndALogin(t *testing.T) {
	testenv.LongOnly(t)
	e := newEngine()
	e.patience, e.sha2 = 2*time.Second, true
	e.logins["app"] = &accounts.Login{User: "app", Host: "%", Plugin: accounts.SHA2Plugin, Password: accounts.SHA2Hash([]byte("secret"))}
	generate, calls := exchangeKey, atomic.Int32{}
	t.Cleanup(func() { exchangeKey = generate })
	exchangeKey = func() (*rsa.PrivateKey, error) {
		calls.Add(1)
		<-time.After(2 * e.patience) // the timeout is checked once per second
		return generate()
	}
	l, err := net.Listen("tcp", "127.0.0.1:0") // a Unix socket needs no key
	if err != nil {
		t.Fatal(err)
	}
	s := NewServer(Config{Engine: e})
	if err := s.Listen(l); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	config, err := client.ParseDSN("app:secret@tcp(" + l.Addr().String() + ")/")
	if err != nil {
		t.Fatal(err)
	}
	connector, err := client.NewConnector(config)
	if err != nil {
		t.Fatal(err)
	}
	c, err := connector.Connect(t.Context())
	if err != nil || calls.Load() != 1 {
		t.Fatalf("%v after %d requests for the key", err, calls.Load())
	}
	c.Close()
}

// TestLongDataIsNotBufferedWhileTheSessionIsBusy delays the session after the first COM_STMT_SEND_LONG_DATA.
func TestLongDataIsNotBufferedWhileTheSessionIsBusy(t *testing.T) {
	e := newEngine()
	busy, resume := make(chan struct{}), make(chan struct{})
	defer close(resume)
	e.traffic = sync.OnceFunc(func() {
		close(busy)
		<-resume
	})
	c, err := net.Dial("unix", serve(t, e))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	frame := func(sequence byte, p []byte) []byte {
		return append([]byte{byte(len(p)), byte(len(p) >> 8), 0, sequence}, p...)
	}
	login := binary.LittleEndian.AppendUint32(nil, uint32(capProtocol41))
	login = append(append(login, make([]byte, 28)...), "root\x00\x00"...)
	piece := frame(0, append([]byte{0x18}, make([]byte, 60_000)...))
	c.Read(make([]byte, 1))
	<-time.After(20 * time.Millisecond) // a prompt reply to the greeting would start the direct mode of stream.Conn
	c.Write(slices.Concat(frame(1, login), piece))
	select {
	case <-busy:
	case <-time.After(time.Minute):
		t.Fatal("the command has not run")
	}
	c.SetWriteDeadline(time.Now().Add(300 * time.Millisecond))
	if _, err := c.Write(bytes.Repeat(piece, 100)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the upload was not held back: %v", err)
	}
}

func TestShutdownStatement(t *testing.T) {
	c := mustConnect(t, serve(t, newEngine()), "")
	for _, text := range []string{"shutdown", "SHUTDOWN;\n", "\n  shutdown ;"} {
		if _, err := query(t, c, text); err == nil || !strings.Contains(err.Error(), "SHUTDOWN privilege") {
			t.Errorf("%q does not reach Session.Shutdown: %v", text, err)
		}
	}
}
