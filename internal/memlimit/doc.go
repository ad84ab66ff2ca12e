// Package memlimit keeps the Go heap within the memory that the process may use.
//
// # Where it sits
//
// appliance calls Start with the limit of the machine or cgroup. Code whose memory grows with a
// request (the SQL parser, functions, transactions, temporary tables) calls Fits, directly or through
// a Meter, and fails that request if Fits returns false. Until Start is called, Fits always returns true.
//
// # How the memory is divided
//
//	total      the machine's memory, or the cgroup's limit
//	heap       nine tenths of (total - memory outside the Go heap, such as the keyspace)
//	available  heap, less the buffer pool
//
// Requests may hold two thirds of "available" as live data. The rest is for garbage and for untracked
// allocations. After each collection the package sets the runtime's memory limit to "heap",
// and lowers the GC percentage as the live heap grows.
//
// # Invariants
//
//  1. Fits returns false only after a collection has confirmed that the memory is in use.
//  2. GOGC and GOMEMLIMIT in the environment are never overridden. GOMEMLIMIT also caps "heap".
package memlimit
