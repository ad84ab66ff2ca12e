package container

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/internal/durable"
)

const (
	ownVolume   = "/var/lib/panda" // the image's working directory
	mysqlVolume = "/var/lib/mysql"
	redisVolume = "/data"

	// tempFolder replaces a read-only /tmp. The dot keeps it from counting as a database.
	tempFolder = ".panda-tmp"
	folderMode = 0o750

	// redisVolumeFile, in ownVolume, records that Redis's data is in redisVolume.
	redisVolumeFile = ".panda-uses-data"
)

// chooseVolume returns `preferred`, unless only the other directory is in use.
func chooseVolume(preferred, other string) string {
	if !isInUse(preferred) && isInUse(other) {
		return other
	}
	return preferred
}

// isInUse reports whether a directory has files or is a mount point.
func isInUse(dir string) bool { return isMounted(dir) || hasFiles(dir) }

func isMounted(dir string) bool {
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // without it, only the files count
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Fields(line); len(fields) > 4 && fields[4] == dir {
			return true
		}
	}
	return false
}

// enterRedisVolume changes to the official image's working directory, if the data belongs there.
func enterRedisVolume() error {
	if dir, _ := os.Getwd(); dir != ownVolume || errors.Is(unix.Access(redisVolume, unix.W_OK), syscall.EROFS) {
		return nil
	}
	return os.Chdir(chooseRedisVolume(ownVolume, redisVolume))
}

// chooseRedisVolume is like chooseVolume, but a restarted container keeps its choice. Commands of docker exec run in
// `own`, and a file that they leave there must not hide the data.
func chooseRedisVolume(own, official string) string {
	record := filepath.Join(own, redisVolumeFile)
	if exists(record) && !isMounted(own) && isInUse(official) {
		return official
	}
	dir := chooseVolume(own, official)
	if dir == official {
		os.WriteFile(record, nil, 0o644) // a read-only directory gets no other files either
	}
	return dir
}

// listFiles returns the names in a directory, except those that file systems and orchestrators put there. A missing
// directory is empty.
func listFiles(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "lost+found" || name[0] == '.' }), err
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}

func hasFiles(dir string) bool {
	names, _ := listFiles(dir)
	return len(names) > 0
}

// provideTempDir returns "" if /tmp is writable. Otherwise it returns TMPDIR, which defaults to a folder in the volume.
func provideTempDir(volume, owner string) (string, error) {
	if unix.Access("/tmp", unix.W_OK) == nil {
		return "", nil
	}
	if dir := os.Getenv("TMPDIR"); dir != "" {
		return dir, nil
	}
	dir, err := filepath.Abs(filepath.Join(volume, tempFolder))
	if err == nil {
		err = errors.Join(makeFolder(volume, owner), makeFolder(dir, owner))
	}
	if err != nil {
		return "", fmt.Errorf("/tmp is not writable, and neither is %s: %w", volume, err)
	}
	if _, err := lock(dir); err == nil { // the lock lasts as long as the process; a killed one may have left files
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			os.RemoveAll(filepath.Join(dir, e.Name())) // a file that stays only takes space
		}
	}
	return dir, os.Setenv("TMPDIR", dir)
}

// lock takes an exclusive lock on a file or directory. The returned function releases it.
func lock(name string) (unlock func(), err error) {
	fd, err := unix.Open(name, unix.O_RDWR|unix.O_CLOEXEC, 0) // NFS locks a file exclusively only if it is open for writing
	if err != nil {
		fd, err = unix.Open(name, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	}
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB); err != nil {
		unix.Close(fd)
		return nil, err
	}
	return func() { unix.Close(fd) }, nil
}

// makeFolder creates a directory and its missing parents for the user that the server runs as, unless it exists.
func makeFolder(dir, owner string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	first := filepath.Clean(dir)
	for filepath.Dir(first) != first && !exists(filepath.Dir(first)) {
		first = filepath.Dir(first)
	}
	if err := durable.MkdirAll(dir, folderMode); err != nil {
		return err
	}
	return giveTo(owner, first)
}

// giveTo makes a tree the property of the user that a server becomes if root starts it.
func giveTo(owner, dir string) error {
	if owner == "" || os.Geteuid() != 0 {
		return nil
	}
	account, err := user.Lookup(owner)
	if err != nil {
		return err
	}
	uid, errUID := strconv.Atoi(account.Uid)
	gid, errGID := strconv.Atoi(account.Gid)
	if err := errors.Join(errUID, errGID); err != nil {
		return err
	}
	return filepath.WalkDir(dir+"/", func(name string, _ fs.DirEntry, err error) error { // the slash follows a link
		if err != nil {
			return err
		}
		return os.Lchown(name, uid, gid)
	})
}
