package ascii

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// Limits of a command line, the same as in memcached.
const (
	MaxTokens = 23   // MAX_TOKENS without the end mark
	MaxKey    = 250  // KEY_MAX_LENGTH
	MaxLine   = 2048 // more bytes than this without a newline close the connection, except in a get
	MaxOpaque = 32   // MFLAG_MAX_OPAQUE_LENGTH, including the O
	MaxSpaces = 100  // leading spaces allowed in a get that exceeds MaxLine
)

// Dialect selects which of memcached's two parsers to follow where they differ.
type Dialect uint8

const (
	New Dialect = iota // 1.6.40 and later: its own tokenizer and numbers
	Old                // until 1.6.39: C strings and strtol
)

// Line returns the first line of the input, without its \n or \r\n. n is the number of bytes consumed, or 0 if the line
// is incomplete.
func Line(in []byte) (line []byte, n int) {
	end := bytes.IndexByte(in, '\n')
	if end < 0 {
		return nil, 0
	}
	n = end + 1
	if end > 0 && in[end-1] == '\r' {
		end--
	}
	return in[:end], n
}

// Request is a command line split into tokens.
type Request struct {
	line   []byte
	n      int
	tokens [MaxTokens]span
}

type span struct{ start, end uint32 }

const (
	lowBits  = 0x7f7f7f7f7f7f7f7f
	eightSPs = 0x2020202020202020
)

// The function `spaces` returns a mask in which a byte's top bit is set if that byte of x is a space.
func spaces(x uint64) uint64 {
	x ^= eightSPs
	return ^(x&lowBits + lowBits | x | lowBits)
}

// Parse splits `line` into tokens that borrow the line's memory.
func (r *Request) Parse(line []byte) {
	r.line = line
	n, start, i := 0, 0, 0
	for ; i+8 <= len(line); i += 8 {
		for m := spaces(binary.LittleEndian.Uint64(line[i:])); m != 0; m &= m - 1 {
			at := i + bits.TrailingZeros64(m)>>3
			if at > start {
				r.tokens[n] = span{uint32(start), uint32(at)}
				if n++; n == MaxTokens {
					r.n = n
					return
				}
			}
			start = at + 1
		}
	}
	for ; i < len(line); i++ {
		if line[i] == ' ' {
			if i > start {
				r.tokens[n] = span{uint32(start), uint32(i)}
				if n++; n == MaxTokens {
					r.n = n
					return
				}
			}
			start = i + 1
		}
	}
	if start < len(line) {
		r.tokens[n] = span{uint32(start), uint32(len(line))}
		n++
	}
	r.n = n
}

// Hold stores `line` without splitting it, for commands with any number of keys.
func (r *Request) Hold(line []byte) { r.line, r.n = line, 0 }

// Line is the whole line.
func (r *Request) Line() []byte { return r.line }

// Len returns the number of tokens, including the command.
func (r *Request) Len() int { return r.n }

// Token is token i, or nil when there is none.
func (r *Request) Token(i int) []byte {
	if uint(i) >= uint(r.n) || uint(i) >= MaxTokens {
		return nil
	}
	t := r.tokens[i]
	return r.line[t.start:t.end]
}

// Tail returns the line from token i to its end. This is what memcached's C functions see when they ignore the token's
// length.
func (r *Request) Tail(i int) []byte {
	if uint(i) >= uint(r.n) || uint(i) >= MaxTokens {
		return nil
	}
	return r.line[r.tokens[i].start:]
}

// Last is the last token, or nil when there is none.
func (r *Request) Last() []byte { return r.Token(r.n - 1) }

// Word returns the command name: the bytes of `line` up to the first space.
func Word(line []byte) []byte {
	if end := bytes.IndexByte(line, ' '); end >= 0 {
		return line[:end]
	}
	return line
}

// Key splits off the first token of a list of keys. key is empty if there is none.
func Key(line []byte) (key, rest []byte) {
	for len(line) > 0 && line[0] == ' ' {
		line = line[1:]
	}
	if end := bytes.IndexByte(line, ' '); end >= 0 {
		return line[:end], line[end:]
	}
	return line, nil
}
