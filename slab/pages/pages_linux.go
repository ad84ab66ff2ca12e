//go:build !race

package pages

import (
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// mapNoReserve keeps memory out of the kernel's commit accounting, except under strict overcommit.
const mapNoReserve = unix.MAP_NORESERVE

// AdviseHuge enables or disables transparent huge pages for b. They save a fifth of the CPU time for values of 500 KB,
// and 3 % for small ones. The call has no effect if the kernel lacks huge pages. They stay off if its pages have
// 16 or 64 KiB, because a huge page then has 32 or 512 MiB, and the store would exceed its limit by up to that much.
func AdviseHuge(b []byte, huge bool) {
	advice := unix.MADV_NOHUGEPAGE
	if huge && os.Getpagesize() == 4<<10 {
		advice = unix.MADV_HUGEPAGE
	}
	_ = unix.Madvise(b, advice)
}

// Populate prefaults b.
func Populate(b []byte) error {
	err := unix.Madvise(b, unix.MADV_POPULATE_WRITE)
	if err == unix.EINVAL { // before Linux 5.14
		touch(b)
		return nil
	}
	return err
}

// touch faults in every page without changing its content, because loops may already be using the memory.
func touch(b []byte) {
	for i := 0; i < len(b); i += os.Getpagesize() {
		atomic.AddUint64((*uint64)(unsafe.Pointer(&b[i])), 0)
	}
}

// Discard releases the memory behind b, which then reads as zeros.
func Discard(b []byte) error {
	err := unix.Madvise(b, unix.MADV_DONTNEED)
	if err == unix.EINVAL { // the range is locked
		if err = unix.Munlock(b); err == nil {
			err = unix.Madvise(b, unix.MADV_DONTNEED)
		}
		_ = Lock(b)
	}
	return os.NewSyscallError("madvise", err)
}

// Lock prevents the pages of b from being swapped out once they are touched. All of b counts against RLIMIT_MEMLOCK.
func Lock(b []byte) error {
	const onFault = 1 // MLOCK_ONFAULT
	_, _, errno := unix.Syscall(unix.SYS_MLOCK2, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), onFault)
	if errno != 0 {
		return os.NewSyscallError("mlock2", errno)
	}
	return nil
}

// Strict reports whether accessible memory counts as committed even if it is unused. That is assumed if
// vm.overcommit_memory is 2 or cannot be read.
func Strict() bool {
	mode, err := os.ReadFile("/proc/sys/vm/overcommit_memory")
	return err != nil || len(mode) == 0 || mode[0] == '2'
}

// Physical returns the size of physical memory in bytes.
func Physical() int64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return int64(info.Totalram) * int64(info.Unit)
}
