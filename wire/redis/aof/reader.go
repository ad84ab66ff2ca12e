package aof

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

var (
	// ErrDamaged reports that the file contains something other than commands.
	ErrDamaged = errors.New("aof: the file contains something other than commands")
	// ErrEnd reports that the file ends within a command or a transaction.
	ErrEnd = errors.New("aof: the file ends within a command or transaction")
)

// A Reader reads the commands of a file in order.
type Reader struct {
	in      io.Reader
	buf     []byte
	at      int
	request resp.Request
	within  bool // request holds the first part of a long command

	inTransaction bool
}

const (
	readerBytes = 256 << 10
	// bulkMax replaces proto-max-bulk-len, which may have been raised when the file was written.
	bulkMax = min(1<<40, math.MaxInt/2)
)

// NewReader returns a Reader. The input must be positioned at the start of a file, or after the file's dump.
func NewReader(in io.Reader) *Reader {
	return &Reader{in: in, buf: make([]byte, 0, readerBytes), request: resp.Request{MaxBulk: bulkMax}}
}

// Next returns the next command, which is valid until the next call. It returns io.EOF at the end of the file.
func (r *Reader) Next() (args [][]byte, err error) {
	for {
		if !r.within && r.at < len(r.buf) && r.buf[r.at] == '#' {
			if err := r.skipLine(); err != nil {
				return nil, err
			}
			continue
		}
		n, whole, err := r.request.Parse(r.buf[r.at:])
		r.at += n
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		if whole {
			r.within = false
			if args = r.request.Args; len(args) > 0 {
				r.inTransaction = bytes.EqualFold(args[0], []byte("MULTI")) || r.inTransaction && !bytes.EqualFold(args[0], []byte("EXEC"))
				return args, nil
			}
			continue
		}
		r.within = r.within || n > 0
		if err := r.fill(); err != nil {
			return nil, err
		}
	}
}

func (r *Reader) skipLine() error {
	for {
		for r.at < len(r.buf) {
			r.at++
			if r.buf[r.at-1] == '\n' {
				return nil
			}
		}
		if err := r.fill(); err != nil {
			return err
		}
	}
}

// fill appends more input to the unconsumed bytes of the buffer.
func (r *Reader) fill() error {
	rest := copy(r.buf[:cap(r.buf)], r.buf[r.at:])
	r.buf, r.at = r.buf[:rest], 0
	if rest == cap(r.buf) {
		r.buf = append(r.buf, make([]byte, rest)...)[:rest]
	}
	n, err := r.in.Read(r.buf[rest:cap(r.buf)])
	r.buf = r.buf[:rest+n]
	switch {
	case n > 0:
		return nil
	case err == io.EOF && (rest > 0 || r.within || r.inTransaction):
		return ErrEnd
	}
	return err
}
