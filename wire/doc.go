// Package wire defines the types that all protocols share: the Session that turns a byte stream into replies, and the
// Out that carries the replies.
//
// netio owns the sockets and event loops and drives a Session. A protocol package such as
// wire/memcache or wire/redis implements Session. The two sides depend only on this package, not on each
// other.
//
//	netio loop -> Session.Feed(bytes, *Out) -> command row -> slab -> Out -> one write
//
// # Types
//
//   - Session is the protocol state of one connection. Parked is a Session that can wait for
//     something other than input.
//   - Next is the action that a Session requests after a call, and Reason is why a connection ended.
//   - Out queues the replies of one turn, as copied bytes and pinned memory. A Releaser gets pinned
//     memory back.
//   - Datagrams is the counterpart of Session for UDP. It produces a reply one datagram at a time,
//     as the transport can send them, so even the longest reply needs memory for only one batch.
//   - Transport provides the transport's counters for a protocol's statistics.
//
// # Ownership
//
// All calls on a Session and its Out come from the goroutine that owns the connection. Bytes passed
// to Feed are borrowed until Feed returns. Out owns the bytes of Out.Buf. Bytes passed to Out.Pin
// must stay valid until Out calls Release. Out calls Release exactly once, whether the bytes were written or
// the connection failed.
//
// # Invariants
//
//  1. Replies are sent in the order in which they were appended.
//  2. A Session that returned Full, Yield, More or Park is called again. After it returned Close or
//     Cut, only its Close method is called.
//  3. Each call of Feed makes progress, returns More, or returns Full with an Out.Barrier that has not been passed. So
//     netio never calls Feed in a busy loop.
//  4. A connection's pending output is at most Out.Cap plus one reply.
//  5. Datagrams keeps no state from one datagram to the next.
//  6. Until Out.Barrier has been passed, the connection is neither written nor read, and its
//     session is neither fed nor resumed. The connection can only be closed, which drops the pending output.
package wire
