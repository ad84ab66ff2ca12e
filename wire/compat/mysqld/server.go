package mysqld

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// Home returns the directory in which mysql-peers.sh installs a peer. It skips the test if the peer is missing.
func Home(t testing.TB, name string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs in make test")
	}
	home := filepath.Join(testenv.Root(t), ".cache", "peers", name)
	if _, err := os.Stat(filepath.Join(home, "complete")); err != nil {
		t.Skipf("not installed (wire/compat/mysql-peers.sh says why): %s", name)
	}
	return home
}

// NewDir returns a new data directory with the mysql schema that MySQL ships.
func NewDir(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(Home(t, "mysql-5.5.9"), "data"))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// A Server is a running MySQL 5.5.9, or panda in its place.
type Server struct {
	*Conn
	Dir    string
	t      testing.TB
	cmd    *exec.Cmd
	socket string
	log    string
	exit   chan error
	ended  bool
}

// startMax is how long a server may take to answer, including the creation of its files.
const startMax = 2 * time.Minute

// Start starts a server on a data directory, with additional options.
func Start(t testing.TB, dir string, options ...string) *Server {
	t.Helper()
	home := Home(t, "mysql-5.5.9")
	share := filepath.Join(home, "share", "share")
	return launch(t, filepath.Join(home, "mysqld"), dir, append([]string{"--no-defaults", "--user=root", "--basedir=" + share, "--datadir=" + dir,
		"--skip-networking", "--lc-messages-dir=" + share, "--character-sets-dir=" + filepath.Join(share, "charsets"), "--skip-grant-tables",
		"--innodb-buffer-pool-size=64M", "--max-allowed-packet=64M"}, options...))
}

// StartMariaDB starts a MariaDB 10.11 on a data directory. It initializes an empty directory, and upgrades any other.
func StartMariaDB(t testing.TB, dir string, options ...string) *Server {
	t.Helper()
	home := filepath.Join(Home(t, "mariadb"), "usr")
	program := filepath.Join(home, "sbin", "mariadbd")
	if _, err := os.Stat(program); err != nil {
		t.Skip("not installed (wire/compat/mysql-peers.sh says why): mariadbd")
	}
	share := filepath.Join(home, "share", "mysql")
	options = append([]string{"--no-defaults", "--user=root", "--datadir=" + dir, "--skip-networking", "--skip-grant-tables",
		"--lc-messages-dir=" + share, "--innodb-buffer-pool-size=64M"}, options...)
	if files, _ := os.ReadDir(dir); len(files) == 0 {
		tables, err := os.ReadFile(filepath.Join(share, "mysql_system_tables.sql"))
		if err != nil {
			t.Fatal(err)
		}
		bootstrap := exec.Command(program, append(options, "--bootstrap", "--tmpdir="+t.TempDir())...)
		bootstrap.Stdin = strings.NewReader("CREATE DATABASE mysql;\nUSE mysql;\n" + string(tables))
		if out, err := bootstrap.CombinedOutput(); err != nil {
			t.Fatalf("mariadbd --bootstrap: %v\n%s", err, out)
		}
	}
	return launch(t, program, dir, options)
}

// StartMySQL57 starts a MySQL 5.7 on a data directory, initializing the directory if it is empty.
func StartMySQL57(t testing.TB, dir string, options ...string) *Server {
	t.Helper()
	return startNewer(t, Home(t, "mysql-5.7"), dir, nil, options)
}

// StartMySQL80 is StartMySQL57 for MySQL 8.0.
func StartMySQL80(t testing.TB, dir string, options ...string) *Server {
	t.Helper()
	return startNewer(t, Home(t, "mysql-8.0"), dir, []string{"--loose-mysqlx=OFF", "--default-authentication-plugin=mysql_native_password"}, options)
}

// StartMySQL84 is StartMySQL57 for MySQL 8.4, with grant tables. It sets the character set that Oracle's builds have by
// default; conda-forge's build has utf8mb3.
func StartMySQL84(t testing.TB, dir string, options ...string) *Server {
	t.Helper()
	always := []string{"--loose-mysqlx=OFF", "--character-set-server=utf8mb4", "--collation-server=utf8mb4_0900_ai_ci"}
	return startNewer(t, Home(t, "mysql-8.4"), dir, always, append([]string{"--skip-grant-tables=0"}, options...))
}

func startNewer(t testing.TB, home, dir string, always, options []string) *Server {
	t.Helper()
	program := filepath.Join(home, "bin", "mysqld")
	common := []string{"--no-defaults", "--user=root", "--datadir=" + dir, "--innodb-buffer-pool-size=64M", "--innodb-log-file-size=8M",
		"--lc-messages-dir=" + filepath.Join(home, "share", "mysql")}
	common = append(common, always...)
	if files, _ := os.ReadDir(dir); len(files) == 0 {
		if out, err := exec.Command(program, append(common, "--initialize-insecure")...).CombinedOutput(); err != nil {
			t.Fatalf("mysqld --initialize-insecure: %v\n%s", err, out)
		}
	}
	return launch(t, program, dir, append(append(common, "--skip-networking", "--skip-grant-tables"), options...))
}

// launch starts a program and connects as soon as the program answers.
func launch(t testing.TB, program, dir string, options []string) *Server {
	t.Helper()
	run, err := os.MkdirTemp("", "mysqld-") // a socket's path has at most 107 bytes
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Dir: dir, t: t, socket: filepath.Join(run, "socket"), log: filepath.Join(run, "log.err"), exit: make(chan error, 1)}
	s.cmd = exec.Command(program, append(options, "--socket="+s.socket, "--pid-file="+filepath.Join(run, "pid"), "--tmpdir="+run)...)
	log, err := os.Create(s.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	s.cmd.Stdout, s.cmd.Stderr = log, log
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s.Kill()
		os.RemoveAll(run)
	})
	go func() { s.exit <- s.cmd.Wait() }()
	for deadline := time.Now().Add(startMax); time.Now().Before(deadline); {
		if s.Conn, err = Dial(s.socket, "root"); err == nil {
			return s
		}
		select {
		case err := <-s.exit:
			s.ended = true
			t.Fatalf("mysqld ended: %v\n%s", err, s.Log())
		case <-time.After(20 * time.Millisecond): // until the socket is there
		}
	}
	t.Fatalf("mysqld does not answer: %v\n%s", err, s.Log())
	return nil
}

// Pid returns the server's process ID.
func (s *Server) Pid() int { return s.cmd.Process.Pid }

// Socket returns the path of the server's socket.
func (s *Server) Socket() string { return s.socket }

// As connects as a user who needs no password.
func (s *Server) As(user string) (*Conn, error) { return Dial(s.socket, user) }

// Log returns the server's log.
func (s *Server) Log() string {
	text, err := os.ReadFile(s.log)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// Wrong reports whether InnoDB logged an error at startup. It ignores errors about the files of tables that
// were being created, because a killed MySQL leaves such files too.
func (s *Server) Wrong() bool {
	unborn := strings.NewReplacer("InnoDB: Error: tablespace id 0 in file", "", "InnoDB: Error: the size of single-table tablespace file", "")
	return strings.Contains(unborn.Replace(s.Log()), "InnoDB: Error")
}

// Must runs statements that must not fail.
func (s *Server) Must(format string, args ...any) {
	s.t.Helper()
	statement := format
	if len(args) > 0 {
		statement = fmt.Sprintf(format, args...)
	}
	if err := s.Each(statement, nil); err != nil {
		s.t.Fatalf("%v\n%.500s", err, statement)
	}
}

// Query returns the rows of a statement that must not fail.
func (s *Server) Query(statement string) [][][]byte {
	s.t.Helper()
	rows, err := s.Rows(statement)
	if err != nil {
		s.t.Fatalf("%v\n%.500s", err, statement)
	}
	return rows
}

// Stop shuts the server down cleanly.
func (s *Server) Stop() {
	s.t.Helper()
	if err := s.end(syscall.SIGTERM); err != nil {
		s.t.Fatalf("mysqld: %v\n%s", err, s.Log())
	}
}

// Kill kills the server with SIGKILL.
func (s *Server) Kill() { s.end(syscall.SIGKILL) }

// Abort ends panda with SIGQUIT, which makes it log the stacks of its goroutines.
func (s *Server) Abort() { s.end(syscall.SIGQUIT) }

func (s *Server) end(signal os.Signal) error {
	if s.ended {
		return nil
	}
	s.ended = true
	if s.Conn != nil {
		s.Close()
	}
	s.cmd.Process.Signal(signal)
	return <-s.exit
}
