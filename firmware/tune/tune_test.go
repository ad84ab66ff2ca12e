package tune

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "regenerate testdata")

// machine describes a simulated host.
type machine struct {
	name             string
	cpus, nodes      int
	threads          int // per core
	queues           int
	virtual, rotates bool
	limitCPUs        string // cpu.max
}

var machines = []machine{
	{name: "virtual-1", cpus: 1, nodes: 1, threads: 1, queues: 1, virtual: true, rotates: true},
	{name: "virtual-4", cpus: 4, nodes: 1, threads: 2, queues: 1, virtual: true},
	{name: "container-8", cpus: 8, nodes: 1, threads: 2, queues: 8, virtual: true, limitCPUs: "250000 100000"},
	{name: "server-16", cpus: 16, nodes: 1, threads: 2, queues: 4},
	{name: "server-64", cpus: 64, nodes: 2, threads: 2, queues: 16},
	{name: "server-128", cpus: 128, nodes: 8, threads: 1, queues: 16},
}

// build writes the machine's proc and sys.
func (m *machine) build(t *testing.T) (root string) {
	root = t.TempDir()
	put := func(name, text string) {
		t.Helper()
		name = filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	cpu, node, per := "sys/devices/system/cpu/", "sys/devices/system/node/node", m.cpus/m.nodes
	put(cpu+"online", "0-"+strconv.Itoa(m.cpus-1))
	for i := range m.cpus {
		first := i / m.threads * m.threads
		put(cpu+"cpu"+strconv.Itoa(i)+"/topology/thread_siblings_list", fmt.Sprintf("%d-%d", first, first+m.threads-1))
		if !m.virtual && i < 2 { // two are enough to represent all
			put(cpu+"cpu"+strconv.Itoa(i)+"/cpufreq/scaling_governor", "schedutil")
		}
	}
	for i := range m.nodes {
		put(node+strconv.Itoa(i)+"/cpulist", fmt.Sprintf("%d-%d", i*per, (i+1)*per-1))
	}
	put("proc/meminfo", "MemTotal:       16777216 kB\nMemFree: 1 kB")
	flags := "fpu sse2"
	if m.virtual {
		flags += " hypervisor"
	}
	put("proc/cpuinfo", "processor\t: 0\nflags\t\t: "+flags)
	put("proc/self/cgroup", "0::/system.slice/panda.service")
	put("sys/fs/cgroup/system.slice/panda.service/memory.max", "max")
	if m.limitCPUs != "" {
		put("sys/fs/cgroup/system.slice/cpu.max", m.limitCPUs)
	}
	interrupts := "           CPU0\n  9:   0   IO-APIC   acpi"
	put("sys/class/net/eth0/device/numa_node", strconv.Itoa(m.nodes-1))
	put("sys/class/net/lo/mtu", "65536")
	for i := range m.queues {
		irq := strconv.Itoa(40 + i)
		put("sys/class/net/eth0/queues/rx-"+strconv.Itoa(i)+"/rps_cpus", mask(nil, m.cpus))
		put("proc/irq/"+irq+"/smp_affinity_list", "0-"+strconv.Itoa(m.cpus-1))
		interrupts += "\n " + irq + ":   5   PCI-MSI   eth0-TxRx-" + strconv.Itoa(i)
	}
	put("proc/interrupts", interrupts+"\n 80:   1   PCI-MSI   eth0-config")
	put("sys/block/vda/device/vendor", "x")
	put("sys/block/vda/queue/scheduler", "none [mq-deadline] kyber")
	put("sys/block/vda/queue/rotational", map[bool]string{true: "1", false: "0"}[m.rotates])
	put("sys/block/loop0/queue/scheduler", "none [mq-deadline]")
	put("sys/kernel/mm/transparent_hugepage/enabled", "[always] madvise never")
	put("sys/kernel/mm/transparent_hugepage/defrag", "always defer defer+madvise [madvise] never")
	for name, value := range map[string]string{
		"vm/swappiness": "60", "vm/zone_reclaim_mode": "0", "kernel/numa_balancing": "1", "net/core/somaxconn": "4096",
		"net/ipv4/tcp_slow_start_after_idle": "1", "fs/nr_open": "1048576",
	} {
		put("proc/sys/"+name, value)
	}
	return root
}

func TestMachines(t *testing.T) {
	for _, m := range machines {
		t.Run(m.name, func(t *testing.T) {
			h := Read(m.build(t))
			have := fmt.Sprintf("%d processors, %d cores, %d nodes, %d MB, %d loops, a store of %d MB\n", len(h.CPUs), h.Cores, len(h.Nodes), h.MemoryMB, h.Loops(), h.StoreMB())
			for _, s := range Settings(h) {
				mark := " "
				if s.Changes() {
					mark = "*"
				}
				have += fmt.Sprintf("%s %s: %s -> %s  (%s)\n", mark, s.File, s.Now, s.Want, s.Reason)
			}
			golden := filepath.Join("testdata", m.name+".txt")
			if *rewrite {
				if err := os.WriteFile(golden, []byte(have), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			if have != string(want) {
				t.Errorf("have\n%s\nwant\n%s", have, want)
			}
		})
	}
}

// A second Apply changes nothing, and Undo restores all files, even after two calls of Apply.
func TestApplyAndUndo(t *testing.T) {
	root, kept := machines[4].build(t), filepath.Join(t.TempDir(), "state", "tune.json")
	before := snapshot(t, root)
	for round, want := range []bool{true, false} {
		n, err := Apply(root, kept, Settings(Read(root)))
		if err != nil || n > 0 != want {
			t.Fatalf("round %d: %d changed, %v", round, n, err)
		}
		for _, s := range Settings(Read(root)) {
			if s.Changes() {
				t.Errorf("%s is %s after Apply, and should be %s", s.File, s.Now, s.Want)
			}
		}
	}
	if _, err := Undo(root, kept); err != nil {
		t.Fatal(err)
	}
	for name, text := range snapshot(t, root) {
		if chosen(text) != chosen(before[name]) {
			t.Errorf("%s: %q after Undo, %q before", name, text, before[name])
		}
	}
	if n, err := Undo(root, kept); n != 0 || err != nil {
		t.Errorf("nothing to undo: %d, %v", n, err)
	}
}

// chosen returns the selected choice in a file's text. A simulated file holds only the value that was written.
func chosen(text string) string {
	if _, after, ok := strings.Cut(text, "["); ok {
		text, _, _ = strings.Cut(after, "]")
	}
	return strings.TrimSpace(text)
}

func snapshot(t *testing.T, root string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(root, func(name string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(name)
		files[name] = string(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
