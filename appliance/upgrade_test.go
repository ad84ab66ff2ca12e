package appliance

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/internal/testenv"
)

// needUpgrades skips the test on systems that do not support panda upgrade.
func needUpgrades(t *testing.T) {
	if !peersKnown {
		t.Skip("skipped: panda upgrade requires Linux")
	}
}

// askUpgrade runs panda upgrade.
func askUpgrade(t *testing.T, args ...string) (code int, printed string) {
	t.Helper()
	return runProgram(t, exec.Command(program(t, "panda"), append([]string{"upgrade"}, args...)...))
}

// upgradeTo asks process pid for an upgrade, and returns the process that serves afterwards.
func upgradeTo(t *testing.T, pid int, args ...string) int {
	t.Helper()
	next, _ := upgradeWithReport(t, pid, args...)
	return next
}

func upgradeWithReport(t *testing.T, pid int, args ...string) (next int, printed string) {
	t.Helper()
	code, printed := askUpgrade(t, append(args, "--pid", strconv.Itoa(pid))...)
	lines := strings.Split(strings.TrimSpace(printed), "\n")
	fmt.Sscanf(lines[len(lines)-1], "process %d has taken over from process", &next)
	if code != 0 || next == 0 || next == pid {
		t.Fatalf("panda upgrade: exit code %d: %s", code, printed)
	}
	t.Cleanup(func() { syscall.Kill(next, syscall.SIGKILL) })
	testenv.Await(t, "the old process to exit", func() bool { return !alive(pid) })
	return next, printed
}

// A visitor is a client that repeatedly connects, stores, reads and disconnects.
type visitor struct {
	network, address string
	visits           int
	longest          time.Duration
	failed           error
}

func (v *visitor) run(number int, visited func(), done *atomic.Bool) {
	defer visited()
	for ; !done.Load(); v.visits++ {
		from := time.Now()
		if err := v.visit(fmt.Sprintf("visitor%d:%d", number, v.visits)); err != nil {
			v.failed = fmt.Errorf("visit %d: %w", v.visits, err)
			return
		}
		v.longest = max(v.longest, time.Since(from))
		visited()
	}
}

func (v *visitor) visit(key string) error {
	c, err := net.Dial(v.network, v.address)
	if err != nil {
		return err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(patience))
	r := bufio.NewReader(c)
	for _, step := range [][2]string{{"set " + key + " 0 0 5\r\nvalue\r\nversion\r\n", "STORED\r\n"}, {"", "VERSION 1.6.45\r\n"}} {
		if _, err := c.Write([]byte(step[0])); err != nil {
			return err
		}
		if reply, err := r.ReadString('\n'); reply != step[1] {
			return fmt.Errorf("got %q, want %q: %w", reply, step[1], err)
		}
	}
	return nil
}

// whileVisited runs f while clients constantly connect and disconnect, and returns the longest wait of any client.
func whileVisited(t *testing.T, addresses [][2]string, f func()) (longest time.Duration) {
	t.Helper()
	var done atomic.Bool
	var clients, starting sync.WaitGroup
	var visitors []*visitor
	for i := range 3 * len(addresses) {
		at := addresses[i%len(addresses)]
		v := &visitor{network: at[0], address: at[1]}
		visitors = append(visitors, v)
		starting.Add(1)
		clients.Go(func() { v.run(i, sync.OnceFunc(starting.Done), &done) })
	}
	starting.Wait()
	f()
	done.Store(true)
	clients.Wait()
	for _, v := range visitors {
		if v.failed != nil || v.visits == 0 {
			t.Errorf("%s %s: %d visits, then %v", v.network, v.address, v.visits, v.failed)
		}
		longest = max(longest, v.longest)
	}
	return longest
}

// startNodeProcess starts panda serve with a unix socket, a pid file and an
// admin port, and returns the process and its TCP address.
func startNodeProcess(t *testing.T, args ...string) (r *running, folder, address string) {
	t.Helper()
	folder = t.TempDir()
	ports := filepath.Join(folder, "ports")
	all := []string{"serve", "--listen", "127.0.0.1", "--port", "-1", "--unix-socket", filepath.Join(folder, "s"),
		"--admin", "127.0.0.1:0", "--pid-file", filepath.Join(folder, "pid"), "--log-format", "text"}
	cmd := exec.Command(program(t, "panda"), append(all, args...)...)
	cmd.Env = append(os.Environ(), "MEMCACHED_PORT_FILENAME="+ports)
	r = launchProgram(t, cmd)
	port := portOf(t, ports)
	testenv.Await(t, "the node to accept upgrade requests", func() bool {
		pids, _ := Nodes()
		return !peersKnown || slices.Contains(pids, r.Process.Pid)
	})
	return r, folder, net.JoinHostPort("127.0.0.1", port)
}

// TestUpgradeRefusesNobody runs three upgrades while clients connect and disconnect.
func TestUpgradeRefusesNobody(t *testing.T) {
	needUpgrades(t)
	r, folder, address := startNodeProcess(t)
	pid, socket := r.Process.Pid, filepath.Join(folder, "s")
	testenv.Await(t, "a server", func() bool { return serverPID("unix", socket) == pid })
	whileVisited(t, [][2]string{{"tcp", address}, {"unix", socket}}, func() {
		for range 3 {
			next := upgradeTo(t, pid)
			if got := serverPID("tcp", address); got != next {
				t.Errorf("process %d is serving, want %d", got, next)
			}
			if text, err := os.ReadFile(filepath.Join(folder, "pid")); string(text) != strconv.Itoa(next)+"\n" {
				t.Errorf("the pid file says %q (%v), not %d", text, err, next)
			}
			pid = next
		}
	})
	endProcess(t, pid)
	if _, err := os.Lstat(socket); !os.IsNotExist(err) {
		t.Errorf("the unix socket is left behind (%v)", err)
	}
}

// TestUpgradeOfDaemon upgrades a daemon with SIGUSR2. The successor must be a daemon, and its pid file must outlive the
// old process.
func TestUpgradeOfDaemon(t *testing.T) {
	pid, address, pidFile := startDaemon(t)
	if err := syscall.Kill(pid, syscall.SIGUSR2); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the old process to exit", func() bool { return !alive(pid) })
	next := serverPID("tcp", address)
	if next == 0 || next == pid {
		t.Fatalf("process %d serves", next)
	}
	t.Cleanup(func() { syscall.Kill(next, syscall.SIGKILL) })
	if text, err := os.ReadFile(pidFile); string(text) != strconv.Itoa(next)+"\n" {
		t.Errorf("the pid file says %q (%v), not %d", text, err, next)
	}
	if folder := openFile(t, next, "cwd"); folder != "/" {
		t.Errorf("the successor's working directory is still %s", folder)
	}
	endProcess(t, next)
	if _, err := os.Lstat(pidFile); !os.IsNotExist(err) {
		t.Errorf("the pid file is left behind (%v)", err)
	}
}

// TestUpgradeThatFails checks that the node keeps serving, and reports the reason.
func TestUpgradeThatFails(t *testing.T) {
	needUpgrades(t)
	folder := t.TempDir()
	file := filepath.Join(folder, "panda.toml")
	if err := os.WriteFile(file, []byte("log.level = \"info\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r, _, address := startNodeProcess(t, "--config", file)
	pid := r.Process.Pid
	check := func(want string, args ...string) {
		t.Helper()
		code, printed := askUpgrade(t, append(args, "--pid", strconv.Itoa(pid))...)
		if code != 1 || !strings.Contains(printed, want) {
			t.Errorf("%s: exit code %d, and\n%s\nwant %s", args, code, printed, want)
		}
		if got := serverPID("tcp", address); got != pid {
			t.Fatalf("process %d is serving, want %d", got, pid)
		}
	}
	check("no such file or directory", "--binary", filepath.Join(folder, "nothing"))
	check("permission denied", "--binary", file)
	check("it exited without reporting an error", "--binary", script(t, "exit 3"))
	check("out of beans", "--binary", script(t, `echo 'failed "out of beans"' >&3; sleep 60`))
	if err := os.WriteFile(file, []byte("log.level = \"loud\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	check("log.level: \"loud\" is not allowed")
	r.said(t, "log.level")
	r.Process.Signal(syscall.SIGTERM)
	if code := r.exit(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
}

// TestUpgradeWithMemoryFile checks that the cache is transferred, and that clients wait during the transfer.
func TestUpgradeWithMemoryFile(t *testing.T) {
	needUpgrades(t)
	for _, more := range [][]string{nil, {"--set", "flash.files=" + filepath.Join(t.TempDir(), "flash") + ":64MB"}} {
		testUpgradeWithMemoryFile(t, append(more, "--memory-file", filepath.Join(t.TempDir(), "memory")))
	}
}

func testUpgradeWithMemoryFile(t *testing.T, args []string) {
	r, folder, address := startNodeProcess(t, args...)
	pid := r.Process.Pid
	keep := "set kept 7 0 4\r\nhere"
	if got := talk("tcp", address, keep); got != "STORED\r\n" {
		t.Fatal(got)
	}
	longest := whileVisited(t, [][2]string{{"tcp", address}, {"unix", filepath.Join(folder, "s")}}, func() {
		for range 3 {
			pid = upgradeTo(t, pid)
			if got := talk("tcp", address, "get kept"); got != "VALUE kept 7 4\r\nhere\r\nEND\r\n" {
				t.Errorf("after an upgrade: %q", got)
			}
		}
	})
	t.Logf("a client waited at most %s", longest)
	endProcess(t, pid)
}

// TestUpgradeKeepsItems checks that an upgrade keeps a plain cache's items of any size, and a pending flush_all. A
// program that cannot take the items over is refused, unless the request allows the loss.
func TestUpgradeKeepsItems(t *testing.T) {
	needUpgrades(t)
	r, folder, address := startNodeProcess(t)
	pid := r.Process.Pid
	large := strings.Repeat("panda ", 100_000)
	for _, keep := range []string{"set kept 7 0 4\r\nhere", "set large 0 0 600000\r\n" + large} {
		if got := talk("tcp", address, keep); got != "STORED\r\n" {
			t.Fatal(got)
		}
	}
	longest := whileVisited(t, [][2]string{{"tcp", address}, {"unix", filepath.Join(folder, "s")}}, func() {
		for range 3 {
			pid = upgradeTo(t, pid)
			if got := talk("tcp", address, "get kept"); got != keptIsThere {
				t.Errorf("after an upgrade: %q", got)
			}
			if got := talk("tcp", address, "get large"); !strings.Contains(got, large) {
				t.Errorf("after an upgrade the large item has %d bytes", len(got))
			}
		}
	})
	t.Logf("a client waited at most %s", longest)
	older := script(t, "echo ready >&3\nread go <&3\necho serving >&3\nsleep 1\n")
	code, printed := askUpgrade(t, "--pid", strconv.Itoa(pid), "--binary", older)
	if code != 1 || !strings.Contains(printed, "--without-items") || talk("tcp", address, "get kept") != keptIsThere {
		t.Errorf("a program that loses the items: exit code %d: %s", code, printed)
	}
	if code, printed = askUpgrade(t, "--pid", strconv.Itoa(pid), "--binary", older, "--without-items"); code != 0 || !strings.Contains(printed, "items are not transferred") {
		t.Errorf("--without-items: exit code %d: %s", code, printed)
	}
}

// TestUpgradeThatFailsKeepsItems checks that the settings are tested before the memory is transferred, and that the old
// process restarts if the new one dies while it holds the memory.
func TestUpgradeThatFailsKeepsItems(t *testing.T) {
	needUpgrades(t)
	file := filepath.Join(t.TempDir(), "panda.toml")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	r, folder, address := startNodeProcess(t, "--config", file)
	if got := talk("tcp", address, "set kept 7 0 4\r\nhere"); got != "STORED\r\n" {
		t.Fatal(got)
	}
	if err := os.WriteFile(file, []byte("[tls]\nenabled = true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	check := func(want string, args ...string) {
		t.Helper()
		code, printed := askUpgrade(t, append(args, "--pid", strconv.Itoa(r.Process.Pid))...)
		if code != 1 || !strings.Contains(printed, want) {
			t.Errorf("exit code %d: %s", code, printed)
		}
		for _, at := range [][2]string{{"tcp", address}, {"unix", filepath.Join(folder, "s")}} {
			if got := talk(at[0], at[1], "get kept"); got != keptIsThere {
				t.Errorf("%s: after a failed upgrade: %q", at, got)
			}
		}
	}
	check("certificate")
	if strings.Contains(r.stderr.String(), "transferring the memory") {
		t.Error("the memory was given to a process that could not serve")
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	check("the old process restarts", "--binary", script(t, "echo memory items >&3\nread go <&3\nexit 1\n"))
}

// TestUpgradeToIncompatibleItemSettings checks that a successor whose settings do not fit the items is refused, unless the
// request allows an empty start.
func TestUpgradeToIncompatibleItemSettings(t *testing.T) {
	needUpgrades(t)
	for _, args := range [][]string{nil, {"--memory-file", filepath.Join(t.TempDir(), "memory")}} {
		file := filepath.Join(t.TempDir(), "panda.toml")
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		r, _, address := startNodeProcess(t, append(args, "--config", file)...)
		if got := talk("tcp", address, "set kept 7 0 4\r\nhere"); got != "STORED\r\n" {
			t.Fatal(got)
		}
		if err := os.WriteFile(file, []byte("[memcache]\nitem_max = \"2MB\"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		pid := strconv.Itoa(r.Process.Pid)
		code, printed := askUpgrade(t, "--pid", pid)
		if code != 1 || !strings.Contains(printed, "do not fit") || strings.Contains(printed, "restarts") { // the old process must not restart with the incompatible settings
			t.Errorf("%q: exit code %d: %s", args, code, printed)
		}
		if got := talk("tcp", address, "get kept"); got != keptIsThere {
			t.Errorf("%q: after the refusal: %q", args, got)
		}
		next := upgradeTo(t, r.Process.Pid, "--without-items")
		if got := talk("tcp", address, "get kept"); got != "END\r\n" {
			t.Errorf("%q: without items: %q", args, got)
		}
		endProcess(t, next)
	}
}

// TestUpgradeToOtherItemFiles checks that a successor is refused if it would not find the items in its files.
func TestUpgradeToOtherItemFiles(t *testing.T) {
	needUpgrades(t)
	folder := t.TempDir()
	file := filepath.Join(folder, "panda.toml")
	configure := func(text string) { putFiles(t, map[string]string{file: strings.ReplaceAll(text, "@", folder+"/")}) }
	const memory, flash = "memory.file = '@m'\n", "flash.files = ['@f:64MB']\n"
	configure(memory + flash)
	r, _, address := startNodeProcess(t, "--config", file)
	if got := talk("tcp", address, "set kept 7 0 4\r\nhere"); got != "STORED\r\n" {
		t.Fatal(got)
	}
	for _, text := range []string{
		"", "memory.file = '@other'\n" + flash, memory, memory + flash + "flash.page_size = '4MB'",
		memory + "flash.files = ['@f:128MB']", memory + "flash.files = ['@g:64MB', '@f:64MB']",
	} {
		configure(text)
		if code, printed := askUpgrade(t, "--pid", strconv.Itoa(r.Process.Pid)); code != 1 || !strings.Contains(printed, "the items would be lost") {
			t.Fatalf("%q: exit code %d: %s", text, code, printed)
		}
	}
	configure(memory + "flash.files = ['@./f:64MB', '@g:64MB']")
	next := upgradeTo(t, r.Process.Pid)
	if got := talk("tcp", address, "get kept"); got != keptIsThere {
		t.Errorf("with one more flash file: %q", got)
	}
	configure("")
	endProcess(t, upgradeTo(t, next, "--without-items"))
}

// TestUpgradeReportsFailedSave checks that `panda upgrade` warns if the old process could not save its items.
func TestUpgradeReportsFailedSave(t *testing.T) {
	needUpgrades(t)
	file := filepath.Join(t.TempDir(), "memory")
	r, _, _ := startNodeProcess(t, "--memory-file", file)
	if err := os.Mkdir(file+".meta.tmp", 0o700); err != nil {
		t.Fatal(err)
	}
	next, printed := upgradeWithReport(t, r.Process.Pid)
	if !strings.Contains(printed, "WARNING: the new process may lack items") {
		t.Error(printed)
	}
	endProcess(t, next)
}

// TestUpgradeWithFlash checks that clients wait, because only one process can have the flash files.
func TestUpgradeWithFlash(t *testing.T) {
	needUpgrades(t)
	r, folder, address := startNodeProcess(t, "--set", "flash.files="+filepath.Join(t.TempDir(), "flash")+":64MB")
	pid := r.Process.Pid
	talk("tcp", address, "set kept 7 0 4\r\nhere")
	if code, printed := askUpgrade(t, "--pid", strconv.Itoa(pid)); code != 1 || !strings.Contains(printed, errFlashItems.Error()) {
		t.Fatalf("exit code %d: %s", code, printed)
	}
	whileVisited(t, [][2]string{{"tcp", address}, {"unix", filepath.Join(folder, "s")}}, func() {
		pid = upgradeTo(t, pid, "--without-items")
	})
	endProcess(t, pid)
}

// TestUpgradeThatFailsAfterSaving checks that the old process restarts with its memory and its listeners.
func TestUpgradeThatFailsAfterSaving(t *testing.T) {
	needUpgrades(t)
	r, folder, address := startNodeProcess(t, "--memory-file", filepath.Join(t.TempDir(), "memory"))
	if got := talk("tcp", address, "set kept 7 0 4\r\nhere"); got != "STORED\r\n" {
		t.Fatal(got)
	}
	binary := script(t, "echo memory >&3\nread go <&3\nexit 1\n")
	whileVisited(t, [][2]string{{"tcp", address}, {"unix", filepath.Join(folder, "s")}}, func() {
		code, printed := askUpgrade(t, "--pid", strconv.Itoa(r.Process.Pid), "--binary", binary)
		if code != 1 || !strings.Contains(printed, "the old process restarts") {
			t.Errorf("exit code %d: %s", code, printed)
		}
		if got := talk("tcp", address, "get kept"); got != "VALUE kept 7 4\r\nhere\r\nEND\r\n" {
			t.Errorf("after a failed upgrade: %q", got)
		}
	})
	if got := serverPID("tcp", address); got != r.Process.Pid {
		t.Errorf("process %d is serving, want %d", got, r.Process.Pid)
	}
	upgradeTo(t, r.Process.Pid) // it can still be upgraded
}

// successorOf starts a program as the successor of the test's own process.
func successorOf(t *testing.T, p *process, program string, args ...string) *succession {
	t.Helper()
	p.log, _ = newLog(new(safeBuffer), "text", 0)
	p.launch = &launch{args: append([]string{program}, args...), dir: t.TempDir(), env: os.Environ()}
	carried, err := writeCarried(config.Carried{}) // without this file, the successor treats this process as an earlier release
	if err != nil {
		t.Fatal(err)
	}
	defer carried.Close()
	child, err := p.launch.start(childOptions{program: program, purpose: forUpgrade, carried: carried})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		child.process.Kill()
		child.conn.Close()
	})
	return &succession{process: p, child: child, lines: make(chan string, 8)}
}

// script returns a program that runs the given shell commands.
func script(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestListenersThatCannotBeKept checks that a node does not hand over its memory if it would be unable to restart afterwards.
func TestListenersThatCannotBeKept(t *testing.T) {
	n := start(t, "-l 127.0.0.1 -p -1 -e "+filepath.Join(t.TempDir(), "memory")+" -m 16")
	n.adminSocket = &givenSocket{fd: -1} // the second listener, which cannot be duplicated
	s := successorOf(t, &process{node: n}, script(t, "read go <&3\n"))
	served, err := s.hear(sayMemory)
	if served || !errors.Is(err, syscall.EBADF) {
		t.Errorf("served: %v, %v", served, err)
	}
	if s.left || s.spare != nil {
		t.Errorf("left: %v, kept %d listeners", s.left, len(s.spare))
	}
	exchange(t, dial(t, n.Addrs()[0]), "set a 0 0 1\r\nx\r\n", "STORED\r\n")
}

// signalWhileNobodyServes upgrades a node to a successor that takes the memory, and sends the node a signal before the
// successor continues.
func signalWhileNobodyServes(t *testing.T, node *running, signal syscall.Signal, then string) (pid int, err error) {
	t.Helper()
	seen := filepath.Join(t.TempDir(), "seen")
	wait := fmt.Sprintf("echo memory >&3\nread go <&3\nuntil test -e %s; do kill -0 $PPID || exit 1; sleep 0.01; done\n", seen)
	return RequestUpgrade(node.Process.Pid, UpgradeOptions{Binary: script(t, wait+then)}, func(text string) {
		switch {
		case strings.HasPrefix(text, "transferring the memory"):
			node.Process.Signal(signal)
		case strings.HasPrefix(text, signalName(signal)+" is deferred"):
			if err := os.WriteFile(seen, nil, 0o600); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestSignalDuringMemoryHandover checks that a signal during the transfer is forwarded to the successor, and that the
// successor is not killed while it holds the memory.
func TestSignalDuringMemoryHandover(t *testing.T) {
	needUpgrades(t)
	r, folder, _ := startNodeProcess(t, "--memory-file", filepath.Join(t.TempDir(), "memory"))
	told := filepath.Join(folder, "told")
	pid, err := signalWhileNobodyServes(t, r, syscall.SIGTERM, "trap 'echo > "+told+"; exit 0' TERM\n"+
		"echo serving >&3\nfor i in $(seq 600); do sleep 0.1; done\n")
	if err != nil || pid == r.Process.Pid {
		t.Fatalf("process %d serves: %v", pid, err)
	}
	if code := r.exit(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
	testenv.Await(t, "the successor to exit", func() bool { return !alive(pid) })
	if _, err := os.Lstat(told); err != nil {
		t.Errorf("the successor did not receive the signal: %v", err)
	}
}

// TestSignalBeforeSelfRestart checks that the restarted process handles a pending signal: it saves and exits.
func TestSignalBeforeSelfRestart(t *testing.T) {
	needUpgrades(t)
	file := filepath.Join(t.TempDir(), "memory")
	r, _, address := startNodeProcess(t, "--memory-file", file)
	if got := talk("tcp", address, "set kept 7 0 4\r\nhere"); got != "STORED\r\n" {
		t.Fatal(got)
	}
	if _, err := signalWhileNobodyServes(t, r, syscall.SIGUSR1, "exit 1\n"); err == nil || !strings.Contains(err.Error(), "restarts") {
		t.Errorf("upgraded: %v", err)
	}
	if code := r.exit(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
	_, _, address = startNodeProcess(t, "--memory-file", file)
	if got := talk("tcp", address, "get kept"); got != keptIsThere {
		t.Errorf("after the signal: %q", got)
	}
}

// TestSuccessorPutsTheMemoryBack checks that a successor saves the memory again if the upgrade is canceled.
func TestSuccessorPutsTheMemoryBack(t *testing.T) {
	w := newWarm(t)
	w.start()
	w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
	w.save()
	command := w.command()
	s := successorOf(t, new(process), command.Path, command.Args[1:]...)
	s.left, s.spare = true, []*givenSocket{{fd: -1}} // an invalid socket keeps the test process from restarting
	go s.child.read(s.lines)
	for line := <-s.lines; line != sayReady; line = <-s.lines {
		if line == "" {
			t.Fatal("the successor has exited before it took the memory")
		}
		if line == sayMemory {
			s.child.say(sayGo)
		}
	}
	if err := s.giveUp(errSuccessor); !errors.Is(err, syscall.EBADF) {
		t.Errorf("restarting: %v", err)
	}
	w.start()
	w.expect("get kept", keptIsThere)
}

// TestDaemonRestartsItself checks that a daemon that restarts itself keeps its process ID, its session and its pid
// file.
func TestDaemonRestartsItself(t *testing.T) {
	needUpgrades(t)
	pid, address, pidFile := startDaemon(t, "-e", filepath.Join(t.TempDir(), "memory"))
	binary := script(t, "echo memory >&3\nread go <&3\nexit 1\n")
	if code, printed := askUpgrade(t, "--pid", strconv.Itoa(pid), "--binary", binary); code != 1 {
		t.Errorf("exit code %d: %s", code, printed)
	}
	if got := serverPID("tcp", address); got != pid {
		t.Errorf("process %d is serving, want %d", got, pid)
	}
	if text, err := os.ReadFile(pidFile); string(text) != strconv.Itoa(pid)+"\n" {
		t.Errorf("the pid file says %q (%v), not %d", text, err, pid)
	}
	endProcess(t, pid)
	if _, err := os.Lstat(pidFile); !os.IsNotExist(err) {
		t.Errorf("the pid file is still there (%v)", err)
	}
}

// TestUpgradeIsForTheNodesOwnUser checks that other users are refused, and cannot impersonate a node.
func TestUpgradeIsForTheNodesOwnUser(t *testing.T) {
	needUpgrades(t)
	if os.Geteuid() != 0 {
		t.Skip("skipped: it needs root, to switch to another user")
	}
	r, _, address := startNodeProcess(t)
	cmd := exec.Command(program(t, "panda"), "upgrade", "--pid", strconv.Itoa(r.Process.Pid))
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	code, printed := runProgram(t, cmd)
	if code != 1 || !strings.Contains(printed, "user 65534 may not") {
		t.Errorf("exit code %d: %s", code, printed)
	}
	if got := serverPID("tcp", address); got != r.Process.Pid {
		t.Errorf("process %d serves", got)
	}
	liar := listenLoopback(t, "unix", controlPrefix+"4194305") // no process has this id
	go func() {                                                // ends with the listener
		for c, err := liar.Accept(); err == nil; c, err = liar.Accept() {
			c.Close()
		}
	}()
	if _, err := RequestUpgrade(4194305, UpgradeOptions{}, func(string) {}); err == nil || !strings.Contains(err.Error(), errNotTheNode.Error()) {
		t.Errorf("an upgrade request to a process that is not the node: %v", err)
	}
}

// TestUpgradeUnderSystemd checks that the service manager learns the new main process before the old one exits.
func TestUpgradeUnderSystemd(t *testing.T) {
	needUpgrades(t)
	s := newSupervisor(t, filepath.Join(t.TempDir(), "notify"))
	tcp := listenLoopback(t, "tcp", "127.0.0.1:0")
	cmd := exec.Command("/usr/bin/env", "NOTIFY_SOCKET="+s.address, "WATCHDOG_USEC=2000000",
		program(t, "panda"), "serve", "--admin", "", "--log-format", "text")
	r := activated(t, cmd, "panda.socket", tcp)
	s.expect(t, `^READY=1`)
	next := upgradeTo(t, r.Process.Pid)
	s.expect(t, fmt.Sprintf(`^MAINPID=%d$`, next))
	s.expect(t, `^READY=1`)
	if m := s.nextMessage(patience); m != "WATCHDOG=1" {
		t.Errorf("received %q, want a watchdog notification", m)
	}
	if got := serverPID("tcp", tcp.Addr().String()); got != next {
		t.Errorf("systemd's socket is served by process %d, not %d", got, next)
	}
	endProcess(t, next)
	s.expect(t, `^STOPPING=1$`)
}

// TestUpgradeRefusedIfExitWouldStopSuccessor checks that an upgrade is refused at once if the old process's exit would stop
// the new process too. That happens in a container's first process, or in a unit whose manager cannot be notified.
func TestUpgradeRefusedIfExitWouldStopSuccessor(t *testing.T) {
	for want, l := range map[error]*launch{errFirst: {first: true}, errUnit: {unit: true}} {
		log, _ := newLog(new(safeBuffer), "text", 0)
		var told upgradeReply
		p := &process{launch: l, log: log}
		_, over := p.upgrade(upgradeRequest{reply: func(r upgradeReply) { told = r }})
		if over || told.Error != want.Error() {
			t.Errorf("handed over: %v, reply %+v, want %v", over, told, want)
		}
	}
}

func TestNodesInTheKernelsList(t *testing.T) {
	list := "Num       RefCount Protocol Flags    Type St Inode Path\n" +
		"0000000000000000: 00000002 00000000 00010000 0001 01 7715 @panda/upgrade/17\n" +
		"0000000000000000: 00000003 00000000 00000000 0001 03 7716 @panda/upgrade/17\n" +
		"0000000000000000: 00000002 00000000 00010000 0001 01 7717 @panda/upgrade/4711\n" +
		"0000000000000000: 00000002 00000000 00010000 0001 01 7718 @panda/upgrade/\n" +
		"0000000000000000: 00000002 00000000 00010000 0001 01 7719 /run/x@panda/upgrade/3\n" +
		"0000000000000000: 00000002 00000000 00010000 0001 01 7720\n"
	if got := fmt.Sprint(nodesIn(list)); got != "[17 4711]" {
		t.Error(got)
	}
}

// TestSuccessorReportsThatItIsLoading checks for the lines that keep the old process from giving up on a long recovery.
func TestSuccessorReportsThatItIsLoading(t *testing.T) {
	data := []string{"--persist", "snapshot", "--data", t.TempDir()}
	r, _, address := startNodeProcess(t, data...)
	if got := talk("tcp", address, "set kept 7 0 4\r\nhere"); got != "STORED\r\n" {
		t.Fatal(got)
	}
	endProcess(t, r.Process.Pid)
	s := successorOf(t, new(process), program(t, "panda"), append([]string{"serve", "--port", "-1", "--admin", "127.0.0.1:0"}, data...)...)
	go s.child.read(s.lines)
	for line := <-s.lines; line != sayLoading; line = <-s.lines {
		if line == "" || line == sayReady {
			t.Fatalf("the successor has not reported any progress before %q", line)
		}
		if line == sayMemory {
			s.child.say(sayGo)
		}
	}
}
