package appliance

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// build compiles the release from the repository's history.
func (v release) build(t *testing.T) string {
	t.Helper()
	testenv.LongOnly(t)
	if err := exec.Command("git", "cat-file", "-e", v.commit+"^{commit}").Run(); err != nil {
		t.Skipf("there is no git, or the clone has no commit %s, from which panda %s is built: %v", v.commit, v.version, err)
	}
	folder := t.TempDir()
	source := exec.Command("sh", "-c", "git -C \"$(git rev-parse --show-toplevel)\" archive "+v.commit+" | tar -x -C \"$1\"", "sh", folder)
	if out, err := source.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	binary := filepath.Join(folder, "panda-"+v.version)
	build := exec.Command("go", "build", "-trimpath", "-o", binary, "./appliance/cmd/panda")
	build.Dir, build.Env = folder, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return binary
}

// TestUpgradeFromReleases checks that a process of an earlier release hands its clients and its data over to this
// build.
func TestUpgradeFromReleases(t *testing.T) { forEachRelease(t, testUpgradeFrom) }

func testUpgradeFrom(t *testing.T, v release) {
	needUpgrades(t)
	old := v.build(t)
	for name, args := range map[string][]string{
		"log":         {"--persist", "log", "--data", filepath.Join(t.TempDir(), "data")},
		"memory file": {"--memory-file", filepath.Join(t.TempDir(), "memory"), "--memory", "16MB"},
	} {
		ports := filepath.Join(t.TempDir(), "ports")
		cmd := exec.Command(old, append([]string{"serve", "--listen", "127.0.0.1", "--port", "-1", "--admin", "127.0.0.1:0"}, args...)...)
		cmd.Env = append(os.Environ(), "MEMCACHED_PORT_FILENAME="+ports)
		r := launchProgram(t, cmd)
		address := net.JoinHostPort("127.0.0.1", portOf(t, ports))
		if got := talk("tcp", address, "set kept 7 0 4\r\nhere"); got != "STORED\r\n" {
			t.Fatal(got)
		}
		next := 0
		whileVisited(t, [][2]string{{"tcp", address}}, func() {
			next = upgradeTo(t, r.Process.Pid, "--binary", program(t, "panda"))
			if got := talk("tcp", address, "get kept"); got != keptIsThere {
				t.Errorf("%s: after the upgrade: %q", name, got)
			}
			if got := serverPID("tcp", address); got != next {
				t.Errorf("%s: process %d serves, not %d", name, got, next)
			}
		})
		endProcess(t, next)
	}
}

// TestRollingUpgradeFrom030 replaces the nodes of a 0.3.0 cluster one by one. Each mix of versions serves all keys.
func TestRollingUpgradeFrom030(t *testing.T) {
	old := v030.build(t)
	folder := v030.unpack(t, "cluster-stopped")
	want := v030.lines(t, "cluster-stopped.txt.gz")
	nodes := launchStoredCluster(t, old, folder, 2)
	for i := range nodes {
		untilWhole(t, nodes[i].clusterProcess, 3)
		nodes[i].Process.Signal(syscall.SIGTERM)
		nodes[i].exit(t)
		nodes[i] = launchStoredNode(t, program(t, "panda"), folder, 2, i)
		nodes[i].said(t, "started")
		untilWhole(t, nodes[i].clusterProcess, 3)
		for _, n := range nodes {
			c := redistest.Connect(t, "tcp", n.redis)
			compareLines(t, fmt.Sprint(i+1, " new nodes"), redisContents(c, 1), want)
			for key := range 20 {
				key := fmt.Sprint("new", key)
				if got := c.Pipeline([]string{"EVAL", "return redis.call('INCR', KEYS[1])", "1", key}, []string{"DEL", key}); string(got[0])+string(got[1]) != ":1\r\n:1\r\n" {
					t.Errorf("%d new nodes: %q", i+1, got)
				}
			}
		}
	}
}
