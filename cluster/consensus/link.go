package consensus

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"maps"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

const (
	// frameSizeMax is far above the largest message, which holds about one piece.
	frameSizeMax = 16 << 20

	// queueBytesMax limits the messages that are queued for one node. Further messages are dropped, and Raft resends
	// them.
	queueBytesMax = 64 << 20

	bufferSize = 64 << 10

	dialTimeout    = 2 * time.Second
	redialInterval = 200 * time.Millisecond

	// While data arrives, the receiver sends a one-byte receipt every receiptInterval. A sender that gets no receipt
	// for receiptTimeout reconnects, because after a partition TCP may take minutes to retransmit.
	receiptInterval = time.Second
	receiptTimeout  = 4 * time.Second
)

// A link carries the messages of all groups to one node. Each message is sent as a frame: the length as a little-endian
// u32, followed by the message. A link never blocks its callers, and may lose messages.
type link struct {
	host *Host
	node route.NodeID
	wake chan struct{}
	next *link // in Host.unflushed

	mu        sync.Mutex
	queue     []byte
	unflushed bool
	busy      bool                    // link.run is dialing or writing, and will check the queue afterwards
	tryWrite  func([]byte) (sent int) // writes without blocking; nil if the connection does not support that
}

// send queues a message until the next flush.
func (h *Host) send(to route.NodeID, m *message) {
	l := h.link(to)
	l.mu.Lock()
	defer l.mu.Unlock()
	if start := len(l.queue); start < queueBytesMax {
		l.queue = appendMessage(append(l.queue, 0, 0, 0, 0), m)
		binary.LittleEndian.PutUint32(l.queue[start:], uint32(len(l.queue)-start-4))
	}
	for !l.unflushed {
		l.next = h.unflushed.Load()
		l.unflushed = h.unflushed.CompareAndSwap(l.next, l)
	}
}

func (h *Host) link(node route.NodeID) *link {
	if l := (*h.links.Load())[node]; l != nil {
		return l
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	links := maps.Clone(*h.links.Load())
	if links[node] == nil {
		links[node] = &link{host: h, node: node, wake: make(chan struct{}, 1)}
		if h.links.Store(&links); h.ctx.Err() == nil {
			h.running.Go(links[node].run)
		}
	}
	return links[node]
}

// flush sends the queued messages. It writes them on the calling goroutine if the socket accepts them without blocking.
func (h *Host) flush() {
	if h.unflushed.Load() == nil {
		return
	}
	for l := h.unflushed.Swap(nil); l != nil; {
		l.mu.Lock()
		if !l.busy && l.tryWrite != nil && len(l.queue) <= bufferSize {
			l.queue = l.queue[:copy(l.queue, l.queue[l.tryWrite(l.queue):])]
		}
		if !l.busy && len(l.queue) > 0 {
			l.busy = true
			signal(l.wake)
		}
		next := l.next
		l.unflushed = false
		l.mu.Unlock()
		l = next
	}
}

// run dials whenever there is something to send and no connection.
func (l *link) run() {
	ctx := l.host.ctx
	for {
		select {
		case <-l.wake:
		case <-ctx.Done():
			return
		}
		dialing, cancel := context.WithTimeout(ctx, dialTimeout)
		conn, err := l.host.config.Dial(dialing, l.node, ServiceMessages)
		cancel()
		if err == nil {
			l.write(conn)
		}
		l.mu.Lock()
		l.queue, l.busy, l.tryWrite = nil, true, nil // the queue may start inside a frame
		l.mu.Unlock()
		select {
		case <-time.After(redialInterval):
		case <-ctx.Done():
			return
		}
		l.mu.Lock()
		if l.busy = len(l.queue) > 0; l.busy {
			signal(l.wake)
		}
		l.mu.Unlock()
	}
}

// write sends the queue over a connection until the connection fails.
func (l *link) write(conn net.Conn) {
	ctx, cancel := context.WithCancel(l.host.ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	l.host.running.Go(func() {
		defer cancel()
		var receipts [16]byte
		for conn.SetReadDeadline(time.Now().Add(receiptTimeout)) == nil {
			if _, err := conn.Read(receipts[:]); err != nil {
				return
			}
		}
	})
	tryWrite := nonblockingWriter(conn)
	var spare []byte
	for {
		l.mu.Lock()
		data := l.queue
		if l.busy, l.tryWrite = len(data) > 0, tryWrite; l.busy {
			l.queue = spare[:0]
		}
		l.mu.Unlock()
		if len(data) == 0 {
			select {
			case <-l.wake:
				continue
			case <-ctx.Done():
				return
			}
		}
		if _, err := conn.Write(data); err != nil {
			return
		}
		if spare = data; cap(spare) > 4*bufferSize {
			spare = nil
		}
	}
}

// A receiver reads a connection for serveMessages. Before it blocks, it sends the responses to the messages that it has
// read.
type receiver struct {
	host      *Host
	conn      net.Conn
	receiptAt time.Duration
}

func (r *receiver) Read(p []byte) (int, error) {
	r.host.flush()
	n, err := r.conn.Read(p)
	if now := r.host.now(); err == nil && now >= r.receiptAt {
		r.receiptAt = now + receiptInterval
		if err = r.conn.SetDeadline(time.Now().Add(4 * receiptTimeout)); err == nil {
			_, err = r.conn.Write([]byte{0})
		}
	}
	return n, err
}

func (h *Host) serveMessages(from route.NodeID, conn net.Conn) {
	in := bufio.NewReaderSize(&receiver{host: h, conn: conn}, bufferSize)
	var head [4]byte
	for {
		if _, err := io.ReadFull(in, head[:]); err != nil {
			return
		}
		size := binary.LittleEndian.Uint32(head[:])
		frame := make([]byte, min(size, frameSizeMax)) // a new buffer, because the log's cache retains it
		if _, err := io.ReadFull(in, frame); err != nil {
			return
		}
		m, err := parseMessage(frame)
		if err != nil || size > frameSizeMax || m.from.Node() != from {
			h.config.Log.Warn("closing a connection after a malformed Raft message", "node", from)
			return
		}
		if g := h.group(m.group); g != nil {
			g.receive(&m)
		}
	}
}

// nonblockingWriter returns a function that writes as much as a plain socket accepts without blocking. It returns nil
// for other connections. The function ignores errors, because a later blocking write reports them.
func nonblockingWriter(conn net.Conn) func([]byte) int {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil
	}
	var data []byte
	var sent int
	write := func(fd uintptr) bool {
		sent, _ = syscall.Write(int(fd), data)
		return true
	}
	return func(p []byte) int {
		data, sent = p, 0
		_ = raw.Write(write)
		return max(sent, 0)
	}
}
