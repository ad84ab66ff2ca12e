package client

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"io"
)

// frameHead is the size of a frame's header, which holds the payload's length, the sequence number, and the length
// before compression. The last field is 0 if the frame is not compressed.
const frameHead = 7

// frames is the stream of a connection with CLIENT_COMPRESS. The client's own packets are short, so it sends them
// uncompressed.
type frames struct {
	in       io.Reader
	out      io.Writer
	number   byte
	plain    bytes.Buffer
	body     []byte
	inflater io.ReadCloser
}

func (f *frames) Read(p []byte) (int, error) {
	for f.plain.Len() == 0 {
		if err := f.readFrame(); err != nil {
			return 0, err
		}
	}
	return f.plain.Read(p)
}

func (f *frames) readFrame() (err error) {
	var head [frameHead + 1]byte
	if _, err := io.ReadFull(f.in, head[:frameHead]); err != nil {
		return err
	}
	size, plain := int(binary.LittleEndian.Uint32(head[:])&packetMax), int64(binary.LittleEndian.Uint32(head[4:]))
	f.number, f.body = head[3]+1, append(f.body[:0], make([]byte, size)...)
	if _, err := io.ReadFull(f.in, f.body); err != nil {
		return err
	}
	if plain == 0 {
		f.plain.Write(f.body)
		return nil
	}
	if f.inflater == nil {
		f.inflater, err = zlib.NewReader(bytes.NewReader(f.body))
	} else {
		err = f.inflater.(zlib.Resetter).Reset(bytes.NewReader(f.body), nil)
	}
	if err == nil {
		_, err = io.CopyN(&f.plain, f.inflater, plain)
	}
	return err
}

func (f *frames) Write(p []byte) (written int, err error) {
	for written < len(p) {
		n := min(len(p)-written, packetMax)
		frame := append(binary.LittleEndian.AppendUint32(nil, uint32(n)|uint32(f.number)<<24), 0, 0, 0)
		f.number++
		if _, err := f.out.Write(append(frame, p[written:written+n]...)); err != nil {
			return written, err
		}
		written += n
	}
	return written, nil
}
