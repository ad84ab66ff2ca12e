package appliance

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// programs is the folder that holds the binary under both of its names. TestMain removes it.
var programs struct {
	sync.Once
	folder string
	err    error
}

func TestMain(m *testing.M) {
	code := m.Run()
	if programs.folder != "" {
		os.RemoveAll(programs.folder)
	}
	os.Exit(code)
}

// program returns the path of the binary under the name panda or memcached.
func program(t *testing.T, name string) string {
	t.Helper()
	binary := testenv.Binary(t)
	programs.Do(func() {
		if programs.folder, programs.err = os.MkdirTemp("", "panda-programs-"); programs.err == nil {
			programs.err = installPrograms(binary, programs.folder)
		}
	})
	if programs.err != nil {
		t.Fatal(programs.err)
	}
	return filepath.Join(programs.folder, name)
}

// installPrograms copies the binary to a folder that other users can access. It uses cp, because a file cannot be
// executed if this process has it open for writing while another test forks.
func installPrograms(binary, folder string) error {
	if out, err := exec.Command("cp", binary, filepath.Join(folder, "panda")).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return errors.Join(os.Chmod(folder, 0o755), os.Symlink("panda", filepath.Join(folder, "memcached")))
}

// asRoot returns the flags that memcached needs when root starts it.
func asRoot() []string {
	if os.Geteuid() == 0 {
		return []string{"-u", "root"}
	}
	return nil
}

// The type `running` is a program that a test started.
type running struct {
	*exec.Cmd
	stderr *safeBuffer
	ended  chan error
}

// safeBuffer is written by exec's goroutine.
type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *safeBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// launchProgram starts a program. It is killed when the test ends.
func launchProgram(t *testing.T, cmd *exec.Cmd) *running {
	t.Helper()
	r := &running{Cmd: cmd, stderr: new(safeBuffer), ended: make(chan error, 1)}
	cmd.Stderr, cmd.Stdout = r.stderr, r.stderr
	cmd.WaitDelay = time.Second // a daemon, or a successor, keeps stderr open
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { r.ended <- cmd.Wait() }() // ends with the process
	t.Cleanup(func() {
		cmd.Process.Kill()
		if t.Failed() {
			t.Logf("%s printed:\n%s", cmd, r.stderr)
		}
	})
	return r
}

// said waits until the program has printed the given text. The output comes through a pipe, so text that was printed
// before a reply may be read after the reply.
func (r *running) said(t *testing.T, text string) {
	t.Helper()
	testenv.Await(t, text, func() bool { return strings.Contains(r.stderr.String(), text) })
}

// exit waits for the program to exit, and returns the exit code.
func (r *running) exit(t *testing.T) int {
	t.Helper()
	select {
	case err := <-r.ended:
		var exit *exec.ExitError
		if err != nil && !errors.As(err, &exit) && !errors.Is(err, exec.ErrWaitDelay) {
			t.Fatal(err)
		}
		return r.ProcessState.ExitCode()
	case <-time.After(patience):
		t.Fatalf("%s does not exit", r)
		return -1
	}
}

// runProgram runs a program to its end.
func runProgram(t *testing.T, cmd *exec.Cmd) (code int, printed string) {
	t.Helper()
	r := launchProgram(t, cmd)
	code = r.exit(t)
	return code, r.stderr.String()
}

// talk connects, sends lines, and returns the whole reply, or "" if the server does not answer.
func talk(network, address string, lines ...string) string {
	c, err := net.DialTimeout(network, address, patience)
	if err != nil {
		return ""
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(patience))
	c.Write([]byte(strings.Join(append(lines, "quit"), "\r\n") + "\r\n"))
	var all bytes.Buffer
	all.ReadFrom(c)
	return all.String()
}

// serverPID returns the ID of the process that serves an address, or 0 if none does.
func serverPID(network, address string) int {
	_, rest, _ := strings.Cut(talk(network, address, "stats"), "STAT pid ")
	number, _, _ := strings.Cut(rest, "\r\n")
	pid, _ := strconv.Atoi(number)
	return pid
}

// portOf reads the IPv4 port from MEMCACHED_PORT_FILENAME's file, once it is there.
func portOf(t *testing.T, file string) string {
	t.Helper()
	port := ""
	testenv.Await(t, file, func() bool {
		text, _ := os.ReadFile(file)
		_, rest, found := strings.Cut(string(text), "TCP INET: ")
		port, _, _ = strings.Cut(rest, "\n")
		return found
	})
	return port
}

// alive reports whether a process is running. A zombie does not count as running.
func alive(pid int) bool {
	if syscall.Kill(pid, 0) != nil {
		return false
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err != nil || !strings.Contains(string(stat), ") Z ")
}

// endProcess ends a process that is not the test's child, and waits until it has exited.
func endProcess(t *testing.T, pid int) {
	t.Helper()
	syscall.Kill(pid, syscall.SIGTERM)
	testenv.Await(t, "the process to exit", func() bool { return !alive(pid) })
}
