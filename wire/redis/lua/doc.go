// Package lua is an interpreter of Lua 5.1 (https://www.lua.org/manual/5.1/): a compiler, a register machine, a garbage
// collector, and the base, coroutine, string, table and math libraries. It has no access to files, and loads no
// bytecode.
//
// # Where it sits
//
// Package script embeds it for EVAL and FCALL. It imports only the standard library, and knows nothing of Redis.
//
//	text ─ lexer ─ parser ─ emitter ─ Chunk ─ State.Load ─ State.Call ─ execute ─ Native
//
// # Types
//
//   - Chunk: compiled text. It is immutable, and States may share it.
//   - State: one interpreter with its own heap. The package has no global state.
//   - Value: any Lua value in 64 bits. It holds a number or a handle, never a Go pointer.
//   - Table: a table of a State.
//   - Native: a function written in Go.
//
// # Memory
//
// A State keeps its strings, tables, closures and coroutines in slots, and a handle is the index of a slot. The
// contents of these objects are in pooled slices. A mark-and-sweep collector frees slots and slices for reuse, so a
// program that has run once runs again without a Go allocation. Every allocation counts against Config.MemoryLimit.
//
// # Invariants
//
//  1. The collector runs only between instructions, when a Native returns, and in Collect, Trim and Shrink. Go code
//     may therefore hold Values in variables until it calls into Lua. During such a call, the Values must be on the
//     stack, reachable from the stack, or pinned.
//  2. Strings are interned: equal strings have equal Values.
//  3. A Lua error is a Go panic, which ProtectedCall and Protect recover. Any method that allocates may raise one.
//  4. If a Lua program controls the length of a loop, the loop counts its steps, so that Config.Poll can end it.
//  5. A call from Lua to Lua does not use Go's stack, and coroutines are not goroutines.
//
// # Limits
//
// As in Lua 5.1: 200 syntax levels, 200 local variables, 60 upvalues, 32 captures, 20,000 nested calls, and 200 nested
// calls through Natives, metamethods and coroutines. In addition: 4 million instructions in a chunk, a million values
// from one call, and 5,000 repetitions in one pattern. Exceeding any limit raises a Lua error.
//
// # Differences from Lua 5.1 in C
//
// A zero byte is an ordinary character in patterns, formats, numerals and messages. Integer arguments have 64 bits.
// collectgarbage cannot stop or tune the collector. The trigonometric functions may differ in the last bit.
//
// # Tests
//
// testdata/*.lua are programs that check themselves; Lua 5.1 in C passes them too. FuzzCompile and FuzzPattern fuzz
// the compiler and the matcher. TestRandomLua in wire/redis runs random programs on this interpreter and on Redis, and
// compares the results.
package lua
