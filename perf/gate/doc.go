// Package gate is the benchmark gate: a test that fails when a request does more work than
// testdata/counts.txt records. It measures no time, so a loaded machine gives the same verdict.
//
//	make counts                                                rewrites testdata/counts.txt
//	go test ./perf/gate -run TestCounts -v                     prints the counts and the shared cache lines
//	go test ./perf/gate -run TestCounts -v -rows redis/get -functions 30     shows where the instructions are
//
// The test starts the real binary with two event loops, and perf/steps single-steps requests of two
// connections, one on each loop. A row of the table is one kind of request:
//
//   - instructions: from the loop's wake-up until it waits again, or for SQL from reading the
//     statement to sending its result. own is the part in this module's functions.
//   - allocations, locked instructions and system calls, without the wait for the next request.
//   - shared: the 8-byte words that the request of one connection writes and that of the other
//     uses. Each makes a cache line travel between cores. Lines that are shared only through
//     neighbouring variables are printed too, but cannot fail the test, since the allocator decides them.
//
// # Why it does not fail by chance
//
// The server's clock is frozen and its garbage collector is off. It runs the code for the first
// amd64 processors, whatever cpuid says. What remains, such as hash collisions and sampling, only
// adds work. So each figure is the least that was seen, and a row that is over its limit is
// measured again in up to three new processes before it fails.
//
// Instructions may exceed the table by 3 %, and the other figures not at all. With another Go
// release than the table's, only own instructions are compared, and all figures have 10 % to spare.
// The test fails for a stripped binary, skips where ptrace is refused, and exists only for Linux on amd64.
//
// Counts do not show cache misses, work that is rare such as eviction, or the kernel's time. The
// timed comparisons of `make bench` cover those.
package gate
