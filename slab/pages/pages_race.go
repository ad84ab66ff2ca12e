//go:build race

package pages

import (
	"io"
	"sync/atomic"
	"unsafe"
)

// Mapping is Go memory in race builds.
type Mapping struct{ Bytes []byte }

// Growable is false, because a reservation uses real memory in race builds.
const Growable = false

// CheapMax is small, because Go zeroes reused heap memory, which makes the whole reservation resident.
const CheapMax = 512 << 20

// Reserve takes the memory from the Go heap.
func Reserve(n int) (Mapping, error) { return Mapping{make([]byte, n)}, nil }

// ReserveFile reads the file into memory, so that race builds can test restarts too.
func ReserveFile(f File, n int) (Mapping, error) {
	m := Mapping{make([]byte, n)}
	if _, err := f.ReadAt(m.Bytes, 0); err != nil && err != io.EOF {
		return Mapping{}, err
	}
	return m, nil
}

// WriteTo writes the first n bytes of the mapping to the file.
func (m Mapping) WriteTo(f File, n int) error {
	if _, err := f.WriteAt(m.Bytes[:n], 0); err != nil {
		return err
	}
	return f.Sync()
}

// Zeroed allocates zeroed memory. If `promised` is true, the mapping is never accessed, so it is left empty.
func Zeroed(n int, promised bool) (Mapping, error) {
	if promised {
		return Mapping{}, nil
	}
	return Reserve(n)
}

// Discard zeroes b, as the kernel would. The stores are atomic, because a prefetch may read b without a lock.
func Discard(b []byte) error {
	for i := 0; i < len(b); i += 8 {
		atomic.StoreUint64((*uint64)(unsafe.Pointer(&b[i])), 0)
	}
	return nil
}

// The remaining functions need no system call in race builds.
func (m Mapping) Release() error { return nil }
func Open([]byte) error          { return nil }
func Forget(b []byte)            { _ = Discard(b) }
func AdviseHuge([]byte, bool)    {}
func Populate([]byte) error      { return nil }
func Lock([]byte) error          { return nil }
func Strict() bool               { return false }
func Physical() int64            { return 0 }
