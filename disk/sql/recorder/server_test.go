package recorder_test

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// A server runs within the test, with its tables and its binary log on a simulated disk.
type server struct {
	*sql.Server
	dir *datadir.Dir
}

// withAccounts is a setting that makes a server load its grant tables.
var withAccounts = []string{"accounts", ""}

// open starts a server. settings are pairs of a variable and its value.
func open(folder *diotest.FS, settings ...string) (*server, error) {
	return openWith(folder, nil, settings...)
}

func openWith(folder *diotest.FS, failed func(error), settings ...string) (*server, error) {
	dir, err := datadir.OpenFolder(folder, datadir.Options{Write: true, Failed: failed, PoolBytes: 8 << 20, LogFileBytes: 1 << 20})
	if err != nil {
		return nil, err
	}
	s, err := sql.Open(dir)
	if err != nil {
		return nil, err
	}
	settings = append([]string{"server_id", "1", "sync_binlog", "1", "log_bin_trust_function_creators", "1"}, settings...)
	for i := 0; i < len(settings); i += 2 {
		if settings[i] == withAccounts[0] {
			err = errors.Join(err, s.OpenAccounts(false))
		} else {
			err = errors.Join(err, s.Variables().Configure(settings[i], settings[i+1]))
		}
	}
	if err != nil {
		return nil, err
	}
	files := logfiles.Options{Base: "./log", Index: "./log.index", Folder: func(string) (dio.FS, error) { return folder, nil }}
	return &server{s, dir}, s.OpenBinaryLog(sql.BinaryLogOptions{Files: files, RowEventBytes: 1024, Warn: func(string) {}})
}

// start starts a server that has the database `test`.
func start(t testing.TB, folder *diotest.FS, settings ...string) *server {
	t.Helper()
	s, err := open(folder, settings...)
	if err != nil {
		t.Fatal(err)
	}
	c := connect(t, s.Server, "")
	defer c.Close()
	must(t, c, "CREATE DATABASE IF NOT EXISTS test")
	return s
}

func (s *server) close() error { return errors.Join(s.Close(), s.dir.Close()) }

func tryConnect(s *sql.Server, schema string) (*sql.Session, error) {
	return s.Connect(&sql.Client{ID: s.NextID(), User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Schema: schema,
		Collation: 33, MultiStatements: true}, func() {})
}

func connect(t testing.TB, s *sql.Server, schema string) *sql.Session {
	t.Helper()
	c, err := tryConnect(s, schema)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func run(c *sql.Session, text string) error { return c.Run([]byte(text), results.Discard{}) }

func must(t testing.TB, c *sql.Session, text string) {
	t.Helper()
	if err := run(c, text); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
}

// verifyLog checks that the whole binary log has correct checksums.
func (s *server) verifyLog() error {
	rotateBytes := uint64(binlog.HeaderSize + 8 + len("log.000001")) // a crash during a rotation leaves this event unchecked
	if s.BinaryLog().IsNewer() {
		rotateBytes += crc32.Size
	}
	files, err := s.BinaryLog().Files().List()
	if err != nil {
		return err
	}
	for i, f := range files {
		v, err := s.BinaryLog().Files().NewVerifier(f.Name)
		if err != nil {
			return err
		}
		err = v.Verify(0, uint64(f.Size))
		interrupted := i < len(files)-1 && v.End()+rotateBytes == uint64(f.Size) && s.isInUse(f.Name)
		if v.Close(); err != nil || v.End() != uint64(f.Size) && !interrupted {
			return fmt.Errorf("%s has %d bytes, and checksums for %d: %v", f.Name, f.Size, v.End(), err)
		}
	}
	return nil
}

// isInUse reports whether a log file was never closed.
func (s *server) isInUse(name string) bool {
	r, err := s.BinaryLog().Files().NewReader(name, logfiles.FirstOffset)
	if err != nil {
		return false
	}
	defer r.Close()
	format, err := r.Next()
	return err == nil && format[binlog.FlagsOffset]&binlog.FlagInUse != 0
}

// eachEvent reads the whole binary log.
func (s *server) eachEvent(each func(h binlog.Header, event []byte) error) error {
	if err := s.verifyLog(); err != nil {
		return err
	}
	r, err := binlog.NewReader(s.BinaryLog().Files(), "")
	if err != nil {
		return err
	}
	defer r.Close()
	for {
		event, err := r.Next()
		var h binlog.Header
		switch {
		case errors.Is(err, logfiles.ErrCaughtUp):
			return nil
		case errors.Is(err, io.EOF):
			err = r.NextFile()
		case err == nil:
			if h, err = binlog.ParseHeader(event); err == nil && uint64(h.End) != r.Position().Offset {
				err = fmt.Errorf("the event before %v has the end position %d", r.Position(), h.End)
			}
			if err == nil {
				err = each(h, event)
			}
		}
		if err != nil {
			return err
		}
	}
}

var errIncident = errors.New("the log has an incident")

// replay returns the content of a new server after it has replayed the binary log.
func (s *server) replay(t testing.TB) (string, error) {
	t.Helper()
	directory := sqltest.New()
	directory.DropSchema("test")
	other, err := sql.Open(directory)
	if err != nil {
		return "", err
	}
	return s.replayInto(t, other)
}

// replayInto is like replay, but uses a server that has no database `test`.
func (s *server) replayInto(t testing.TB, other *sql.Server) (string, error) {
	t.Helper()
	replayer, err := other.NewReplayer(sql.ReplayOptions{Settings: other.ReplaySettings(), HadRows: func(string) bool { return false },
		Inexact: func(reason string) error { return errors.New(reason) }, OrderDependent: func([]byte) {}})
	if err != nil {
		return "", err
	}
	err = s.eachEvent(func(h binlog.Header, event []byte) error {
		if h.Type == binlog.IncidentEvent {
			return errIncident
		}
		return replayer.Apply(event)
	})
	if err == nil && replayer.InGroup() {
		err = errors.New("the log ends within a group")
	}
	err = errors.Join(err, replayer.Close()) // commits the last groups
	return content(t, other), err
}

// content returns the databases, and the tables of the database `test` with their columns and rows.
func content(t testing.TB, s *sql.Server) string {
	t.Helper()
	c := connect(t, s, "test")
	defer c.Close()
	var tables results.Collector
	if err := c.Run([]byte("SHOW TABLES"), &tables); err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	b.WriteString(strings.Replace(sqltest.Run(c, "SHOW DATABASES"), "performance_schema\n", "", 1)) // only 8.4 has it
	for _, row := range tables.Rows {
		name := string(row[0].Bytes())
		b.WriteString(name + ":\n" + sqltest.Run(c, "SELECT * FROM "+name+" ORDER BY 1, 2"))
	}
	return b.String()
}

// expectReplayable checks that the binary log reproduces the tables.
func (s *server) expectReplayable(t testing.TB) {
	t.Helper()
	replayed, err := s.replay(t)
	if have := content(t, s.Server); err != nil || replayed != have {
		same := 0
		for same < min(len(have), len(replayed)) && have[same] == replayed[same] {
			same++
		}
		from := max(0, same-200)
		t.Fatalf("%v\nthe tables:\n%.600s\nthe log:\n%.600s", err, have[from:], replayed[from:])
	}
}
