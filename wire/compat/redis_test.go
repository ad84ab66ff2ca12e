package compat

import (
	"bufio"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// quickUnits are the units of Redis's own tests that the gate runs: short ones that assert no durations.
const quickUnits = `unit/tracking unit/multi unit/acl unit/acl-v2 unit/auth unit/introspection unit/pubsub unit/keyspace unit/type/incr
	unit/functions unit/quit unit/info-command`

// TestRedisSuite runs Redis 7.0.15's own tests.
func TestRedisSuite(t *testing.T) {
	t.Parallel()
	if out, err := exec.Command("sh", "redis-install.sh", filepath.Join("..", "..", ".cache", "peers", "redis-7.0.15")).CombinedOutput(); err != nil {
		t.Skipf("%s", out)
	}
	units := strings.Fields(quickUnits)
	if testenv.Long() {
		units = nil
	}
	runRedisScript(t, "redis-suite.sh", units...)
}

// TestValkeySuite runs Valkey 9.1's own tests.
func TestValkeySuite(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	for _, peer := range []string{"valkey-9.1", "valkey-tests"} {
		if _, err := os.Stat(filepath.Join("..", "..", ".cache", "peers", peer, "complete")); err != nil {
			t.Skipf("%s is not installed: see redis-later-peers.sh", peer)
		}
	}
	runRedisScript(t, "valkey-suite.sh")
}

// quickClients are the client programs that the gate runs. The long tier runs every client program.
const quickClients = "python"

// TestRedisClients runs programs that use Redis's clients.
func TestRedisClients(t *testing.T) {
	t.Parallel()
	_, port, err := net.SplitHostPort(startRedis(t))
	if err != nil {
		t.Fatal(err)
	}
	names := strings.Fields(quickClients)
	if testenv.Long() {
		names = nil
	}
	runRedisScript(t, "redis-clients.sh", append([]string{"127.0.0.1", port}, names...)...)
}

// runRedisScript runs a script of this folder. Output lines that begin with SKIPPED name the checks that it could not
// run.
func runRedisScript(t *testing.T, name string, args ...string) {
	panda := testenv.Binary(t)
	script := exec.Command("sh", append([]string{name}, args...)...)
	script.Env = append(os.Environ(), "PANDA="+panda)
	out, err := script.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Errorf("%s: %v", name, err)
	}
}

// startRedis starts panda as redis-server, and returns its address.
func startRedis(t *testing.T) string {
	panda := testenv.Binary(t)
	port := ports.Free(t)
	address := "127.0.0.1:" + port
	server := exec.Command(panda, "redis-server", "--port", port, "--bind", "127.0.0.1", "--save", "", "--dir", t.TempDir())
	log, err := server.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		server.Process.Kill()
		server.Wait()
	})
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if strings.Contains(lines.Text(), "Ready to accept connections") {
			go io.Copy(io.Discard, log) // runs until the server exits
			return address
		}
	}
	t.Fatal("panda redis-server does not start")
	return ""
}
