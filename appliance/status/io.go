package status

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/appliance/console"
)

// IO says how the event loops read and write their sockets.
type IO struct {
	Mode     string `json:"mode"`                // "io_uring" or "epoll"
	Fallback string `json:"fallback,omitempty"`  // why io_uring, which was preferred, is not in use
	GatherUS int64  `json:"gather_us,omitempty"` // io.gather_us

	Placement *Placement `json:"placement,omitempty"`
}

// Placement says where the loops and the item memory are on the machine.
type Placement struct {
	Processor      string     `json:"processor"`
	CPUs           int        `json:"cpus"`
	ThreadsPerCore int        `json:"threads_per_core"`
	Nodes          []NUMANode `json:"nodes,omitempty"`
	Memory         string     `json:"memory,omitempty"`   // a description of the memory policy
	Unplaced       string     `json:"unplaced,omitempty"` // why NUMA placement is not in use
	Failure        string     `json:"failure,omitempty"`  // the error of a placement system call
}

// NUMANode is a node whose processors the process may use.
type NUMANode struct {
	ID          int    `json:"id"`
	CPUs        string `json:"cpus"`
	Loops       int    `json:"loops"`       // loops pinned to this node
	Connections int64  `json:"connections"` // of those loops
}

func (io *IO) describe(page *console.Page) {
	if io == nil {
		return
	}
	text := io.Mode
	if io.Mode == "io_uring" {
		text += ", batched system calls"
	}
	if io.GatherUS > 0 {
		text += fmt.Sprintf(", gathering for %d µs", io.GatherUS)
	}
	if io.Fallback != "" {
		text += " (no batching: " + io.Fallback + ")"
	}
	page.Line("I/O: %s", text)
	if p := io.Placement; p != nil && len(p.Nodes) > 1 {
		page.Line("NUMA: %s", p.describe())
	}
}

func (p *Placement) describe() string {
	if p.Unplaced != "" {
		return fmt.Sprintf("%d nodes, no placement: %s", len(p.Nodes), p.Unplaced)
	}
	var loops []string
	for _, n := range p.Nodes {
		loops = append(loops, fmt.Sprint(n.Loops))
	}
	text := fmt.Sprintf("%d nodes with %s pinned loops", len(p.Nodes), strings.Join(loops, "+"))
	if p.Memory != "" {
		text += ", memory " + p.Memory
	}
	if p.Failure != "" {
		text += " (failed: " + p.Failure + ")"
	}
	return text
}
