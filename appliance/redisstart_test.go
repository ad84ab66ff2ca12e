package appliance

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// The daemon and the successor in an upgrade parse the arguments again, after the process has changed to `dir`.
func TestRedisDaemonWithRelativePathsKeepsFunctionsInAnUpgrade(t *testing.T) {
	needUpgrades(t)
	folder := t.TempDir()
	if err := os.Mkdir(filepath.Join(folder, "data"), 0o755); err != nil {
		t.Fatal(err)
	}
	conf := "dir data\ndaemonize yes\nport 0\nunixsocket s\npidfile pid\nsave ''\n"
	if err := os.WriteFile(filepath.Join(folder, "redis.conf"), []byte(conf), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program(t, "panda"), "redis-server", "redis.conf")
	cmd.Dir = folder
	if code, printed := runProgram(t, cmd); code != 0 {
		t.Fatalf("exit code %d: %s", code, printed)
	}
	text, err := os.ReadFile(filepath.Join(folder, "data", "pid"))
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { endProcess(t, pid) }()
	socket := filepath.Join(folder, "data", "s")
	talk("unix", socket, `function load "#!lua name=l\nredis.register_function('f', function() return 'kept' end)"`)
	if code, printed := askUpgrade(t, "--pid", strconv.Itoa(pid)); code != 0 {
		t.Fatalf("exit code %d: %s", code, printed)
	}
	reply := talk("unix", socket, "info server", "fcall f 0")
	_, after, _ := strings.Cut(reply, "process_id:")
	if pid, err = strconv.Atoi(strings.Fields(after)[0]); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(reply, "\r\nkept\r\n") {
		t.Errorf("the function is gone: %q", reply)
	}
}

func TestTooManyRedisDatabasesAreReported(t *testing.T) {
	if _, log := startLogged(t, "databases 100000"); !log.has("databases is lowered") {
		t.Error("the log has no warning")
	}
}
