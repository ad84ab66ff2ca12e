package binlog

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"

	"github.com/pandabeardb/panda/internal/memlimit"
)

const (
	// payloadWindowMax is the window of zstd's highest level.
	payloadWindowMax = 128 << 20
	// payloadBytesKept is the size of the largest transaction after which the decompressor keeps its buffers.
	payloadBytesKept = 1 << 20
	// firstReadBytes is how much of an event must arrive before its size, which may be damaged, is allocated.
	firstReadBytes = 64 << 10
)

// The fields that precede the payload, and the values of payloadMethod.
const (
	payloadEnd    = 0
	payloadSize   = 1
	payloadMethod = 2

	methodZstd = 0
	methodNone = 255
)

// A PayloadReader reads the transactions that MySQL 8 has compressed. The zero value is ready for use.
type PayloadReader struct{ decoder *zstd.Decoder }

// Read passes each event within a PayloadEvent to the callback. It holds only one of them in memory at a time.
func (p *PayloadReader) Read(event []byte, each func(event []byte) error) (err error) {
	d := decodeBody(event)
	size, method := -1, -1
	for field := d.packed(); field != payloadEnd; field = d.packed() {
		switch value := (decoder{rest: d.bytes(d.packed())}); field {
		case payloadSize:
			size = value.packed()
		case payloadMethod:
			method = value.packed()
		}
	}
	body := bytes.NewReader(d.bytes(size))
	if d.bad = d.bad || method != methodZstd && method != methodNone; d.bad {
		return d.err(PayloadEvent)
	}
	if method == methodNone {
		return ReadEvents(body, each)
	}
	if p.decoder == nil {
		p.decoder, err = zstd.NewReader(body, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(payloadWindowMax))
	} else {
		err = p.decoder.Reset(body)
	}
	if err == nil {
		err = ReadEvents(p.decoder, each)
	}
	if size > payloadBytesKept {
		p.decoder = nil
	}
	return err
}

// ReadEvents passes each event of a stream to the callback, which must not keep it.
func ReadEvents(r io.Reader, each func(event []byte) error) error {
	event := make([]byte, HeaderSize, 1024)
	for {
		if _, err := io.ReadFull(r, event[:HeaderSize]); err == io.EOF {
			return nil
		} else if err != nil {
			return fmt.Errorf("%w: %v", ErrCorrupt, err)
		}
		h, err := ParseHeader(event)
		if err != nil {
			return err
		}
		if int(h.Size) > cap(event) && !memlimit.Fits(int64(h.Size)) {
			return fmt.Errorf("an event of %d bytes does not fit in memory", h.Size)
		}
		event = event[:HeaderSize]
		for _, size := range [...]int{min(int(h.Size), firstReadBytes), int(h.Size)} {
			read := len(event)
			event = slices.Grow(event, size-read)[:size]
			if _, err := io.ReadFull(r, event[read:]); err != nil {
				return fmt.Errorf("%w: %v", ErrCorrupt, err)
			}
		}
		if err := each(event); err != nil {
			return err
		}
	}
}
