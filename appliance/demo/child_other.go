//go:build !linux

package demo

import "syscall"

// childAttributes returns nil, so a node stays in the demo's process group and exits when the terminal closes.
func childAttributes() *syscall.SysProcAttr { return nil }
