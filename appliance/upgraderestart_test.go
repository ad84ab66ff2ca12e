package appliance

import (
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
)

func TestFailedUpgradeRestartsWithTheOldConfiguration(t *testing.T) {
	binary, n := program(t, "panda"), &upgradedNode{t: t, redis: ports.Address(t), mysql: ports.Address(t)}
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	t.Chdir(t.TempDir())
	putFiles(t, map[string]string{"panda.toml": "", "my.cnf": "[mysqld]\nmax_connections=40", "redis.conf": "requirepass a\ninclude *.part"})
	pid := launchListed(t, Nodes, binary, "serve", "--data", "data", "--listen", ports.Address(t), "--redis-listen", n.redis, "--admin", "",
		"--mysql", "--mysql-listen", n.mysql, "--set", "mysql.socket="+t.TempDir()+"/s", "--set", "mysql.config=my.cnf", "--set", "redis.config=redis.conf")
	n.ask("CREATE DATABASE d; CREATE TABLE d.m ENGINE MEMORY SELECT 7 n")
	exchangeLines(t, n.redis, "AUTH a; SET k v; CONFIG SET requirepass b; QUIT")
	if err := os.Mkdir("panda.d", 0o700); err != nil {
		t.Fatal(err)
	}
	putFiles(t, map[string]string{"my.cnf": "[mysqld]\nmax_connections=50", "new.part": "rename-command GET FETCH"})
	for _, file := range []string{"panda.toml", "panda.d/new.toml"} {
		putFiles(t, map[string]string{file: "cluster.listen = '" + busy.Addr().String() + "'"})
		if code, printed := askUpgrade(t, "--binary", binary, "--pid", strconv.Itoa(pid)); code != 1 || !strings.Contains(printed, "the old process restarts") {
			t.Fatalf("%s: exit code %d: %s", file, code, printed)
		}
		if got := exchangeLines(t, n.redis, "AUTH b; GET k; QUIT") + " " + n.ask("SELECT n, @@max_connections c FROM d.m"); got != "+OK $1 v +OK n,c 7,40" {
			t.Fatalf("%s: after the restart: %s", file, got)
		}
		putFiles(t, map[string]string{file: ""})
		awaitListed(t, Nodes, pid)
	}
	defer endProcess(t, upgradeTo(t, pid))
	if got := n.ask("SELECT n, @@max_connections c FROM d.m"); got != "n,c 7,50" {
		t.Errorf("after the upgrade: %s", got)
	}
}

func TestFailedUpgradeKeepsRedisPassword(t *testing.T) {
	for name, c := range map[string]struct{ before, secret, change, after string }{
		"moved password file": {"", "b", "AUTH b", ""},
		"moved ACL file":      {"aclfile secret", "user default on >a ~* +@all", "AUTH a; ACL SETUSER default resetpass >b; ACL SAVE", "aclfile moved"},
	} {
		t.Run(name, func(t *testing.T) {
			binary, address := program(t, "panda"), ports.Address(t)
			t.Chdir(t.TempDir())
			settings := "redis.config = 'redis.conf'"
			if c.before == "" {
				settings = "redis.password_file = 'secret'"
			}
			putFiles(t, map[string]string{"panda.toml": settings, "redis.conf": c.before, "secret": c.secret})
			pid := launchListed(t, Nodes, binary, "serve", "--data", "data", "--listen", ports.Address(t), "--redis-listen", address, "--admin", "")
			putFiles(t, map[string]string{"redis.conf": c.after, "panda.toml": strings.Replace(settings, "secret", "moved", 1) + "\ncluster.listen = '" + address + "'"})
			exchangeLines(t, address, c.change+"; SET k v; QUIT")
			if err := os.Rename("secret", "moved"); err != nil {
				t.Fatal(err)
			}
			wantRestarts(t, binary, pid, address)
		})
	}
}

func TestFailedUpgradeAfterConfigRewrite(t *testing.T) {
	binary, address := program(t, "panda"), ports.Address(t)
	_, port, _ := net.SplitHostPort(address)
	t.Chdir(t.TempDir())
	putFiles(t, map[string]string{"redis.conf": "requirepass x\ninclude old", "old": "requirepass a\nuser u on >c", "new": "unixsocket missing/s"})
	pid := launchListed(t, Nodes, binary, "redis-server", "redis.conf", "--bind", "127.0.0.1", "--port", port, "--appendonly", "yes")
	putFiles(t, map[string]string{"redis.conf": "include new"})
	if got := exchangeLines(t, address, "AUTH a; CONFIG SET requirepass b; CONFIG REWRITE; SET k v; QUIT"); got != "+OK +OK +OK +OK +OK" {
		t.Fatal(got)
	}
	wantRestarts(t, binary, pid, address)
}

// The daemon, a restart and the successor all read the configuration again.
func TestRedisConfigurationFromStandardInputIsPassedOn(t *testing.T) {
	t.Run("dash", func(t *testing.T) { wantInputPassedOn(t, "-") })
	t.Run("descriptor", func(t *testing.T) { wantInputPassedOn(t, "/dev/fd/0") })
}

func wantInputPassedOn(t *testing.T, name string) {
	needUpgrades(t)
	binary, address := program(t, "panda"), ports.Address(t)
	_, port, _ := net.SplitHostPort(address)
	t.Chdir(t.TempDir())
	putFiles(t, map[string]string{"more": ""})
	cmd := exec.Command(binary, "redis-server", name, "--bind", "127.0.0.1", "--port", port, "--pidfile", "pid", "--daemonize", "yes")
	cmd.Stdin = strings.NewReader("requirepass b\nappendonly yes\ninclude more\n")
	if code, printed := runProgram(t, cmd); code != 0 {
		t.Fatalf("exit code %d: %s", code, printed)
	}
	text, _ := os.ReadFile("pid")
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { endProcess(t, pid) }()
	if got := exchangeLines(t, address, "AUTH b; SET k v; QUIT"); got != "+OK +OK +OK" {
		t.Fatalf("the daemon: %s", got)
	}
	awaitListed(t, Nodes, pid)
	putFiles(t, map[string]string{"more": "unixsocket missing/s"})
	wantRestarts(t, binary, pid, address)
	putFiles(t, map[string]string{"more": ""})
	pid = upgradeTo(t, pid)
	if got := exchangeLines(t, address, "AUTH b; GET k; QUIT"); got != "+OK $1 v +OK" {
		t.Errorf("after the upgrade: %s", got)
	}
}

// wantRestarts expects two upgrades to fail late, and Redis to keep the password b and the key k.
func wantRestarts(t *testing.T, binary string, pid int, address string) {
	t.Helper()
	for range 2 {
		if code, printed := askUpgrade(t, "--binary", binary, "--pid", strconv.Itoa(pid)); code != 1 || !strings.Contains(printed, "the old process restarts") {
			t.Fatalf("exit code %d: %s", code, printed)
		}
		if got := exchangeLines(t, address, "AUTH b; GET k; QUIT"); got != "+OK $1 v +OK" {
			t.Fatalf("after the restart: %s", got)
		}
		awaitListed(t, Nodes, pid)
	}
}
