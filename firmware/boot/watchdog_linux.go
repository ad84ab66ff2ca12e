package boot

import (
	"os"

	"golang.org/x/sys/unix"
)

// watchdogTime is how many seconds the machine may hang before the watchdog restarts it. It is longer than the node's
// heartbeat timeout.
const watchdogTime = 60

// openWatchdog starts the machine's watchdog. The returned function must be called at least once every watchdogTime.
func openWatchdog() (alive func(), err error) {
	f, err := os.OpenFile("/dev/watchdog", os.O_WRONLY, 0)
	if err != nil {
		return func() {}, err
	}
	// A watchdog that is not configurable has a fixed timeout of half a minute or more.
	_ = unix.IoctlSetPointerInt(int(f.Fd()), unix.WDIOC_SETTIMEOUT, watchdogTime)
	return func() { _, _ = f.Write([]byte{0}) }, nil // if the write fails, the machine restarts
}
