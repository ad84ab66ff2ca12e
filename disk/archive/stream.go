package archive

import (
	"bufio"
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
)

const (
	bufferBytes = 64 << 10
	// streamBytes is the most content that panda writes into a stream of several rows. A reader verifies that much content
	// before it returns any of it.
	streamBytes = 1 << 20
)

var errChecksum = fmt.Errorf("%w: a checksum is wrong", ErrDamaged)

// A tolerance selects the errors that a reader tolerates. The reader still returns the content before such an error.
type tolerance int

const (
	readsVerified   tolerance = iota
	readsOpenStream           // the last stream has no end yet
	readsAll
)

// A reader returns the content of consecutive deflate streams, and verifies each one's trailer.
type reader struct {
	file      *io.SectionReader
	input     *bufio.Reader
	tolerance tolerance
	inflate   io.Reader // nil: between two streams
	sum       uint32
	content   bytes.Buffer
	err       error // returned once the buffered content has been read
}

func newReader(f io.ReaderAt, from, to int64, t tolerance) *reader {
	r := &reader{file: io.NewSectionReader(f, from, to-from), tolerance: t}
	r.input = bufio.NewReaderSize(r.file, bufferBytes)
	return r
}

func (r *reader) Read(b []byte) (int, error) {
	for r.content.Len() == 0 {
		if r.err != nil {
			return 0, r.err
		}
		r.err = r.fill()
		if r.err != nil && r.tolerance != readsAll && (r.tolerance == readsVerified || r.err != io.ErrUnexpectedEOF) {
			r.content.Reset()
		}
	}
	return r.content.Read(b)
}

// fill reads the rest of a stream, or the next part of a long one.
func (r *reader) fill() error {
	if r.inflate == nil {
		if _, err := r.input.Peek(1); err != nil {
			return err
		}
		r.inflate, r.sum = flate.NewReader(r.input), 0
	}
	_, err := io.CopyN(&r.content, r.inflate, streamBytes+1)
	if r.sum = crc32.Update(r.sum, crc32.IEEETable, r.content.Bytes()); err != io.EOF {
		return err
	}
	r.inflate = nil
	var trailer [8]byte
	switch _, err = io.ReadFull(r.input, trailer[:]); {
	case err == io.EOF:
		return io.ErrUnexpectedEOF
	case err == nil && binary.LittleEndian.Uint32(trailer[:]) != r.sum:
		return errChecksum
	}
	return err
}

// readRow reads the next row into b, without the row's length prefix. It returns io.EOF at the end of the last stream.
func (r *reader) readRow(b []byte) ([]byte, error) {
	var head [lengthBytes]byte
	_, err := io.ReadFull(r, head[:])
	if err == io.EOF {
		return b, err
	}
	b = b[:0]
	for left := int(binary.LittleEndian.Uint32(head[:])); left > 0 && err == nil; { // a damaged length must not allocate gigabytes
		n := min(left, max(bufferBytes, len(b)))
		b = slices.Grow(b, n)[:len(b)+n]
		_, err = io.ReadFull(r, b[len(b)-n:])
		left -= n
	}
	if _, corrupt := errors.AsType[flate.CorruptInputError](err); corrupt || err == io.EOF || err == io.ErrUnexpectedEOF {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return b, err
}

// A writer appends deflate streams to a file.
type writer struct {
	file      io.WriterAt
	end       int64 // offset of the end of the written data
	pending   bytes.Buffer
	deflate   *flate.Writer
	sum, size uint32
}

func newWriter(f io.WriterAt, end int64) *writer {
	w := &writer{file: f, end: end}
	w.deflate, _ = flate.NewWriter(&w.pending, flate.DefaultCompression) // fails only for a wrong level
	return w
}

func (w *writer) write(row []byte) error {
	if w.size > 0 && int(w.size)+len(row) > streamBytes {
		if err := w.finish(); err != nil {
			return err
		}
		w.deflate.Reset(&w.pending)
		w.sum, w.size = 0, 0
	}
	w.sum, w.size = crc32.Update(w.sum, crc32.IEEETable, row), w.size+uint32(len(row))
	if _, err := w.deflate.Write(row); err != nil || w.pending.Len() < bufferBytes {
		return err
	}
	return w.writePending()
}

func (w *writer) writePending() error {
	n, err := w.file.WriteAt(w.pending.Bytes(), w.end)
	w.end += int64(n)
	w.pending.Next(n)
	return err
}

// flush makes all rows readable from the file. The stream, and its dictionary, continue.
func (w *writer) flush() error { return errors.Join(w.deflate.Flush(), w.writePending()) }

// finish ends the stream.
func (w *writer) finish() error {
	err := w.deflate.Close()
	w.pending.Write(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, w.sum), w.size))
	return errors.Join(err, w.writePending())
}
