package appliance

import (
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// awaitWriteHealth waits until /healthz/writes fails with the given reason, or passes if the reason is "". /healthz
// must pass.
func awaitWriteHealth(t *testing.T, admin, reason string) {
	t.Helper()
	testenv.Await(t, "/healthz/writes to say: "+reason, func() bool {
		status, body, _ := get(admin, "/healthz/writes")
		if reason == "" {
			return status == http.StatusOK && body == "ok\n"
		}
		return status == http.StatusServiceUnavailable && strings.Contains(body, reason)
	})
	if status, body, err := get(admin, "/healthz"); status != http.StatusOK || body != "ok\n" {
		t.Errorf("/healthz says %d %q, %v", status, body, err)
	}
}

func TestHealthOfRedisWrites(t *testing.T) {
	admin, port, dumps := ports.Address(t), ports.Free(t), t.TempDir()
	redis := "127.0.0.1:" + port
	launchProgram(t, exec.Command(program(t, "panda"), "redis-server", "--bind", "127.0.0.1", "--port", port, "--dir", dumps, "--panda-admin", admin))
	awaitWriteHealth(t, admin, "")
	for _, c := range []struct{ commands, reason, reply string }{
		{"CONFIG SET min-replicas-to-write 1", "too few replicas", "NOREPLICAS"},
		{"CONFIG SET min-replicas-to-write 0", "", "+OK +OK"},
		{"BGSAVE", "its last dump failed", "MISCONF"},
		{"CONFIG SET stop-writes-on-bgsave-error no", "", "+OK +OK"},
		{"CONFIG SET maxmemory-policy noeviction maxmemory 1; SET key value", "memory is full", "OOM"},
	} {
		if c.commands == "BGSAVE" {
			os.Mkdir(filepath.Join(dumps, "dump.rdb"), 0o700) // makes BGSAVE fail; if Mkdir fails, awaitWriteHealth fails the test
		}
		exchangeLines(t, redis, c.commands+"; QUIT")
		awaitWriteHealth(t, admin, c.reason)
		if got := exchangeLines(t, redis, "SET key value; QUIT"); !strings.Contains(got, c.reply) {
			t.Errorf("after %s, a write gets %s", c.commands, got)
		}
	}
}

func TestHealthOfMySQLsDisks(t *testing.T) {
	admin, data, log := ports.Address(t), mounted(t, "tmpfs", "size=100m"), mounted(t, "tmpfs", "size=16m")
	file := filepath.Join(t.TempDir(), "my.cnf")
	if err := os.WriteFile(file, []byte("[mysqld]\nserver-id=1\nlog-bin="+log+"/bin\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	startNodeProcess(t, "--admin", admin, "--redis-listen", "127.0.0.1:0", "--mysql-datadir", data, "--mysql-listen", ports.Address(t), "--set", "mysql.config="+file)
	for disk, size := range map[string]int{data: 100 << 20, log: 16 << 20} {
		awaitWriteHealth(t, admin, "")
		if os.WriteFile(disk+"/filler", make([]byte, size), 0o600) == nil {
			t.Fatal("the disk did not fill up")
		}
		awaitWriteHealth(t, admin, "MySQL's disk is full")
		if err := os.Remove(disk + "/filler"); err != nil {
			t.Fatal(err)
		}
	}
}

func TestHealthWhileMySQLStarts(t *testing.T) {
	folder := t.TempDir()
	for name, text := range map[string]string{"/init.sql": "DO SLEEP(600);\n", "/my.cnf": "[mysqld]\ninit_file=" + folder + "/init.sql\n"} {
		if err := os.WriteFile(folder+name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	for adminFlag, args := range map[string][]string{
		"--admin=":       {"serve", "--port", "-1", "--redis-listen", "127.0.0.1:0", "--mysql-datadir", t.TempDir(), "--mysql-listen", ports.Address(t), "--set", "mysql.config=" + folder + "/my.cnf"},
		"--panda-admin=": {"mysqld", "--defaults-file=" + folder + "/my.cnf", "--user=" + me.Username, "--datadir=" + t.TempDir(), "--socket=" + folder + "/s", "--skip-networking"},
	} {
		admin := ports.Address(t)
		server := launchProgram(t, exec.Command(program(t, "panda"), append(args, adminFlag+admin)...))
		testenv.Await(t, "/healthz to report MySQL's start", func() bool {
			status, body, _ := get(admin, "/healthz")
			return status == http.StatusServiceUnavailable && strings.Contains(body, "MySQL is starting")
		})
		if _, metrics, err := get(admin, "/metrics"); !strings.Contains(metrics, "\nmysql_up 0\n") {
			t.Errorf("the metrics of panda %s lack mysql_up 0 (%v)", args[0], err)
		}
		server.Process.Kill()
	}
}
