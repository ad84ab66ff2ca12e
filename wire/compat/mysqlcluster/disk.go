package mysqlcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/internal/testenv"
)

// Linux's ioctl requests for a whole file system.
const (
	freezeRequest   = 0xc0045877 // FIFREEZE
	thawRequest     = 0xc0045878 // FITHAW
	shutdownRequest = 0x8004587d // EXT4_IOC_SHUTDOWN
	withoutFlush    = 2          // EXT4_GOING_FLAGS_NOLOGFLUSH
)

// A Disk is an ext4 file system in a sparse file.
type Disk struct {
	t             testing.TB
	image, folder string
}

// newDisk makes a file system and mounts it. It skips the test where that is not possible.
func newDisk(t testing.TB, image, folder string) *Disk {
	t.Helper()
	d := &Disk{t, image, folder}
	const script = `mkdir "$2" && truncate -s 8G "$1" && mkfs.ext4 -q -N 20000 -J size=16 "$1"`
	out, err := exec.Command("sh", "-c", script, "sh", image, folder).CombinedOutput()
	if err == nil {
		out, err = d.mount()
	}
	if err != nil {
		t.Skipf("a disk needs mkfs.ext4 and a loop device: %v: %s", err, out)
	}
	os.Remove(filepath.Join(folder, "lost+found"))
	return d
}

func (d *Disk) mount() ([]byte, error) {
	return exec.Command("mount", "-o", "loop,noinit_itable,discard", d.image, d.folder).CombinedOutput()
}

func (d *Disk) unmount() {
	d.t.Helper()
	testenv.Await(d.t, "a disk to be unmounted", func() bool { return exec.Command("umount", d.folder).Run() == nil })
}

// control sends an ioctl request to the disk's file system. It first checks that the disk is mounted, so that the
// request cannot reach the host's file system.
func (d *Disk) control(request uint, argument int) {
	d.t.Helper()
	root, err := os.Open(d.folder)
	if err != nil {
		d.t.Fatal(err)
	}
	defer root.Close()
	var own, parent syscall.Stat_t
	if syscall.Fstat(int(root.Fd()), &own) != nil || syscall.Stat(filepath.Dir(d.folder), &parent) != nil || own.Dev == parent.Dev {
		d.t.Fatalf("%s is not mounted", d.folder)
	}
	if err := unix.IoctlSetPointerInt(int(root.Fd()), request, argument); err != nil {
		d.t.Fatalf("ioctl %#x on %s: %v", request, d.folder, err)
	}
}

// Hang blocks all writes while it runs the given function. A process that waits for the disk cannot exit until the
// function returns, even if it is killed.
func (d *Disk) Hang(during func()) {
	d.t.Helper()
	if t, ok := d.t.(*testing.T); ok {
		if deadline, ok := t.Deadline(); ok && time.Until(deadline) < Patience {
			t.Fatal("the test could time out while a disk hangs, and leave processes that cannot be killed")
		}
	}
	d.control(freezeRequest, 0)
	defer d.control(thawRequest, 0)
	during()
}

// LosePower discards the data that has not been written to the device. The node must have been killed.
func (d *Disk) LosePower() {
	d.t.Helper()
	d.control(shutdownRequest, withoutFlush)
	d.unmount()
	if out, err := d.mount(); err != nil {
		d.t.Fatalf("mount: %v: %s", err, out)
	}
}
