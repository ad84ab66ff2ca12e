package tune

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Setting is a kernel setting that a host should have. If its reason gives figures, the setting is based on a
// measurement. The other settings follow the hardware vendors' advice and were not measured.
type Setting struct {
	File   string `json:"file"` // a path under proc or sys
	Now    string `json:"now"`
	Want   string `json:"want"`
	Reason string `json:"reason"`
}

// Changes reports whether the current value differs from the desired one.
func (s *Setting) Changes() bool { return s.Now != s.Want }

// plan collects the settings whose files exist.
type plan struct {
	h    *Host
	list []Setting
}

// set adds a desired value. If the file lists choices, such as "always [madvise] never", its current value is the one
// in brackets.
func (p *plan) set(file, want, reason string) {
	now := p.h.read(file)
	if now == "" {
		return
	}
	if _, after, ok := strings.Cut(now, "["); ok {
		now, _, _ = strings.Cut(after, "]")
	}
	p.list = append(p.list, Setting{file, now, want, reason})
}

// atLeast adds a desired minimum, and keeps a higher current value.
func (p *plan) atLeast(file string, want int, reason string) {
	p.set(file, strconv.Itoa(max(want, p.h.number(file, 0))), reason)
}

// Settings returns the settings that a host should have, including those that it has already.
func Settings(h *Host) []Setting {
	p := &plan{h: h}
	p.memory()
	p.network()
	p.interrupts()
	for _, d := range h.Disks {
		want, reason := "none", "the disk orders requests better than the kernel"
		if d.Rotates {
			want, reason = "mq-deadline", "reads do not wait behind the writes of a snapshot"
		}
		if slices.Contains(d.Schedule, want) {
			p.set("sys/block/"+d.Name+"/queue/scheduler", want, reason)
		}
	}
	if !h.Virtual {
		for _, cpu := range h.CPUs {
			p.set(fmt.Sprintf("sys/devices/system/cpu/cpu%d/cpufreq/scaling_governor", cpu), "performance", "requests do not wait for the CPU frequency to rise")
		}
	}
	return p.list
}

func (p *plan) memory() {
	const pages = "sys/kernel/mm/transparent_hugepage/"
	p.set(pages+"enabled", "madvise", "panda requests huge pages where it needs them, and other programs do not get them by default")
	p.set(pages+"defrag", "defer+madvise", "other programs do not stall while the kernel compacts memory for a huge page")
	p.set("proc/sys/vm/swappiness", "1", "an item that was swapped out costs milliseconds")
	if len(p.h.Nodes) > 1 {
		p.set("proc/sys/kernel/numa_balancing", "0", "all loops use all memory, so moving pages between NUMA nodes gains nothing")
		p.set("proc/sys/vm/zone_reclaim_mode", "0", "using another NUMA node's memory is better than reclaiming local memory")
	}
}

func (p *plan) network() {
	p.atLeast("proc/sys/net/core/somaxconn", 65535, "allows a large memcache.backlog: when the limit was 4,096, a stalled node made 1,900 of 6,000 connecting clients retry")
	if p.h.read("proc/sys/net/ipv4/tcp_congestion_control") != "bbr" { // BBR does this by itself
		p.set("proc/sys/net/ipv4/tcp_slow_start_after_idle", "0", "a large reply after an idle period is sent at full speed: 1 MB at 100 ms latency took 0.13 s instead of 0.74 s")
	}
	p.atLeast("proc/sys/fs/nr_open", 1<<20, "allows as many connections as the systemd unit does")
}

// The method `interrupts` distributes each card's queues over the processors of the card's NUMA node. If the card has
// few queues, the method also spreads packet processing over all these processors.
func (p *plan) interrupts() {
	for _, i := range p.h.Interfaces {
		near := p.h.near(i.Node)
		if len(near) < 2 {
			continue
		}
		for n, irq := range i.IRQs {
			cpu := near[n%len(near)]
			p.set(fmt.Sprintf("proc/irq/%d/smp_affinity_list", irq), strconv.Itoa(cpu), i.Name+": each queue has a processor of its own, near the card")
		}
		if i.Queues*2 > len(near) {
			continue
		}
		for n := range i.Queues {
			p.set(fmt.Sprintf("sys/class/net/%s/queues/rx-%d/rps_cpus", i.Name, n), mask(near, len(p.h.CPUs)), i.Name+" has few queues, so other processors share its packet processing")
		}
	}
}

// The method `near` returns the processors of a NUMA node, or all processors if the node is unknown.
func (h *Host) near(node int) []int {
	for _, n := range h.Nodes {
		if n.ID == node && len(n.CPUs) > 0 {
			return n.CPUs
		}
	}
	return h.CPUs
}

// mask formats a set of processors as the kernel does: in 32-bit words, highest first, with just enough digits for the
// machine's processors.
func mask(cpus []int, of int) string {
	words := make([]uint32, max(1, (of+31)/32))
	for _, cpu := range cpus {
		for cpu/32 >= len(words) {
			words = append(words, 0)
		}
		words[cpu/32] |= 1 << (cpu % 32)
	}
	slices.Reverse(words)
	digits := len(strconv.FormatUint(1<<uint((of-1)%32), 16))
	text := fmt.Sprintf("%0*x", digits, words[0])
	for _, w := range words[1:] {
		text += fmt.Sprintf(",%08x", w)
	}
	return text
}

// Loops returns how many event loops panda should run on the host: one for each core that panda may use.
func (h *Host) Loops() int {
	n := max(1, h.Cores)
	if h.LimitCPUs > 0 {
		n = min(n, max(1, int(h.LimitCPUs+0.5)))
	}
	return n
}

// StoreMB returns how much memory the store may use on a dedicated host. The rest is for the kernel, connections and
// the page cache.
func (h *Host) StoreMB() int {
	total := h.MemoryMB
	if h.LimitMB > 0 {
		total = min(total, h.LimitMB)
	}
	return max(64, total*4/5-256)
}
