//go:build !race && !linux

package pages

import (
	"errors"

	"golang.org/x/sys/unix"
)

// mapNoReserve is not needed, because these kernels overcommit anonymous memory by default.
const mapNoReserve = 0

func AdviseHuge([]byte, bool) {}

// Populate does nothing: loops touch the memory themselves.
func Populate([]byte) error { return nil }

// Discard lets the kernel reclaim the memory behind b. It zeroes b first, because MADV_FREE does not guarantee zeroed
// memory.
func Discard(b []byte) error {
	clear(b)
	return unix.Madvise(b, unix.MADV_FREE)
}

// Lock is not supported, because mlock would fault in all of b.
func Lock([]byte) error { return errors.ErrUnsupported }

func Strict() bool { return false }

// Physical returns 0, so the store reserves only its limit.
func Physical() int64 { return 0 }
