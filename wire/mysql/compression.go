package mysql

import (
	"bytes"
	"compress/zlib"
	"io"
	"sync"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/netio/stream"
)

// With CLIENT_COMPRESS, packets travel in frames. A frame has a seven-byte header (length, sequence number,
// uncompressed length) and a zlib payload. An uncompressed length of 0 means that the payload is not compressed.
const (
	frameHead = 7
	frameMin  = 50 // shorter frames are not compressed
)

// input is the source of a connection's packets.
type input struct {
	stream     *stream.Conn
	compressed bool
	frame      byte   // the next frame's number
	plain      []byte // decompressed data; the unread part starts at the offset `at`
	at         int
	inflater   io.ReadCloser
}

func (in *input) next(n int) ([]byte, error) {
	if !in.compressed {
		return in.stream.Next(n)
	}
	for len(in.plain)-in.at < n {
		if err := in.inflate(); err != nil {
			return nil, err
		}
	}
	in.at += n
	return in.plain[in.at-n : in.at : in.at], nil
}

// release frees the bytes that input.next has returned.
func (in *input) release() {
	if !in.compressed {
		in.stream.Release()
	} else if in.at == len(in.plain) {
		in.plain, in.at = nil, 0
	}
}

// The method `waiting` reports whether decompressed bytes are unread. The poller reports no event for them.
func (in *input) waiting() bool { return in.at < len(in.plain) }

func (in *input) inflate() error {
	head, err := in.stream.Next(frameHead)
	if err != nil {
		return err
	}
	size := int(head[0]) | int(head[1])<<8 | int(head[2])<<16
	plain := int(head[4]) | int(head[5])<<8 | int(head[6])<<16
	if head[3] != in.frame {
		return fatal{errno.New(errno.NetPacketsOutOfOrder)}
	}
	in.frame++
	body, err := in.stream.Next(size)
	if err != nil {
		return err
	}
	defer in.stream.Release()
	rest := in.plain[in.at:] // slices returned earlier stay valid
	if plain == 0 {
		in.plain, in.at = append(append(make([]byte, 0, len(rest)+size), rest...), body...), 0
		return nil
	}
	larger := make([]byte, len(rest)+plain)
	copy(larger, rest)
	in.plain, in.at = larger, 0
	if err := in.unpack(larger[len(rest):], body); err != nil {
		return fatal{errno.New(errno.NetUncompressError)}
	}
	return nil
}

func (in *input) unpack(dst, body []byte) (err error) {
	if in.inflater == nil {
		in.inflater, err = zlib.NewReader(bytes.NewReader(body))
	} else {
		err = in.inflater.(zlib.Resetter).Reset(bytes.NewReader(body), nil)
	}
	if err == nil {
		_, err = io.ReadFull(in.inflater, dst)
	}
	return err
}

// deflaters are pooled because they are large and used only briefly.
var deflaters = sync.Pool{New: func() any {
	w, err := zlib.NewWriterLevel(nil, zlib.BestSpeed)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return w
}}

// deflate sends packets in frames.
func (c *conn) deflate(p []byte) error {
	for len(p) > 0 {
		n := min(len(p), packetMax)
		frame := bytes.NewBuffer(make([]byte, frameHead, frameHead+n/2))
		plain := n
		if n < frameMin {
			frame.Write(p[:n])
			plain = 0
		} else {
			w := deflaters.Get().(*zlib.Writer)
			w.Reset(frame)
			w.Write(p[:n]) // writing to a buffer cannot fail
			w.Close()
			deflaters.Put(w)
		}
		if frame.Len()-frameHead >= n && plain > 0 { // compression saves nothing
			frame.Truncate(frameHead)
			frame.Write(p[:n])
			plain = 0
		}
		b := frame.Bytes()
		size := len(b) - frameHead
		b[0], b[1], b[2], b[3] = byte(size), byte(size>>8), byte(size>>16), c.in.frame
		b[4], b[5], b[6] = byte(plain), byte(plain>>8), byte(plain>>16)
		c.in.frame++
		if err := c.stream.Send(b); err != nil {
			return err
		}
		p = p[n:]
	}
	return nil
}
