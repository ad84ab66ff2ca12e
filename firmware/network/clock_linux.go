package network

import (
	"time"

	"golang.org/x/sys/unix"
)

// SystemClock returns a Clock that adjusts the kernel's time.
func SystemClock(notify func(string)) *Clock {
	return &Clock{
		Tell: notify,
		Set: func(offset time.Duration) error {
			t := unix.NsecToTimeval(time.Now().Add(offset).UnixNano())
			if err := unix.Settimeofday(&t); err != nil {
				return err
			}
			return markSynchronized()
		},
		Drift: func(offset time.Duration) error {
			if _, err := unix.Adjtimex(&unix.Timex{Modes: unix.ADJ_OFFSET_SINGLESHOT, Offset: offset.Microseconds()}); err != nil {
				return err
			}
			return markSynchronized()
		},
	}
}

// markSynchronized marks the clock as synchronized, which makes the kernel update the hardware clock.
func markSynchronized() error {
	_, err := unix.Adjtimex(&unix.Timex{Modes: unix.ADJ_STATUS | unix.ADJ_MAXERROR | unix.ADJ_ESTERROR})
	return err
}
