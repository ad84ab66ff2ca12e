package dio

import (
	"hash/crc32"
	"os"
	"sync"
)

// Boot identifies the current boot of this host, or is 0 if that is unknown. Unsynced writes survive the exit of a
// process, so they can be missing only if Boot has changed since they were made.
var Boot = sync.OnceValue(func() uint32 {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || len(id) == 0 {
		return 0
	}
	return crc32.ChecksumIEEE(id) | 1
})
