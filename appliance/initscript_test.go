package appliance

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// debianScripts runs Debian's scripts, which start memcached without systemd. They use fixed paths, which the test's
// mount namespace maps to panda.
const debianScripts = `
set -e
ip link set lo up
mount -t tmpfs none /run
mount --bind "$PANDA" /usr/bin/memcached
printf -- '-m 16\n-p 11211\n-u nobody\n-l 127.0.0.1\n' > /run/conf
mount --bind /run/conf /etc/memcached.conf
trap '/etc/init.d/memcached stop' EXIT
/etc/init.d/memcached start
wait_for_pid() { for i in $(seq 100); do test -s /run/memcached.pid && break; sleep 0.1; done; } # the script writes it later
wait_for_pid
first=$(cat /run/memcached.pid)
for i in $(seq 100); do "$PANDA" upgrade --pid $first && break; sleep 0.1; done
second=$(cat /run/memcached.pid)
test "$first" != "$second"
kill -0 "$second"
/etc/init.d/memcached restart
wait_for_pid
third=$(cat /run/memcached.pid)
test "$second" != "$third"
! kill -0 "$second" 2>/dev/null
echo done
`

// TestUpgradeUnderInitScript checks that an upgrade updates the script's own pid file, so that the script's restart
// action stops the new process.
func TestUpgradeUnderInitScript(t *testing.T) {
	needUpgrades(t)
	for _, name := range []string{"/etc/init.d/memcached", "/usr/share/memcached/scripts/start-memcached", "/etc/memcached.conf"} {
		if _, err := os.Stat(name); err != nil {
			t.Skipf("skipped: Debian's package memcached is not installed: %v", err)
		}
	}
	if out, err := exec.Command("unshare", "-n", "-m", "mount", "-t", "tmpfs", "none", "/run").CombinedOutput(); err != nil {
		t.Skipf("skipped: it needs namespaces of its own: %v %s", err, out)
	}
	cmd := exec.Command("unshare", "-n", "-m", "bash", "-c", debianScripts)
	cmd.Env = append(os.Environ(), "PANDA="+program(t, "panda"))
	code, printed := runProgram(t, cmd)
	if code != 0 || !strings.Contains(printed, "done") {
		t.Errorf("exit code %d: %s", code, fmt.Sprint(printed))
	}
}
