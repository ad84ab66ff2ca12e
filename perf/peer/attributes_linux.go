package peer

import "syscall"

// attributes makes the kernel kill a server when the thread that started it exits. That happens only when this process
// exits, because no goroutine ends with a locked thread.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
