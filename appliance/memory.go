package appliance

import (
	"log/slog"
	"strings"
)

const (
	// memoryOutside is the memory that the process needs beyond the store's limit: the program, connection buffers, the
	// Go heap and half a huge page. See docs/memory.md.
	memoryOutside = 24 << 20
	// memoryShare is the tolerance of the store's memory limit, in percent.
	memoryShare = 1
)

// memoryBound is one limit on this process's memory.
type memoryBound struct {
	bytes int64
	where string // the file that sets it; "": the machine's memory
}

// memoryNeed returns the size that the process may reach when its store is full.
func memoryNeed(storeBytes int64) int64 {
	return storeBytes + storeBytes/100*memoryShare + memoryOutside
}

// warnMemory logs a warning if a bound is too low for the store's limit.
func warnMemory(log *slog.Logger, storeBytes int64, bounds []memoryBound) {
	for _, b := range bounds {
		switch {
		case b.bytes >= memoryNeed(storeBytes):
		case b.where == "":
			log.Warn("-m is more than this machine's memory allows: the machine will swap, or the kernel will kill a process, before the store is full",
				"memory_bytes", storeBytes, "needed_bytes", memoryNeed(storeBytes), "machine_bytes", b.bytes)
		case strings.HasSuffix(b.where, "memory.high"):
			log.Warn("-m is more than the cgroup's memory.high: the kernel will throttle this process before the store is full",
				"memory_bytes", storeBytes, "needed_bytes", memoryNeed(storeBytes), "cgroup_bytes", b.bytes, "cgroup", b.where)
		default:
			log.Warn("-m is more than the cgroup's memory limit allows: the kernel will kill this process before the store is full",
				"memory_bytes", storeBytes, "needed_bytes", memoryNeed(storeBytes), "cgroup_bytes", b.bytes, "cgroup", b.where)
		}
	}
}

// memoryRefused is the store's callback for when the kernel refuses more memory.
func (n *Node) memoryRefused(haveBytes int64, err error) {
	n.log.Warn("the kernel refuses more memory before -m is reached: the store continues at its current size, as if it were full",
		"memory_bytes", n.config.Memcache.Settings.MaxBytes, "got_bytes", haveBytes, "error", err)
}
