package numa

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	policyPreferred  = 1 // MPOL_PREFERRED
	policyInterleave = 3 // MPOL_INTERLEAVE
)

// PinLoop locks the calling goroutine to its thread, and pins the thread to the loop's NUMA node, until the returned
// function is called.
func (p *Plan) PinLoop(loop int) (unpin func()) {
	if p.Reason != "" {
		return func() {}
	}
	runtime.LockOSThread()
	if err := setAffinity(p.Nodes[p.LoopNodes[loop]].CPUs); err != nil {
		p.noteFailure(err)
	}
	return func() {
		var all []int
		for _, n := range p.Nodes {
			all = append(all, n.CPUs...)
		}
		_ = setAffinity(all) // this can fail only if the first call failed too
		runtime.UnlockOSThread()
	}
}

// PlaceMemory sets a mapping's NUMA memory policy. The policy applies to the pages that are not yet in memory.
func (p *Plan) PlaceMemory(mapping []byte) {
	if p.Reason != "" || len(p.MemoryNodes) == 0 || len(mapping) == 0 {
		return
	}
	policy := policyInterleave
	if len(p.MemoryNodes) == 1 {
		policy = policyPreferred
	}
	if err := bindMemory(mapping, policy, p.MemoryNodes); err != nil {
		p.noteFailure(err)
	}
}

func bitMask(set []int) []uint64 {
	mask := make([]uint64, slices.Max(set)/64+1)
	for _, n := range set {
		mask[n/64] |= 1 << (n % 64)
	}
	return mask
}

// setAffinity sets the thread's CPU affinity. It does not use unix.CPUSet, which is limited to 1,024 processors.
func setAffinity(cpus []int) error {
	mask := bitMask(cpus)
	if _, _, e := unix.Syscall(unix.SYS_SCHED_SETAFFINITY, 0, uintptr(8*len(mask)), uintptr(unsafe.Pointer(&mask[0]))); e != 0 {
		return os.NewSyscallError("sched_setaffinity", e)
	}
	return nil
}

func bindMemory(mapping []byte, policy int, nodes []int) error {
	mask := bitMask(nodes)
	maskBits := 64*len(mask) + 1 // the kernel ignores the last bit
	_, _, e := unix.Syscall6(unix.SYS_MBIND, uintptr(unsafe.Pointer(unsafe.SliceData(mapping))), uintptr(len(mapping)), uintptr(policy),
		uintptr(unsafe.Pointer(&mask[0])), uintptr(maskBits), 0)
	if e != 0 {
		return os.NewSyscallError("mbind", e)
	}
	return nil
}

// A seccomp filter may kill the process on a forbidden system call instead of returning an error. The filter in
// Debian's unit for redis-server kills it on either of the two system calls above. A process cannot read its own
// filter, so it starts a copy of the program with probeVariable set. The copy makes the calls and exits before main.
const probeVariable = "PANDA_NUMA_PROBE"

func init() {
	if os.Getenv(probeVariable) != "" {
		_ = setAffinity([]int{0})
		_ = bindMemory(nil, policyPreferred, []int{0})
		os.Exit(0)
	}
}

// CheckFilter disables the plan if a seccomp filter would kill the process for the plan's system calls.
func (p *Plan) CheckFilter() {
	if p.Reason != "" {
		return
	}
	if status, _ := os.ReadFile("/proc/self/status"); fieldAfter(string(status), "Seccomp:") == "0" {
		return
	}
	probe := exec.Command("/proc/self/exe")
	probe.Env = []string{probeVariable + "=1"}
	if err := probe.Run(); err != nil {
		p.Reason, p.LoopNodes, p.MemoryNodes = "a system call filter forbids it ("+err.Error()+")", nil, nil
	}
}

// IncomingCPU returns the processor on which a socket's packets arrive, or -1.
func IncomingCPU(fd int) int {
	cpu, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_INCOMING_CPU)
	if err != nil {
		return -1
	}
	return cpu
}
