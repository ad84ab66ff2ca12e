package appliance

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/internal/starter"
)

// The process writes its id (-P) and the ports that it bound (MEMCACHED_PORT_FILENAME) to files. Errors with these
// files are logged, and do not stop the start.

// writePIDFile implements -P. The file may already name the predecessor in an upgrade, or this process if it has
// restarted itself.
func (p *process) writePIDFile() {
	name := p.config.PIDFile
	if name == "" {
		return
	}
	if old, err := os.ReadFile(name); err == nil && !p.launch.parent.inUpgrade() && !p.launch.restarted {
		pid, err := strconv.Atoi(strings.TrimSpace(string(old)))
		if err == nil && pid > 0 && syscall.Kill(pid, 0) == nil {
			p.complain(fmt.Sprintf("WARNING: The pid file contained the following (running) pid: %d", pid),
				"the pid file names a running process", "pid", pid)
		}
	}
	if err := replaceFile(name, ".tmp", strconv.Itoa(os.Getpid())+"\n"); err != nil {
		sentence := "Could not open the pid file " + name + ".tmp for writing: "
		if renamed := new(os.LinkError); errors.As(err, &renamed) {
			sentence = "Could not rename the pid file from " + name + ".tmp to " + name + ": "
		}
		p.complain(sentence+reasonText(err), "could not write the pid file", "error", err)
	}
}

// followPIDFiles writes this process's ID to the predecessor's pid files. `panda upgrade`, if run by root, updates the
// files that the node's user cannot change.
func (p *process) followPIDFiles() {
	if !p.launch.parent.inUpgrade() {
		return
	}
	if left := UpdatePIDFiles(starter.PID(), os.Getpid()); len(left) > 0 {
		p.log.Info("pid files still name the old process, because this user cannot change them; panda upgrade updates them when run as root", "files", left)
	}
}

// removePIDFile removes the pid file when a daemon or redis-server exits.
func (p *process) removePIDFile() {
	name := p.config.PIDFile
	if !p.config.Daemon && !p.config.AsRedis || name == "" {
		return
	}
	if err := os.Remove(name); err != nil {
		p.complain("Could not remove the pid file "+name+": "+reasonText(err), "could not remove the pid file", "error", err)
	}
}

// writePortFile writes the bound ports to the file named by MEMCACHED_PORT_FILENAME. The file is empty if -p and -U are
// 0, and is not written with -s alone.
func (p *process) writePortFile() {
	name, text := os.Getenv("MEMCACHED_PORT_FILENAME"), portLines(p.node)
	if name == "" || text == "" && p.config.Unix != nil {
		return
	}
	if err := replaceFile(name, ".lck", text); err != nil {
		p.complain(fmt.Sprintf("Failed to open \"%s.lck\": %s", name, reasonText(err)), "could not write the port file", "error", err)
	}
}

// portLines lists a node's ports, a line each.
func portLines(n *Node) string {
	var text strings.Builder
	for _, addr := range n.addrs {
		bound, err := netip.ParseAddrPort(addr.String())
		if err != nil {
			continue // the path of a Unix socket
		}
		family := "INET"
		if bound.Addr().Is6() {
			family = "INET6"
		}
		fmt.Fprintf(&text, "%s %s: %d\n", strings.ToUpper(addr.Network()), family, bound.Port())
	}
	return text.String()
}

// replaceFile writes a temporary file and renames it, so that readers never see a partial file.
func replaceFile(name, suffix, text string) error {
	if err := os.WriteFile(name+suffix, []byte(text), 0o644); err != nil {
		return err
	}
	return os.Rename(name+suffix, name)
}
