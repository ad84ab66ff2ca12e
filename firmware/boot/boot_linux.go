package boot

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/firmware/disk"
	"github.com/pandabeardb/panda/firmware/machine"
	"github.com/pandabeardb/panda/firmware/network"
	"github.com/pandabeardb/panda/firmware/release"
	"github.com/pandabeardb/panda/firmware/tune"
)

// Program is the path of panda in the boot image.
const Program = "/init"

const (
	bootFolder  = "/boot"
	laterFolder = "/later"
	dataFolder  = "/data"

	versionFile = "/etc/version" // firmware/image/initrd writes these files
	keysFile    = "/etc/keys"
	lineFile    = "/etc/line"

	diskPatience   = 10 * time.Second // how long a disk may take to appear after its driver is loaded
	diskTime       = 3 * time.Minute  // how long the boot disk may take to appear; hundreds of disks may spin up one by one
	driverPatience = 30 * time.Second
	timePatience   = 30 * time.Second // how long to wait for time servers if the clock is clearly wrong
	pollEvery      = 20 * time.Millisecond
	filesMax       = 1 << 20
)

// errInMemory means that the machine intentionally has no data partition.
var errInMemory = errors.New("data is in memory only")

// A system is the state of the machine.
type system struct {
	journal  journal
	drivers  *drivers
	settings machine.Settings
	slots    release.Slots
	node     *node
	disk     string
	data     error // why there is no data partition; nil if it is mounted
	address  atomic.Value

	variables sync.Once // mounts the firmware's variables
}

// Run boots and supervises the machine. It does not return.
func Run() {
	s := &system{data: errInMemory}
	s.mount()
	s.openConsole()
	version, _ := os.ReadFile(versionFile) // the file exists only in an image
	s.slots.Running = strings.TrimSpace(string(version))
	s.journal.say("%s", s.slots.Running)
	text, err := os.ReadFile(driversFile)
	s.journal.must("drivers", err)
	s.drivers = readDrivers(string(text))
	s.restartOnHang(s.onTrial())
	s.readLine()
	s.findDisk()
	go s.moreDrivers()
	s.findSettings()
	go s.connect()
	s.prepareData()
	s.identify()
	s.tune()
	s.awaitTime(time.Now, timePatience)
	alive, err := openWatchdog()
	if err != nil { // fall back to the kernel's software watchdog, which works unless the kernel itself hangs
		s.journal.must("watchdog", s.drivers.insert("softdog"))
		alive, err = openWatchdog()
	}
	s.journal.must("watchdog", err)
	s.node = &node{
		program: Program, arguments: s.arguments(), user: userID, socket: notifySocket, patience: heartbeatTimeout,
		journal: &s.journal, served: s.served, failed: s.failed,
	}
	if !s.journal.must("node", s.node.listen()) {
		s.end(unix.LINUX_REBOOT_CMD_RESTART)
	}
	go s.manage()
	go s.awaitEnd()
	s.node.run(alive)
}

func (s *system) mount() {
	for _, m := range []struct{ kind, at string }{{"proc", "/proc"}, {"sysfs", "/sys"}, {"devtmpfs", "/dev"}, {"tmpfs", "/run"}, {"tmpfs", "/tmp"}} {
		err := os.MkdirAll(m.at, 0o755)
		s.journal.must("mount "+m.at, errors.Join(err, unix.Mount(m.kind, m.at, m.kind, unix.MS_NOSUID, "")))
	}
	_ = os.Chmod("/tmp", 0o1777) // the node reports an error if it cannot write to /tmp
}

// openConsole sends the log to the screen and to the console, which is a serial port if there is one. If the firmware
// has replaced the kernel's command line, the serial port is not a console and is opened separately. Writing to a
// missing port has no effect.
func (s *system) openConsole() {
	const screen, port = "tty0", "ttyS0"
	names := []string{"console"}
	active := strings.Fields(readFile("/sys/class/tty/console/active")) // the last one is /dev/console
	if i := slices.Index(active, screen); i >= 0 && i < len(active)-1 {
		names = append(names, screen)
	}
	if !slices.Contains(active, port) {
		names = append(names, port)
	}
	for _, name := range names {
		f, err := os.OpenFile("/dev/"+name, os.O_WRONLY|unix.O_NOCTTY, 0)
		if s.journal.must("console", err) {
			s.journal.to(func(line string) { _, _ = f.WriteString(line + "\n") }) // there is nowhere to report an error
		}
	}
}

// findDisk loads drivers until a disk with the boot image appears or the search times out. Even after that disk has
// appeared, it continues for as long as the drivers find more devices, because the NoCloud disk may appear later. A
// machine that booted from a disk never serves clients without that disk, since the clients' data would be lost.
func (s *system) findDisk() {
	warned := false
	for began := time.Now(); s.disk == ""; {
		found, err := s.drivers.load()
		s.journal.must("drivers", err)
		if found {
			began = time.Now()
			continue
		}
		if s.disk = disk.FindBoot(); s.disk != "" {
			break
		}
		waited := time.Since(began)
		if waited > diskPatience && !s.fromDisk() {
			s.journal.say("no disk holds an image, so the machine was booted from the network")
			return
		}
		if waited > diskPatience && !warned {
			s.journal.say("the boot disk has not appeared; waiting up to %s for it", diskTime)
			warned = true
		}
		if waited > diskTime {
			s.journal.say("the boot disk did not appear; restarting the machine")
			s.end(unix.LINUX_REBOOT_CMD_RESTART)
		}
		time.Sleep(max(pollEvery, waited/10))
	}
	s.mountBoot()
}

func (s *system) mountBoot() {
	if s.journal.must("boot partition", disk.Mount(disk.Device(s.disk, 1), bootFolder, "vfat", unix.MS_RDONLY)) {
		s.slots.Boot = bootFolder
	}
}

// moreDrivers loads the drivers of devices that appear late, such as those behind hubs.
func (s *system) moreDrivers() {
	for began := time.Now(); time.Since(began) < driverPatience; time.Sleep(time.Second) {
		_, err := s.drivers.load()
		s.journal.must("drivers", err)
	}
}

// readLine reads the machine's settings from the kernel's command line.
func (s *system) readLine() {
	line, err := os.ReadFile("/proc/cmdline")
	s.journal.must("the kernel's command line", err)
	s.settings, err = lineSettings(string(line), readFile(lineFile))
	s.journal.must("the kernel's command line", err)
}

// lineSettings parses the kernel's command line. In a network boot, the firmware replaces the image's own command line,
// often with an empty one. The settings in the image's command line still apply in that case.
func lineSettings(line, own string) (machine.Settings, error) {
	settings, err := machine.Line(line)
	if strings.Contains(line, strings.TrimSpace(own)) {
		return settings, err
	}
	under, e := machine.Line(own)
	return settings.Over(under), errors.Join(err, e)
}

// findSettings adds the settings from machine.conf and NoCloud.
func (s *system) findSettings() {
	file, err := machine.File(readFile(filepath.Join(bootFolder, machineFile)))
	s.journal.must(machineFile, err)
	settings := s.settings.Over(file)
	if device, kind := disk.FindLabel("cidata"); device != "" {
		const at = "/run/cidata"
		if s.journal.must("NoCloud", disk.Mount(device, at, kind, unix.MS_RDONLY)) {
			cloud, err := machine.Cloud(machine.CloudFiles{Meta: readFile(at + "/meta-data"), User: readFile(at + "/user-data"), Network: readFile(at + "/network-config")})
			s.journal.must("NoCloud", err)
			settings = settings.Over(cloud)
		}
	}
	s.settings = settings
	s.journal.must("hostname", unix.Sethostname([]byte(cmp.Or(settings.Hostname, "panda"))))
	if settings.Syslog != "" {
		s.journal.to(syslogTo(settings.Syslog))
	}
}

func readFile(name string) string {
	if info, err := os.Stat(name); err != nil || info.Size() > filesMax {
		return ""
	}
	b, _ := os.ReadFile(name) // the file existed a moment ago
	return string(b)
}

// prepareData mounts the partitions that the first boot creates. Updates are always installed on the image's disk, even
// if the data is on another disk.
func (s *system) prepareData() {
	name, err := s.dataDisk()
	if !s.journal.must("data disk", err) {
		s.data = err
	}
	if s.disk != "" {
		s.prepare(s.disk, name == s.disk)
	}
	if name != "" && name != s.disk {
		s.prepare(name, true)
	}
}

// dataDisk returns the disk that holds or will hold the data, or "" if there is none. A disk named in the settings may
// appear later than the image's disk.
func (s *system) dataDisk() (name string, err error) {
	switch named := s.settings.Disk; named {
	case "none":
		return "", nil
	case "":
		return s.disk, nil
	default:
		for began := time.Now(); ; time.Sleep(pollEvery) {
			name, err = disk.FindData(named, s.disk)
			if err != nil || disk.Exists(name) || time.Since(began) > driverPatience {
				break
			}
		}
		if err == nil && name != named {
			s.journal.say("using the data on %s because %s has none; the disks' names may have changed", name, named)
		}
		return name, err
	}
}

func (s *system) prepare(name string, data bool) {
	if name == s.disk { // the kernel does not reread the partition table of a disk in use
		s.journal.must("boot partition", unix.Unmount(bootFolder, 0))
		defer s.mountBoot()
	}
	devices, err := disk.Prepare(name)
	if !s.journal.must("disk "+name, err) && data {
		s.data = err
	}
	if devices.Later != "" && s.journal.must("partition for versions", disk.Mount(devices.Later, laterFolder, "vfat", unix.MS_RDONLY)) {
		s.slots.Later = laterFolder
	}
	if !data || devices.Data == "" {
		return
	}
	repaired, err := disk.MountData(devices.Data, dataFolder)
	if repaired != "" {
		s.journal.say("the data partition was repaired: %s", repaired)
	}
	s.journal.must("data partition", err)
	s.data = err
	for _, folder := range []string{itemsFolder, mysqlFolder, clusterFolder} {
		if s.data == nil {
			s.data = errors.Join(os.MkdirAll(folder, 0o750), os.Chown(folder, userID, userID))
		}
	}
}

// identify gives the machine a unique ID, which a cluster uses to place replicas on different machines.
func (s *system) identify() {
	const kept = dataFolder + "/machine-id"
	id := []byte(readFile(kept))
	if len(id) == 0 {
		id = []byte(rand.Text() + "\n")
		if s.data == nil {
			s.journal.must("the machine's id", replace(kept, id, 0o644))
		}
	}
	s.journal.must("the machine's id", os.WriteFile("/etc/machine-id", id, 0o644))
}

// tune adapts the kernel's settings to the hardware.
func (s *system) tune() {
	_, err := tune.Apply("/", "/run/tune.json", tune.Settings(tune.Read("/")))
	s.journal.must("tune", err)
	// The node may listen on an address that has not been assigned yet.
	for _, file := range []string{"/proc/sys/net/ipv4/ip_nonlocal_bind", "/proc/sys/net/ipv6/ip_nonlocal_bind"} {
		s.journal.must("tune", os.WriteFile(file, []byte("1"), 0o644))
	}
	s.journal.must("files", unix.Prlimit(0, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: filesOpenMax, Max: filesOpenMax}, nil))
	s.journal.must("memory", unix.Prlimit(0, unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}, nil))
}

// filesOpenMax matches LimitNOFILE= in the systemd unit.
const filesOpenMax = 1 << 20

func (s *system) connect() {
	ctx := context.Background()
	clock := network.SystemClock(func(text string) { s.journal.say("%s", text) })
	if len(s.settings.NTP) > 0 {
		go clock.Keep(ctx, s.settings.NTP)
	}
	following := false
	err := network.Connect(ctx, s.settings, func(text string, timeServers []string) {
		s.journal.say("%s", text)
		s.address.Store(text)
		if len(s.settings.NTP) == 0 && len(timeServers) > 0 && !following {
			following = true
			go clock.Keep(ctx, timeServers)
		}
	})
	s.journal.must("network", err)
}

// earliestTime is a date before this program existed. A clock that shows an earlier time is wrong.
var earliestTime = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)

// awaitTime waits for a time server, so that the node does not start in 1970. The node's clock counts from the time at
// which the node started. If that time were 1970, an item stored with a TTL of one hour would have expired by the next
// start.
func (s *system) awaitTime(now func() time.Time, patience time.Duration) {
	for began := time.Now(); now().Before(earliestTime); time.Sleep(pollEvery) {
		if time.Since(began) > patience {
			s.journal.say("the clock says %s, and no time server has answered: items with a TTL will be lost when the clock is corrected. Name a server with ntp = in %s", now().Format(time.DateOnly), machineFile)
			return
		}
	}
}

// served is called each time the node becomes ready.
func (s *system) served() {
	uptime, _, _ := strings.Cut(readFile("/proc/uptime"), " ")
	if uptime == "" {
		uptime = "?"
	}
	s.journal.say("%s serves, %s s after the kernel started%s", s.slots.Running, uptime, s.beforeKernel())
	s.restartOnHang(false) // the watchdog now detects hangs; a stall caused by a busy hypervisor must not restart the machine
	if s.slots.Trial() {
		s.journal.must("the version cannot be marked as good", writable(laterFolder, s.slots.Bless))
	}
}

// failed is called each time the node exits unexpectedly. If the running version has never served clients (it is on
// trial), the whole machine is restarted instead of only the node.
func (s *system) failed(why string) {
	s.journal.say("%s", why)
	if s.slots.Trial() {
		s.journal.say("%s failed to start; restarting the machine, which falls back to the previous version if this version fails again", s.slots.Running)
		s.end(unix.LINUX_REBOOT_CMD_RESTART)
	}
}

// writing has one lock for each partition, so that one writer cannot remount a partition read-only while another is
// writing.
var writing = map[string]*sync.Mutex{bootFolder: {}, laterFolder: {}}

// writable remounts a read-only partition for writing while the callback runs.
func writable(at string, do func() error) error {
	writing[at].Lock()
	defer writing[at].Unlock()
	if err := unix.Mount("", at, "", unix.MS_REMOUNT, ""); err != nil {
		return err
	}
	return errors.Join(do(), unix.Mount("", at, "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
}

// awaitEnd powers the machine off when its power button is pressed, and restarts it on Ctrl-Alt-Del.
func (s *system) awaitEnd() {
	s.journal.must("Ctrl-Alt-Del", unix.Reboot(unix.LINUX_REBOOT_CMD_CAD_OFF))
	keys := make(chan os.Signal, 1)
	signal.Notify(keys, syscall.SIGINT)
	pressed := make(chan struct{}, 1)
	go watchPowerButton(func() { pressed <- struct{}{} })
	how := unix.LINUX_REBOOT_CMD_POWER_OFF
	select {
	case <-keys:
		how = unix.LINUX_REBOOT_CMD_RESTART
	case <-pressed:
	}
	s.stop(how)
}

// stop stops the node, and then restarts or powers off the machine.
func (s *system) stop(how int) {
	s.journal.say("stopping")
	_ = s.node.stopped(func() error { // does not return
		s.end(how)
		return nil
	})
}

// end syncs the disks, and then restarts or powers off the machine.
func (s *system) end(how int) {
	for _, at := range []string{dataFolder, laterFolder, bootFolder} {
		_ = unix.Mount("", at, "", unix.MS_REMOUNT|unix.MS_RDONLY, "") // some of these partitions may not be mounted
	}
	unix.Sync()
	time.Sleep(200 * time.Millisecond) // lets the console print its last lines
	s.journal.must("end", unix.Reboot(how))
	select {}
}
