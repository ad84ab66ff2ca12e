// Package pages manages virtual memory for package slab: it reserves address space, commits memory
// to it and releases that memory.
//
// Reserving a Mapping uses no memory. A range may be accessed after Open has enabled it. The kernel
// commits memory on first access, or earlier through Populate. Discard releases the memory, after which the
// range reads as zeros.
//
// # Concurrency
//
// The package takes no locks; the owner of a Mapping serializes the calls.
//
// In race builds a Mapping is Go memory, so that the race detector sees every access. Allocation
// then never fails, and Discard zeroes the range.
//
// The tests of package slab cover this package.
//
// # Strict overcommit
//
// With vm.overcommit_memory = 2, or if RLIMIT_DATA refuses the reservation, accessible memory counts as committed. The
// store then reserves its address space as inaccessible, and opens it in steps of 32 MB, one step ahead of use. It
// grows only while it holds 80 MB in reserve for the Go runtime, which exits if it cannot allocate 64 MB at a time.
package pages
