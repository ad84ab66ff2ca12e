package numa

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// A machine describes the hardware from which a test builds a fake /sys and /proc.
type machine struct {
	siblings string         // thread siblings of processor 0
	nodes    map[int]string // processors by node
	noMemory []int          // nodes without memory; all others have 64 GB
}

var (
	epyc7742   = machine{"0", map[int]string{0: "0-15", 1: "16-31", 2: "32-47", 3: "48-63", 4: "64-79", 5: "80-95", 6: "96-111", 7: "112-127"}, nil}
	power      = machine{"0-7", map[int]string{0: "0-79", 1: "80-159", 6: "160-239", 7: "240-319"}, nil}
	graceGPU   = machine{"0", map[int]string{0: "0-71", 2: "", 3: "", 4: "", 5: "", 6: "", 7: "", 8: ""}, nil}
	nodePerL3  = machine{"0,32", map[int]string{0: "0-3,32-35", 1: "4-7,36-39", 2: "8-11,40-43", 3: "12-15,44-47", 4: "16-19,48-51", 5: "20-23,52-55", 6: "24-27,56-59", 7: "28-31,60-63"}, nil}
	twoSockets = machine{"0,48", map[int]string{0: "0-23,48-71", 1: "24-47,72-95", 2: ""}, nil} // node 2 is CXL memory
	halfMemory = machine{"0,32", map[int]string{0: "0-7,32-39", 1: "16-23,48-55", 2: "8-15,40-47", 3: "24-31,56-63"}, []int{1, 3}}
)

func (m machine) topology(allowed, policy string) *Topology {
	files := fstest.MapFS{}
	put := func(name, text string) { files[name] = &fstest.MapFile{Data: []byte(text + "\n")} }
	var ids, cpus []int
	for id, list := range m.nodes {
		ids, cpus = append(ids, id), append(cpus, parseList(list)...)
		kilobytes := 64 << 20
		if slices.Contains(m.noMemory, id) {
			kilobytes = 0
		}
		put(fmt.Sprintf("sys/devices/system/node/node%d/cpulist", id), list)
		put(fmt.Sprintf("sys/devices/system/node/node%d/meminfo", id), fmt.Sprintf("Node %d MemTotal:       %d kB\nNode %[1]d MemFree: 5 kB", id, kilobytes))
	}
	slices.Sort(ids)
	slices.Sort(cpus)
	put("sys/devices/system/node/online", FormatList(ids))
	put("sys/devices/system/cpu/online", FormatList(cpus))
	put("sys/devices/system/cpu/cpu0/topology/thread_siblings_list", m.siblings)
	put("proc/self/status", fmt.Sprintf("Cpus_allowed:\tff\nCpus_allowed_list:\t%s\nMems_allowed_list:\t%s", cmp.Or(allowed, "0-511"), FormatList(ids)))
	put("proc/self/numa_maps", "00400000 "+cmp.Or(policy, "default")+" file=/usr/bin/panda mapped=9 N0=9")
	return readFiles(files, 2)
}

func (p *Plan) summary() string {
	if p.Reason != "" {
		return p.Reason
	}
	var b strings.Builder
	for i, n := range p.Nodes {
		if loops := len(slices.DeleteFunc(slices.Clone(p.LoopNodes), func(node int) bool { return node != i })); loops > 0 {
			fmt.Fprintf(&b, "%d:%d ", n.ID, loops)
		}
	}
	return b.String() + "memory " + FormatList(p.MemoryNodes)
}

func TestDecide(t *testing.T) {
	for _, c := range []struct {
		machine         machine
		allowed, policy string
		request         Request
		want            string // node:loops
	}{
		{epyc7742, "", "", Request{Loops: 128}, "0:16 1:16 2:16 3:16 4:16 5:16 6:16 7:16 memory 0-7"},
		{epyc7742, "", "", Request{Loops: 127}, "there are fewer loops than cores"},
		{epyc7742, "", "", Request{Loops: 128, HasQuota: true}, "the process has a CPU quota"},
		{epyc7742, "", "", Request{Mode: Off, Loops: 128}, "io.numa is off"},
		{epyc7742, "0-39", "", Request{Loops: 128}, "the process may not use all processors"},
		{epyc7742, "0-39", "", Request{Mode: On, Loops: 20}, "0:8 1:8 2:4 memory 0-2"},
		{epyc7742, "16-31", "", Request{Mode: On, Loops: 16}, "one NUMA node"},
		{power, "", "", Request{Loops: 40}, "0:10 1:10 6:10 7:10 memory 0-1,6-7"},
		{graceGPU, "", "", Request{Loops: 72}, "one NUMA node"},
		{nodePerL3, "", "", Request{Loops: 33}, "0:5 1:4 2:4 3:4 4:4 5:4 6:4 7:4 memory 0-7"},
		{twoSockets, "", "", Request{Loops: 96}, "0:48 1:48 memory 0-1"},
		{twoSockets, "", "interleave:0-1", Request{Loops: 96}, "the process has the memory policy interleave:0-1"},
		{twoSockets, "", "bind:1", Request{Mode: On, Loops: 96}, "0:48 1:48 memory "},
		{twoSockets, "", "", Request{Mode: On, Loops: 8, MemoryBytes: 32 << 30}, "0:8 memory 0"},
		{twoSockets, "", "", Request{Mode: On, Loops: 8, MemoryBytes: 60 << 30}, "0:4 1:4 memory 0-1"},
		{halfMemory, "", "", Request{Loops: 64}, "0:16 1:16 2:16 3:16 memory 0,2"},
		{halfMemory, "8-23", "", Request{Mode: On, Loops: 4, MemoryBytes: 1 << 30}, "2:4 memory 2"},
	} {
		if got := Decide(c.machine.topology(c.allowed, c.policy), c.request).summary(); got != c.want {
			t.Errorf("%v, processors %q, %+v:\n got %s\nwant %s", c.machine.nodes, c.allowed, c.request, got, c.want)
		}
	}
	if got := Decide(readFiles(fstest.MapFS{}, 0), Request{Mode: On, Loops: 2}).summary(); got != "one NUMA node" {
		t.Errorf("without /sys: %s", got)
	}
}

func TestNodeOfCPU(t *testing.T) {
	p := Decide(power.topology("1-319", ""), Request{Mode: On, Loops: 100})
	for cpu, want := range map[int]int{-1: -1, 0: -1, 79: 0, 160: 2, 319: 3, 320: -1} {
		if got := p.NodeOfCPU(cpu); got != want {
			t.Errorf("processor %d is on node %d, want %d", cpu, got, want)
		}
	}
}
