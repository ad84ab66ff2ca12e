//go:build !linux

package appliance

// monotonicMicroseconds returns 0, because this system has no systemd.
func monotonicMicroseconds() int64 { return 0 }
