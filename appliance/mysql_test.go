package appliance

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestNewMySQLDirectory checks that memcache serves while MySQL's data directory is being created, but that the node
// does not report ready yet. A signal is deferred until the directory is complete, and an error stops the node as at
// any start.
func TestNewMySQLDirectory(t *testing.T) {
	for _, c := range []struct {
		statements string
		signal     bool
		code       int
	}{
		{"CREATE DATABASE shop", true, 0},
		{"CREATE NONSENSE", false, 1},
	} {
		folder := t.TempDir()
		file := func(name string) string { return filepath.Join(folder, name) }
		// Startup reads the init statements from a pipe, and blocks there until they arrive.
		if err := syscall.Mkfifo(file("init"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file("my.cnf"), []byte("[mysqld]\ninit_file = "+file("init")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Mkdir(file("data"), 0o700); err != nil {
			t.Fatal(err)
		}
		s := newSupervisor(t, file("notify"))
		cmd := serveCommand(t, "--unix-socket", file("socket"), "--mysql-datadir", file("data"), "--mysql-listen", "127.0.0.1:0", "--set", "mysql.config="+file("my.cnf"))
		cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+s.address)
		r := launchProgram(t, cmd)
		s.expect(t, "^STATUS=.*creating MySQL's data directory$")
		if got := talk("unix", file("socket"), "version"); !strings.HasPrefix(got, "VERSION ") {
			t.Errorf("memcache's client reads %q", got)
		}
		if c.signal {
			r.Process.Signal(syscall.SIGTERM)
		}
		if m := s.nextMessage(20 * time.Millisecond); m != "" {
			t.Errorf("received %q before MySQL's clients are served", m)
		}
		if err := os.WriteFile(file("init"), []byte(c.statements), 0); err != nil {
			t.Fatal(err)
		}
		if c.signal {
			s.expect(t, "^READY=1\n")
		}
		if code := r.exit(t); code != c.code {
			t.Errorf("exit code %d, want %d", code, c.code)
		}
		if c.code != 0 {
			r.said(t, "mysql: init-file "+file("init")+": syntax error at line 1")
		}
		if _, err := os.Stat(file("data/shop")); (err == nil) != c.signal {
			t.Errorf("the statements' database: %v", err)
		}
	}
}
