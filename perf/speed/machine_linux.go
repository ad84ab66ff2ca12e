package speed

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"time"

	"github.com/klauspost/cpuid/v2"
	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/perf/peer"
)

func describeMachine() string {
	var system unix.Utsname
	_ = unix.Uname(&system) // it cannot fail
	return fmt.Sprintf("%s, %d processors, Linux %s", cpuid.CPU.BrandName, runtime.NumCPU(), majorMinor(unix.ByteSliceToString(system.Release[:])))
}

func majorMinor(release string) string {
	var major, minor int
	_, _ = fmt.Sscanf(release, "%d.%d", &major, &minor)
	return fmt.Sprintf("%d.%d", major, minor)
}

// systemCallNS returns the duration of an empty system call, taken from the fastest of several runs.
func systemCallNS() int64 {
	const calls = 2000
	fastest := time.Hour
	for range 20 {
		start := time.Now()
		for range calls {
			unix.Getppid()
		}
		fastest = min(fastest, time.Since(start))
	}
	return fastest.Nanoseconds() / calls
}

// The function `separate` pins the servers to one processor and this process to the others, until `restore` is called.
func separate(servers []*peer.Server) (restore func(), err error) {
	var all, first unix.CPUSet
	if err := unix.SchedGetaffinity(0, &all); err != nil || all.Count() < 2 {
		return nil, errors.Join(errors.New("the comparison needs two processors"), err)
	}
	others := all
	for cpu := 0; first.Count() == 0; cpu++ {
		if all.IsSet(cpu) {
			first.Set(cpu)
			others.Clear(cpu)
		}
	}
	for _, s := range servers {
		err = errors.Join(err, pin(s.PID, &first))
	}
	if err != nil {
		return nil, err
	}
	return func() { _ = pin(os.Getpid(), &all) }, pin(os.Getpid(), &others)
}

// pin pins all threads of a process. Threads that are created later inherit the affinity.
func pin(pid int, cpus *unix.CPUSet) error {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	for _, thread := range threads {
		tid, _ := strconv.Atoi(thread.Name())
		if e := unix.SchedSetaffinity(tid, cpus); e != nil && e != unix.ESRCH {
			return os.NewSyscallError("sched_setaffinity", e)
		}
	}
	return err
}
