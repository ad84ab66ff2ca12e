package mysqld

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql"
)

func withInitFile(t *testing.T, text string, options ...string) *Config {
	t.Helper()
	file := t.TempDir() + "/init.sql"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, exit := Read(append([]string{"--no-defaults", "--datadir=" + t.TempDir(), "--skip-networking", "--socket=" + file + ".s", "--init-file=" + file}, options...))
	if exit != nil {
		t.Fatal(exit)
	}
	return c
}

func TestCheckInitFile(t *testing.T) {
	for text, isValid := range map[string]bool{
		"": true, ";\n": true, "-- nothing\n": true, "\ufeffDO 1;\n# end": true, "\xff\xfeD\x00O\x00 \x001\x00": true,
		"CREATE PROCEDURE p() BEGIN DO 1; DO 2; END;\nDO 3;\n": true,
		`SET sql_mode = ANSI_QUOTES; DROP TABLE "t"`:           true,
		"SET NAMES sjis; DO '\x95\\'":                          true,
		`DROP TABLE "t"`:                                       false, "SET @a = 1; DO 'names'; SELEC 2": false, "DO 'cut": false, "DO ?": false,
	} {
		if err := withInitFile(t, text).CheckInitFile(); (err == nil) != isValid {
			t.Errorf("%q: %v", text, err)
		}
	}
	if err := withInitFile(t, `DROP TABLE "t"`, "--sql-mode=ANSI_QUOTES").CheckInitFile(); err != nil {
		t.Error(err)
	}
}

func TestInitFileNeedsAValue(t *testing.T) {
	if _, exit := Read([]string{"--no-defaults", "--datadir=" + t.TempDir(), "--init-file"}); exit == nil || !strings.Contains(exit.Stderr, "init-file") {
		t.Errorf("got %v", exit)
	}
}

func TestFailedInitFileStopsAStart(t *testing.T) {
	c := withInitFile(t, "DROP DATABASE absent")
	for _, want := range []string{"absent", "no such file"} {
		s, err := open(c, nil, slog.New(slog.DiscardHandler), func() {})
		if err == nil {
			s.Close()
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		os.Remove(c.InitFile)
	}
}

func TestSyntaxErrorDoesNotQuoteTheInitFile(t *testing.T) {
	for text, want := range map[string]string{
		"\nDO 1;\n\n# users\nCREATE USER a\nIDENTIFIED BYE 'secret';\n\n": "init.sql: syntax error at line 6",
		"SET NAMES utf8; SELEC 1; CREATE USER a IDENTIFIED BY 'secret'":   "init.sql: syntax error",
	} {
		s, err := open(withInitFile(t, text), nil, slog.New(slog.DiscardHandler), func() {})
		if err == nil {
			s.Close()
		}
		if !strings.HasSuffix(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// No client can end a branch before the init file has run.
func TestInitFileBlockedByPreparedBranch(t *testing.T) {
	c := withInitFile(t, "CREATE DATABASE d; CREATE TABLE d.t (a INT) ENGINE=InnoDB")
	startWith := func(text string) (*Server, error) {
		return open(withInitFile(t, text, "--datadir="+c.DataDir), nil, slog.New(slog.DiscardHandler), func() {})
	}
	s, err := open(c, nil, slog.New(slog.DiscardHandler), func() {})
	if err != nil {
		t.Fatal(err)
	}
	client, err := s.engine.Server.Connect(&sql.Client{ID: s.engine.NextID(), AccountUser: "root", AccountHost: "localhost", MultiStatements: true, LoggedIn: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = client.Run([]byte("XA START 'x'; INSERT d.t VALUES (1); XA END 'x'; XA PREPARE 'x'"), nowhere{})
	s.engine.BeginShutdown() // keeps the branch when its session ends
	client.Close()
	if err = errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err = startWith("TRUNCATE d.t"); !strings.Contains(fmt.Sprint(err), "XA RECOVER") {
		t.Fatal(err)
	}
	if s, err = startWith("XA ROLLBACK 'x'; TRUNCATE d.t"); err != nil {
		t.Fatal(err)
	}
	s.Close()
}
