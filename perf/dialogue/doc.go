// Package dialogue holds the code that the verifying clients share: a connection that sends batches of
// requests, and values whose every byte is predictable.
//
// perf/checker uses it to verify a running server, and perf/crash to verify recovery. It imports no
// other package of this module.
//
// # Types
//
//   - Conn is a connection. Speak sends a batch while it reads the replies.
//   - Part is a run of bytes derived from the key, the writer, a version and the length, so that a
//     wrong, torn, mixed or stale value never compares equal. append and prepend create values with
//     several parts.
//   - Mix lists kinds of requests with their frequencies.
package dialogue
