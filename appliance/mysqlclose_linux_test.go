package appliance

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// A changed MyISAM table is written and synced when it is closed.
const changeMyISAM = "CREATE DATABASE d;\nCREATE TABLE d.t (a INT) ENGINE=MyISAM;\nINSERT INTO d.t VALUES (1);\n"

// failWrites makes all of a program's further writes to files fail.
func (r *running) failWrites(t *testing.T) {
	t.Helper()
	if err := unix.Prlimit(r.Process.Pid, unix.RLIMIT_FSIZE, &unix.Rlimit{}, nil); err != nil {
		t.Fatal(err)
	}
}

func TestNodeFailsIfItsTablesCannotBeClosed(t *testing.T) {
	folder := t.TempDir()
	file := func(name string) string { return filepath.Join(folder, name) }
	for name, text := range map[string]string{"init": changeMyISAM, "my.cnf": "[mysqld]\ninit_file = " + file("init") + "\n"} {
		if err := os.WriteFile(file(name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := newSupervisor(t, file("notify"))
	cmd := serveCommand(t, "--mysql-datadir", t.TempDir(), "--mysql-listen", "127.0.0.1:0", "--set", "mysql.config="+file("my.cnf"))
	cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+s.address)
	r := launchProgram(t, cmd)
	s.expect(t, "^STATUS=.*creating MySQL's data directory$")
	s.expect(t, "^READY=1\n")
	r.failWrites(t)
	r.Process.Signal(syscall.SIGTERM)
	if code := r.exit(t); code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	r.said(t, "t.MYI: file too large")
}

func TestSQLCommandFailsIfItsDirectoryCannotBeClosed(t *testing.T) {
	cmd := exec.Command(program(t, "panda"), "sql", t.TempDir())
	script, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	r := launchProgram(t, cmd)
	if _, err := io.WriteString(script, changeMyISAM+"SELECT 'inserted';\n"); err != nil {
		t.Fatal(err)
	}
	r.said(t, "inserted")
	r.failWrites(t)
	script.Close()
	if code := r.exit(t); code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	r.said(t, "t.MYI: file too large")
}
