package container

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// NFS refuses an exclusive lock on a file that is open only for reading.
func TestLockedFileIsOpenForWriting(t *testing.T) {
	name := filepath.Join(t.TempDir(), "marker")
	if err := os.WriteFile(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	unlock, err := lock(name)
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	file, _ := os.Stat(name)
	descriptors, _ := filepath.Glob("/proc/self/fd/*")
	for _, fd := range descriptors {
		if target, err := os.Stat(fd); err == nil && os.SameFile(target, file) {
			if link, err := os.Lstat(fd); err == nil && link.Mode()&0o200 != 0 {
				return
			}
		}
	}
	t.Error("no descriptor of the file is writable")
}

func TestLinkedDirectoryIsGivenToTheUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can change a file's owner")
	}
	dir, link := t.TempDir(), filepath.Join(t.TempDir(), "mysql")
	file := filepath.Join(dir, "ibdata1")
	if err := errors.Join(os.Symlink(dir, link), os.WriteFile(file, nil, 0o600), giveTo("nobody", link)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{dir, file} {
		var now unix.Stat_t
		if err := unix.Stat(name, &now); err != nil || now.Uid == 0 {
			t.Errorf("%s still belongs to root: %v", name, err)
		}
	}
}

func TestNewParentsAreGivenToTheUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can change a file's owner")
	}
	volume := t.TempDir()
	if err := makeFolder(volume+"/data/mysql/", "nobody"); err != nil {
		t.Fatal(err)
	}
	for name, staysRoots := range map[string]bool{"": true, "/data": false, "/data/mysql": false} {
		var now unix.Stat_t
		if err := unix.Stat(volume+name, &now); err != nil || (now.Uid == 0) != staysRoots {
			t.Errorf("%s belongs to %d: %v", volume+name, now.Uid, err)
		}
	}
}
