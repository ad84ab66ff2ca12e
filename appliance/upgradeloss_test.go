package appliance

import (
	"errors"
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
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

// An upgradedNode serves all protocols, with a binary log.
type upgradedNode struct {
	t                      *testing.T
	pid                    int
	memcache, redis, mysql string
	myCnf                  string
}

func startUpgradedNode(t *testing.T, binary, myCnf string) *upgradedNode {
	needUpgrades(t)
	folder, n := t.TempDir(), &upgradedNode{t: t, memcache: ports.Address(t), redis: ports.Address(t), mysql: ports.Address(t)}
	n.myCnf = folder + "/my.cnf"
	if err := os.WriteFile(n.myCnf, []byte("[mysqld]\n"+myCnf), 0o600); err != nil {
		t.Fatal(err)
	}
	n.pid = launchProgram(t, exec.Command(binary, "serve", "--config", os.DevNull, "--listen", n.memcache, "--redis-listen", n.redis, "--admin", ports.Address(t),
		"--mysql-listen", n.mysql, "--mysql-datadir", filepath.Join(folder, "mysql"), "--mysql-binary-log", "--set", "mysql.config="+n.myCnf)).Process.Pid
	testenv.Await(t, "the node", func() bool {
		pids, _ := Nodes()
		return slices.Contains(pids, n.pid) && n.ask("SELECT 1 v") == "v 1"
	})
	return n
}

func (n *upgradedNode) ask(statements string) string {
	_, printed := runProgram(n.t, exec.Command(program(n.t, "panda"), "sql", n.mysql, "--format", "csv", "-e", statements))
	return strings.Join(strings.Fields(printed), " ")
}

func (n *upgradedNode) wantRefusal(binary string, losses ...string) {
	n.t.Helper()
	code, printed := askUpgrade(n.t, "--binary", binary, "--pid", strconv.Itoa(n.pid))
	for _, loss := range append(losses, "--allow-loss") {
		if code != 1 || !strings.Contains(printed, loss) {
			n.t.Fatalf("exit code %d, and no %q: %s", code, loss, printed)
		}
	}
}

func TestUpgradeWithEarlierReleasesLosesNothingUnasked(t *testing.T) {
	testenv.LongOnly(t)
	old, current := mysqlcluster.BuildRelease(t, "1.0.0-rc1"), program(t, "panda")
	n := startUpgradedNode(t, old, "max_connections=40\nsql_mode=ANSI\nquery_cache_size=1M\ncharacter_set_server=utf8\nslow_query_log\n")
	upgrade := func(binary string, flags ...string) {
		n.pid = upgradeTo(t, n.pid, append(flags, "--binary", binary)...)
	}
	n.ask("SET NAMES utf8; CREATE DATABASE d; CREATE TABLE d.m (a INT) ENGINE=MEMORY")
	upgrade(current)
	upgrade(old)

	n.ask("INSERT INTO d.m VALUES (1); SET GLOBAL read_only = 1")
	exchangeLines(t, n.memcache, "cache_memlimit 100; quit")
	exchangeLines(t, n.redis, "ACL SETUSER new; QUIT")
	n.wantRefusal(current, "d.m", "read_only", "ACL SETUSER", "104857600")
	if got := n.ask("SELECT a + @@read_only v FROM d.m"); got != "v 2" {
		t.Errorf("after the refusal: %s", got)
	}
	upgrade(current, "--allow-loss")

	n.ask("INSERT INTO d.m VALUES (1); SET GLOBAL read_only = 1")
	n.wantRefusal(old, "d.m", "read_only")
	upgrade(old, "--allow-loss")
}

// Without the password, the successor cannot log in to these nodes, and so reads their metrics and files.
func TestUpgradeFromAnEarlierReleaseWithPasswords(t *testing.T) {
	testenv.LongOnly(t)
	old, current := mysqlcluster.BuildRelease(t, "1.0.0-rc1"), program(t, "panda")
	const lock = "UPDATE mysql.user SET password = PASSWORD('secret'); FLUSH PRIVILEGES"
	unchanged := startUpgradedNode(t, old, "max_connections=40\nlong_query_time=0.5\nquery_cache_type=2\n")
	unchanged.ask("CREATE DATABASE d; CREATE TABLE d.t (a INT); " + lock)
	unchanged.wantRefusal(current, "sql_mode", "--mysql-password-file")
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, printed := upgradeWithReport(t, unchanged.pid, "--binary", current, "--mysql-password-file", password); strings.Contains(printed, "WARNING") {
		t.Error(printed)
	}

	changed := startUpgradedNode(t, old, "")
	changed.ask("SET GLOBAL sql_mode = 'NO_ZERO_DATE'; " + lock)
	for user, want := range map[string]string{"root": "NO_ZERO_DATE", "nobody": "login was refused"} {
		if code, printed := askUpgrade(t, "--binary", current, "--pid", strconv.Itoa(changed.pid), "--mysql-user", user, "--mysql-password-file", password); code != 1 || !strings.Contains(printed, want) {
			t.Errorf("as %s: exit code %d: %s", user, code, printed)
		}
	}
	upgradeTo(t, changed.pid, "--binary", current, "--allow-loss")

	n := startUpgradedNode(t, old, "")
	exchangeLines(t, n.redis, "CONFIG SET requirepass secret; QUIT")
	n.ask("CREATE DATABASE d; CREATE TABLE d.m (a INT) ENGINE=MEMORY; SET GLOBAL max_connections = 9; STOP SLAVE; " + lock)
	n.wantRefusal(current, "CONFIG SET", "d.m", "max_connections", "STOP SLAVE")
}

func TestUpgradeFromAnEarlierReleaseTakesAnEditedFile(t *testing.T) {
	testenv.LongOnly(t)
	n, later := startUpgradedNode(t, mysqlcluster.BuildRelease(t, "1.0.0-rc1"), "max_connections=40\n"), time.Now().Add(time.Minute)
	if err := errors.Join(os.WriteFile(n.myCnf, []byte("[mysqld]\nmax_connections=50\ncharacter_set_server=utf8\n"), 0o600), os.Chtimes(n.myCnf, later, later)); err != nil {
		t.Fatal(err)
	}
	n.ask("SET GLOBAL read_only = 1")
	n.wantRefusal(program(t, "panda"), "read_only")
	n.ask("SET GLOBAL read_only = 0")
	exchangeLines(t, n.memcache, "verbosity 2; quit")
	n.wantRefusal(program(t, "panda"), "verbosity")
	exchangeLines(t, n.memcache, "verbosity 1; quit")
	_, printed := upgradeWithReport(t, n.pid, "--binary", program(t, "panda"))
	if !strings.Contains(printed, `max_connections changes from "40" to the configured "50"`) || strings.Contains(printed, "memcache") {
		t.Error(printed)
	}
}

func TestUpgradeFromAnEarlierRedisWithUsers(t *testing.T) {
	testenv.LongOnly(t)
	needUpgrades(t)
	for _, command := range []string{"PING", "ACL SETUSER new"} {
		users, port := filepath.Join(t.TempDir(), "users.acl"), ports.Free(t)
		if err := os.WriteFile(users, []byte("user default off\nuser app on >a ~* +@read\nuser admin on >b ~* &* +@all\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		n := &upgradedNode{t: t}
		n.pid = launchProgram(t, exec.Command(mysqlcluster.BuildRelease(t, "1.0.0-rc1"), "redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--aclfile", users)).Process.Pid
		testenv.Await(t, "the node", func() bool { pids, _ := Nodes(); return slices.Contains(pids, n.pid) })
		if exchangeLines(t, "127.0.0.1:"+port, "AUTH admin b; "+command+"; QUIT"); command != "PING" {
			n.wantRefusal(program(t, "panda"), "ACL SETUSER")
		} else if _, printed := upgradeWithReport(t, n.pid, "--binary", program(t, "panda")); strings.Contains(printed, "WARNING") {
			t.Error(printed)
		}
	}
}

func TestUpgradeFromAnEarlierMemcacheWithALogin(t *testing.T) {
	testenv.LongOnly(t)
	needUpgrades(t)
	for _, command := range []string{"version", "lru temp_ttl 30"} {
		users, port := filepath.Join(t.TempDir(), "users"), ports.Free(t)
		if err := os.WriteFile(users, []byte("app:a\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		n := &upgradedNode{t: t}
		n.pid = launchProgram(t, exec.Command(mysqlcluster.BuildRelease(t, "1.0.0-rc1"), "serve", "--config", os.DevNull, "--listen", "127.0.0.1:"+port,
			"--redis-listen", ports.Address(t), "--admin", "", "--set", "memcache.auth_file="+users)).Process.Pid
		testenv.Await(t, "the node", func() bool { pids, _ := Nodes(); return slices.Contains(pids, n.pid) })
		if exchangeLines(t, "127.0.0.1:"+port, "set x 0 0 5; app a; "+command+"; quit"); command != "version" {
			n.wantRefusal(program(t, "panda"), "temporary_ttl")
		} else if _, printed := upgradeWithReport(t, n.pid, "--binary", program(t, "panda")); strings.Contains(printed, "WARNING") {
			t.Error(printed)
		}
	}
}

func TestUpgradeFromAnEarlierReleaseWithFlash(t *testing.T) {
	testenv.LongOnly(t)
	needUpgrades(t)
	pid := launchProgram(t, exec.Command(mysqlcluster.BuildRelease(t, "1.0.0-rc1"), "serve", "--config", os.DevNull, "--listen", ports.Address(t), "--redis-listen", ports.Address(t),
		"--admin", "", "--set", "flash.files="+filepath.Join(t.TempDir(), "flash")+":64MB")).Process.Pid
	testenv.Await(t, "the node", func() bool { pids, _ := Nodes(); return slices.Contains(pids, pid) })
	if code, printed := askUpgrade(t, "--binary", program(t, "panda"), "--pid", strconv.Itoa(pid)); code != 1 || !strings.Contains(printed, errFlashItems.Error()) {
		t.Fatalf("exit code %d: %s", code, printed)
	}
	upgradeTo(t, pid, "--binary", program(t, "panda"), "--without-items")
}

func TestUpgradeOfASlave(t *testing.T) {
	testenv.LongOnly(t)
	current := program(t, "panda")
	master, slave := startUpgradedNode(t, current, "binlog_format=STATEMENT\n"), startUpgradedNode(t, current, "server-id=2\n")
	awaitStatus := func(statement, want string) {
		t.Helper()
		testenv.Await(t, want, func() bool { return strings.Contains(slave.ask(statement), want) })
	}
	_, port, _ := strings.Cut(master.mysql, ":")
	slave.ask("CHANGE MASTER TO master_host = '127.0.0.1', master_user = 'root', master_port = " + port +
		"; START SLAVE UNTIL master_log_file = 'mysql-bin.000002', master_log_pos = 4")
	slave.pid = upgradeTo(t, upgradeTo(t, slave.pid))
	master.ask("CREATE DATABASE d; CREATE TABLE d.t (a INT); INSERT INTO d.t VALUES (1); FLUSH LOGS; INSERT INTO d.t VALUES (2)")
	awaitStatus("SHOW SLAVE STATUS", ",Yes,No,")
	slave.pid = upgradeTo(t, slave.pid)
	if got := slave.ask("SELECT SUM(a) v FROM d.t; SHOW SLAVE STATUS"); !strings.HasPrefix(got, "v 1 ") || !strings.Contains(got, ",No,") {
		t.Errorf("the slave did not stop at its position: %s", got)
	}

	slave.ask("START SLAVE")
	launchProgram(t, exec.Command(current, "sql", slave.mysql, "-e", "DO SLEEP(600)")) // the old process waits a few seconds for this statement
	awaitStatus("SHOW PROCESSLIST", "SLEEP(600)")
	next, err := RequestUpgrade(slave.pid, UpgradeOptions{}, func(step string) {
		if strings.HasPrefix(step, "transferring the memory") {
			launchProgram(t, exec.Command(current, "sql", master.mysql, "-e", "CREATE TEMPORARY TABLE d.brief (a INT); DO SLEEP(600)"))
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Kill(next, syscall.SIGKILL) })
	awaitStatus("SHOW STATUS LIKE 'Slave_open_temp_tables'", "tables,1")
	slave.pid = next
	slave.wantRefusal(current, "temporary tables")
	master.ask("INSERT INTO d.t VALUES (4)")
	awaitStatus("SELECT SUM(a) v FROM d.t", "v 7")
}
