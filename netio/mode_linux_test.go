package netio_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/netio"
)

// refusedCall is an environment variable. It names the system call that a copy of this test binary must block.
const refusedCall = "PANDA_TEST_REFUSED_CALL"

// socketTests lists the tests that `make test` runs in both modes. The long tier runs all tests.
const socketTests = "TestStop|TestUnconsumedInputOnSockets|TestPipelineNeverRead|TestQuitOnSockets|TestResetOnSockets|TestHalfOpenOnSockets|" +
	"TestUnixSocket|TestLeaveAnswersConnectedClients|TestTLSOnSockets|TestBarrierOnSockets"

// refuseCall makes a system call fail with EPERM in all threads, as Docker's default profile does for the io_uring
// calls.
func refuseCall(number uint32) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the call's number
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: number, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	if _, _, e := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program))); e != 0 {
		return e
	}
	return nil
}

// TestFallbackUnderSeccomp runs tests on real sockets again, in a process that may not use io_uring.
func TestFallbackUnderSeccomp(t *testing.T) {
	if number, err := strconv.Atoi(os.Getenv(refusedCall)); err == nil {
		checkFallback(t, number)
		return
	}
	others := "|TestEcho"
	if !testing.Short() {
		others += "|" + socketTests
	}
	if testenv.Long() {
		others = "|.*"
	}
	for number, tests := range map[int]string{unix.SYS_IO_URING_SETUP: others, unix.SYS_IO_URING_ENTER: "|TestEcho"} {
		child := exec.Command(os.Args[0], "-test.v", "-test.run=^("+t.Name()+tests+")$")
		child.Env = append(os.Environ(), refusedCall+"="+strconv.Itoa(number), "PANDA_IO=")
		out, err := child.CombinedOutput()
		if err != nil {
			t.Fatalf("without system call %d: %v\n%s", number, err, out)
		}
		if strings.Contains(string(out), "--- SKIP: "+t.Name()) {
			t.Skipf("%s", out)
		}
	}
}

// TestMain installs the filter in a copy of the test binary, before any test runs.
func TestMain(m *testing.M) {
	if number, err := strconv.Atoi(os.Getenv(refusedCall)); err == nil {
		errFilter = refuseCall(uint32(number))
	}
	m.Run()
}

var errFilter error

func checkFallback(t *testing.T, number int) {
	if errFilter != nil {
		t.Skipf("no seccomp filter: %v", errFilter)
	}
	s, _ := serve(t, netio.Config{}, openEcho)
	if mode, refusal := s.Mode(); mode != netio.ModeEpoll || refusal == nil || number == unix.SYS_IO_URING_SETUP && !errors.Is(refusal, unix.EPERM) {
		t.Errorf("mode %s because of %v", mode, refusal)
	}
	if _, err := netio.New(netio.Config{Loops: 1, Mode: netio.ModeIOUring}); err == nil {
		t.Error("a server that requires io_uring was created")
	}
}

func TestModeFromEnvironment(t *testing.T) {
	t.Setenv("PANDA_IO", "Epoll")
	s, err := netio.New(netio.Config{Loops: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop(context.Background())
	if mode, refusal := s.Mode(); mode != netio.ModeEpoll || refusal != nil {
		t.Errorf("mode %s because of %v", mode, refusal)
	}
	t.Setenv("PANDA_IO", "fast")
	if _, err := netio.New(netio.Config{Loops: 1}); err == nil || !strings.Contains(err.Error(), "PANDA_IO") {
		t.Errorf("an unknown mode: %v", err)
	}
}
