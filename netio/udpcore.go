package netio

import (
	"net/netip"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/wire"
)

// Limits of a datagramCore.
const (
	datagramsMax  = 16       // datagrams per receive call: enough for the datagrams that arrive while a batch is answered
	datagramBytes = 64 << 10 // the largest IP datagram
	framesMax     = 64       // reply datagrams built before they are sent: 90 KB
	datagramsTurn = 128      // datagrams received or built per turn, after which the connections run: about 0.3 ms
	stallMSMax    = 1000     // replies are dropped if the socket accepts nothing for this long
)

// datagram is a received datagram.
type datagram struct {
	bytes  []byte // a buffer of datagramBytes
	n      int    // bytes received
	source netip.AddrPort
	raw    rawSource // source, in the form that the system calls use
}

// frame is a datagram of a reply.
type frame struct {
	bytes [wire.DatagramMax]byte
	n     int
	to    *datagram
}

// datagramHost provides a datagramCore with sockets, either real or simulated.
type datagramHost interface {
	// receive fills d. It returns the number of datagrams, Again or Broken.
	receive(fd int, d []datagram) int
	// send sends frames in order. It returns the number sent, Again, or Broken if the first one failed.
	send(fd int, f []frame) int
	// wantSend enables or disables Writable events for fd.
	wantSend(fd int, on bool)
	// The method `again` requests a call of datagramCore.turn after the current batch of events.
	again()
}

// datagramCounts holds one loop's UDP counters.
type datagramCounts struct {
	read, written           Counter
	refused, capped, unsent Counter
}

// datagramSocket is one loop's view of a UDP socket. Each loop has its own descriptor for it.
type datagramSocket struct {
	fd       int
	port     uint16
	session  wire.Datagrams
	readable bool // the socket may have more input, and is in datagramCore.waiting
}

// datagramCore manages the UDP sockets of one loop, and contains all logic between an event and a session. Like a Core,
// it makes no system calls, and only one goroutine may call it.
//
// Replies are built one datagram at a time, and sent in batches of up to framesMax. Nothing more is
// received until they have been sent. As in memcached, a send that would block is retried when the
// socket becomes writable, so that a reply larger than the socket's buffer arrives complete. UDP
// replies never wait for Config.Barrier, since a datagram session has no wire.Out.
type datagramCore struct {
	host    datagramHost
	clock   Clock
	sources *sources
	bytes   *Counts // the byte counters, shared with the loop's connections
	counts  datagramCounts

	waiting []*datagramSocket // readable sockets, in the order of their turns

	socket   *datagramSocket // the socket whose datagrams are in the current batch
	batch    []datagram
	received int // number of datagrams in the batch
	next     int // index of the next datagram in the batch
	replying bool
	bucket   bucket // the rate limit of the sender being answered

	frames []frame
	made   int // frames built
	sent   int // frames sent

	nowMS     int64
	left      int   // what remains of datagramsTurn
	stalledMS int64 // when the socket stopped accepting frames; 0 if it is not stalled
	queued    bool  // another turn has been requested
}

func newDatagramCore(h datagramHost, c Clock, s *sources, bytes *Counts) *datagramCore {
	d := &datagramCore{
		host: h, clock: c, sources: s, bytes: bytes,
		batch:  make([]datagram, datagramsMax),
		frames: make([]frame, framesMax),
	}
	memory := make([]byte, datagramsMax*datagramBytes) // pages are touched only as datagrams fill them
	for i := range d.batch {
		d.batch[i].bytes = memory[i*datagramBytes : (i+1)*datagramBytes : (i+1)*datagramBytes]
	}
	return d
}

// event handles events on a socket.
func (d *datagramCore) event(s *datagramSocket, e Events) {
	if e&(Readable|Hangup) != 0 && !s.readable {
		s.readable = true
		d.waiting = append(d.waiting, s)
	}
	if d.stalledMS != 0 {
		if e&Writable == 0 || s != d.socket {
			return
		}
		d.resume()
	}
	if !d.queued {
		d.turn()
	}
}

// turn receives and answers datagrams, up to datagramsTurn.
func (d *datagramCore) turn() {
	d.queued = false
	if d.stalledMS != 0 {
		return
	}
	d.nowMS = d.clock.NowMS()
	d.left = datagramsTurn
	for d.answer() && d.receive() {
	}
}

// answer answers the datagrams in the batch. It returns false when the turn is over.
func (d *datagramCore) answer() bool {
	for d.replying || d.next < d.received {
		switch {
		case d.left <= 0:
			d.later()
			return false
		case !d.replying:
			d.begin(&d.batch[d.next])
		case !d.reply():
			return false
		}
	}
	return d.flush()
}

// begin passes a datagram to the session if the datagram's source is allowed and within its rate limit.
func (d *datagramCore) begin(g *datagram) {
	d.next++
	d.left--
	d.bucket = d.sources.bucketOf(g.source.Addr())
	if d.bucket == refused || g.source.Port() == d.socket.port {
		d.counts.refused.Add(1)
		return
	}
	d.counts.read.Add(1)
	d.bytes.BytesRead.Add(int64(g.n))
	if d.sources.empty(d.bucket, d.nowMS) {
		d.counts.capped.Add(1)
		return
	}
	d.socket.session.Datagram(g.bytes[:g.n], g.source)
	d.replying = true
}

// reply builds the next datagram of a reply. It returns false when the turn is over.
func (d *datagramCore) reply() bool {
	if d.made == framesMax && !d.flush() {
		return false
	}
	f := &d.frames[d.made]
	n, next := d.socket.session.Reply(f.bytes[:], d.nowMS)
	invariant.That(n >= 0 && n <= wire.DatagramMax, "a reply is longer than a datagram")
	if n > 0 {
		if !d.sources.take(d.bucket, n, d.nowMS) {
			d.counts.capped.Add(1)
			d.socket.session.Drop()
			d.replying = false
			return true
		}
		f.n, f.to = n, &d.batch[d.next-1]
		d.made++
		d.left--
	}
	d.replying = next != wire.More
	if next == wire.Yield {
		if d.flush() {
			d.later()
		}
		return false
	}
	return true
}

// flush sends the built frames. It returns false if the socket would block.
func (d *datagramCore) flush() bool {
	for d.sent < d.made {
		n := d.host.send(d.socket.fd, d.frames[d.sent:d.made])
		switch {
		case n > 0:
			bytes := 0
			for i := range d.frames[d.sent : d.sent+n] {
				bytes += d.frames[d.sent+i].n
			}
			d.bytes.BytesWritten.Add(int64(bytes))
			d.counts.written.Add(int64(n))
			d.sent += n
		case n == Again:
			d.stalledMS = max(d.nowMS, 1)
			d.host.wantSend(d.socket.fd, true)
			return false
		default:
			d.counts.unsent.Add(1)
			d.sent++
		}
	}
	d.made, d.sent = 0, 0
	return true
}

// receive fills the batch from the next readable socket. It returns false if there is no input or the turn is over.
func (d *datagramCore) receive() bool {
	for len(d.waiting) > 0 {
		if d.left <= 0 {
			d.later()
			return false
		}
		s := d.waiting[0]
		n := d.host.receive(s.fd, d.batch)
		last := copy(d.waiting, d.waiting[1:])
		d.waiting[last] = s
		if n < len(d.batch) { // also after an error, since later input raises a new event
			d.waiting[last], d.waiting = nil, d.waiting[:last]
			s.readable = false
		}
		if n > 0 {
			d.socket, d.received, d.next = s, n, 0
			return true
		}
	}
	return false
}

// The method `later` asks for another turn.
func (d *datagramCore) later() {
	if !d.queued {
		d.queued = true
		d.host.again()
	}
}

// resume ends a stall.
func (d *datagramCore) resume() {
	d.stalledMS = 0
	d.host.wantSend(d.socket.fd, false)
}

// tick drops the current reply if the socket has been stalled for stallMSMax.
func (d *datagramCore) tick() {
	if d.stalledMS == 0 || d.clock.NowMS()-d.stalledMS < stallMSMax {
		return
	}
	d.resume()
	d.drop()
	d.later()
}

// drop discards the unsent frames and the rest of the current reply.
func (d *datagramCore) drop() {
	d.counts.unsent.Add(int64(d.made - d.sent))
	d.made, d.sent = 0, 0
	if d.replying {
		d.socket.session.Drop()
		d.replying = false
	}
}

// stop tries once to send the built frames, and discards all other work.
func (d *datagramCore) stop() {
	if d.stalledMS == 0 && d.made > d.sent {
		d.flush()
	}
	d.drop()
	d.received, d.next, d.stalledMS, d.queued = 0, 0, 0, false
	clear(d.waiting)
	d.waiting = d.waiting[:0]
}
