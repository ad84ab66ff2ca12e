package appliance

import (
	"io"
	"net/http"
	"os/exec"
	"os/user"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
)

func TestAdminPortInCompatibilityModes(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args                  []string
		metric, without, door string
	}{
		{[]string{"mysqld", "--no-defaults", "--user=" + me.Username, "--datadir=" + t.TempDir(), "--socket=", "--bind-address=127.0.0.1", "--port=" + ports.Free(t)},
			"\nmysql_up 1\n", "memcached", "MySQL's root has no password"},
		{[]string{"redis-server", "--dir", t.TempDir(), "--bind", "127.0.0.1", "--port", ports.Free(t)}, "\nredis_up 1\n", "mysql_up", "Redis needs no login"},
	} {
		t.Run(c.args[0], func(t *testing.T) {
			panda := func(args ...string) *exec.Cmd { return exec.Command(program(t, "panda"), args...) }
			server := func(address string) *exec.Cmd {
				if c.args[0] == "mysqld" {
					return panda(append(c.args, "--panda-admin="+address)...)
				}
				return panda(append(c.args, "--panda-admin", address)...)
			}
			if code, printed := runProgram(t, server("0.0.0.0:"+ports.Free(t))); code == 0 || !strings.Contains(printed, "loopback") {
				t.Errorf("an address for other hosts: %d, %s", code, printed)
			}
			address := ports.Address(t)
			launchProgram(t, server(address))
			get := func(path string) string {
				response, err := http.Get("http://" + address + path)
				if err != nil {
					return err.Error()
				}
				defer response.Body.Close()
				body, _ := io.ReadAll(response.Body)
				return string(body)
			}
			for deadline, poll := time.Now().Add(time.Minute), time.Tick(10*time.Millisecond); get("/healthz") != "ok\n"; <-poll {
				if time.Now().After(deadline) {
					t.Fatal(get("/healthz"))
				}
			}
			code, status := runProgram(t, panda("status", address))
			if metrics := get("/metrics"); !strings.Contains(metrics, c.metric) || strings.Contains(metrics+status, c.without) {
				t.Errorf("want %q and no %q:\n%s\n%s", c.metric, c.without, status, metrics)
			}
			if code != 0 || !strings.Contains(status, c.args[0][:5]) || !strings.Contains(status, "\nNot secured\n! "+c.door) {
				t.Errorf("panda status: %d, %s", code, status)
			}
		})
	}
}
