//go:build !race

package pages

import (
	"math"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Mapping is a range of address space. Bytes is the usable part of the field `raw`.
type Mapping struct{ raw, Bytes []byte }

// Growable reports that reserving extra address space costs nothing, so the limit can later be raised to the size of
// physical memory.
const Growable = true

// CheapMax is the size up to which a reservation is cheap. There is no such bound in this build.
const CheapMax = math.MaxInt64

// Reserve maps n bytes of inaccessible address space. It uses no memory, and does not count as committed under strict
// overcommit (overcommit_memory=2).
func Reserve(n int) (Mapping, error) {
	raw, err := unix.Mmap(-1, 0, n+HugePage, unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANON|mapNoReserve)
	if err != nil {
		return Mapping{}, os.NewSyscallError("mmap", err)
	}
	skip := -int(uintptr(unsafe.Pointer(unsafe.SliceData(raw)))) & (HugePage - 1)
	m := Mapping{raw, raw[skip : skip+n : skip+n]}
	AdviseHuge(m.Bytes, true)
	return m, nil
}

// ReserveFile maps the first n bytes of a file.
func ReserveFile(f File, n int) (Mapping, error) {
	m, err := Reserve(n)
	if err != nil {
		return Mapping{}, err
	}
	at := unsafe.Pointer(unsafe.SliceData(m.Bytes))
	if _, err := unix.MmapPtr(int(f.Fd()), 0, at, uintptr(n), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_FIXED); err != nil {
		_ = m.Release()
		return Mapping{}, os.NewSyscallError("mmap", err)
	}
	AdviseHuge(m.Bytes, true)
	return m, nil
}

// WriteTo flushes the first n bytes of the mapping to its file.
func (m Mapping) WriteTo(f File, n int) error {
	if err := unix.Msync(m.Bytes[:n], unix.MS_SYNC); err != nil {
		return os.NewSyscallError("msync", err)
	}
	return f.Sync()
}

// Release unmaps the address space.
func (m Mapping) Release() error {
	if m.raw == nil {
		return nil
	}
	return os.NewSyscallError("munmap", unix.Munmap(m.raw))
}

// Zeroed maps accessible, zeroed memory, which is allocated on first access. If `promised` is true, or under strict
// overcommit, the memory counts as committed at once.
func Zeroed(n int, promised bool) (Mapping, error) {
	flags := unix.MAP_PRIVATE | unix.MAP_ANON
	if !promised {
		flags |= mapNoReserve
	}
	raw, err := unix.Mmap(-1, 0, n, unix.PROT_READ|unix.PROT_WRITE, flags)
	return Mapping{raw, raw}, os.NewSyscallError("mmap", err)
}

// Open makes reserved memory accessible.
func Open(b []byte) error {
	return os.NewSyscallError("mprotect", unix.Mprotect(b, unix.PROT_READ|unix.PROT_WRITE))
}

// Forget zeroes a range after a hole was punched in its file. With a real mapping, the kernel has already done that.
func Forget([]byte) {}
