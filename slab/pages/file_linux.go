package pages

import (
	"os"

	"golang.org/x/sys/unix"
)

// Allocate allocates space for a range of the file. It succeeds without effect if the file system does not support
// that.
func (f File) Allocate(from, n int64) error {
	for {
		err := unix.Fallocate(int(f.Fd()), 0, from, n)
		switch err {
		case unix.EINTR:
			continue
		case unix.EOPNOTSUPP, unix.ENOSYS:
			return nil
		}
		return err
	}
}

// Punch deallocates the file space behind b, which is mapped at the given file offset.
func (f File) Punch(from int64, b []byte) error {
	err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, from, int64(len(b)))
	if err == nil {
		Forget(b)
	}
	return os.NewSyscallError("fallocate", err)
}

// Space returns the file system's free bytes and the file's allocated bytes.
func (f File) Space() (free, have int64, ok bool) {
	var system unix.Statfs_t
	var file unix.Stat_t
	if unix.Fstatfs(int(f.Fd()), &system) != nil || unix.Fstat(int(f.Fd()), &file) != nil {
		return 0, 0, false
	}
	if system.Blocks == 0 { // a tmpfs without a limit
		return 0, 0, false
	}
	const statBlock = 512
	return int64(system.Bavail) * system.Bsize, file.Blocks * statBlock, true
}

// DropRange deallocates n bytes of a memory file, starting at the given offset.
func DropRange(f *os.File, from, n int64) {
	_ = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, from, n) // on failure, the bytes are freed when the file is closed
}
