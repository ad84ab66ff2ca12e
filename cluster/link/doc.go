// Package link is the multiplexed transport for requests between nodes. It carries a request from the client's node to
// the node that owns the request's key.
//
// cluster/forward and cluster/replica send requests through a Client. The other node's event loops serve the
// connection with a Server, and each request runs there in a session of its own protocol:
//
//	forward.session --> Client.Send == TCP or TLS ==> netio --> session.Feed --> protocol session
//	       ^                                                                          |
//	  Batch.done <-- Client.read <=================================== wire.Out <------+
//
// A command therefore means the same on the owner as anywhere else. Requests that a loop sends during a write
// are batched into the next write.
//
// # Types
//
//   - A Client is an automatically reconnecting connection to one node (client.go).
//   - A Poller lets an event loop do the I/O of its plain-text Clients. Goroutines do the I/O of all other Clients.
//   - A Call is a request in flight with its reply, and a Batch counts the calls that one session waits for.
//   - A Server creates the sessions for connections from other nodes (session.go).
//   - A tunnel is a connection that carries one client's bytes unchanged (tunnel.go).
//
// # Layout
//
// Integers are little endian. A request header is followed by the client's own request:
//
//	length u32 | call u32 | epoch u32 | stream u32 | slot u16 | protocol u8 | flags u8
//
// A stream is a session on the other node, opened by the first request that names it. A reply comes in one or
// more pieces, each with this header:
//
//	length u32 | call u32 | flags u8 | upper bits of the length u16 | 0
//
// # Ownership
//
// A Call belongs to the Client from Send until its Batch wakes the session, and otherwise to the session.
// The memory of Reply belongs to the Call. A Client with a Poller belongs to its loop; other goroutines may only close
// it.
//
// # Invariants
//
//  1. Each Call ends exactly once: with a complete reply, or as Moved, Unsent or Failed.
//  2. The requests of one stream run in the order in which they were sent.
//  3. A Call that is Unsent or Moved was not executed, or only so far that it can safely run again (Abandoner,
//     Target.AllSlots). A Failed Call may or may not have been executed.
//  4. A chain is a series of requests that one client has pipelined (Target.Follows). It uses a single connection.
//     After a Call that is Unsent, the rest of its chain is Unsent. After one that is Moved, the chain's later requests
//     for the same slot are Moved (chain.go). Retrying in the original order therefore keeps each slot's order.
//
// The limits are the constants at the top of client.go and session.go.
package link
