// Package script runs Lua for EVAL and FCALL, with the libraries that Redis gives to scripts: redis (also named server,
// as in Valkey), cjson, cmsgpack, struct and bit.
//
// # Where it sits
//
//	wire/redis ─ Scripts.Get, Libraries.Find ─ Machine.Run ─ lua.State ─ redis.call ─ Host.Run ─ wire/redis
//
// # Types
//
//   - Script: a compiled script. The server has one copy, found by its source or its SHA-1.
//   - Library: the functions of one FUNCTION LOAD.
//   - Machine: one event loop's interpreter. It runs one script at a time.
//   - Cache: one event loop's index of the scripts, which needs no lock.
//   - KeyUse: whether a script can name undeclared keys, by a static analysis (lua.Tracing).
//   - Host: the server, as a script sees it.
//
// # Invariants
//
//  1. The globals and all libraries are read-only (sandbox.go), so no script can affect another.
//  2. A command's arguments are copies of Lua's strings, and stay valid as long as Host.Borrows returns true.
//  3. A command writes its reply after the client's pending output, where reply.go decodes and removes the reply.
//
// # Tests
//
// wire/redis/testdata/scripts.txt and lua.txt have Redis's replies; cjson, cmsgpack and struct are fuzzed.
//
// # Parallel scripts
//
// Scripts run in parallel if their code can name only declared keys (KeyUse). Any other script runs alone and locks
// keys as it uses them, because two such scripts could deadlock, and neither could be rolled back.
package script
