package peer

import "syscall"

// attributes makes the kernel kill a server when the thread that started it exits. Such a thread exits only when this
// process does, because no goroutine ends while it is locked to a thread.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
