package rdb

import (
	"encoding/binary"
	"errors"
	"io"
	"math"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/internal/memlimit"
)

// input reads the primitive encodings of files and payloads. The first error is sticky, and later reads return zero
// values, so a loop over n elements must check `ok` on each iteration.
type input struct {
	file io.Reader // nil if buf holds the whole input
	buf  []byte
	at   int
	err  error

	summed int    // how much of buf is included in crc
	crc    uint64 // checksum of the input so far
	read   int64  // bytes of the file that precede buf
	total  func(read int64)

	key, value, blob []byte // reusable string buffers

	copies bool // consumed bytes are also appended to `copied`
	from   int  // how much of buf has been copied
	copied []byte
}

const (
	inputBytes = 256 << 10
	// maxString is the store's longest value. It exceeds the 512 MB of a container's element, because memcache's -I and
	// proto-max-bulk-len can be raised, and because a stream's listpack adds to its longest entry.
	maxString = 1 << 30
)

// The first byte of a length selects its encoding.
const (
	lengthPlain   = 0 << 6 // 6 bits
	lengthMore    = 1 << 6 // 14 bits
	lengthSpecial = 3 << 6
	length32      = 0x80
	length64      = 0x81

	encodedInt8  = 0
	encodedInt16 = 1
	encodedInt32 = 2
	encodedLZF   = 3
)

func (in *input) ok() bool { return in.err == nil }

func (in *input) fail(err error) {
	if in.err == nil {
		in.err = err
	}
	in.at = len(in.buf)
	in.summed = in.at
}

// fill reads more input, and keeps the unconsumed bytes. It returns false at the end of the input.
func (in *input) fill() bool {
	if in.file == nil || in.err != nil {
		return false
	}
	in.sum()
	in.copy()
	rest := copy(in.buf[:cap(in.buf)], in.buf[in.at:])
	in.read += int64(in.at)
	if in.total != nil {
		in.total(in.read)
	}
	in.at, in.summed, in.from = 0, 0, 0
	n, err := in.file.Read(in.buf[rest:cap(in.buf)])
	in.buf = in.buf[:rest+n]
	if err != nil && !errors.Is(err, io.EOF) {
		in.fail(err)
		return false
	}
	return n > 0 || err == nil && in.fill()
}

// sum returns the checksum of all consumed bytes.
func (in *input) sum() uint64 {
	in.crc = sum(in.crc, in.buf[in.summed:in.at])
	in.summed = in.at
	return in.crc
}

// copy appends the bytes consumed since the last call to the buffer `copied`.
func (in *input) copy() {
	if in.copies {
		in.copied = append(in.copied, in.buf[in.from:in.at]...)
		in.from = in.at
	}
}

var noBytes [16]byte

// take consumes and returns the next n bytes, at most 16. It returns zeros if the input is too short.
func (in *input) take(n int) []byte {
	for len(in.buf)-in.at < n {
		if !in.fill() {
			in.fail(ErrEnd)
			return noBytes[:n]
		}
	}
	b := in.buf[in.at : in.at+n]
	in.at += n
	return b
}

func (in *input) byte() byte     { return in.take(1)[0] }
func (in *input) uint32() uint32 { return binary.LittleEndian.Uint32(in.take(4)) }
func (in *input) uint64() uint64 { return binary.LittleEndian.Uint64(in.take(8)) }

// length reads a length. If `special` is true, n is the encoding of the following string instead.
func (in *input) length() (n uint64, special bool) {
	switch b := in.byte(); {
	case b&lengthSpecial == lengthPlain:
		return uint64(b), false
	case b&lengthSpecial == lengthMore:
		return uint64(b&^lengthSpecial)<<8 | uint64(in.byte()), false
	case b&lengthSpecial == lengthSpecial:
		return uint64(b &^ lengthSpecial), true
	case b == length32:
		return uint64(binary.BigEndian.Uint32(in.take(4))), false
	case b == length64:
		return binary.BigEndian.Uint64(in.take(8)), false
	}
	in.fail(ErrDamaged)
	return 0, false
}

// count reads a plain length. A loop over that many elements must stop at the first error.
func (in *input) count() uint64 {
	n, special := in.length()
	if special {
		in.fail(ErrDamaged)
		return 0
	}
	return n
}

// string reads a string and appends it to dst.
func (in *input) string(dst []byte) []byte {
	n, special := in.length()
	if !special {
		return in.bytes(dst, n)
	}
	switch n {
	case encodedInt8:
		return strconv.AppendInt(dst, int64(int8(in.byte())), 10)
	case encodedInt16:
		return strconv.AppendInt(dst, int64(int16(binary.LittleEndian.Uint16(in.take(2)))), 10)
	case encodedInt32:
		return strconv.AppendInt(dst, int64(int32(in.uint32())), 10)
	case encodedLZF:
		return in.packed(dst)
	}
	in.fail(ErrDamaged)
	return dst
}

// bytes reads n bytes and appends them to dst. It allocates only as data arrives, so a false length cannot exhaust
// memory.
func (in *input) bytes(dst []byte, n uint64) []byte {
	switch {
	case n > maxString:
		in.fail(ErrTooLong)
	case in.file == nil && n > uint64(len(in.buf)-in.at):
		in.fail(ErrEnd)
	}
	for n > 0 && in.ok() {
		if in.at == len(in.buf) && !in.fill() {
			in.fail(ErrEnd)
			break
		}
		part := in.buf[in.at:]
		part = part[:min(uint64(len(part)), n)]
		if cap(dst)-len(dst) < len(part) && n > inputBytes {
			dst = slices.Grow(dst, memlimit.NextCapacity(len(dst)+len(part), len(dst)+int(n))-len(dst))
			memlimit.NoteLarge(cap(dst))
		}
		dst = append(dst, part...)
		in.at += len(part)
		n -= uint64(len(part))
	}
	return dst
}

func (in *input) packed(dst []byte) []byte {
	short, long := in.count(), in.count()
	switch {
	case long > short*lzfRatioMax:
		in.fail(ErrDamaged)
	case long > maxString:
		in.fail(ErrTooLong)
	}
	in.blob = in.bytes(in.blob[:0], short)
	if !in.ok() {
		return dst
	}
	if in.file == nil && long > inputBytes && !memlimit.Fits(int64(long)) { // a client's payload of a few MB can claim 1 GB
		in.fail(ErrTooLong)
		return dst
	}
	if int(long) > cap(dst) {
		memlimit.NoteLarge(int(long))
	}
	dst, ok := unpack(slices.Grow(dst, int(long)), in.blob, int(long))
	if !ok {
		in.fail(ErrDamaged)
	}
	return dst
}

// skip reads a string and discards it.
func (in *input) skip() { in.value = in.string(in.value[:0]) }

// text reads a short string.
func (in *input) text() string {
	in.value = in.string(in.value[:0])
	return string(in.value)
}

// score reads a sorted set's score in the text form that Redis used before RDB version 8.
func (in *input) score() float64 {
	switch n := in.byte(); n {
	case 253:
		return math.NaN()
	case 254:
		return math.Inf(1)
	case 255:
		return math.Inf(-1)
	default:
		in.value = in.bytes(in.value[:0], uint64(n))
		return in.number(in.value)
	}
}

// number parses a score that is stored as a string.
func (in *input) number(b []byte) float64 {
	v, err := strconv.ParseFloat(string(b), 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		in.fail(ErrDamaged)
	}
	return v
}
