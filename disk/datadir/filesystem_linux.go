package datadir

import "golang.org/x/sys/unix"

// syncKeepsName reports whether syncing a new file in a folder also makes the file's name durable. POSIX does not promise
// that, but these file systems journal the name with the file, and MySQL relies on it everywhere.
func syncKeepsName(folder string) bool {
	var s unix.Statfs_t
	if unix.Statfs(folder, &s) != nil {
		return false
	}
	switch uint32(s.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC:
		return true
	}
	return false
}
