package dio

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// A Bell wakes a disk writer goroutine directly through the kernel. A goroutine woken through a channel is queued on
// the sender's processor. While the sender keeps running, another thread must wake up and steal the goroutine. That
// thread first sleeps for 3 µs, which the kernel's timers stretch to 60 µs, half the time of a sync on a fast disk. The
// zero Bell never waits.
type Bell struct {
	fd    int         // an eventfd
	on    bool        // fd is valid
	waits atomic.Bool // a goroutine is in Wait
	poll  [1]unix.PollFd
}

// Open creates the eventfd. If no file descriptor is available, the Bell stays disabled.
func (b *Bell) Open() {
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	b.fd, b.on = fd, err == nil
}

// Close releases the eventfd. Ring must not be called afterwards.
func (b *Bell) Close() {
	if b.on {
		b.on = false
		_ = unix.Close(b.fd)
	}
}

// Ring wakes the goroutine in Wait, and reports whether there was one. Any goroutine may call it, after setting the
// flag that was passed to Wait.
func (b *Bell) Ring() bool {
	if !b.waits.Load() {
		return false
	}
	one := [8]byte{1}
	_, _ = unix.Write(b.fd, one[:]) // fails only if the counter is already saturated
	return true
}

// Wait waits until the flag `asked` is set or the timeout `limit` has passed. The timeout is rounded down to
// milliseconds. Wait returns the flag's value. The other side sets the flag and then calls Ring, so either Ring sees
// the waiter or Wait sees the flag. Only one goroutine may call Wait.
func (b *Bell) Wait(asked *atomic.Bool, limit time.Duration) bool {
	if !b.on {
		return false
	}
	b.waits.Store(true)
	if !asked.Load() {
		b.poll[0] = unix.PollFd{Fd: int32(b.fd), Events: unix.POLLIN}
		if n, _ := unix.Poll(b.poll[:], int(limit/time.Millisecond)); n > 0 {
			var count [8]byte
			_, _ = unix.Read(b.fd, count[:])
		}
	}
	b.waits.Store(false)
	return asked.Load()
}
