package mysql

import (
	"errors"
	"sync"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A packet has a four-byte header: its length, and a sequence number that starts at 0 and is shared by both directions.
// A payload of packetMax bytes continues in the next packet.
const (
	headSize  = 4
	packetMax = 1<<24 - 1
)

// errClosed closes a connection without a reply.
var errClosed = errors.New("the connection is closed")

// A fatal error is sent to the client before the connection closes.
type fatal struct{ error }

func (f fatal) Unwrap() error { return f.error }

// read returns the next packet, which is valid until its command has ended. A packet that exceeds the given size is
// rejected as soon as its header is read.
func (c *conn) read(most int) ([]byte, error) {
	var long []byte // collects a payload that spans several packets
	for {
		head, err := c.in.next(headSize)
		if err != nil {
			return nil, err
		}
		n := int(head[0]) | int(head[1])<<8 | int(head[2])<<16
		if c.compressed {
			c.sequence = c.in.frame // with compression, packet numbers follow the frame numbers
		} else if head[3] != c.sequence {
			return nil, fatal{errno.New(errno.NetPacketsOutOfOrder)}
		} else {
			c.sequence++
		}
		if len(long)+n > most {
			return nil, fatal{errno.New(errno.NetPacketTooLarge)}
		}
		if n >= largeRow && !memlimit.Fits(2*int64(len(long)+n)) {
			return nil, fatal{errno.NoMemory("a packet of this size")}
		}
		body, err := c.in.next(n)
		if err != nil {
			return nil, err
		}
		if n < packetMax && long == nil {
			return body, nil
		}
		c.stream.Throttle()
		long = append(long, body...)
		c.in.release()
		if n < packetMax {
			return long, nil
		}
	}
}

// Output is buffered, and sent when it reaches sendSize or the command ends.
const (
	sendSize   = 16 << 10
	bufferSize = sendSize + 2<<10 // so that the last row usually fits
	bufferMax  = 64 << 10         // larger buffers are not reused
)

var buffers = sync.Pool{New: func() any {
	b := make([]byte, 0, bufferSize)
	return &b
}}

// begin starts a packet at the end of the output and returns its offset.
func (c *conn) begin() int {
	if c.out == nil {
		c.buffer = buffers.Get().(*[]byte)
		c.out = (*c.buffer)[:0]
	}
	c.out = append(c.out, 0, 0, 0, 0)
	return len(c.out) - headSize
}

// The method `end` writes the packet's header, and flushes the output if enough has accumulated.
func (c *conn) end(start int) error {
	if n := len(c.out) - start - headSize; n < packetMax {
		c.head(start, n)
	} else {
		c.split(start, n)
	}
	if len(c.out) >= sendSize {
		return c.flush()
	}
	return nil
}

// split divides a payload of n bytes into packets, and writes their headers.
func (c *conn) split(start, n int) {
	full := n / packetMax
	c.out = append(c.out, make([]byte, full*headSize)...)
	for i := full; i > 0; i-- { // make room for the additional headers, starting at the end
		from := start + headSize + i*packetMax
		copy(c.out[from+i*headSize:], c.out[from:min(from+packetMax, start+headSize+n)])
	}
	for i := range full + 1 {
		c.head(start+i*(headSize+packetMax), min(n-i*packetMax, packetMax))
	}
}

func (c *conn) head(at, n int) {
	c.out[at], c.out[at+1], c.out[at+2], c.out[at+3] = byte(n), byte(n>>8), byte(n>>16), c.sequence
	c.sequence++
}

// flush sends the buffered output and waits until it is written.
func (c *conn) flush() error {
	if len(c.out) == 0 {
		return nil
	}
	var err error
	if c.compressed {
		err = c.deflate(c.out)
	} else {
		err = c.stream.Send(c.out)
	}
	if err != nil {
		c.out, c.buffer = nil, nil // a pending write may still read the buffer
		return errClosed
	}
	c.out = c.out[:0]
	return nil
}

// finish flushes the output and releases the buffer, so that an idle connection holds none.
func (c *conn) finish() error {
	err := c.flush()
	if c.buffer != nil && cap(c.out) <= bufferMax {
		*c.buffer = c.out
		buffers.Put(c.buffer)
	}
	c.out, c.buffer = nil, nil
	return err
}

// appendLength appends a length-encoded integer of one to nine bytes.
func appendLength(dst []byte, n uint64) []byte {
	switch {
	case n < 251:
		return append(dst, byte(n))
	case n < 1<<16:
		return append(dst, 0xfc, byte(n), byte(n>>8))
	case n < 1<<24:
		return append(dst, 0xfd, byte(n), byte(n>>8), byte(n>>16))
	}
	return append(dst, 0xfe, byte(n), byte(n>>8), byte(n>>16), byte(n>>24), byte(n>>32), byte(n>>40), byte(n>>48), byte(n>>56))
}

func appendText[T string | []byte](dst []byte, text T) []byte {
	return append(appendLength(dst, uint64(len(text))), text...)
}

// length reads a length-encoded integer.
func length(p []byte) (n uint64, rest []byte, ok bool) {
	if len(p) == 0 {
		return 0, nil, false
	}
	size := 0
	switch p[0] {
	case 0xfb, 0xff:
		return 0, nil, false
	case 0xfc:
		size = 2
	case 0xfd:
		size = 3
	case 0xfe:
		size = 8
	default:
		return uint64(p[0]), p[1:], true
	}
	if len(p) <= size {
		return 0, nil, false
	}
	for i := size; i > 0; i-- {
		n = n<<8 | uint64(p[i])
	}
	return n, p[size+1:], true
}

// The function `counted` reads a length-encoded string.
func counted(p []byte) (text, rest []byte, ok bool) {
	n, rest, ok := length(p)
	if !ok || n > uint64(len(rest)) {
		return nil, nil, false
	}
	return rest[:n:n], rest[n:], true
}
