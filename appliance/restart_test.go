package appliance

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// The type `warm` is a memory file and the node that uses it.
type warm struct {
	t       *testing.T
	file    string
	node    *running
	address string
}

func newWarm(t *testing.T) *warm { return &warm{t: t, file: filepath.Join(t.TempDir(), "memory")} }

// command returns a memcached command with the memory file. The file is small, because a race build copies it.
func (w *warm) command(args ...string) *exec.Cmd {
	all := append(asRoot(), "-l", "127.0.0.1", "-p", "-1", "-m", "16", "-e", w.file)
	return exec.Command(program(w.t, "memcached"), append(all, args...)...)
}

func (w *warm) start(args ...string) {
	w.t.Helper()
	ports := filepath.Join(w.t.TempDir(), "ports")
	cmd := w.command(args...)
	cmd.Env = append(os.Environ(), "MEMCACHED_PORT_FILENAME="+ports)
	w.node = launchProgram(w.t, cmd)
	w.address = net.JoinHostPort("127.0.0.1", portOf(w.t, ports))
}

// stop stops the node, and checks its exit code.
func (w *warm) stop(signal syscall.Signal, code int) {
	w.t.Helper()
	w.node.Process.Signal(signal)
	if got := w.node.exit(w.t); got != code {
		w.t.Fatalf("%v: exit code %d, want %d", signal, got, code)
	}
}

func (w *warm) save() { w.t.Helper(); w.stop(syscall.SIGUSR1, 0) }

func (w *warm) talk(lines ...string) string { return talk("tcp", w.address, lines...) }

// expect checks the reply to a command.
func (w *warm) expect(command, want string) {
	w.t.Helper()
	if got := w.talk(command); got != want {
		w.t.Errorf("%q: %q, want %q", command, got, want)
	}
}

// number returns the number that follows the given name in a reply, up to the next space.
func (w *warm) number(command, name string) int64 {
	w.t.Helper()
	answer := w.talk(command)
	_, rest, _ := strings.Cut(answer, name)
	digits, _, _ := strings.Cut(strings.TrimSuffix(rest, "\r\n"), " ")
	digits, _, _ = strings.Cut(digits, "\r\n")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		w.t.Fatalf("%q: %q has no number after %q", command, answer, name)
	}
	return n
}

const keptIsThere = "VALUE kept 7 4\r\nhere\r\nEND\r\n"

// TestWarmRestart checks that items, CAS tokens and expiry times survive, for any thread count and memory size.
func TestWarmRestart(t *testing.T) {
	w := newWarm(t)
	w.start("-t", "2")
	w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
	w.expect("set hour 0 3600 1\r\nh", "STORED\r\n")
	w.expect("set two 0 2 1\r\ns", "STORED\r\n")
	w.expect("ms stale 1 I\r\nx", "HD\r\n")
	w.expect("md stale I", "HD\r\n")
	token := w.number("mg kept c", "HD c")
	started := time.Now()
	for _, args := range [][]string{{"-t", "1"}, {"-t", "7", "-m", "32"}, {"-t", "2", "-m", "8", "-M"}} {
		w.save()
		w.start(args...)
		w.expect("get kept", keptIsThere)
		if got := w.number("mg kept c", "HD c"); got != token {
			t.Errorf("%q: token %d has become %d", args, token, got)
		}
		w.expect(fmt.Sprintf("cas kept 7 0 4 %d\r\nhere", token), "STORED\r\n")
		next := w.number("mg kept c", "HD c")
		if next <= token {
			t.Errorf("%q: token %d follows %d", args, next, token)
		}
		token = next
	}
	if left := w.number("mg hour t", "HD t"); left > 3600 || left < 3600-int64(time.Since(started).Seconds())-2 {
		t.Errorf("%d of 3600 seconds are left after %v", left, time.Since(started))
	}
	w.expect("mg stale v", "VA 1 X W\r\nx\r\n")
	testenv.Await(t, "the item with a TTL of two seconds to expire", func() bool { return w.talk("get two") == "END\r\n" })
	if uptime := w.number("stats", "STAT uptime "); uptime < int64(time.Since(started).Seconds()) {
		t.Errorf("uptime %d, %v after the first start", uptime, time.Since(started))
	}
	w.stop(syscall.SIGTERM, 0)
}

// TestWarmRestartKeepsFlush checks that a delayed flush_all still takes effect.
func TestWarmRestartKeepsFlush(t *testing.T) {
	w := newWarm(t)
	w.start()
	w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
	const delay = 4 * time.Second
	before := time.Now()
	w.expect("flush_all 4", "OK\r\n")
	w.save()
	w.start()
	// In each of the two processes, the clock's current second may be about to end.
	if got := w.talk("get kept"); time.Since(before) < delay-2*time.Second && got != keptIsThere {
		t.Errorf("%v after flush_all 4: %q", time.Since(before), got)
	}
	testenv.Await(t, "the flush", func() bool { return w.talk("get kept") == "END\r\n" })
	testenv.Await(t, "the flush's second to pass", func() bool {
		return w.talk("set new 0 0 1\r\nx", "get new") == "STORED\r\nVALUE new 0 1\r\nx\r\nEND\r\n"
	})
	w.save()
	w.start()
	w.expect("get kept new", "VALUE new 0 1\r\nx\r\nEND\r\n")
}

// TestColdRestart checks that only SIGUSR1 saves, and that the memory left by any other shutdown is discarded.
func TestColdRestart(t *testing.T) {
	w := newWarm(t)
	for _, c := range []struct {
		signal syscall.Signal
		code   int
	}{{syscall.SIGTERM, 0}, {syscall.SIGINT, 0}, {syscall.SIGKILL, -1}} {
		w.start()
		w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
		w.save()
		w.start()
		w.expect("get kept", keptIsThere)
		w.stop(c.signal, c.code)
		if _, err := os.Stat(w.file + ".meta"); !os.IsNotExist(err) {
			t.Errorf("%v leaves metadata: %v", c.signal, err)
		}
		w.start()
		w.expect("get kept", "END\r\n")
		if n := w.number("stats", "STAT curr_items "); n != 0 {
			t.Errorf("after %v: %d items", c.signal, n)
		}
		w.said("[restart] no metadata save file, starting with a clean cache")
		w.stop(syscall.SIGKILL, -1)
	}
}

// TestRestartWithOtherSettings checks that a warm restart with different settings is refused, and that the message
// names the settings.
func TestRestartWithOtherSettings(t *testing.T) {
	for _, c := range []struct {
		field string
		args  []string
	}{
		{"item_size_max", []string{"-I", "2m"}},
		{"use_cas", []string{"-C"}},
		{"chunk_size", []string{"-n", "96"}},
		{"slab_config", []string{"-f", "1.5"}},
		{"slab_chunk_size_max", []string{"-o", "slab_chunk_max=256"}},
	} {
		w := newWarm(t)
		w.start()
		w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
		w.save()
		w.start(c.args...)
		w.expect("get kept", "END\r\n")
		w.said("[restart] restart incompatible due to setting for [" + c.field + "], starting with a clean cache")
		w.stop(syscall.SIGKILL, -1)
	}
}

// TestMemoryFileInUse checks that a second process fails to start, and does not disturb the first.
func TestMemoryFileInUse(t *testing.T) {
	w := newWarm(t)
	w.start()
	w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
	code, printed := runProgram(t, w.command())
	if code != 1 || !strings.Contains(printed, w.file) || !strings.Contains(printed, "in use by another process") {
		t.Errorf("a second node with the file: exit code %d: %s", code, printed)
	}
	w.expect("get kept", keptIsThere)
	w.save()
	w.start()
	w.expect("get kept", keptIsThere)
}

// TestStartThatFailsKeepsTheMemory checks that the saved state survives a failed start.
func TestStartThatFailsKeepsTheMemory(t *testing.T) {
	w := newWarm(t)
	w.start()
	w.expect("set kept 7 0 4\r\nhere", "STORED\r\n")
	w.save()
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	_, port, _ := net.SplitHostPort(other.Addr().String())
	if code, printed := runProgram(t, w.command("-p", port)); code == 0 || !strings.Contains(printed, "failed to listen") {
		t.Fatalf("with a port that is in use: exit code %d: %s", code, printed)
	}
	w.start()
	w.expect("get kept", keptIsThere)
}

// TestDamagedMemoryFile checks that the cache starts empty, and that the log reports this.
func TestDamagedMemoryFile(t *testing.T) {
	w := newWarm(t)
	w.start()
	value := strings.Repeat("damaged", 10)
	w.expect(fmt.Sprintf("set damaged 0 0 %d\r\n%s", len(value), value), "STORED\r\n")
	w.expect(fmt.Sprintf("set large 0 0 %d\r\n%s", 200_000, strings.Repeat("kept here ", 20_000)), "STORED\r\n")
	w.save()
	memory, err := os.ReadFile(w.file)
	if err != nil {
		t.Fatal(err)
	}
	at := strings.Index(string(memory), value)
	if at < 0 {
		t.Fatal("the value is not in the memory file")
	}
	memory[at+3] ^= 1
	if err := os.WriteFile(w.file, memory, 0o600); err != nil {
		t.Fatal(err)
	}
	w.start()
	w.expect("get damaged", "END\r\n")
	w.said("[restart] the memory file is damaged, starting with a clean cache")
	if n := w.number("stats", "STAT curr_items "); n != 0 {
		t.Errorf("%d items", n)
	}
	w.expect("set damaged 0 0 2\r\nno", "STORED\r\n")
	w.save()
	w.start()
	w.expect("get damaged", "VALUE damaged 0 2\r\nno\r\nEND\r\n")
}

// A warm restart reads no snapshot, so the memory file must carry the named states that the data folder stores.
func TestWarmRestartKeepsTheFoldersStates(t *testing.T) {
	redis, file := ports.Address(t), filepath.Join(t.TempDir(), "memory")
	start := func(folder string) *Node {
		return startSettings(t, "memory.file", file, "memory.limit", "16MB", "persist.mode", "log", "persist.folder", folder, "redis.listen", redis)
	}
	folder := t.TempDir()
	n := start(folder)
	n.dataOwner().Set("cluster/1")
	wantReply(t, redistest.Connect(t, "tcp", redis), "lib", "function", "load", "#!lua name=lib\nredis.register_function('f', function() end)")
	versions := map[string]int64{"lib": 7}
	n.redis.server.RestoreLibraryVersions(versions)
	n.redis.keepLibraryVersions(versions)
	before := n.keyspace
	restart := func(folder string) {
		n.saveAtEnd()
		end(t, n)
		n = start(folder)
	}
	if restart(folder); !n.store.Restart().Restored {
		t.Fatal("the restart was cold")
	}
	for _, name := range []string{memberState, memcacheState, functionsName, libraryVersionsName} {
		if got, want := string(n.keyspace.State(name)), string(before.State(name)); got != want || want == "" {
			t.Errorf("state %q is %q, and was %q", name, got, want)
		}
	}
	if restart(t.TempDir()); len(n.keyspace.State(memberState)) > 0 {
		t.Error("an empty folder counts as the member's data")
	}
}

// The memory file of 1.0.0-rc1 lacks the membership's name, which is then in the data folder's log or snapshot.
func TestWarmRestartFindsTheMembershipInTheFolder(t *testing.T) {
	for _, hasSnapshot := range []bool{false, true} {
		settings := []string{"memory.file", filepath.Join(t.TempDir(), "memory"), "memory.limit", "16MB", "persist.mode", "log", "persist.folder", t.TempDir()}
		n := startMember(t, "host", settings...)
		n.dataOwner().Set("cluster/1")
		n.dataOwner().Set("cluster/2")
		if hasSnapshot {
			if err := n.keyspace.Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
		n.saveAtEnd()
		end(t, n)
		now := time.Now().UnixMilli()
		if err := n.openStore(now); err != nil {
			t.Fatal(err)
		}
		state := slices.DeleteFunc(slices.Clone(n.store.Restart().State), func(f slab.Field) bool { return f.Name == memberState })
		if err := errors.Join(n.store.Save(now, state, nil), n.store.Close()); err != nil {
			t.Fatal(err)
		}
		n = startMember(t, "host", settings...)
		if got := n.dataOwner().AtStart; got != "cluster/2" || !n.store.Restart().Restored {
			t.Errorf("with a snapshot %v: the name is %q; warm: %v", hasSnapshot, got, n.store.Restart().Restored)
		}
	}
}
