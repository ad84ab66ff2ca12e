package netio

import (
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/netio/uring"
)

// The batcher sits between a loop's Cores and its sockets in ModeIOUring.
//
//	epoll_wait -> readAhead: one system call -> turns: read and write only copy -> settle: one system call
//
// It keeps the contract of Host, so the Cores do not know about it:
//
//  1. Bytes are read in order. Input that was read ahead but not consumed is kept, and a socket
//     with such input is not read ahead again. So at most one slot of input is kept per socket.
//  2. A read is short only if the socket had no more input, or if another event will follow.
//  3. Bytes are written in order. A socket has at most one queued send. If the kernel accepts only
//     part of it, the rest is kept as unsent, and writes return Again until it has been sent.
//     So if a client stops reading, the batcher buffers at most sendCopyMax extra bytes for that client.
//  4. A Core calls Flush before it closes a connection gracefully, and keeps the connection open until the batcher has
//     sent all its output.
//  5. No send stays queued while the loop waits, or while a long turn calls Breathe.
const (
	windowMax   = uring.Entries // number of events whose reads and writes are batched together; a larger window would delay the first reply for little gain
	batchMin    = 3             // with fewer operations than this, plain system calls are cheaper
	slotSize    = 4 << 10       // holds a pipeline of 16 sets of 200 bytes; sockets that send more are read directly
	slotStride  = slotSize + 64 // so that the slots' first cache lines do not all map to one cache set
	sendCopyMax = 8 << 10       // a larger reply costs more to copy than its own system call does
	sendsBytes  = 128 << 10     // total size of the queued sends; small enough to stay in the L2 cache
)

// socketFlags is the batcher's state of a descriptor.
type socketFlags uint8

const (
	inputInSlot  socketFlags = 1 << iota // input was read ahead in this window
	inputKept                            // in batcher.kept
	inputLarge                           // the last read would have filled a slot
	sendQueued                           // in batcher.sends
	outputUnsent                         // in batcher.unsent
	hostWaits                            // WantWrite is on
	flushed                              // Flush was called
	socketBroken                         // a system call failed, and no Core has seen the error
)

type socketState struct {
	flags socketFlags
	slot  uint8 // valid if inputInSlot is set
}

// transfer is a socket's part of a submission.
type transfer struct {
	fd   int
	data []byte
}

type batcher struct {
	ring    *uring.Ring // nil in ModeEpoll
	loop    *loop
	sockets []socketState // by descriptor

	slots    []byte
	reads    []transfer // for each slot, the input that has not been consumed
	kept     map[int][]byte
	sendData []byte
	sends    []transfer
	unsent   map[int][]byte
}

func (b *batcher) open(l *loop) error {
	ring, err := uring.Open()
	if err != nil {
		return err
	}
	*b = batcher{
		ring: ring, loop: l,
		slots: make([]byte, windowMax*slotStride), reads: make([]transfer, 0, windowMax), kept: map[int][]byte{},
		sendData: make([]byte, 0, sendsBytes), sends: make([]transfer, 0, uring.Entries), unsent: map[int][]byte{},
	}
	return nil
}

func (b *batcher) close() {
	if b.ring != nil {
		b.ring.Close()
		*b = batcher{}
	}
}

// socket returns the state of fd. The pointer is valid until this method is called with a new descriptor.
func (b *batcher) socket(fd int) *socketState {
	if fd >= len(b.sockets) {
		b.sockets = append(b.sockets, make([]socketState, fd+1-len(b.sockets))...)
	}
	return &b.sockets[fd]
}

func (b *batcher) has(fd int, flags socketFlags) bool {
	return uint(fd) < uint(len(b.sockets)) && b.sockets[fd].flags&flags != 0
}

// settle sends the queued output, and frees the slots.
func (b *batcher) settle() {
	if len(b.sends) > 0 {
		b.submitSends()
	}
	if len(b.reads) > 0 {
		b.keepInput()
	}
}

// forget is called before fd is closed.
func (b *batcher) forget(fd int) {
	if b.ring == nil {
		return
	}
	b.writeEarlier(fd)
	s := b.socket(fd)
	if s.flags&inputInSlot != 0 {
		b.reads[s.slot].data = nil
	}
	delete(b.kept, fd)
	delete(b.unsent, fd)
	*s = socketState{}
}

// Input.

// readAhead reads from the sockets whose turns would begin with a small read.
func (b *batcher) readAhead(events []unix.EpollEvent) {
	if b.ring == nil || len(events) < batchMin {
		return
	}
	for _, e := range events {
		fd := int(e.Fd)
		if _, c := b.loop.conn(fd); c != nil && e.Events == unix.EPOLLIN && c.readsAtOnce() && !b.has(fd, inputKept|inputLarge|socketBroken) {
			b.reads = append(b.reads, transfer{fd, b.slots[len(b.reads)*slotStride:][:slotSize]})
		}
	}
	if len(b.reads) < batchMin {
		b.reads = b.reads[:0]
		return
	}
	for _, r := range b.reads {
		b.ring.Receive(r.fd, r.data)
	}
	for i, n := range b.ring.Submit() {
		r := &b.reads[i]
		r.data = r.data[:max(n, 0)]
		switch s := b.socket(r.fd); {
		case n == slotSize:
			s.flags, s.slot = s.flags|inputInSlot|inputLarge, uint8(i)
		case n > 0:
			s.flags, s.slot = s.flags|inputInSlot, uint8(i)
		case n < 0 && syscall.Errno(-n) != unix.EAGAIN && syscall.Errno(-n) != unix.EINTR:
			s.flags |= socketBroken // a socket reports its error only once
		}
	}
}

// keepInput copies unconsumed input out of the slots.
func (b *batcher) keepInput() {
	for _, r := range b.reads {
		if len(r.data) > 0 {
			b.kept[r.fd] = slices.Clone(r.data)
			b.sockets[r.fd].flags ^= inputInSlot | inputKept
		}
	}
	b.reads = b.reads[:0]
}

// read implements Host.Read.
func (b *batcher) read(fd int, p []byte) int {
	s, n := b.socket(fd), 0
	switch {
	case s.flags&(inputInSlot|inputKept|socketBroken) == 0:
		return s.noteRead(readFD(fd, p))
	case s.flags&socketBroken != 0:
		return Broken
	case s.flags&inputInSlot != 0:
		r := &b.reads[s.slot]
		n = copy(p, r.data)
		if r.data = r.data[n:]; len(r.data) == 0 {
			s.flags &^= inputInSlot
		}
		if s.flags&inputLarge == 0 {
			return n // later input causes a new event
		}
	default:
		n = copy(p, b.kept[fd])
		if b.kept[fd] = b.kept[fd][n:]; len(b.kept[fd]) == 0 {
			delete(b.kept, fd)
			s.flags &^= inputKept
		}
	}
	if n == len(p) {
		return n
	}
	return s.addRead(n, readFD(fd, p[n:]))
}

// readVectors implements Host.ReadVectors.
func (b *batcher) readVectors(fd int, v [][]byte) int {
	s, total := b.socket(fd), 0
	for ; len(v) > 0 && s.flags&(inputInSlot|inputKept|socketBroken) != 0; v = v[1:] {
		n := b.read(fd, v[0])
		if total = s.addRead(total, n); n < len(v[0]) {
			return total
		}
	}
	if len(v) == 0 {
		return total
	}
	return s.noteRead(s.addRead(total, b.loop.readVectorsFD(fd, v)))
}

// noteRead records the size of a direct read, and returns that size.
func (s *socketState) noteRead(n int) int {
	if n >= slotSize {
		s.flags |= inputLarge
	} else if n > 0 {
		s.flags &^= inputLarge
	}
	return n
}

// addRead combines the n bytes already read with the result of the following read.
func (s *socketState) addRead(n, more int) int {
	if n == 0 {
		return more
	}
	if more == Broken {
		s.flags |= socketBroken
	}
	return n + max(more, 0)
}

// Output.

// write implements Host.Write.
func (b *batcher) write(fd int, p []byte) int {
	s := b.socket(fd)
	if s.flags&(sendQueued|outputUnsent|socketBroken) != 0 {
		if n := b.writeEarlier(fd); n != 0 {
			return n
		}
	}
	if len(p) > sendCopyMax || s.flags&(hostWaits|flushed) != 0 {
		return writeFD(fd, p)
	}
	if len(b.sends) == cap(b.sends) || len(b.sendData)+len(p) > cap(b.sendData) {
		b.submitSends()
	}
	start := len(b.sendData)
	b.sendData = append(b.sendData, p...)
	b.sends = append(b.sends, transfer{fd, b.sendData[start:]})
	s.flags |= sendQueued
	return len(p)
}

func (b *batcher) isSendQueued(fd int) bool { return b.has(fd, sendQueued) }

func (b *batcher) submitSends() {
	if len(b.sends) < batchMin {
		for _, t := range b.sends {
			b.finishSend(t, writeFD(t.fd, t.data))
		}
	} else {
		for _, t := range b.sends {
			b.ring.Send(t.fd, t.data)
		}
		for i, n := range b.ring.Submit() {
			b.finishSend(b.sends[i], int(n))
		}
	}
	b.sends, b.sendData = b.sends[:0], b.sendData[:0]
	if l := &b.loop.latency; l.queued > 0 {
		l.record(l.queued)
		l.queued = 0
	}
}

// finishSend keeps the bytes that the socket did not accept. After an error it keeps all the bytes. The next event then
// causes a retry, which distinguishes a full socket from a broken one.
func (b *batcher) finishSend(t transfer, n int) {
	s := &b.sockets[t.fd]
	s.flags &^= sendQueued
	if n < len(t.data) {
		b.unsent[t.fd] = slices.Clone(t.data[max(n, 0):])
		s.flags |= outputUnsent
		b.loop.watchWritable(t.fd, true)
	}
}

// writeEarlier sends fd's queued and unsent output. It returns 0 if none is left, else Again or Broken.
func (b *batcher) writeEarlier(fd int) int {
	s := b.socket(fd)
	if s.flags&sendQueued != 0 {
		b.submitSends()
	}
	if s.flags&outputUnsent != 0 {
		rest := b.unsent[fd]
		if n := writeFD(fd, rest); n == Broken {
			s.flags |= socketBroken
		} else if n < len(rest) {
			b.unsent[fd] = rest[max(n, 0):]
			return Again
		}
		delete(b.unsent, fd)
		s.flags &^= outputUnsent
		b.loop.watchWritable(fd, s.flags&hostWaits != 0)
	}
	if s.flags&socketBroken != 0 {
		return Broken
	}
	return 0
}

// writeUnsentOn retries unsent output when the events e arrive, and returns the events to pass to the Core.
func (b *batcher) writeUnsentOn(fd int, e Events) Events {
	if b.has(fd, outputUnsent) && b.writeEarlier(fd) == Broken {
		return e | Hangup
	}
	return e
}

// flush implements deferring.Flush. A broken socket counts as flushed.
func (b *batcher) flush(fd int) bool {
	b.socket(fd).flags |= flushed
	return b.writeEarlier(fd) != Again
}

// noteWantWrite records a call of Host.WantWrite, and reports whether the poller must watch fd for writability.
func (b *batcher) noteWantWrite(fd int, on bool) bool {
	if b.ring == nil {
		return on
	}
	s := b.socket(fd)
	if s.flags &^= hostWaits; on {
		s.flags |= hostWaits
	}
	return s.flags&(hostWaits|outputUnsent) != 0
}
