package appliance

import "golang.org/x/sys/unix"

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
