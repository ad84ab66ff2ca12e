package sqlproxy

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"io"
	"net"
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/memlimit"
	"github.com/pandabeardb/panda/internal/varbin"
)

// A frameKind is the type of a message on a stream. A frame consists of a 4-byte payload length, the kind, and the
// payload.
type frameKind byte

const (
	// Frames that the front sends.
	frameCall frameKind = iota
	frameRequest
	frameProceed   // answers frameAnnounce
	frameFilePiece // answers frameFile
	frameFileEnd
	frameAcknowledge // from a semi-synchronous slave

	// Frames that the front receives.
	frameAnswer
	frameColumns
	frameRow
	frameEnd
	frameFile
	frameAnnounce
	frameStatementEnded
	frameReply
	frameDumpStart
	frameEvent
	frameFlush
)

const (
	frameHead = 5
	// frameMax has room for the longest packet and the longest row of the protocol, each 1 GB.
	frameMax = 1<<30 + 1<<26
	// flushSize is how many bytes of results are collected before they are sent.
	flushSize = 16 << 10
)

var errFrameTooLarge = errors.New("a message between two nodes is too large")

// A stream is a connection between two nodes. It carries one call or one session at a time.
type stream struct {
	conn   net.Conn
	node   route.NodeID
	closed atomic.Bool

	in      *bufio.Reader
	payload []byte
	out     []byte // frames that have not been sent
	start   int    // offset of the last frame
	flushes int

	encoded bytes.Buffer
	encoder *gob.Encoder
	objects bytes.Reader
	decoder *gob.Decoder
}

func newStream(conn net.Conn, node route.NodeID) *stream {
	s := &stream{conn: conn, node: node, in: bufio.NewReader(conn)}
	s.encoder, s.decoder = gob.NewEncoder(&s.encoded), gob.NewDecoder(&s.objects)
	return s
}

// close may be called from any goroutine, and does not wait for the other node.
func (s *stream) close() {
	if s.closed.Swap(true) {
		return
	}
	if encrypted, ok := s.conn.(interface{ NetConn() net.Conn }); ok { // TLS would try to send an alert
		encrypted.NetConn().Close()
	}
	s.conn.Close()
}

// begin starts a frame. The caller appends the payload to the result, and passes that slice to stream.end.
func (s *stream) begin(kind frameKind) []byte {
	s.start = len(s.out)
	return append(s.out, 0, 0, 0, 0, byte(kind))
}

// end completes a frame, and flushes the buffer if it is large enough.
func (s *stream) end(out []byte) error {
	size := len(out) - s.start - frameHead
	if size > frameMax {
		return errFrameTooLarge
	}
	binary.LittleEndian.PutUint32(out[s.start:], uint32(size))
	if s.out = out; len(out) < flushSize {
		return nil
	}
	return s.flush()
}

// send completes a frame and flushes the buffer.
func (s *stream) send(out []byte) error {
	if err := s.end(out); err != nil {
		return err
	}
	return s.flush()
}

func (s *stream) flush() error {
	if len(s.out) == 0 {
		return nil
	}
	_, err := s.conn.Write(s.out)
	if s.out, s.flushes = s.out[:0], s.flushes+1; cap(s.out) > scratchMax {
		s.out = nil
	}
	return err
}

// receive returns the next frame, which is valid until the next call.
func (s *stream) receive() (frameKind, []byte, error) { return s.receiveInto(&s.payload) }

func (s *stream) receiveInto(buffer *[]byte) (frameKind, []byte, error) {
	head, err := s.in.Peek(frameHead)
	if err != nil {
		return 0, nil, err
	}
	size, kind := int(binary.LittleEndian.Uint32(head)), frameKind(head[4])
	s.in.Discard(frameHead)
	var payload []byte
	switch {
	case size <= scratchMax:
		*buffer = slices.Grow((*buffer)[:0], max(size, 1))
		payload = (*buffer)[:size]
	case size > frameMax || !memlimit.Fits(int64(size)):
		return 0, nil, errFrameTooLarge
	default:
		payload = make([]byte, size)
	}
	_, err = io.ReadFull(s.in, payload)
	return kind, payload, err
}

func (s *stream) sendObject(kind frameKind, object any) error {
	defer func() { s.encoded = bytes.Buffer{} }()
	if err := s.encoder.Encode(object); err != nil {
		return err
	}
	return s.send(append(s.begin(kind), s.encoded.Bytes()...))
}

func (s *stream) receiveObject(want frameKind, object any) error {
	kind, payload, err := s.receive()
	if err != nil {
		return err
	}
	if kind != want {
		return varbin.ErrMalformed
	}
	s.objects.Reset(payload)
	defer s.objects.Reset(nil)
	return s.decoder.Decode(object)
}
