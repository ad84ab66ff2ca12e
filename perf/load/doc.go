// Package load is a black-box load generator for memcached's text, meta and binary protocols and
// for Redis's, over TCP, TLS, UDP and unix sockets.
//
// perf calls Run once per measurement, against a server from perf/peer. The generator shares the
// machine with the server, so it is built to use little CPU. Requests are templates in which only
// the key's digits change, replies are compared in place in the read buffer, and a few workers
// drive all connections with edge-triggered epoll.
//
// `panda bench` is the same generator, so its figures match those of the comparisons. For this
// reason appliance/cli may import this package and perf/trace, but nothing else in perf.
//
// # Types
//
//   - Config describes the requests, and Result holds the counts and latencies.
//   - stream holds one connection's requests and expected replies. It does no I/O and reads no
//     clock, so tests drive it with plain bytes and times.
//   - schedule holds the send times of an open loop.
//   - conn is a stream's socket, and the type `secure` is the in-memory TLS layer between the stream and the socket.
//   - worker owns the sockets, clock and epoll instance of some of the streams.
//
// # Closed and open loop
//
// In a closed loop each connection sends Depth requests in one write, and waits for all their
// replies before it sends more.
//
// In an open loop (Rate > 0) request i is due at start + i/Rate, whether or not earlier replies have arrived. Requests
// are assigned to the connections in round-robin order. Latency is measured from the due time, so a server stall counts
// against every request that it delays; this avoids coordinated omission. With Config.Burst, several requests are due
// together and share one write.
//
// A binary batch of more than one request uses quiet commands, so only the hits and the final noop
// are answered. Over UDP each request is one datagram, and a connection waits for each reply before it sends again.
//
// # Ownership
//
// A worker, its goroutine and its streams last for one Run. Workers share only read-only memory:
// the templates and the table of Zipf draws.
//
// # Invariants
//
//  1. Every reply is checked against its request. The first wrong reply ends the run with an error that quotes the
//     reply. A value of 8 bytes or more begins with its key's 8 digits, so another key's value is detected.
//  2. Nothing is allocated per request.
//  3. A run ends after Requests or Duration, or after StallLimit without any reply.
//
// The package needs Linux's epoll and timerfd. Elsewhere Run returns errors.ErrUnsupported.
package load
