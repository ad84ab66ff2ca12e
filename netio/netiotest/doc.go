// Package netiotest runs sessions through netio's real connection code over simulated sockets. It makes no system
// calls, starts no goroutines except in DialTLS, and uses a fake clock, so results are deterministic.
//
// It is the Host of a netio.Core, and differs from a server only in its sockets. The tests of netio
// and of the protocols use it:
//
//	l := netiotest.New(t, func(p wire.Peer) wire.Session { return … }, netiotest.Options{})
//	c := l.Dial()
//	c.Send("get a\r\n")                     // runs the loop until it is idle
//	if got := c.Recv(); got != "END\r\n" { … }
//	c.SendSplit("set a 0 0 1\r\nx\r\n", 1)  // one byte at a time
//	c.SetWindow(100)                        // the socket accepts 100 bytes until Recv
//	l.Advance(3 * time.Second)              // advances the clock and runs the ticks
//
// # Types
//
//   - Loop is one event loop with its clock and connections.
//   - Client is the other end of a connection, and TLSClient is a Client that uses TLS.
//   - Options configures the simulated sockets.
//
// # Invariants
//
//  1. Events are edge-triggered, as on real sockets: one per arrival, and none for data that is still unread. If
//     Options.ReadMax shortens a read, another event follows.
//  2. A socket that is closed with unread input, or receives data after closing, is reset, and the client loses what it
//     has not yet received. This is TCP's worst case.
//  3. The test fails unless every session has been closed exactly once when the test ends. It also fails if a session
//     is called after it was closed.
//  4. The test fails if a loop does not become idle within stepsMax batches.
//  5. The test fails if a connection is written, fed or resumed before Options.Barrier has reached the position that
//     its session waits for.
package netiotest
