package appliance

import (
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

func putFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// launchListed starts a server, and waits until `list` returns the server's process ID.
func launchListed(t *testing.T, list func() ([]int, error), binary string, args ...string) int {
	t.Helper()
	needUpgrades(t)
	pid := launchProgram(t, exec.Command(binary, args...)).Process.Pid
	awaitListed(t, list, pid)
	return pid
}

func awaitListed(t *testing.T, list func() ([]int, error), pid int) {
	t.Helper()
	testenv.Await(t, "the server", func() bool { pids, _ := list(); return slices.Contains(pids, pid) })
}

// wantEarlyRefusal expects an upgrade to fail before the old process stops serving.
func wantEarlyRefusal(t *testing.T, pid int, reason string) {
	t.Helper()
	code, printed := askUpgrade(t, "--binary", program(t, "panda"), "--pid", strconv.Itoa(pid))
	if code != 1 || !strings.Contains(printed, reason) || strings.Contains(printed, "connections wait") || !alive(pid) {
		t.Fatalf("want a refusal with %q, got exit code %d: %s", reason, code, printed)
	}
}

// The node has a data folder, so the successor cannot rehearse its start.
func TestUpgradeKeepsEveryLogin(t *testing.T) {
	binary, redis := program(t, "panda"), ports.Address(t)
	t.Chdir(t.TempDir())
	const settings = "memcache.auth_file = 'tokens'\nadmin.password_file = 'admin'\ncluster.sentinel_password_file = 'sentinel'\nmysql.root_login = 'socket'\nmysql.datadir = 'tables'\n"
	const users = "user default on >a ~* +@all\nuser app on >b ~* +@all\n"
	files := map[string]string{"panda.toml": settings, "tokens": "app:a\n", "admin": "a", "sentinel": "a", "redis.conf": "aclfile users", "users": users, "my.cnf": ""}
	putFiles(t, files)
	pid := launchListed(t, Nodes, binary, "serve", "--data", "data", "--listen", ports.Address(t), "--redis-listen", redis, "--admin", ports.Address(t),
		"--mysql", "--mysql-listen", ports.Address(t), "--set", "mysql.socket="+t.TempDir()+"/s", "--set", "mysql.config=my.cnf", "--set", "redis.config=redis.conf",
		"--set", "cluster.listen="+ports.Address(t), "--set", "cluster.sentinel_listen="+ports.Address(t))
	without := func(setting string) string { return strings.Replace(settings, setting, "#", 1) }
	for _, c := range []struct{ file, text, reason string }{
		{"panda.toml", without("memcache.auth_file"), "lack memcache's login."},
		{"panda.toml", without("admin.password_file"), "lack the admin port's password."},
		{"panda.toml", without("cluster.sentinel"), "lack the Sentinel port's login."},
		{"panda.toml", without("mysql.root_login"), "lack the login of MySQL's root"},
		{"panda.toml", without("mysql.datadir"), "lack the login to MySQL's accounts"},
		{"my.cnf", "[mysqld]\nskip-grant-tables", "lack the login to MySQL's accounts"},
		{"redis.conf", "", "lack Redis's login"},
		{"users", "", "lack Redis's login"},
		{"users", "user default on >a ~* +@all", "lack the password of Redis's user app."},
		{"users", users + "user guest on nopass ~* +get", "lack the login for all of Redis's keys."},
		{"users", users + "user guest on nopass +shutdown", "lack the login for administering Redis."},
		{"users", "user default o", "users:1"},
		{"panda.toml", settings + "cluster.sentinel_tls = 'on'", "needs Redis's certificates"},
		{"panda.toml", settings + "mysql.tls = true", "tls.certificate"},
		{"panda.toml", settings + "mysql.tls = true\ntls.certificate = 'absent.pem'", "absent.pem"},
		{"tokens", "", "tokens"},
		{"admin", "", "admin.password_file"},
		{"sentinel", "", "cluster.sentinel_password_file"},
	} {
		putFiles(t, map[string]string{c.file: c.text})
		wantEarlyRefusal(t, pid, c.reason)
		putFiles(t, files)
	}
	if got := exchangeLines(t, redis, "PING; AUTH a; ACL SETUSER new on >c; QUIT"); !strings.HasPrefix(got, "-NOAUTH") || !strings.HasSuffix(got, "+OK +OK +OK") {
		t.Errorf("after the refusals: %s", got)
	}
	putFiles(t, map[string]string{"users": "user app on >other ~* +@all", "panda.toml": settings + "redis.password_file = 'admin'"})
	pid = upgradeTo(t, pid) // a password may change, or move to another file
	putFiles(t, map[string]string{"panda.toml": settings})
	pid, printed := upgradeWithReport(t, pid, "--allow-loss")
	defer endProcess(t, pid)
	if got := exchangeLines(t, redis, "PING; QUIT"); got != "+PONG +OK" || !strings.Contains(printed, "WARNING: the upgrade loses Redis's login\n") {
		t.Errorf("%s, after %s", got, printed)
	}
}

func TestUpgradeOfRedisServerKeepsItsPassword(t *testing.T) {
	file, port := t.TempDir()+"/redis.conf", ports.Free(t)
	putFiles(t, map[string]string{file: "requirepass a"})
	pid := launchListed(t, Nodes, program(t, "panda"), "redis-server", file, "--bind", "127.0.0.1", "--port", port, "--dir", t.TempDir())
	putFiles(t, map[string]string{file: ""})
	wantEarlyRefusal(t, pid, "lack Redis's login.")
	exchangeLines(t, "127.0.0.1:"+port, "AUTH a; CONFIG SET requirepass b; QUIT")
	endProcess(t, upgradeTo(t, pid)) // a run-time change needs no file
}

func TestUpgradeFromAnEarlierReleaseKeepsRedisClosed(t *testing.T) {
	testenv.LongOnly(t)
	file := t.TempDir() + "/redis.conf"
	putFiles(t, map[string]string{file: "requirepass a"})
	pid := launchListed(t, Nodes, mysqlcluster.BuildRelease(t, "1.0.0-rc1"), "serve", "--config", os.DevNull, "--listen", ports.Address(t),
		"--redis-listen", ports.Address(t), "--admin", ports.Address(t), "--set", "redis.config="+file)
	putFiles(t, map[string]string{file: ""})
	wantEarlyRefusal(t, pid, "Redis's login")
	putFiles(t, map[string]string{file: "requirepass a\nuser default on >revoked ~* &* +@all"})
	wantEarlyRefusal(t, pid, "takes precedence over requirepass")
	putFiles(t, map[string]string{file: "requirepass a\nuser default on ~* &* +@all"})
	endProcess(t, upgradeTo(t, pid))
}
