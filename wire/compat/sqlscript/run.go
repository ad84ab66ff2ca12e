package sqlscript

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	panda "github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// Rewrite is the -rewrite flag of the test binary.
var Rewrite = flag.Bool("rewrite", false, "record the expected answers from MySQL 5.5.9")

// Run runs each of testdata/scripts/*.txt as a subtest.
func Run(t *testing.T) {
	files, err := filepath.Glob("testdata/scripts/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	socket, socket84 := StartServer(t), ""
	owner := t
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			if isFor84(file) {
				if socket84 == "" {
					socket84 = startServer84(owner)
				}
				runFile(t, socket84, file)
				return
			}
			prefix, _, _ := strings.Cut(filepath.Base(file), "-")
			if start := newerJudges[prefix]; *Rewrite && start != nil {
				runFile(t, start(t, t.TempDir(), "--sql-mode=", "--character-set-server=latin1", "--collation-server=latin1_swedish_ci").Socket(), file)
				return
			}
			runFile(t, socket, file)
		})
	}
}

// newerJudges maps the prefix of a script's name to the server that records the script.
var newerJudges = map[string]func(testing.TB, string, ...string) *mysqld.Server{"later": mysqld.StartMySQL57, "corrected": mysqld.StartMySQL80}

func isFor84(file string) bool { return strings.HasPrefix(filepath.Base(file), "mysql8-") }

const noSync, as84 = "--innodb-flush-log-at-trx-commit=0", "--panda-mysql-version=8.4"

// StartServer starts panda in this process, or MySQL for -rewrite, and returns its socket.
func StartServer(t *testing.T) string {
	if *Rewrite {
		return mysqld.Start(t, mysqld.NewDir(t), "--skip-grant-tables=0", noSync).Socket()
	}
	return startPanda(t).socket
}

// startServer84 is like StartServer, for the 8.4 personality and MySQL 8.4.
func startServer84(t *testing.T) string {
	if *Rewrite {
		return mysqld.StartMySQL84(t, t.TempDir(), "--skip-log-bin", "--secure-file-priv=", noSync).Socket()
	}
	return startPanda(t, as84).socket
}

// A server is a panda in this process.
type server struct {
	*sql.Server
	socket string
}

func configure(t *testing.T, options ...string) *panda.Config {
	socket := filepath.Join(t.TempDir(), "socket")
	config, exit := panda.Read(append([]string{"--no-defaults", "--datadir=" + t.TempDir(), "--tmpdir=" + t.TempDir(), "--socket=" + socket,
		"--skip-networking", "--max-allowed-packet=64M", noSync}, options...))
	if exit != nil {
		t.Fatal(exit)
	}
	return config
}

func startPanda(t *testing.T, options ...string) server {
	config := configure(t, options...)
	opened, err := panda.Open(config, func() {})
	if err != nil {
		t.Fatal(err)
	}
	opened.SQL().ReportLeaks(t.Error)
	t.Cleanup(func() {
		if err := opened.Close(); err != nil {
			t.Error(err)
		}
	})
	return server{opened.SQL(), config.Socket}
}

func runFile(t *testing.T, socket, file string) { runAdapted(t, socket, file, nil) }

// runAdapted is like runFile, but calls `adapt` with each step and its answer. That callback reports whether to compare
// the answer, and may be nil.
func runAdapted(t *testing.T, socket, file string, adapt func(c *mysqld.Conn, s *step, answer string) bool) {
	text, err := os.ReadFile(file)
	steps := parse(string(text))
	if err != nil || len(steps) == 0 {
		t.Fatalf("no statements: %v", err)
	}
	connect := func(user, setup string) *mysqld.Conn {
		c, err := mysqld.Dial(socket, user)
		if err == nil {
			t.Cleanup(func() { c.Close() })
			if isFor84(file) {
				setup = "SET NAMES utf8mb4; " + setup
			}
			err = c.Each(setup, nil)
		}
		if err != nil {
			t.Fatalf("connecting as %s: %v", user, err)
		}
		return c
	}
	first := connect("root", "DROP DATABASE IF EXISTS test; CREATE DATABASE test; USE test")
	connections := map[string]*mysqld.Conn{"": first, "sorted": first, "plan": first, "columns": first, "other": connect("root", "USE test")}
	var recorded strings.Builder
	for _, step := range steps {
		if connections[step.prefix] == nil {
			connections[step.prefix] = connect(strings.TrimPrefix(step.prefix, "as "), "DO 0")
		}
		c := connections[step.prefix]
		c.Within(2 * time.Minute)
		answer, err := step.format(c.Ask(step.statement))
		if err != nil {
			t.Fatalf("%s:%d: %s: %v", file, step.line, step.statement, err)
		}
		recorded.WriteString(step.source + answer)
		if (adapt == nil || adapt(c, &step, answer)) && answer != step.answer && !*Rewrite {
			t.Errorf("%s:%d: %s\npanda:\n%sMySQL:\n%s", file, step.line, step.statement, answer, step.answer)
		}
	}
	if *Rewrite {
		if err := os.WriteFile(file, []byte(recorded.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
