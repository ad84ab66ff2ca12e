package varbin

import (
	"encoding/binary"
	"errors"
)

// ErrMalformed means that a message ends in the middle of a field, or that a field is out of range.
var ErrMalformed = errors.New("malformed message")

// AppendUints appends numbers.
func AppendUints(dst []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		dst = binary.AppendUvarint(dst, n)
	}
	return dst
}

// AppendInt appends a number that may be negative.
func AppendInt(dst []byte, n int64) []byte { return binary.AppendVarint(dst, n) }

// AppendBytes appends a length-prefixed string.
func AppendBytes[T string | []byte](dst []byte, text T) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

// AppendFlags appends up to 64 booleans as one number, so a later release can add flags at the end of the list.
func AppendFlags(dst []byte, flags ...bool) []byte {
	var bits uint64
	for i, set := range flags {
		if set {
			bits |= 1 << i
		}
	}
	return binary.AppendUvarint(dst, bits)
}

// A Reader decodes a message. After an error its methods return zero values.
type Reader struct {
	rest   []byte
	failed bool
}

// NewReader returns a Reader whose results point into message.
func NewReader(message []byte) Reader { return Reader{rest: message} }

// Fail marks the message as malformed.
func (r *Reader) Fail() { r.rest, r.failed = nil, true }

// Err returns ErrMalformed if a field could not be read.
func (r *Reader) Err() error {
	if r.failed {
		return ErrMalformed
	}
	return nil
}

// More reports whether unread bytes remain.
func (r *Reader) More() bool { return len(r.rest) > 0 }

// Uint reads one number that AppendUints wrote.
func (r *Reader) Uint() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.Fail()
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

// Int reads a number that AppendInt wrote.
func (r *Reader) Int() int64 {
	n := r.Uint()
	return int64(n>>1) ^ -int64(n&1)
}

// Count reads the length of a list whose elements take at least one byte each. The result never exceeds the number of
// remaining bytes.
func (r *Reader) Count() int {
	n := r.Uint()
	if n > uint64(len(r.rest)) {
		r.Fail()
		return 0
	}
	return int(n)
}

// Bytes reads a string without copying it.
func (r *Reader) Bytes() []byte {
	n := r.Count()
	text := r.rest[:n:n]
	r.rest = r.rest[n:]
	return text
}

// Text reads a string into *to. It does not allocate if *to already has that value.
func (r *Reader) Text(to *string) {
	if text := r.Bytes(); *to != string(text) {
		*to = string(text)
	}
}

// Flags reads the booleans that AppendFlags wrote.
func (r *Reader) Flags(flags ...*bool) {
	bits := r.Uint()
	for i, flag := range flags {
		*flag = bits>>i&1 != 0
	}
}

// Consume reads a field with a custom encoding. decode receives the rest of the message, and returns the bytes that it
// did not consume.
func (r *Reader) Consume(decode func(src []byte) (rest []byte)) { r.rest = decode(r.rest) }
