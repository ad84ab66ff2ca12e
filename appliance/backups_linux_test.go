package appliance

import (
	"net"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// In containers that share a network, another server may already have taken the first of the two socket names.
func TestBackupOfANodeWhoseSocketNameIsTaken(t *testing.T) {
	testenv.Slow(t)
	node := exec.Command("sh", "-c", `read go; exec "$@"`, "sh", program(t, "panda"), "serve", "--config", os.DevNull, "--admin", "", "--listen", ports.Address(t), "--redis-listen", ports.Address(t))
	start, err := node.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	pid := launchProgram(t, node).Process.Pid
	other, err := net.Listen("unix", backupSockets(pid)[0])
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	go func() {
		for conn, err := other.Accept(); err == nil; conn, err = other.Accept() {
			conn.Close()
		}
	}()
	start.Close()
	testenv.Await(t, "the node's backup service", func() bool {
		conn, err := DialBackup(pid)
		return err == nil && conn.Close() == nil
	})
	other.Close()
	if pids, err := BackupNodes(); !slices.Contains(pids, pid) {
		t.Errorf("process %d is not among %v, %v", pid, pids, err)
	}
}
