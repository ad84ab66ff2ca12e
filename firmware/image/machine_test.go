package image

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	quickTime  = 45 * time.Second // how long `make test` may wait
	enoughTime = 75 * time.Second // CPU time within which a machine should be serving

	bootTime = 15 * time.Minute // limit for software emulation, including the firmware, on a busy host
	firmware = "/usr/share/OVMF/OVMF_"

	memcachePort, redisPort, mysqlPort, managePort = "11211", "6379", "3306", "22"
)

// A machine is a QEMU guest. It has no outbound network, and only this host can reach it.
type machine struct {
	t       *testing.T
	folder  string
	ports   map[string]string // maps the guest's ports to addresses on this host
	process *exec.Cmd
	ended   sync.WaitGroup
	began   time.Time
}

// imageFile returns the image to boot: the one from `make image-test`, or one built with fast compression.
func imageFile(t *testing.T) string {
	t.Helper()
	if name := os.Getenv("PANDA_IMAGE"); name != "" {
		return name
	}
	testenv.LongOnly(t)
	for _, program := range []string{"qemu-system-x86_64", "apt-get", "objcopy", "depmod", "zstd", "xz", "mkfs.vfat", "mcopy", "sfdisk"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("skipped: the boot image needs ", program)
		}
	}
	out := t.TempDir()
	panda := filepath.Join(out, "panda")
	for _, c := range []*exec.Cmd{
		exec.Command("go", "build", "-o", panda, "../../appliance/cmd/panda"),
		exec.Command("sh", "image.sh", panda, out),
	} {
		c.Env = append(os.Environ(), "IMAGE_KEY="+filepath.Join(out, "key"), "ZSTD_CLEVEL=3") // saves half a minute
		text, err := c.CombinedOutput()
		if c.ProcessState.ExitCode() == 69 {
			t.Skip("skipped: cannot download Debian's packages")
		}
		if err != nil {
			t.Fatalf("%s: %v\n%s", c, err, text)
		}
	}
	return filepath.Join(out, "panda.img")
}

// newMachine creates a machine and copies the image to the start of its disk.
func newMachine(t *testing.T, size int64) *machine {
	t.Helper()
	variables := firmware + "VARS_4M.fd"
	if _, err := os.Stat(variables); err != nil {
		t.Skip("skipped: no firmware for virtual machines: ", err)
	}
	m := &machine{t: t, folder: t.TempDir(), ports: map[string]string{}}
	for from, to := range map[string]string{variables: "vars", imageFile(t): "disk"} {
		b, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(filepath.Join(m.folder, to), b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Truncate(filepath.Join(m.folder, "disk"), size); err != nil {
		t.Fatal(err)
	}
	for _, port := range []string{memcachePort, redisPort, mysqlPort, managePort} {
		m.ports[port] = ports.Address(t)
	}
	t.Cleanup(m.kill)
	return m
}

// put writes a file to the boot partition.
func (m *machine) put(name, text string) {
	m.t.Helper()
	c := exec.Command("mcopy", "-o", "-i", filepath.Join(m.folder, "disk")+"@@1M", "-", "::"+name)
	c.Stdin = strings.NewReader(text)
	if out, err := c.CombinedOutput(); err != nil {
		m.t.Fatalf("mcopy: %v %s", err, out)
	}
}

// cloud creates a NoCloud disk.
func (m *machine) cloud(user string) (file string) {
	m.t.Helper()
	file = filepath.Join(m.folder, "cloud")
	if err := errors.Join(os.WriteFile(file+".user", []byte(user), 0o600), os.WriteFile(file, nil, 0o600), os.Truncate(file, 4<<20)); err != nil {
		m.t.Fatal(err)
	}
	for _, c := range [][]string{{"/sbin/mkfs.vfat", "-n", "CIDATA", file}, {"mcopy", "-i", file, file + ".user", "::user-data"}} {
		if out, err := exec.Command(c[0], c[1:]...).CombinedOutput(); err != nil {
			m.t.Fatalf("%s: %v %s", c[0], err, out)
		}
	}
	return file
}

// disk creates an empty disk, and returns the QEMU arguments that attach it.
func (m *machine) disk(name string) []string {
	m.t.Helper()
	file := filepath.Join(m.folder, name)
	if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Truncate(file, 2<<30)); err != nil {
		m.t.Fatal(err)
	}
	return []string{"-drive", "if=none,id=" + name + ",format=raw,file=" + file, "-device", "virtio-blk-pci,drive=" + name}
}

// start powers the machine on.
func (m *machine) start(more ...string) {
	m.t.Helper()
	forwards := ""
	for inner, outer := range m.ports {
		forwards += ",hostfwd=tcp:" + outer + "-:" + inner
	}
	file := func(name string) string { return filepath.Join(m.folder, name) }
	// Disable erms and fsrm. With them, the kernel would copy memory using an instruction that is emulated byte by
	// byte.
	m.process = exec.Command("nice", append([]string{"-n", "10", "qemu-system-x86_64", // give other tests priority
		"-accel", "tcg,thread=multi", "-cpu", "max,-erms,-fsrm", "-M", "q35", "-m", "1024", "-smp", "2", "-nodefaults", "-display", "none",
		"-drive", "if=pflash,format=raw,unit=0,readonly=on,file=" + firmware + "CODE_4M.fd", "-drive", "if=pflash,format=raw,unit=1,file=" + file("vars"),
		"-serial", "file:" + file("console"), "-netdev", "user,id=n0,restrict=on" + forwards, "-device", "virtio-net-pci,netdev=n0,romfile=",
		"-drive", "if=none,id=s0,file=" + file("disk") + ",format=raw", "-device", "virtio-blk-pci,drive=s0,bootindex=1",
	}, more...)...)
	var said bytes.Buffer
	m.process.Stderr = &said
	m.began = time.Now()
	if err := m.process.Start(); err != nil {
		m.t.Fatal(err)
	}
	p := m.process
	m.ended.Go(func() {
		if err := p.Wait(); err != nil && said.Len() > 0 {
			m.t.Logf("QEMU: %v %s", err, said.String())
		}
	})
}

// kill simulates a power failure.
func (m *machine) kill() {
	if m.process != nil {
		_ = m.process.Process.Kill() // the process may have exited
		m.ended.Wait()
	}
}

func (m *machine) log() string {
	b, _ := os.ReadFile(filepath.Join(m.folder, "console")) // a missing file means no output yet
	return string(b)
}

// await repeats a request until the reply is right, and returns the machine's uptime.
func (m *machine) await(port, request, want string) time.Duration {
	m.t.Helper()
	return m.until(func() (problem string) {
		if got := talk(m.ports[port], request, len(want)); got != want {
			return fmt.Sprintf("the reply to %q is %q", request, got)
		}
		return ""
	})
}

// The method `until` calls the callback repeatedly until the callback reports no problem, and returns the machine's
// uptime.
func (m *machine) until(try func() (problem string)) time.Duration {
	m.t.Helper()
	problem := ""
	for {
		if problem = try(); problem == "" {
			return time.Since(m.began)
		}
		if time.Since(m.began) > bootTime {
			break
		}
		if os.Getenv("PANDA_IMAGE") == "" && time.Since(m.began) > quickTime {
			if used := m.processorTime(); used < enoughTime {
				m.t.Skipf("skipped: the host is busy: in %s the machine got %s of CPU time", quickTime, used)
			}
			break
		}
		<-time.After(50 * time.Millisecond) // there is no notification when the machine is up
	}
	m.t.Fatalf("%s; the console says\n%s", problem, m.log())
	return 0
}

// processorTime returns the emulator's CPU time.
func (m *machine) processorTime() time.Duration {
	const userField, ticks = 11, 100                                         // index among the fields after the name; ticks per second
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.process.Process.Pid)) // an exited process counts as zero
	_, rest, _ := strings.Cut(string(b), ") ")
	f := strings.Fields(rest)
	if len(f) < userField+2 {
		return 0
	}
	user, _ := strconv.Atoi(f[userField])
	system, _ := strconv.Atoi(f[userField+1])
	return time.Duration(user+system) * time.Second / ticks
}

// talk sends a request and returns the reply, or "" if there is none.
func talk(address, request string, size int) string {
	c, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return ""
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(5 * time.Second))
	if _, err := io.WriteString(c, request); err != nil {
		return ""
	}
	reply := make([]byte, size)
	n, _ := io.ReadFull(c, reply)
	return string(reply[:n])
}

// The function `long` skips the test unless `make image-test` is running it. CI does not run that target.
func long(t *testing.T) {
	t.Helper()
	if os.Getenv("PANDA_IMAGE_LONG") == "" {
		t.Skip("PANDA_IMAGE_LONG is not set: this test takes a few minutes, and runs in make image-test")
	}
}
