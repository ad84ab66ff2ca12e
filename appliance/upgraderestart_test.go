package appliance

import (
	"net"
	"os"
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
	exchangeLines(t, n.redis, "AUTH a; SET k v; CONFIG SET requirepass b; CONFIG REWRITE; QUIT")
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
