// Package resp reads and writes the Redis protocols RESP2 and RESP3
// (https://redis.io/docs/latest/develop/reference/protocol-spec/).
//
// A session of wire/redis passes its input to a Request, and a Writer to the command handlers. The package does no I/O.
//
// # Types
//
//   - Request parses one client's input. Parse finds the next command.
//   - Writer appends a reply to a buffer, in the protocol version that the client chose.
//   - Value is a parsed reply, for clients and tests.
//
// Request.Args point into the input or into the Request's own memory, and are valid until the next
// Parse.
//
// # Invariants
//
//  1. Parse consumes a whole request, or nothing, or the start of a long request. The Request stores that partial
//     input. Input longer than 16 KiB is therefore never rescanned, and a bulk string of 512 MB is held in memory only
//     once.
//  2. Memory grows with the bytes received, not with the declared length.
//  3. The result does not depend on how the input is split into reads.
//
// # Limits
//
// A line is limited to 64 KiB, a bulk string to MaxBulk bytes (proto-max-bulk-len) and a request to MaxQuery
// bytes (client-query-buffer-limit). An unauthenticated client may send 10 arguments of 16 KiB.
package resp
