//go:build !linux

package appliance

import "syscall"

// monotonicMicroseconds returns 0, because this system has no systemd.
func monotonicMicroseconds() int64 { return 0 }

func asChildOfSystemd() *syscall.SysProcAttr { return nil }
