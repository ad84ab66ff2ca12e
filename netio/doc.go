// Package netio moves bytes between sockets and protocol sessions. It provides the event loops, connections, listeners
// and timers, and is independent of any protocol.
//
// The appliance builds a Server, calls Listen with a function that opens a wire.Session, and starts the Server.
// Sessions do not depend on this package.
//
//	poller event -> loop.event -> Core.Event -> read -> Session.Feed -> one write
//
// # Types
//
//   - Server, Config and Listener are the interface to the appliance.
//   - loop is one goroutine with one poller. It is the Host of a Core on real sockets.
//   - poller delivers events and posted tasks, with epoll on Linux and gnet's kqueue elsewhere.
//   - batcher performs all reads of a wake-up in one system call, and all writes in another. It needs io_uring, and is
//     selected by Mode.
//   - Core and Conn hold all logic between a socket event and a session. They make no system calls
//     and read no clock, so netiotest can drive the same Core over simulated sockets.
//   - Each loop has a second Core for encrypted connections. TLS sits between that Core and the sockets. TLSConn is one
//     such connection.
//   - datagramCore is the Core for UDP, and the type `sources` decides which senders that Core serves.
//   - Watched is another file descriptor that a loop polls.
//   - Latency measures the time until a connection has had its turn and its replies are written.
//
// # Ownership
//
// A Core, its connections and their sessions belong to their loop's goroutine. The loop lends its
// read buffer and its wire.Out to the connection whose turn it is. Unconsumed input and unwritten
// output move to a buffer from the loop's pool, so an idle connection owns no buffer.
//
// The Server owns the loop goroutines, the ticker, and one goroutine per TLS handshake. Stop ends them all. No loop
// reads a socket whose handshake is in progress. All loops share the listeners.
//
// # Invariants
//
//  1. A wake-up that finds one request costs at most one read, one Feed and one write. A yielding session's output is
//     held until its input is consumed, within heldTurnsMax and heldBytesMax.
//  2. A connection with unwritten output is neither read nor fed, which limits its output to wire.Out.Cap plus one
//     reply. A wire.Buffering session continues to be fed within its budget (backlog.go).
//  3. A turn has at most turnSteps reads or feeds, after which other connections run. The ready list runs once per
//     batch of events.
//  4. A socket is registered once, edge-triggered, so pausing and resuming reads needs no system call. An event is only
//     a hint to try the operation.
//  5. Session.Close is called exactly once, with the reason, and pinned memory is released exactly once.
//  6. An orderly close delivers all output, even if input is unread (close.go).
//  7. A session that returned Park is resumed on ticks, on Server.Wake and when its output has drained, until it
//     returns something other than Park (parked.go).
//  8. A listener that was handed to another process is neither shut down nor removed, and connections already accepted
//     from it are served (leave.go). A listener that was adopted as Foreign is not shut down or removed either
//     (adopt.go).
//  9. Until wire.Out.Barrier has been passed, the connection is not written, fed, resumed, read, timed out or cut; its
//     events are only recorded. Server.Passed writes the waiting output, and nothing waits for a barrier that has been
//     reached (barrier.go).
//  10. TLS and UDP add no cost to plain connections. TLS connections and UDP sockets are looked up only if no plain
//     connection has the descriptor
//     (loop.eventOther).
//  11. A Core behaves the same in every Mode. To a Core, the batcher looks like a few more kilobytes of socket buffer,
//     which is flushed before a graceful close (batch_linux.go).
//
// With PANDA_IO=epoll, tests and the panda processes that they start run without io_uring.
//
// The limits are defined at the top of the files that enforce them, such as core.go, buffer.go,
// tls.go and udpcore.go.
package netio
