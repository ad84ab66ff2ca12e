package peer

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	groupsRoot = "/sys/fs/cgroup"
	// groupEnds is how long to wait for the kernel to allow a group's removal after its processes have exited.
	groupEnds = 2 * time.Second
)

// A memoryGroup is a control group that limits a server's memory together with the page cache of its files, to simulate
// a machine with that much RAM.
type memoryGroup struct{ path string }

// newMemoryGroup creates a group below this process's group. It returns ErrNoGroup if the system has no control groups
// or the user may not create one.
func newMemoryGroup(name string, bytes int64) (*memoryGroup, error) {
	parent, limit, err := memoryGroups("/proc/self/cgroup")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoGroup, err)
	}
	g := &memoryGroup{path: filepath.Join(groupsRoot, parent, name)}
	if err := os.Mkdir(g.path, 0o755); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, fmt.Errorf("%w: %w", ErrNoGroup, err)
	}
	if err := os.WriteFile(filepath.Join(g.path, limit), strconv.AppendInt(nil, bytes, 10), 0); err != nil {
		g.remove()
		return nil, fmt.Errorf("%w: %w", ErrNoGroup, err)
	}
	return g, nil
}

// memoryGroups returns the path of this process's group below groupsRoot, and the name of its limit file, for version 1
// or 2 of the memory controller (cgroups(7)).
func memoryGroups(file string) (parent, limit string, err error) {
	f, err := os.Open(file)
	if err != nil {
		return "", "", err
	}
	defer f.Close()
	unified := ""
	for lines := bufio.NewScanner(f); lines.Scan(); {
		fields := strings.SplitN(lines.Text(), ":", 3)
		if len(fields) != 3 {
			continue
		}
		for controller := range strings.SplitSeq(fields[1], ",") {
			if controller == "memory" {
				return filepath.Join("memory", fields[2]), "memory.limit_in_bytes", nil
			}
		}
		if fields[0] == "0" {
			unified = fields[2]
		}
	}
	if unified == "" {
		return "", "", errors.New("no memory controller")
	}
	return unified, "memory.max", nil
}

// add moves a process into the group. Memory that the process allocated earlier is not counted.
func (g *memoryGroup) add(pid int) error {
	return os.WriteFile(filepath.Join(g.path, "cgroup.procs"), strconv.AppendInt(nil, int64(pid), 10), 0)
}

// remove deletes the group. Its processes must have exited.
func (g *memoryGroup) remove() {
	for limit := time.Now().Add(groupEnds); os.Remove(g.path) != nil && time.Now().Before(limit); {
		time.Sleep(dialEvery) // the kernel sends no notification when it has released the last process
	}
}
