package wire

import "net/netip"

// DatagramMax is the maximum size of a reply datagram (memcached's UDP_MAX_PAYLOAD_SIZE). It fits into one Ethernet
// frame, with 72 bytes to spare for tunnel headers.
const DatagramMax = 1400

// Datagrams answers single-datagram requests on one socket of one loop. It keeps no state between requests. Like a
// Session, it does no I/O, starts no goroutine and never blocks. Its methods are called on the loop's goroutine, and do
// not allocate.
type Datagrams interface {
	// Datagram starts a new request, and discards what is left of the previous one. The input slice is borrowed until
	// Drop is called, or until Reply returns More.
	Datagram(in []byte, from netip.AddrPort)

	// Reply builds the next datagram of the reply in dst, which has DatagramMax bytes. It returns the datagram's
	// length, or 0 if there is none. If it also returns Full, the loop calls Reply again at once. If it returns Yield,
	// the loop serves its other sockets first. More means that the reply is complete, and that the memory pinned for it
	// has been released.
	Reply(dst []byte, nowMS int64) (n int, next Next)

	// Drop discards the rest of the request and of its reply.
	Drop()

	// Close is the last call.
	Close()
}

// DatagramCounts holds the UDP totals of a Transport. Datagrams are dropped silently, because an error reply could go
// to a forged address.
type DatagramCounts struct {
	Read    int64 // from allowed sources
	Written int64
	Refused int64 // dropped unparsed because the source is not allowed
	Capped  int64 // requests dropped or cut short by the source's rate limit
	Unsent  int64 // reply datagrams that the socket did not accept
}
