package rdb

import "syscall"

// yieldCore lets other threads that wait for this core run first.
func yieldCore() { _, _, _ = syscall.RawSyscall(syscall.SYS_SCHED_YIELD, 0, 0, 0) } // it cannot fail
