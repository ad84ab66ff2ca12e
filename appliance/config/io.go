package config

import "time"

// gatherMaxUS keeps IO.Gather well below the interval at which a loop counts its active connections.
const gatherMaxUS = 1000

// IO says how the event loops use the machine. The zero value is the default.
type IO struct {
	Mode   string        // "io_uring" or "epoll"; "": io_uring where the kernel allows it
	Gather time.Duration // how long a busy loop may wait for more requests
	NUMA   string        // "on" or "off"; "": on if panda has the machine to itself
}

var ioSettings = []setting{
	{name: "io.mode", kind: text, initial: "auto", choices: []string{"auto", "io_uring", "epoll"},
		help:   "How loops read and write sockets: io_uring batches the system calls, while epoll needs a call for each read or write. With auto, the environment variable PANDA_IO can select the mode.",
		reason: "io_uring where the kernel allows it, and otherwise epoll",
		set:    func(p *parser, v value) error { p.c.IO.Mode = emptyIfAuto(v.text); return nil }},
	{name: "io.gather_us", kind: integer, initial: "0", min: 1, max: gatherMaxUS, zero: "no waiting",
		help:   "Microseconds that a loop with many active connections sleeps between small batches, to save CPU time. Linux only.",
		reason: "sleeping adds up to that time, plus the kernel's timer slack, to each request's latency",
		set:    func(p *parser, v value) error { p.c.IO.Gather = time.Duration(v.n) * time.Microsecond; return nil }},
	{name: "io.numa", kind: text, initial: "auto", choices: []string{"auto", "on", "off"},
		help:   "On a machine with several NUMA nodes: pin loops to nodes, interleave item memory, and serve a connection near its receive queue.",
		reason: "enabled only if panda has the machine to itself, meaning that it may use all processors, and runs a loop for each core",
		set:    func(p *parser, v value) error { p.c.IO.NUMA = emptyIfAuto(v.text); return nil }},
}

func emptyIfAuto(choice string) string {
	if choice == "auto" {
		return ""
	}
	return choice
}
