package numa

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

const filterVariable = "PANDA_TEST_FILTER"

// TestFilterThatKills checks, in a copy of the test binary, that a plan is withdrawn under a filter like systemd's.
func TestFilterThatKills(t *testing.T) {
	if os.Getenv(filterVariable) == "" {
		child := exec.Command(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
		child.Env, child.Dir = append(os.Environ(), filterVariable+"=1"), t.TempDir() // so that a core file goes into a temporary directory
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		} else if strings.Contains(string(out), "--- SKIP") {
			t.Skipf("%s", out)
		}
		return
	}
	runtime.LockOSThread()
	for _, c := range []struct {
		call   uint32
		placed bool
	}{{unix.SYS_REBOOT, true}, {unix.SYS_MBIND, false}} {
		filter := []unix.SockFilter{
			{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
			{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: c.call, Jf: 1},
			{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_KILL_PROCESS},
			{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
		}
		program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
		_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
		if _, _, e := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program))); e != 0 {
			t.Skipf("no seccomp filter: %v", e)
		}
		p := Decide(twoSockets.topology("", ""), Request{Loops: 96})
		if p.CheckFilter(); (p.Reason == "") != c.placed {
			t.Fatalf("with a filter that kills on system call %d, the plan's Reason is %q", c.call, p.Reason)
		}
		if !c.placed {
			p.PlaceMemory(make([]byte, 4096))
		}
	}
}
