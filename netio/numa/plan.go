package numa

import (
	"slices"
	"sync"
)

// Mode selects when placement is used.
type Mode string

const (
	Auto Mode = ""    // if panda has the machine to itself
	On   Mode = "on"  // always, within the processors and memory that the process may use
	Off  Mode = "off" // never
)

// The arena fits into a node if it takes at most nodeFillPercent of the node's memory.
const nodeFillPercent = 80

// Request describes the server to be placed.
type Request struct {
	Mode        Mode
	Loops       int
	MemoryBytes int64 // size of the arena
	HasQuota    bool  // a CPU quota gives the process less time than its processors could supply
}

// A Plan says where loops and memory go. Its methods do nothing if Reason is set.
type Plan struct {
	*Topology
	Reason      string // why placement is off; "" if it is on
	LoopNodes   []int  // for each loop, the index of its node in Nodes
	MemoryNodes []int  // IDs of the nodes that the arena is interleaved over; a single ID names a preferred node, and an empty list sets no policy

	cpuNodes []int // for each processor, the index of its node in Nodes, or -1

	mu     sync.Mutex
	failed error
}

// Decide makes a plan.
func Decide(t *Topology, r Request) *Plan {
	p := &Plan{Topology: t, Reason: reasonNotToPlace(t, r)}
	if p.Reason != "" {
		return p
	}
	if home := slices.IndexFunc(t.Nodes, r.fitsInto); home >= 0 && t.MemoryPolicy == "" {
		p.LoopNodes = slices.Repeat([]int{home}, r.Loops)
	} else {
		p.LoopNodes = spreadLoops(t.Nodes, r.Loops)
	}
	for i, n := range t.Nodes {
		if slices.Contains(p.LoopNodes, i) && n.MemoryBytes > 0 {
			p.MemoryNodes = append(p.MemoryNodes, n.ID)
		}
		for _, cpu := range n.CPUs {
			for len(p.cpuNodes) <= cpu {
				p.cpuNodes = append(p.cpuNodes, -1)
			}
			p.cpuNodes[cpu] = i
		}
	}
	if t.MemoryPolicy != "" {
		p.MemoryNodes = nil
	}
	return p
}

func reasonNotToPlace(t *Topology, r Request) string {
	switch {
	case r.Mode == Off:
		return "io.numa is off"
	case len(t.Nodes) < 2:
		return "one NUMA node"
	case r.Mode == On:
		return ""
	case t.Restricted:
		return "the process may not use all processors"
	case r.HasQuota:
		return "the process has a CPU quota"
	case t.MemoryPolicy != "":
		return "the process has the memory policy " + t.MemoryPolicy
	case r.Loops < t.CPUs/t.ThreadsPerCore:
		return "there are fewer loops than cores"
	}
	return ""
}

func (r Request) fitsInto(n Node) bool {
	return r.Mode == On && r.Loops <= len(n.CPUs) && r.MemoryBytes <= n.MemoryBytes/100*nodeFillPercent
}

// spreadLoops assigns each loop to the node that would then have the fewest loops per processor.
func spreadLoops(nodes []Node, loops int) (loopNodes []int) {
	counts := make([]int, len(nodes))
	for range loops {
		best := 0
		for i, n := range nodes {
			if (counts[i]+1)*len(nodes[best].CPUs) < (counts[best]+1)*len(n.CPUs) {
				best = i
			}
		}
		counts[best]++
		loopNodes = append(loopNodes, best)
	}
	slices.Sort(loopNodes)
	return loopNodes
}

// NodeOfCPU returns the index in Nodes of a processor's node, or -1 if the plan does not include that processor.
func (p *Plan) NodeOfCPU(cpu int) int {
	if uint(cpu) >= uint(len(p.cpuNodes)) {
		return -1
	}
	return p.cpuNodes[cpu]
}

// Failure returns the first error of PinLoop or PlaceMemory. Such errors do not stop the server.
func (p *Plan) Failure() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failed
}

func (p *Plan) noteFailure(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failed == nil {
		p.failed = err
	}
}
