package appliance

import (
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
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

func TestUpgradeAfterConfigRewriteOverridesIncludedFiles(t *testing.T) {
	binary, address := program(t, "panda"), ports.Address(t)
	_, port, _ := net.SplitHostPort(address)
	t.Chdir(t.TempDir())
	putFiles(t, map[string]string{"redis.conf": "timeout 100\ninclude more", "more": "timeout 200\nhz 20\nuser u on >c"})
	pid := launchListed(t, Nodes, binary, "redis-server", "redis.conf", "--bind", "127.0.0.1", "--port", port)
	exchangeLines(t, address, "CONFIG SET timeout 300; ACL DELUSER u; CONFIG REWRITE; QUIT")
	exchangeLines(t, address, "CONFIG SET hz 30; ACL SETUSER v; CONFIG REWRITE; CONFIG SET hz 20; ACL DELUSER v; QUIT")
	defer endProcess(t, upgradeTo(t, pid))
	if got := exchangeLines(t, address, "CONFIG GET timeout; CONFIG GET hz; ACL USERS; QUIT"); got != "*2 $7 timeout $3 300 *2 $2 hz $2 20 *1 $7 default +OK" {
		t.Error(got)
	}
}

// Changes that the dump lacks must count toward the save points of the next process.
func TestUpgradeKeepsUnsavedChanges(t *testing.T) {
	binary, address := program(t, "panda"), ports.Address(t)
	_, port, _ := net.SplitHostPort(address)
	t.Chdir(t.TempDir())
	pid := launchListed(t, Nodes, binary, "redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "")
	exchangeLines(t, address, "SET a 1; SAVE; SET b 2; SET c 3; QUIT")
	defer endProcess(t, upgradeTo(t, upgradeTo(t, pid)))
	hasUnsaved := func(count string) bool {
		return strings.Contains(exchangeLines(t, address, "INFO persistence; QUIT"), "rdb_changes_since_last_save:"+count+" ")
	}
	if !hasUnsaved("2") {
		t.Fatal("the new process does not count the two unsaved changes")
	}
	exchangeLines(t, address, `CONFIG SET save "1 2"; QUIT`)
	testenv.Await(t, "a dump", func() bool { return hasUnsaved("0") })
}

// The daemon, a restarted process and the successor all read the configuration again.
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

func TestDaemonGetsTheContentOfANamedPipe(t *testing.T) {
	binary, address := program(t, "panda"), ports.Address(t)
	_, port, _ := net.SplitHostPort(address)
	t.Chdir(t.TempDir())
	if err := syscall.Mkfifo("pipe", 0o600); err != nil {
		t.Fatal(err)
	}
	go os.WriteFile("pipe", []byte("requirepass b"), 0o600)
	if code, printed := runProgram(t, exec.Command(binary, "redis-server", "pipe", "--bind", "127.0.0.1", "--port", port, "--pidfile", "pid", "--daemonize", "yes")); code != 0 {
		t.Fatalf("exit code %d: %s", code, printed)
	}
	if got := exchangeLines(t, address, "AUTH b; SHUTDOWN NOSAVE"); got != "+OK" {
		t.Error(got)
	}
}

func TestInitFileFromStandardInputRunsAgain(t *testing.T) {
	needUpgrades(t)
	n := &upgradedNode{t: t, mysql: ports.Address(t)}
	cmd := exec.Command(program(t, "panda"), "serve", "--data", "data", "--listen", ports.Address(t), "--redis-listen", ports.Address(t), "--admin", "",
		"--mysql", "--mysql-listen", n.mysql, "--set", "mysql.socket="+t.TempDir()+"/s", "--set", "mysql.config=my.cnf")
	t.Chdir(t.TempDir())
	putFiles(t, map[string]string{"panda.toml": "", "my.cnf": "[mysqld]\ninit-file=/dev/stdin"})
	cmd.Stdin = strings.NewReader("SET GLOBAL read_only = 1")
	pid := launchProgram(t, cmd).Process.Pid
	awaitListed(t, Nodes, pid)
	defer endProcess(t, upgradeTo(t, pid))
	if got := n.ask("SELECT @@read_only r"); got != "r 1" {
		t.Error(got)
	}
}

// The SASL configuration and the CAs share one folder, because SASL also tries the folder's path as a file.
func TestFailedUpgradeKeepsMovedSASLConfigurationAndCAs(t *testing.T) {
	binary, a, memcache, mysql := program(t, "panda"), newAuthority(t, "ca"), ports.Address(t), ports.Address(t)
	t.Chdir(t.TempDir())
	a.issue("server")
	if err := errors.Join(os.Mkdir("etc", 0o700), os.Link(a.file("ca.pem"), "etc/1a2b3c4d.0")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SASL_CONF_PATH", "etc")
	putFiles(t, map[string]string{"panda.toml": "memcache.sasl = true", "etc/memcached.conf": "mech_list: plain\nsasldb_path: absent",
		"my.cnf": "[mysqld]\nssl-capath=etc\nssl-cert=" + a.file("server.pem") + "\nssl-key=" + a.file("server.key")})
	pid := launchListed(t, Nodes, binary, "serve", "--data", "data", "--listen", memcache, "--redis-listen", "", "--admin", "",
		"--mysql", "--mysql-listen", mysql, "--set", "mysql.socket="+t.TempDir()+"/s", "--set", "mysql.config=my.cnf")
	if err := os.Rename("etc", "moved"); err != nil {
		t.Fatal(err)
	}
	putFiles(t, map[string]string{"panda.toml": "memcache.sasl = true\ncluster.listen = '" + mysql + "'"})
	if _, printed := askUpgrade(t, "--binary", binary, "--pid", strconv.Itoa(pid)); !strings.Contains(printed, "the old process restarts") {
		t.Fatal(printed)
	}
	connect := func(address string) net.Conn {
		return dial(t, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(address)))
	}
	exchange(t, connect(memcache), saslRequest(0x20, "", ""), saslReply(0x20, 0, "PLAIN"))
	for _, issuer := range []*authority{a, newAuthority(t, "ca")} {
		settings := a.trusts(issuer.issue("client"))
		settings.MaxVersion = tls.VersionTLS12 // the handshake then reports a refused certificate
		if err := startMySQLTLS(connect(mysql), settings); (err == nil) != (issuer == a) {
			t.Errorf("known CA is %v: %v", issuer == a, err)
		}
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
