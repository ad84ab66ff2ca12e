package boot

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/firmware/disk"
)

// variablesFolder holds the EFI variables in which systemd-boot and the image's stub record how they were started.
const variablesFolder = "/sys/firmware/efi/efivars"

// loader returns the value of a boot loader variable, or "" if it is not set.
func (s *system) loader(name string) string {
	s.variables.Do(func() {
		s.journal.must("the firmware's variables", errors.Join(s.drivers.insert("efivarfs"), disk.Mount("efivarfs", variablesFolder, "efivarfs", unix.MS_RDONLY)))
	})
	const attributes = 4 // bytes before the value, which is ASCII text in UTF-16
	b, _ := os.ReadFile(filepath.Join(variablesFolder, name+"-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f"))
	return strings.ReplaceAll(string(b[min(len(b), attributes):]), "\x00", "")
}

// fromDisk reports whether the machine booted from a disk that may hold data.
func (s *system) fromDisk() bool {
	return s.settings.Disk != "none" && s.loader("LoaderDevicePartUUID") != ""
}

// beforeKernel describes the time from power-on until systemd-boot started the kernel.
func (s *system) beforeKernel() string {
	us, err := strconv.Atoi(s.loader("LoaderTimeExecUSec"))
	if err != nil {
		return ""
	}
	return "; the firmware took " + (time.Duration(us) * time.Microsecond).Round(10*time.Millisecond).String()
}

// onTrial reports whether systemd-boot counted this boot as an attempt. systemd-boot counts boots until the version has
// served clients once.
func (s *system) onTrial() bool { return s.loader("LoaderBootCountPath") != "" }

// restartOnHang sets whether the kernel restarts the machine when a processor or a task is stuck in the kernel for two
// minutes. If the running version is on trial, the restart leads to a fallback to the previous version. The restart is
// off for a version that is marked good, because a failing disk may delay the boot for more than two minutes. A kernel
// panic always restarts the machine.
func (s *system) restartOnHang(restart bool) {
	panics := map[bool]string{true: "1", false: "0"}[restart]
	for _, setting := range [][2]string{{"panic", "-1"}, {"watchdog_thresh", "60"}, {"softlockup_panic", panics}, {"hung_task_panic", panics}} {
		s.journal.must("hangs", os.WriteFile("/proc/sys/kernel/"+setting[0], []byte(setting[1]), 0o644))
	}
}
