// Package steps counts exactly what one call of a function does in a running Go program: instructions, locked
// instructions, allocations, system calls, and the memory that it touches.
//
// It single-steps the call with ptrace, so the counts do not depend on what else the machine is
// doing, and need no hardware counters. perf/gate uses it on panda's requests.
//
// # Types
//
//   - Process is a child process under ptrace. Skip and Trace each wait for the next call of a
//     function, and leave the calling thread stopped where the function returns.
//   - Trace is what one call did.
//   - Line is a cache line that two calls share.
//
// # What is counted
//
// Attach freezes the program's clock, so no timer fires, nothing expires and the scheduler preempts
// no goroutine. The instructions of the allocator, of stack growth and of the scheduler's bookkeeping
// around system calls depend on the runtime's history, and are left out. An instruction with a REP
// prefix counts once. The trace does not include the kernel's work or the operands of AVX instructions.
//
// # Limits
//
// Linux on amd64 only. The program needs its symbol table, and the call must not park its goroutine.
// All methods of a Process must be called from the goroutine that called Start.
package steps
