package numa

import (
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/klauspost/cpuid/v2"
)

// cpusMax is above the kernel's largest NR_CPUS, 8,192.
const cpusMax = 1 << 16

// Topology is the machine as this process sees it.
type Topology struct {
	Processor      string // the brand name; "" if unknown
	ThreadsPerCore int
	CPUs           int    // number of online processors
	Nodes          []Node // only those with processors that the process may use
	Restricted     bool   // a cpuset or an affinity mask excludes some processors
	MemoryPolicy   string // inherited, for example from numactl; "": none
}

// Node is a NUMA node.
type Node struct {
	ID          int
	CPUs        []int // only those that the process may use
	MemoryBytes int64 // 0 if the node has no memory that the process may use
}

// Read returns the topology of this machine.
func Read() *Topology {
	t := readFiles(os.DirFS("/"), cpuid.CPU.ThreadsPerCore)
	if t.Processor = strings.TrimSpace(cpuid.CPU.BrandName); t.CPUs == 0 {
		t.CPUs = runtime.NumCPU()
	}
	return t
}

// readFiles reads /sys and /proc below root. The kernel's count of threads per core overrides the count from cpuid,
// because cpuid does not report whether SMT is turned off.
func readFiles(root fs.FS, threadsPerCore int) *Topology {
	read := func(name string) string {
		text, _ := fs.ReadFile(root, name) // a missing file is treated as empty
		return strings.TrimSpace(string(text))
	}
	const system = "sys/devices/system/"
	online, status := parseList(read(system+"cpu/online")), read("proc/self/status")
	t := &Topology{CPUs: len(online), ThreadsPerCore: max(threadsPerCore, 1)}
	if siblings := parseList(read(system + "cpu/cpu0/topology/thread_siblings_list")); len(siblings) > 0 {
		t.ThreadsPerCore = len(siblings)
	}
	allowed, allowedMemory := parseList(fieldAfter(status, "Cpus_allowed_list:")), parseList(fieldAfter(status, "Mems_allowed_list:"))
	isExcluded := func(cpu int) bool { _, found := slices.BinarySearch(allowed, cpu); return !found }
	t.Restricted = slices.ContainsFunc(online, isExcluded)
	for _, id := range parseList(read(system + "node/online")) {
		dir := fmt.Sprintf("%snode/node%d/", system, id)
		n := Node{ID: id, CPUs: slices.DeleteFunc(parseList(read(dir+"cpulist")), isExcluded)}
		if allowedMemory == nil || slices.Contains(allowedMemory, id) { // the list is nil on a kernel without cpusets
			kilobytes, _ := strconv.ParseInt(fieldAfter(read(dir+"meminfo"), "MemTotal:"), 10, 64)
			n.MemoryBytes = kilobytes << 10
		}
		if len(n.CPUs) > 0 {
			t.Nodes = append(t.Nodes, n)
		}
	}
	if len(t.Nodes) > 1 { // reading numa_maps walks the page tables, so avoid it if possible
		if first := strings.Fields(strings.SplitN(read("proc/self/numa_maps"), "\n", 2)[0]); len(first) > 1 && first[1] != "default" {
			t.MemoryPolicy = first[1]
		}
	}
	return t
}

// fieldAfter returns the word that follows `label` in `text`, or "".
func fieldAfter(text, label string) string {
	_, rest, _ := strings.Cut(text, label)
	for word := range strings.FieldsSeq(rest) {
		return word
	}
	return ""
}

// parseList parses the kernel's notation for a set, such as "0-3,8". It returns nil for anything else.
func parseList(text string) (set []int) {
	for part := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.Atoi(from)
		last, errLast := strconv.Atoi(to)
		if errFirst != nil || errLast != nil || last >= cpusMax {
			return nil
		}
		for n := first; n <= last; n++ {
			set = append(set, n)
		}
	}
	return set
}

// FormatList formats an ascending list of numbers in the kernel's notation.
func FormatList(set []int) string {
	var parts []string
	for len(set) > 0 {
		n := 1
		for n < len(set) && set[n] == set[0]+n {
			n++
		}
		part := strconv.Itoa(set[0])
		if n > 1 {
			part += "-" + strconv.Itoa(set[n-1])
		}
		parts, set = append(parts, part), set[n:]
	}
	return strings.Join(parts, ",")
}
