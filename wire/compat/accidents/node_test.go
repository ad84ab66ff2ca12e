package accidents

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

const (
	password = "pencil"
	// waitMax bounds each wait for a condition. No result depends on it unless a node hangs.
	waitMax = time.Minute
	// The account `nobody` is the user that runs the nodes if the test runs as root, because root can read every file.
	nobody = 65534
)

// A site is a folder and a set of ports that successive nodes use.
type site struct {
	t                         *testing.T
	root, binary              string
	redis, admin, clusterPort string
	inCluster                 bool
	logEnd                    string // the position up to which the state "binlog" is restored
}

func newSite(t *testing.T) *site {
	root, err := os.MkdirTemp("", "accidents")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(root) })
	s := &site{t: t, root: root, binary: filepath.Join(root, "panda")}
	s.redis, s.admin, s.clusterPort = ports.Address(t), ports.Address(t), ports.Address(t)
	copyTree(t, testenv.Binary(t), s.binary) // the user nobody may have no access to the original
	must(t, os.WriteFile(s.path("my.cnf"), []byte("[mysqld]\ninnodb_log_file_size = 1M\ninnodb_buffer_pool_size = 16M\n"), 0o644))
	if os.Geteuid() == 0 {
		must(t, os.Chown(root, nobody, nobody))
	}
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s *site) path(name string) string { return filepath.Join(s.root, name) }

// copyTree copies a file or folder with its owners and modes.
func copyTree(t *testing.T, from, to string) {
	t.Helper()
	must(t, os.RemoveAll(to))
	if out, err := exec.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func (s *site) command(args ...string) *exec.Cmd {
	c := exec.Command(s.binary, args...)
	c.Dir, c.Env = s.root, append(os.Environ(), "TMPDIR="+s.root)
	if os.Geteuid() == 0 {
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return c
}

func (s *site) run(args ...string) {
	s.t.Helper()
	if out, err := s.command(args...).CombinedOutput(); err != nil {
		s.t.Fatalf("panda %s: %v\n%s", args, err, out)
	}
}

// A node is a running `panda serve` process.
type node struct {
	*site
	process     *os.Process
	ended       chan struct{}
	unavailable bool // it runs, and reports that it cannot serve MySQL
}

// start runs a node on the folder "data". It returns nil if the node exits, and otherwise waits until MySQL answers.
func (s *site) start(flags ...string) *node {
	args := []string{"serve", "--data", "data", "--fsync", "always", "--memory", "32MB", "--port", "-1", "--redis-listen", s.redis, "--admin", s.admin,
		"--mysql", "--mysql-binary-log", "--mysql-listen", "", "--mysql-socket", s.path("s"), "--set", "mysql.config=my.cnf"}
	if s.inCluster {
		args = append(args, "--cluster-listen", s.clusterPort)
	}
	log, err := os.Create(s.path("log"))
	must(s.t, err)
	defer log.Close()
	c := s.command(append(args, flags...)...)
	c.Stdout, c.Stderr = log, log
	must(s.t, c.Start())
	n := &node{site: s, process: c.Process, ended: make(chan struct{})}
	go func() { c.Wait(); close(n.ended) }()
	s.t.Cleanup(n.kill)
	for began := time.Now(); time.Since(began) < waitMax; {
		if n.answers() {
			return n
		}
		if n.inCluster && time.Since(began) > time.Second && n.reportsProblem() {
			n.unavailable = true
			return n
		}
		select {
		case <-n.ended:
			return nil
		case <-time.After(5*time.Millisecond + time.Since(began)/10):
		}
	}
	s.t.Fatalf("the node neither serves, nor exits, nor names a problem:\n%s", s.log())
	return nil
}

// unavailable is the error of a cluster's node without a usable replica.
const unavailable = 1297

// The method `answers` reports whether MySQL promptly accepts or refuses a login. A cluster node delays the login until
// there is a leader.
func (n *node) answers() bool {
	result := make(chan error, 1)
	go func() { // ends with the node
		conn, err := n.login("root", password)
		if err == nil {
			conn.Close()
		}
		result <- err
	}()
	select {
	case err := <-result:
		refusal, is := errors.AsType[*client.Error](err)
		return err == nil || is && refusal.Code != unavailable
	case <-time.After(time.Second):
		return false
	}
}

var mysqlProblem = regexp.MustCompile(`.*(has halted|has no Raft log|does not serve the cluster's|clients are refused|refuses MySQL's clients).*`)

// reportsProblem reports whether the node says why it does not serve MySQL. A slow election does not count as a reason.
func (n *node) reportsProblem() bool {
	status, _ := n.command("status", n.admin).CombinedOutput() // the command fails if there is a problem
	problems := mysqlProblem.FindAllString(n.log()+string(status), -1)
	if problems != nil {
		n.t.Log("refused: ", strings.Join(problems, " "))
	}
	return problems != nil
}

func (s *site) log() string {
	text, _ := os.ReadFile(s.path("log"))
	return string(text)
}

func (n *node) kill() { n.process.Kill(); <-n.ended }

func (n *node) stop() { n.process.Signal(syscall.SIGTERM); <-n.ended }

func (n *node) login(user, password string) (*mysqld.Conn, error) {
	return mysqld.DialWithPassword(n.path("s"), user, password)
}

// ask returns the rows of some statements as one line.
func (n *node) ask(user, password, statements string) (string, error) {
	if n.unavailable {
		return "", &client.Error{Code: unavailable}
	}
	conn, err := n.login(user, password)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.Within(waitMax)
	var rows []byte
	err = conn.Each(statements, func(values [][]byte) error {
		rows = append(append(rows, bytes.Join(values, []byte("|"))...), ' ')
		return nil
	})
	return string(rows), err
}

// askRedis sends an inline command, and returns its reply.
func (n *node) askRedis(command string) (string, error) {
	conn, err := net.Dial("tcp", n.redis)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(waitMax))
	fmt.Fprintf(conn, "%s\r\nQUIT\r\n", command)
	reply, err := io.ReadAll(bufio.NewReader(conn))
	if err == nil && bytes.HasPrefix(reply, []byte("-")) {
		err = errors.New(string(reply))
	}
	return string(reply), err
}
