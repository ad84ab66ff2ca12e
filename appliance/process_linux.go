package appliance

import (
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// rlimitValue converts n to this system's type for resource limits.
func rlimitValue(n uint64) uint64 { return n }

// monotonicMicroseconds returns the timestamp that systemd requires in a reload notification.
func monotonicMicroseconds() int64 {
	var now unix.Timespec
	if unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) != nil {
		return 0
	}
	return now.Nano() / 1000
}

// asChildOfSystemd returns attributes that make a successor the child of this process's parent, or nil unless that parent
// is systemd. systemd does not wait for a main process that was not its child when MAINPID named it: `systemctl stop`
// would send SIGKILL right after the stop signal, before the node has saved its data. The successor finds this
// process with package starter.
func asChildOfSystemd() *syscall.SysProcAttr {
	parent := os.Getppid()
	if name, _ := os.ReadFile("/proc/" + strconv.Itoa(parent) + "/comm"); parent != 1 && string(name) != "systemd\n" { // ProtectProc hides process 1
		return nil
	}
	return &syscall.SysProcAttr{Cloneflags: syscall.CLONE_PARENT}
}
