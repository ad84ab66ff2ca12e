package container

// A minimal container engine, and clients of the three protocols.

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

const (
	sealedVariable = "PANDA_TEST_SEALED"    // this process has its own network
	specVariable   = "PANDA_TEST_CONTAINER" // this process is to become the container that the value describes
	subnet         = "192.0.2."
	healthPort     = "PANDA_HEALTH_LISTEN=:8089"
)

func TestMain(m *testing.M) {
	if text := os.Getenv(specVariable); text != "" {
		fmt.Fprintln(os.Stderr, "entering the container:", enter(text))
		os.Exit(125)
	}
	if !testenv.Long() || os.Geteuid() != 0 || os.Getenv(sealedVariable) != "" {
		os.Exit(m.Run())
	}
	// Without its own MAC address, the bridge would take another one whenever a container starts or ends. The running
	// containers would then send their replies to the old address.
	const network = "ip link set lo up && ip link add name br0 address 02:00:00:00:00:01 up type bridge && " +
		"ip addr add " + subnet + `1/24 dev br0 && exec "$@"`
	cmd := exec.Command("sh", append([]string{"-c", network, "sh"}, os.Args...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), sealedVariable+"=1"), os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if err := cmd.Run(); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// A spec describes a container. The zero values of User and Command select the image's, and the User -1 is root.
type spec struct {
	Hostname      string
	User          int
	Command, Args []string
	Env           []string
	Mounts        map[string]string // the host's path for each path in the container
	Writable      bool              // /tmp is writable

	Root, Dir string
	address   int        // the last byte of the IP address; 0: a new one
	beside    *container // the container whose network this one shares, as in a pod
}

// enter runs in new namespaces, and returns only after an error.
func enter(text string) error {
	var s spec
	err := json.Unmarshal([]byte(text), &s)
	io.Copy(io.Discard, os.Stdin) // until the network is ready
	mount := func(source, target, kind string, flags uintptr) {
		if err == nil {
			err = os.NewSyscallError("mount "+target, syscall.Mount(source, target, kind, flags, ""))
		}
	}
	mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE)
	mount(s.Root, s.Root, "", syscall.MS_BIND)
	mount("proc", s.Root+"/proc", "proc", 0)
	if s.Writable {
		mount("tmpfs", s.Root+"/tmp", "tmpfs", 0)
	}
	for target, source := range s.Mounts {
		mount(source, s.Root+target, "", syscall.MS_BIND)
	}
	mount("", s.Root, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY)
	if err != nil {
		return err
	}
	if err := errors.Join(syscall.Sethostname([]byte(s.Hostname)), syscall.Chroot(s.Root), os.Chdir(s.Dir),
		syscall.Setgroups(nil), syscall.Setgid(s.User), syscall.Setuid(s.User)); err != nil {
		return err
	}
	syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_PDEATHSIG, uintptr(syscall.SIGKILL), 0) // changing the user has cleared it
	return syscall.Exec("/usr/local/bin/"+s.Command[0], append(s.Command, s.Args...), s.Env)
}

// An image is an unpacked root file system with its settings.
type image struct {
	settings
	root string
}

func unpack(t *testing.T) *image {
	testenv.LongOnly(t)
	if os.Getenv(sealedVariable) == "" {
		t.Skip("namespaces need root")
	}
	i := &image{root: t.TempDir()}
	check(t, json.Unmarshal(fmt.Appendf(nil, "{%s}", output(t, "awk", "-f", "settings.awk", "Dockerfile")), &i.settings))
	output(t, "sh", "-c", `sh rootfs.sh "$1" | tar -xpf - --numeric-owner -C "$2" && chmod 755 "$2" && mkdir "$2/proc"`, "sh", testenv.Binary(t), i.root)
	return i
}

// volume returns a directory that is like a new volume.
func volume(t *testing.T) string {
	dir := t.TempDir()
	check(t, errors.Join(os.Chown(dir, 11211, 11211), os.Chmod(dir, 0o777|os.ModeSticky), os.Mkdir(dir+"/lost+found", 0o700)))
	return dir
}

// folder returns a directory with the given files, which any user can read.
func folder(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	check(t, os.Chmod(dir, 0o755))
	for name, text := range files {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

type container struct {
	spec
	t       *testing.T
	image   *image
	process *os.Process
	logFile string
	ended   chan struct{}
	code    int
}

var lastNumber atomic.Int32

// createMountPoint does what an engine does before it makes the root file system read-only.
func createMountPoint(t *testing.T, source, target string) {
	info, err := os.Stat(source)
	check(t, err)
	if info.IsDir() {
		check(t, os.MkdirAll(target, 0o755))
	} else if _, err := os.Stat(target); err != nil {
		check(t, errors.Join(os.MkdirAll(filepath.Dir(target), 0o755), os.WriteFile(target, nil, 0o644)))
	}
}

func (i *image) run(t *testing.T, s spec) *container {
	number := int(lastNumber.Add(1))
	user, _, _ := strings.Cut(i.User, ":")
	uid, err := strconv.Atoi(user)
	check(t, err)
	s.Root, s.Dir, s.User, s.Hostname = i.root, i.WorkingDir, max(0, cmp.Or(s.User, uid)), cmp.Or(s.Hostname, "container")
	s.Env, s.address = append(i.Env[:len(i.Env):len(i.Env)], s.Env...), cmp.Or(s.address, 2+number%250)
	if s.Command == nil {
		s.Command = i.Entrypoint
	}
	for target, source := range s.Mounts {
		createMountPoint(t, source, i.root+target)
	}
	c := &container{spec: s, t: t, image: i, logFile: filepath.Join(t.TempDir(), "log"), ended: make(chan struct{})}
	text, _ := json.Marshal(s)
	log, err := os.Create(c.logFile)
	check(t, err)
	defer log.Close()
	cmd, ownNetwork := exec.Command("/proc/self/exe"), uintptr(syscall.CLONE_NEWNET)
	if s.beside != nil {
		cmd, ownNetwork = exec.Command("nsenter", "-t", strconv.Itoa(s.beside.process.Pid), "-n", fmt.Sprintf("/proc/%d/exe", os.Getpid())), 0
		c.address = s.beside.address
	}
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{specVariable + "=" + string(text)}, log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: ownNetwork | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS}
	gate, err := cmd.StdinPipe()
	check(t, err)
	check(t, cmd.Start())
	c.process = cmd.Process
	go func() {
		cmd.Wait()
		c.code = cmd.ProcessState.ExitCode()
		close(c.ended)
	}()
	t.Cleanup(func() {
		if c.stop(syscall.SIGKILL); t.Failed() {
			t.Logf("%s %s at %s:\n%s", c.Hostname, c.Args, c.ip(), c.log())
		}
	})
	defer gate.Close()
	if s.beside != nil {
		return c
	}
	output(t, "sh", "-c", fmt.Sprintf(`ip link add name v%d up master br0 type veth peer name eth0 address 02:00:00:00:00:%02x netns %d &&
		nsenter -t %[3]d -n sh -c 'ip link set lo up && ip addr add %[4]s/24 dev eth0 && ip link set eth0 up'`, number, s.address, c.process.Pid, c.ip()))
	return c
}

func (c *container) ip() string { return fmt.Sprint(subnet, c.address) }

func (c *container) log() string {
	text, _ := os.ReadFile(c.logFile)
	return string(text)
}

func (c *container) hasEnded() bool {
	select {
	case <-c.ended:
		return true
	default:
		return false
	}
}

func (c *container) wait() int {
	testenv.Await(c.t, "the container to end", c.hasEnded)
	return c.code
}

func (c *container) stop(s syscall.Signal) int {
	c.process.Signal(s)
	return c.wait()
}

// exec is like docker exec.
func (c *container) exec(command ...string) (string, error) {
	user := strconv.Itoa(c.User)
	cmd := exec.Command("nsenter", append([]string{"-t", strconv.Itoa(c.process.Pid), "-m", "-n", "-p", "-r", "-w", "-S", user, "-G", user}, command...)...)
	cmd.Env = c.Env
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c *container) healthcheck() (string, error) { return c.exec(c.image.Healthcheck.Test[1:]...) }

// get returns the status of an HTTP request from outside, or 0.
func (c *container) get(port int, path string) int {
	probe := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := probe.Get(fmt.Sprintf("http://%s:%d%s", c.ip(), port, path))
	if err != nil {
		return 0
	}
	reply.Body.Close()
	return reply.StatusCode
}

// await waits for a condition while the container runs.
func (c *container) await(what string, done func() bool) *container {
	c.t.Helper()
	testenv.Await(c.t, what, func() bool {
		if c.hasEnded() {
			c.t.Fatalf("%s ended with code %d before %s", c.Hostname, c.code, what)
		}
		return done()
	}, func() string { reason, _ := c.healthcheck(); return reason })
	return c
}

func (c *container) awaitLog(text string) *container {
	c.t.Helper()
	return c.await("the log line "+text, func() bool { return strings.Contains(c.log(), text) })
}

// awaitHealth waits for an outside probe if the container has a port for it, and then for the image's HEALTHCHECK.
func (c *container) awaitHealth() *container {
	c.t.Helper()
	return c.await("health", func() bool {
		if slices.Contains(c.Env, healthPort) && c.get(8089, "/readyz") != http.StatusOK {
			return false
		}
		_, err := c.healthcheck()
		return err == nil
	})
}

// talk sends requests to memcache or Redis, and returns the given number of reply lines, joined by spaces.
func (c *container) talk(port int, request string, lines int) string {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(c.ip(), strconv.Itoa(port)), 5*time.Second)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Minute))
	io.WriteString(conn, strings.ReplaceAll(request, "\n", "\r\n")+"\r\n")
	var reply []string
	for in := bufio.NewScanner(conn); len(reply) < lines && in.Scan(); {
		reply = append(reply, in.Text())
	}
	return strings.Join(reply, " ")
}

// sql returns the values of all results joined by spaces, or the error.
func (c *container) sql(user, password string, statements ...string) string {
	socket, err := net.DialTimeout("tcp", c.ip()+":3306", 10*time.Second)
	if err != nil {
		return err.Error()
	}
	const utf8mb4 = 45
	// At its first login, the server generates an RSA key, which can take many seconds on a busy machine.
	conn, err := client.Login(socket, user, password, "", utf8mb4, time.Minute)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	var all cells
	for _, s := range statements {
		if err := conn.Run([]byte(s), &all); err != nil {
			return err.Error()
		}
	}
	return strings.Join(all, " ")
}

type cells []string

func (*cells) Columns([]client.Column) error { return nil }
func (*cells) End(client.Status) error       { return nil }

func (c *cells) Row(values [][]byte) error {
	for _, v := range values {
		*c = append(*c, string(v))
	}
	return nil
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func contains(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%q lacks %q", got, want)
	}
}
