// Package gate is the benchmark gate: a test that fails when a request does more work than is recorded in
// testdata/counts.txt.
// It measures no time, so the result is the same on a busy machine.
//
//	make counts                                                             rewrites testdata/counts.txt
//	go test ./perf/gate -run TestCounts -v                                  prints the counts and the shared cache lines
//	go test ./perf/gate -run TestCounts -v -rows redis/get -functions 30    shows the instructions by function
//
// The test starts the real binary with two event loops, and perf/steps single-steps the requests of two
// connections, one on each loop. Each row of the table is one kind of request, with these columns:
//
//   - instructions: counted from the loop's wake-up until it waits again, or for SQL from reading the
//     statement to sending its result. The column "own" counts only this module's functions.
//   - allocations, locked instructions and system calls, excluding the wait for the next request.
//   - shared: the 8-byte words that are written by one connection's request and accessed by the other's. Each such word
//     moves a cache line between cores. False sharing is printed too, but cannot fail the test, because it depends on
//     the allocator. The column is 0 for SQL writes, whose lines are only printed: the group commit shares some hundred words.
//
// # Why it does not fail by chance
//
// The server's clock is frozen and its garbage collector is off. The server runs baseline amd64 code, whatever
// cpuid reports. The remaining sources of variation, such as hash collisions and sampling, can only
// add work. So each figure is the minimum observed, and a row that exceeds its limit is
// measured again in up to three new processes before the test fails.
//
// Instruction counts may exceed the recorded values by 3 %; the other figures have no tolerance. If the Go release
// differs from the one that produced the table, only this module's instructions are compared, and all figures have a
// tolerance of 10 %.
// The test fails for a stripped binary, is skipped if ptrace is refused, and exists only for Linux on amd64.
//
// The counts do not show cache misses, rare work such as eviction, or the kernel's time. The
// timed comparisons of `make bench` cover those.
package gate
