package dio

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Identity returns a string that identifies a folder. The string stays the same when the folder is renamed or mounted
// elsewhere, and differs for a copy of the folder.
// It is "" if the file system records no creation times.
func Identity(path string) string {
	var s unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &s) != nil || s.Mask&unix.STATX_BTIME == 0 {
		return ""
	}
	return fmt.Sprintf("%d@%d.%09d", s.Ino, s.Btime.Sec, s.Btime.Nsec)
}
