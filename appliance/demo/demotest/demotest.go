package demotest

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/internal/testenv"
)

// Patience is a timeout that is long enough to catch only hangs.
const Patience = 2 * time.Minute

// A Demo is a running `panda demo`.
type Demo struct {
	Guide     string            // what it printed
	Admin     string            // the first node's admin port
	Addresses map[string]string // of that node, by protocol
	PID       int               // of that node
}

// Start runs the demo until the test ends, and then checks that it removed its directory.
func Start(t testing.TB, args ...string) *Demo {
	t.Helper()
	temporary := t.TempDir()
	command := exec.Command(testenv.Binary(t), append([]string{"demo", "--other-ports"}, args...)...)
	command.Env, command.Stderr = append(os.Environ(), "TMPDIR="+temporary), os.Stderr
	out, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		command.Process.Signal(syscall.SIGINT)
		err := command.Wait()
		if left, _ := os.ReadDir(temporary); err != nil || len(left) > 0 {
			t.Errorf("the demo ended with %v and left %v", err, left)
		}
	})
	d := &Demo{Addresses: map[string]string{}}
	for lines := bufio.NewScanner(out); !strings.Contains(d.Guide, "Ctrl-C"); d.Guide += lines.Text() + "\n" {
		if !lines.Scan() {
			t.Fatalf("the demo did not start:\n%s", d.Guide)
		}
	}
	d.Admin = d.Find(t, `console is at http://(\S+)`)
	r := d.Status(t)
	for _, p := range r.Protocols {
		d.Addresses[p.Name] = p.Addresses[0]
	}
	d.PID = int(r.Server.PID)
	return d
}

// Find returns the first capture group of a pattern that it matches against d.Guide.
func (d *Demo) Find(t testing.TB, pattern string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(d.Guide)
	if m == nil {
		t.Fatalf("no %s in:\n%s", pattern, d.Guide)
	}
	return m[1]
}

// Fetch returns the body of a successful GET.
func Fetch(url string) (string, error) {
	client := http.Client{Timeout: Patience, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Get(url)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if err == nil && reply.StatusCode != http.StatusOK {
		err = &os.PathError{Op: reply.Status, Path: url, Err: os.ErrInvalid}
	}
	return string(body), err
}

// Get returns a page of the admin port.
func (d *Demo) Get(t testing.TB, path string) string {
	t.Helper()
	body, err := Fetch("http://" + d.Admin + path)
	if err != nil {
		t.Fatal(err, body)
	}
	return body
}

// Status returns /status.
func (d *Demo) Status(t testing.TB) (r status.Reading) {
	t.Helper()
	if err := json.Unmarshal([]byte(d.Get(t, "/status")), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

// Run runs a command of panda, and returns all its output.
func Run(t testing.TB, args ...string) (string, error) {
	out, err := exec.Command(testenv.Binary(t), args...).CombinedOutput()
	return string(out), err
}

// SQL runs statements as root and returns their rows as CSV.
func (d *Demo) SQL(t testing.TB, statements string) string {
	t.Helper()
	out, err := Run(t, "sql", d.Addresses["mysql"], "--format", "csv", "-e", statements)
	if err != nil {
		t.Fatalf("%s: %v: %s", statements, err, out)
	}
	return strings.ReplaceAll(out, "\r", "")
}

// Tool returns the path of a program that appliance/install-peers.sh installs, or skips the test.
func Tool(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(filepath.Join(Peers(t), "bin", name))
	if err != nil {
		if path, err = exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed; PANDA_TEST=long make peers installs it", name)
		}
	}
	return path
}

// Peers is the directory into which appliance/install-peers.sh installs.
func Peers(t testing.TB) string { return filepath.Join(testenv.Root(t), ".cache/peers/console") }
