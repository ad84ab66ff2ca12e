package memlimit

import (
	"fmt"
	"math"
	"os"
	"syscall"
)

// heapRoom returns how much memory the Go runtime may use: nine tenths of `total`, after subtracting the memory that is
// resident outside the runtime. It applies the limits of ulimit -v and -d in a similar way.
func heapRoom(total int64, state heapState) int64 {
	var size, resident, shared, text, library, data int64 // in pages
	if statm, err := os.ReadFile("/proc/self/statm"); err == nil {
		fmt.Sscan(string(statm), &size, &resident, &shared, &text, &library, &data)
	}
	page, room := int64(os.Getpagesize()), int64(math.MaxInt64)
	if total > 0 {
		room = (total - max(resident*page-(state.mapped-state.released), 0)) / 10 * 9
	}
	for resource, pages := range map[int]int64{syscall.RLIMIT_AS: size, syscall.RLIMIT_DATA: data} {
		var limit syscall.Rlimit
		if syscall.Getrlimit(resource, &limit) == nil && limit.Cur < math.MaxInt64 {
			// The runtime never unmaps memory, so a quarter of the limit is left for gaps in its heap.
			room = min(room, (int64(limit.Cur)-max(pages*page-state.mapped, 0))/4*3)
		}
	}
	return room
}
