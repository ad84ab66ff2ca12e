package demo

import "syscall"

// childAttributes returns attributes that make a node exit with the demo, even if the demo is killed. The node has its
// own process group, so that Ctrl-C reaches only the demo.
func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
