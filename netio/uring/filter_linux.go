package uring

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// A seccomp filter may kill the process on a forbidden system call instead of returning an error; systemd's filter does
// so by default. A process cannot read its own filter, so it starts a copy of the program with probeVariable set. The
// copy makes the io_uring calls and exits before main.
const probeVariable = "PANDA_URING_PROBE"

func init() {
	if os.Getenv(probeVariable) == "" {
		return
	}
	_ = unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{})
	for _, call := range []uintptr{unix.SYS_IO_URING_SETUP, unix.SYS_IO_URING_ENTER, unix.SYS_IO_URING_REGISTER} {
		syscall.Syscall6(call, ^uintptr(0), 0, 0, 0, 0, 0) // with invalid arguments
	}
	os.Exit(0)
}

// checkFilter returns nil if the process is known to survive the io_uring calls. Otherwise its error matches
// syscall.EPERM.
var checkFilter = sync.OnceValue(func() error {
	if status, _ := os.ReadFile("/proc/self/status"); !bytes.Contains(status, []byte("Seccomp:\t2")) {
		return nil
	}
	probe := exec.Command("/proc/self/exe")
	probe.Env = []string{probeVariable + "=1"}
	if err := probe.Run(); err != nil {
		return fmt.Errorf("a system call filter forbids it (%v): %w", err, syscall.EPERM)
	}
	return nil
})
