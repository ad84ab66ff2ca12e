package datadir

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// lockFile locks a file that a server locks exclusively while it runs (os_file_lock). It fails if a server is running, and
// otherwise keeps a server from starting. Unless `exclusive` is set, the lock is shared with other readers.
func lockFile(path string, exclusive bool) (*os.File, error) {
	mode, kind := os.O_RDONLY, int16(unix.F_RDLCK)
	if exclusive {
		mode, kind = os.O_RDWR, unix.F_WRLCK
	}
	f, err := os.OpenFile(path, mode, 0)
	if err != nil {
		return nil, err
	}
	// The lock belongs to the open file and not to the process, so closing another descriptor does not release it.
	err = unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: kind})
	if err == nil {
		return f, nil
	}
	f.Close()
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return nil, ErrRunning
	}
	return nil, nil // the file system has no locks
}

// isOpenForWriting reports whether a process is known to have a file open for writing. The kernel then refuses a read
// lease. Only the file's owner and root can ask.
func isOpenForWriting(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	var s unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &s) != nil {
		return false
	}
	switch uint32(s.Type) {
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC: // these also refuse a lease on an unused file
		return false
	}
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	return errors.Is(err, unix.EAGAIN)
}
