package backup_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// A node is a process of panda serve.
type node struct {
	t                                 *testing.T
	cmd                               *exec.Cmd
	args                              []string
	log, cluster                      string
	memcache, redis, admin, mysql, id string
}

// startNode starts a node, and waits until it accepts backup requests. With --mysql among the arguments, the node
// serves MySQL on a socket.
func startNode(t *testing.T, args ...string) *node {
	t.Helper()
	if runtime.GOOS != "linux" || testing.Short() {
		t.Skip("needs Linux, and runs in make test")
	}
	run, err := os.MkdirTemp("", "backup-") // a socket's path has at most 107 bytes
	if err != nil {
		t.Fatal(err)
	}
	n := &node{t: t, log: filepath.Join(run, "log"), mysql: filepath.Join(run, "socket"), memcache: ports.Address(t), redis: ports.Address(t), admin: ports.Address(t)}
	n.args = append([]string{"serve", "--config", os.DevNull, "--loops", "2", "--listen", n.memcache, "--redis-listen", n.redis,
		"--admin", n.admin, "--mysql-listen", ports.Address(t), "--mysql-socket", n.mysql}, args...)
	t.Cleanup(func() {
		n.kill()
		if text, _ := os.ReadFile(n.log); t.Failed() {
			t.Logf("%s", text)
		}
		os.RemoveAll(run)
	})
	n.start()
	return n
}

func (n *node) start() {
	log, err := os.OpenFile(n.log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	must(n.t, err)
	defer log.Close()
	n.cmd = exec.Command(testenv.Binary(n.t), n.args...)
	n.cmd.Stderr = log
	must(n.t, n.cmd.Start())
	n.id = strconv.Itoa(n.cmd.Process.Pid)
	awaitBackups(n.t, n.id)
}

func (n *node) kill() {
	if n.cmd != nil && n.cmd.Process != nil {
		n.cmd.Process.Kill()
		n.cmd.Wait()
	}
}

// get returns a page of the admin port, or "".
func (n *node) get(path string) string {
	response, err := http.Get("http://" + n.admin + path)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// awaitArchived returns when the node's archive reaches a time.
func (n *node) awaitArchived(t time.Time) {
	n.t.Helper()
	testenv.Await(n.t, "the archive", func() bool {
		var reading struct {
			Archive []struct {
				ThroughMS int64 `json:"through_ms"`
			}
		}
		<-time.After(90 * time.Millisecond) // reading the status is expensive
		reached := json.Unmarshal([]byte(n.get("/status")), &reading) == nil && len(reading.Archive) > 0
		for _, part := range reading.Archive {
			reached = reached && part.ThroughMS > t.UnixMilli()
		}
		return reached
	})
}

func awaitBackups(t *testing.T, pid string) {
	testenv.Await(t, "the node", func() bool {
		c, err := net.Dial("unix", "@panda/backup/"+pid)
		return err == nil && c.Close() == nil
	})
}

func (n *node) stop() {
	n.cmd.Process.Signal(syscall.SIGTERM)
	if err := n.cmd.Wait(); err != nil {
		n.t.Fatal(err)
	}
}

// panda runs a command that must exit with the given code, and returns its output.
func panda(t *testing.T, code int, args ...string) string {
	t.Helper()
	cmd := exec.Command(testenv.Binary(t), args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("panda %s: %v, want exit code %d\n%s", strings.Join(args, " "), err, code, out)
	}
	return string(out)
}

func wantRefusal(t *testing.T, text string, args ...string) {
	t.Helper()
	if out := panda(t, 1, args...); !strings.Contains(out, text) {
		t.Errorf("panda %s: got %q, want %q in it", strings.Join(args, " "), out, text)
	}
}

func (n *node) dialRedis() *redistest.Client { return redistest.Connect(n.t, "tcp", n.redis) }

func (n *node) dialSQL() *mysqld.Conn {
	c, err := mysqld.Dial(n.mysql, "root")
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { c.Close() })
	return c
}

// dialMemcache returns a function that sends a request and returns the given number of reply lines.
func (n *node) dialMemcache() func(request string, lines int) string {
	c, err := net.Dial("tcp", n.memcache)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { c.Close() })
	in := bufio.NewReader(c)
	return func(request string, lines int) (reply string) {
		c.SetDeadline(time.Now().Add(time.Minute))
		io.WriteString(c, request+"\r\n")
		for range lines {
			line, _ := in.ReadString('\n')
			reply += line
		}
		return strings.Join(strings.Fields(reply), " ")
	}
}

// query returns the rows of a statement as text.
func query(t *testing.T, c *mysqld.Conn, statement string) string {
	t.Helper()
	rows, err := c.Rows(statement)
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return strings.Trim(fmt.Sprintf("%s", rows), "[]")
}

// numbers returns the integers in a reply of Redis, without the lengths.
func numbers(reply []byte) (list []int) {
	for field := range strings.FieldsSeq(string(reply)) {
		if n, err := strconv.Atoi(strings.TrimPrefix(field, ":")); err == nil {
			list = append(list, n)
		}
	}
	return list
}
