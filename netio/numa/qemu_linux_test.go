package numa

import (
	"bufio"
	"bytes"
	"context"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestInQEMU boots Debian's kernel on two NUMA nodes with two processors each. The guest's init process is this test
// binary, which runs the same test in the guest, against the real panda.
func TestInQEMU(t *testing.T) {
	if os.Getpid() == 1 && os.Getenv("guest") == "numa" {
		checkGuest(t)
		return
	}
	testenv.LongOnly(t)
	kernel := filepath.Join(testenv.Root(t), ".cache/peers/numa-kernel/vmlinuz")
	qemu, err := exec.LookPath("qemu-system-x86_64")
	if _, missing := os.Stat(kernel); err != nil || missing != nil || runtime.GOARCH != "amd64" {
		t.Skip("this test needs amd64, and QEMU and a kernel from install-peers.sh: ", errors.Join(err, missing))
	}
	self, _ := os.Executable()
	if f, err := elf.Open(self); err != nil || f.Section(".interp") != nil {
		t.Skip("this test needs a static test binary: CGO_ENABLED=0")
	}
	initrd := filepath.Join(t.TempDir(), "initrd")
	writeArchive(t, initrd, map[string]string{"init": self, "panda": testenv.Binary(t)})
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	arguments := strings.Fields("-nodefaults -display none -serial stdio -no-reboot -cpu max -m 1G -smp 4,sockets=2,cores=2 " +
		"-object memory-backend-ram,id=m0,size=512M -numa node,memdev=m0,cpus=0-1 -object memory-backend-ram,id=m1,size=512M -numa node,memdev=m1,cpus=2-3")
	out, err := exec.CommandContext(ctx, qemu, append(arguments, "-kernel", kernel, "-initrd", initrd, "-append",
		"console=ttyS0 loglevel=0 panic=-1 cryptomgr.notests guest=numa -- -test.v -test.run=^"+t.Name()+"$")...).CombinedOutput()
	if t.Logf("%s", out); err != nil || !bytes.Contains(out, []byte("--- PASS: "+t.Name()+" ")) {
		t.Error("the test failed in the guest: ", err)
	}
}

// writeArchive writes programs into a cpio archive, in the format that the kernel unpacks.
func writeArchive(t *testing.T, path string, programs map[string]string) {
	var archive []byte
	pad := func() { archive = append(archive, make([]byte, -len(archive)&3)...) }
	add := func(name string, data []byte) {
		archive = fmt.Appendf(archive, "070701%08x%08x%016x%08x%08x%08x%032x%08x%08x%s\x00", 0, 0o100755, 0, 1, 0, len(data), 0, len(name)+1, 0, name)
		pad()
		archive = append(archive, data...)
		pad()
	}
	for name, source := range programs {
		data, err := os.ReadFile(source)
		if err != nil {
			t.Fatal(err)
		}
		add(name, data)
	}
	add("TRAILER!!!", nil)
	if err := os.WriteFile(path, archive, 0o600); err != nil {
		t.Fatal(err)
	}
}

func checkGuest(t *testing.T) {
	for dir, kind := range map[string]string{"/proc": "proc", "/sys": "sysfs", "/dev": "devtmpfs"} {
		if err := errors.Join(os.MkdirAll(dir, 0o755), unix.Mount(kind, dir, kind, 0, "")); err != nil {
			t.Fatal(err)
		}
	}
	fd, _ := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	loopback, _ := unix.NewIfreq("lo")
	loopback.SetUint16(unix.IFF_UP)
	if err := unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, loopback); err != nil {
		t.Fatal(err)
	}
	t.Run("auto", func(t *testing.T) {
		g := startGuestServer(t)
		for _, cpu := range []int{2, 3, 0, 1} { // each node has two idle loops
			g.connectFrom(cpu)
			nodes := g.placement().Nodes
			if got, want := [2]int{nodes[0].Connections, nodes[1].Connections}, map[int][2]int{2: {0, 1}, 3: {0, 2}, 0: {1, 2}, 1: {2, 2}}[cpu]; got != want {
				t.Errorf("after a connection from processor %d the nodes have %v, want %v", cpu, got, want)
			}
		}
		g.check([]string{"0-1", "0-1", "2-3", "2-3"}, "interleave:0-1", " N0=", " N1=")
	})
	t.Run("on", func(t *testing.T) {
		g := startGuestServer(t, "--loops", "2", "--set", "io.numa=on")
		g.connectFrom(2)
		g.check([]string{"0-1", "0-1"}, "prefer:0", " N0=")
	})
	t.Run("few loops", func(t *testing.T) {
		g := startGuestServer(t, "--loops", "2")
		g.connectFrom(2)
		g.check(nil, "")
	})
}

type guestServer struct {
	t   *testing.T
	pid int
}

type placementStatus struct {
	Failure string
	Nodes   []struct{ Connections int }
}

func startGuestServer(t *testing.T, flags ...string) *guestServer {
	server := exec.Command("/panda", append([]string{"serve", "--listen", "127.0.0.1", "--redis-listen", ""}, flags...)...)
	server.Stderr = os.Stderr
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Process.Kill(); _ = server.Wait() })
	g := &guestServer{t, server.Process.Pid}
	for deadline, retry := time.Now().Add(3*time.Minute), time.Tick(200*time.Millisecond); g.placement() == nil; <-retry {
		if time.Now().After(deadline) {
			t.Fatal("the server does not answer")
		}
	}
	return g
}

func (g *guestServer) placement() *placementStatus {
	reply, err := http.Get("http://127.0.0.1:8088/status")
	if err != nil {
		return nil
	}
	defer reply.Body.Close()
	var status struct {
		IO struct{ Placement *placementStatus }
	}
	_ = json.NewDecoder(reply.Body).Decode(&status)
	return status.IO.Placement
}

// connectFrom opens a loopback connection from the given processor, so that the packets arrive on that processor. It
// then stores 4 MB.
func (g *guestServer) connectFrom(cpu int) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer setAffinity([]int{0, 1, 2, 3})
	if err := setAffinity([]int{cpu}); err != nil {
		g.t.Fatal(err)
	}
	c, err := net.Dial("tcp", "127.0.0.1:11211")
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(func() { c.Close() })
	for i, replies := 0, bufio.NewReader(c); i < 8; i++ {
		fmt.Fprintf(c, "set k%d.%d 0 0 500000\r\n%s\r\n", cpu, i, strings.Repeat("v", 500000))
		if line, err := replies.ReadString('\n'); line != "STORED\r\n" {
			g.t.Fatalf("%q, %v", line, err)
		}
	}
}

// check verifies in /proc that the threads are pinned to the expected processors, and that the arena has the expected
// policy and nodes.
func (g *guestServer) check(pinned []string, policy string, pages ...string) {
	proc := "/proc/" + strconv.Itoa(g.pid)
	var got []string
	threads, _ := filepath.Glob(proc + "/task/*/status")
	for _, name := range threads {
		status, _ := os.ReadFile(name)
		if list := fieldAfter(string(status), "Cpus_allowed_list:"); list != "0-3" {
			got = append(got, list)
		}
	}
	if slices.Sort(got); !slices.Equal(got, pinned) {
		g.t.Errorf("threads are pinned to %q, want %q", got, pinned)
	}
	maps, _ := os.ReadFile(proc + "/numa_maps")
	placed := strings.Join(slices.DeleteFunc(strings.Split(string(maps), "\n"), func(line string) bool { return strings.Contains(line, " default") }), "\n")
	if (placed == "") != (policy == "") || slices.ContainsFunc(append(pages, policy), func(s string) bool { return !strings.Contains(placed, s) }) {
		g.t.Errorf("want the policy %q and pages %q in\n%s", policy, pages, placed)
	}
	if failure := g.placement().Failure; failure != "" {
		g.t.Error(failure)
	}
	out, err := exec.Command("/panda", "status").CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte("NUMA")) {
		g.t.Errorf("panda status: %v", err)
	}
	g.t.Logf("%s\n%s", placed, out)
}
