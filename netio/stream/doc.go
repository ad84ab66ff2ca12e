// Package stream provides connections whose sessions may block. Each request runs on its own
// goroutine, and an idle connection has no goroutine.
//
// The package serves protocols, such as wire/mysql, that wait for disks, locks or other nodes. It depends on no
// particular protocol. Sockets and events come from netpoll, which no other package imports. TLS is crypto/tls on the
// same sockets.
//
//	socket readable -> Server.request -> Session.Serve -> Conn.Next … Conn.Send
//
// While a client sends requests in quick succession, the session's goroutine waits on the socket
// directly and bypasses netpoll (direct.go). It waits in a system call if there are few such connections, and
// otherwise in the Go runtime's poller (parker_linux.go).
//
// # Types
//
//   - Server holds the listeners and their connections.
//   - Conn is one connection. Conn.Next reads from it and Conn.Send writes to it; both methods block.
//   - Session is the protocol's handler for a Conn.
//
// # Ownership
//
// One goroutine at a time calls a Session, and only the Session reads and writes its Conn. Any
// goroutine may call Close. The result of Next is valid until Release. A buffer passed to Send may
// be reused once Send has returned nil.
//
// # Invariants
//
//  1. Session.Closed is called exactly once, after all other calls.
//  2. A client that does not read blocks only its own Session, for at most WriteTimeout. A slow client that
//     makes progress is not timed out.
//  3. Unread input is bounded. During an upload Throttle applies backpressure; otherwise the
//     connection is closed at pendingMax.
package stream
