package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// nodePatience is how long the kernel may take to create a partition's device node.
const nodePatience = 5 * time.Second

// Partitions holds the device paths of a disk's partitions. A missing partition is "".
type Partitions struct{ Boot, Later, Data string }

// Device returns the device path of a disk's partition.
func Device(disk string, number int) string {
	if last := disk[len(disk)-1]; last >= '0' && last <= '9' { // nvme0n1p1, mmcblk0p1
		disk += "p"
	}
	return "/dev/" + disk + strconv.Itoa(number)
}

// Prepare creates a disk's partitions, formats the new ones, and returns their devices.
func Prepare(name string) (devices Partitions, err error) {
	text, _ := os.ReadFile("/sys/class/block/" + name + "/queue/logical_block_size")
	sector, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return devices, fmt.Errorf("there is no disk %s", name)
	}
	disk, err := os.OpenFile("/dev/"+name, os.O_RDWR, 0)
	if err != nil {
		return devices, err
	}
	defer disk.Close()
	t, err := readTable(disk, sector)
	if err != nil {
		return devices, err
	}
	var refused error
	if t.size >= diskMin {
		refused = t.layOut(disk)
	}
	if t.changed {
		if err := t.write(disk); err != nil {
			return devices, fmt.Errorf("%s: cannot write the partition table: %w", name, err)
		}
		if err := unix.IoctlSetInt(int(disk.Fd()), unix.BLKRRPART, 0); err != nil {
			return devices, fmt.Errorf("%s: the kernel cannot reread the partition table: %w", name, err)
		}
	}
	return devices, errors.Join(refused, t.format(disk, name, &devices))
}

// format creates the file systems of new partitions, and then gives the partitions their final names. Like the boot
// partition, the partition for versions uses a few large FAT clusters, which are quick to create and quick for the
// firmware to load.
func (t *table) format(disk *os.File, name string, devices *Partitions) error {
	for _, one := range []struct {
		name   string
		device *string
		make   []string
	}{
		{bootName, &devices.Boot, nil},
		{laterName, &devices.Later, []string{"mkfs.fat", "-F", "16", "-s", "16", "-n", "PANDA-LATER"}},
		{dataName, &devices.Data, []string{"mke2fs", "-q", "-F", "-t", "ext4", "-m", "0", "-L", dataName, "-E", "lazy_itable_init=1,lazy_journal_init=1"}},
	} {
		number, p := t.find(one.name)
		if p == nil {
			continue
		}
		device := Device(name, number)
		if err := await(device); err != nil {
			return err
		}
		if p.Name != one.name {
			if err := Run(one.make[0], append(one.make[1:], device)...); err != nil {
				return err
			}
			p.Name, t.changed = one.name, true
		}
		*one.device = device
	}
	if t.changed {
		return t.write(disk)
	}
	return nil
}

func await(device string) error {
	for began := time.Now(); ; time.Sleep(5 * time.Millisecond) {
		if _, err := os.Stat(device); err == nil || time.Since(began) > nodePatience {
			return err
		}
	}
}

// Run runs one of the boot image's programs. If the program fails, the error includes its output.
func Run(program string, args ...string) error {
	out, err := exec.Command("/sbin/"+program, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// MountData checks the data partition, grows its file system to fill the partition, and mounts it. The result
// `repaired` describes any repairs.
func MountData(device, at string) (repaired string, err error) {
	if repaired, err = check(device); err != nil {
		return repaired, err
	}
	if err := grow(device); err != nil {
		return repaired, err
	}
	return repaired, Mount(device, at, "ext4", unix.MS_NOATIME)
}

// The function `check` repairs as much file system damage as possible, since an operator cannot log in to do so. The
// files' own checksums detect any remaining damage.
func check(device string) (repaired string, err error) {
	const repairedMax = 2 // the highest exit code that means "repaired"
	if err = Run("e2fsck", "-p", device); exitCode(err) > repairedMax {
		err = Run("e2fsck", "-y", device)
	}
	if err == nil || exitCode(err) > repairedMax {
		return "", err
	}
	return err.Error(), nil
}

func grow(device string) error {
	f, err := os.Open(device)
	if err != nil {
		return err
	}
	defer f.Close()
	fs, err := readExt4(f, 0)
	if err != nil {
		return err
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil || uint64(size) < fs.size+growMin {
		return err
	}
	if err := Run("e2fsck", "-f", "-p", device); exitCode(err) != 0 { // resize2fs requires a full check
		return err
	}
	return Run("resize2fs", device)
}

// exitCode returns a program's exit code, or 127 if the program could not be started.
func exitCode(err error) int {
	var exit *exec.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &exit):
		return exit.ExitCode()
	}
	return 127
}

// Mount mounts a device on a folder, which it creates if necessary.
func Mount(device, at, kind string, flags uintptr) error {
	if err := os.MkdirAll(at, 0o755); err != nil {
		return err
	}
	if err := unix.Mount(device, at, kind, flags|unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return fmt.Errorf("mount %s at %s: %w", device, at, err)
	}
	return nil
}
