package dio

import (
	"hash/crc32"
	"os"
	"sync"
)

// Boot identifies the time since this host last started, or is 0 if that is unknown. Writes that were not synced
// survive a process, so they can be missing only in another Boot than that which made them.
var Boot = sync.OnceValue(func() uint32 {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || len(id) == 0 {
		return 0
	}
	return crc32.ChecksumIEEE(id) | 1
})
