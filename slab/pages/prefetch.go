//go:build amd64 || arm64

package pages

import "unsafe"

// Prefetch prefetches the cache line at p. It never faults.
//
//go:noescape
func Prefetch(p unsafe.Pointer)

// PrefetchEach prefetches three cache lines at each address.
//
//go:noescape
func PrefetchEach(addresses []unsafe.Pointer)

// PrefetchKiB prefetches 16 cache lines, starting at p.
//
//go:noescape
func PrefetchKiB(p unsafe.Pointer)
