package tune

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Host describes a machine's hardware.
type Host struct {
	Root       string // "/" except in tests
	CPUs       []int  // the online processors
	Cores      int    // physical cores, not counting hardware threads
	Nodes      []Node // NUMA nodes
	MemoryMB   int
	Virtual    bool
	LimitCPUs  float64 // CPU limit of the process's cgroup; 0 if there is none
	LimitMB    int     // memory limit of that cgroup; 0 if there is none
	Interfaces []Interface
	Disks      []Disk
}

// Node is a NUMA node with its processors.
type Node struct {
	ID   int
	CPUs []int
}

// Interface is a network card.
type Interface struct {
	Name   string
	Node   int   // NUMA node; -1 if there is none
	Queues int   // number of receive queues
	IRQs   []int // interrupts of the queues
}

// Disk is a block device.
type Disk struct {
	Name     string
	Rotates  bool
	Schedule []string // the available I/O schedulers
}

// read returns a file's text without surrounding white space, or "" if the file cannot be read.
func (h *Host) read(name string) string {
	b, err := os.ReadFile(filepath.Join(h.Root, name))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(b))
}

func (h *Host) names(pattern string) (names []string) {
	paths, _ := filepath.Glob(filepath.Join(h.Root, pattern)) // the pattern is valid
	for _, p := range paths {
		names = append(names, filepath.Base(p))
	}
	return names
}

func (h *Host) number(name string, without int) int {
	n, err := strconv.Atoi(h.read(name))
	if err != nil {
		return without
	}
	return n
}

// Read describes the machine whose proc and sys directories are under `root`.
func Read(root string) *Host {
	h := &Host{Root: root}
	h.CPUs = numbers(h.read("sys/devices/system/cpu/online"))
	h.Cores = h.cores()
	for _, name := range h.names("sys/devices/system/node/node[0-9]*") {
		id, _ := strconv.Atoi(strings.TrimPrefix(name, "node"))
		h.Nodes = append(h.Nodes, Node{id, numbers(h.read("sys/devices/system/node/" + name + "/cpulist"))})
	}
	slices.SortFunc(h.Nodes, func(a, b Node) int { return a.ID - b.ID })
	for line := range strings.Lines(h.read("proc/meminfo")) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "MemTotal:" {
			kb, _ := strconv.Atoi(f[1])
			h.MemoryMB = kb / 1024
		}
	}
	for line := range strings.Lines(h.read("proc/cpuinfo")) {
		if name, flags, _ := strings.Cut(line, ":"); strings.TrimSpace(name) == "flags" {
			h.Virtual = slices.Contains(strings.Fields(flags), "hypervisor")
			break
		}
	}
	h.readLimits()
	h.readInterfaces()
	h.readDisks()
	return h
}

func (h *Host) cores() int {
	seen := map[string]bool{}
	for _, cpu := range h.CPUs {
		seen[h.read("sys/devices/system/cpu/cpu"+strconv.Itoa(cpu)+"/topology/thread_siblings_list")] = true
	}
	if len(seen) == 1 && seen[""] {
		return len(h.CPUs)
	}
	return len(seen)
}

// readLimits reads the limits of the process's cgroup and its ancestors.
func (h *Host) readLimits() {
	_, group, ok := strings.Cut(h.read("proc/self/cgroup"), "0::")
	if !ok {
		return
	}
	for ; ; group = filepath.Dir(group) {
		at := "sys/fs/cgroup" + group
		if f := strings.Fields(h.read(at + "/cpu.max")); len(f) == 2 && f[0] != "max" {
			quota, _ := strconv.ParseFloat(f[0], 64)
			if period, _ := strconv.ParseFloat(f[1], 64); period > 0 && (h.LimitCPUs == 0 || quota/period < h.LimitCPUs) {
				h.LimitCPUs = quota / period
			}
		}
		if bytes := h.number(at+"/memory.max", 0); bytes > 0 && (h.LimitMB == 0 || bytes>>20 < h.LimitMB) {
			h.LimitMB = bytes >> 20
		}
		if len(group) < 2 {
			return
		}
	}
}

func (h *Host) readInterfaces() {
	interrupts := strings.Split(h.read("proc/interrupts"), "\n")
	for _, name := range h.names("sys/class/net/*") {
		at := "sys/class/net/" + name
		if _, err := os.Stat(filepath.Join(h.Root, at, "device")); err != nil {
			continue // not a physical card: lo, bridges, tunnels
		}
		i := Interface{Name: name, Node: h.number(at+"/device/numa_node", -1), Queues: len(h.names(at + "/queues/rx-*"))}
		vectors := h.names(at + "/device/msi_irqs/*")
		for _, line := range interrupts {
			number, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
			f := strings.Fields(rest)
			if len(f) == 0 || f[len(f)-1] == name || !strings.HasPrefix(f[len(f)-1], name) && !slices.Contains(vectors, number) || isControl(f[len(f)-1]) {
				continue // an interrupt that has only the card's name does not belong to a queue
			}
			if irq, err := strconv.Atoi(number); err == nil {
				i.IRQs = append(i.IRQs, irq)
			}
		}
		h.Interfaces = append(h.Interfaces, i)
	}
}

// isControl reports whether an interrupt belongs to the card itself rather than to a queue.
func isControl(name string) bool {
	return strings.Contains(name, "config") || strings.Contains(name, "control") || strings.Contains(name, "async") || strings.Contains(name, "misc")
}

func (h *Host) readDisks() {
	for _, name := range h.names("sys/block/*") {
		at := "sys/block/" + name
		if _, err := os.Stat(filepath.Join(h.Root, at, "device")); err != nil {
			continue // a virtual device, backed by other disks or by memory
		}
		h.Disks = append(h.Disks, Disk{
			Name: name, Rotates: h.read(at+"/queue/rotational") == "1",
			Schedule: strings.Fields(strings.NewReplacer("[", "", "]", "").Replace(h.read(at + "/queue/scheduler"))),
		})
	}
}

// numbers parses a list such as 0-3,8.
func numbers(text string) (list []int) {
	for part := range strings.SplitSeq(text, ",") {
		from, to, several := strings.Cut(part, "-")
		first, err := strconv.Atoi(from)
		if err != nil {
			continue
		}
		last := first
		if several {
			last, _ = strconv.Atoi(to)
		}
		for n := first; n <= last; n++ {
			list = append(list, n)
		}
	}
	return list
}
