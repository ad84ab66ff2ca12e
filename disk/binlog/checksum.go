package binlog

import (
	"encoding/binary"
	"hash/crc32"
	"io"
)

// Events get their checksums when they enter a file, because the checksum covers the end position.

// AddChecksum appends the checksum to a single event. It keeps the event's end position.
func AddChecksum(event []byte) []byte {
	event = append32(event, 0)
	SetSize(event)
	UpdateChecksum(event)
	return event
}

// UpdateChecksum recomputes the checksum with which an event ends.
func UpdateChecksum(event []byte) {
	end := len(event) - checksumSize
	binary.LittleEndian.PutUint32(event[end:], crc32.ChecksumIEEE(event[:end]))
}

// AppendPlaced appends whole events as a file has them from an offset on: with end positions, and optionally with
// checksums.
func AppendPlaced(dst, events []byte, offset uint64, checksum bool) (_ []byte, err error) {
	for len(events) > 0 {
		var event []byte
		if event, events, err = CutEvent(events); err != nil {
			return dst, err
		}
		start := len(dst)
		if dst = append(dst, event...); checksum {
			dst = endEvent(append32(dst, 0), start)
		}
		offset += uint64(len(dst) - start)
		if SetEnd(dst[start:], uint32(offset)); checksum {
			UpdateChecksum(dst[start:])
		}
	}
	return dst, nil
}

// A splitter finds the events in a stream that arrives in arbitrary pieces.
type splitter struct {
	header [HeaderSize]byte
	filled int // bytes of the next header
	left   int // bytes of the current body
}

// cut consumes a part of a header or of a body. It returns a header once that is complete; the caller may modify it.
func (s *splitter) cut(p []byte) (header, body, rest []byte, err error) {
	if n := min(s.left, len(p)); n > 0 {
		s.left -= n
		return nil, p[:n], p[n:], nil
	}
	n := copy(s.header[s.filled:], p)
	if s.filled += n; s.filled < HeaderSize {
		return nil, nil, nil, nil
	}
	h, err := ParseHeader(s.header[:])
	s.filled, s.left = 0, int(h.Size)-HeaderSize
	return s.header[:], nil, p[n:], err
}

// A checksummer is like AppendPlaced with checksums, for a stream.
type checksummer struct {
	splitter
	to     io.Writer
	offset uint32 // of the current event's end
	sum    uint32
}

func (c *checksummer) Write(events []byte) (n int, err error) {
	for rest := events; len(rest) > 0 && err == nil; {
		var header, part []byte
		if header, part, rest, err = c.cut(rest); err != nil || c.filled > 0 {
			break
		}
		if header != nil {
			size := uint32(HeaderSize + c.left + checksumSize)
			c.offset, c.sum, part = c.offset+size, 0, header
			SetLength(header, size)
			SetEnd(header, c.offset)
		}
		c.sum = crc32.Update(c.sum, crc32.IEEETable, part)
		if _, err = c.to.Write(part); err == nil && c.left == 0 {
			_, err = c.to.Write(append32(c.header[:0], c.sum))
		}
	}
	return len(events), err
}
