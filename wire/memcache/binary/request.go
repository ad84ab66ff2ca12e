package binary

import (
	"encoding/binary"
	"errors"
)

// Sizes and magic bytes of the protocol.
const (
	HeaderLen = 24
	MaxKey    = 250

	// RequestMagic is the first byte of a request (PROTOCOL_BINARY_REQ). It identifies a connection as binary.
	RequestMagic = 0x80
	// ReplyMagic is the first byte of a reply (PROTOCOL_BINARY_RES).
	ReplyMagic = 0x81
)

// ErrMagic means that the input does not start with a request. The stream cannot be resynchronized.
var ErrMagic = errors.New("binary: invalid magic byte")

// ErrLongKey means that the key is longer than MaxKey. Only the header has been parsed.
var ErrLongKey = errors.New("binary: key too long")

// Request is a request without its value.
type Request struct {
	Reply            // the fields that the reply echoes
	CAS       uint64 // 0: any
	BodyLen   uint32 // length of extras, key and value
	KeyLen    uint16
	ExtrasLen uint8
	Extras    []byte
	Key       []byte
}

// Parse parses the request at the start of the input, and returns the offset of its value. It returns 0 and no error if
// more input is needed. After an error, at most the header has been parsed.
func (r *Request) Parse(in []byte) (n int, err error) {
	if len(in) < HeaderLen {
		return 0, nil
	}
	h := in[:HeaderLen]
	if h[0] != RequestMagic {
		return 0, ErrMagic
	}
	r.Opcode = Opcode(h[1])
	r.KeyLen = binary.BigEndian.Uint16(h[2:])
	r.ExtrasLen = h[4]
	r.BodyLen = binary.BigEndian.Uint32(h[8:])
	r.Opaque = binary.BigEndian.Uint32(h[12:])
	r.CAS = binary.BigEndian.Uint64(h[16:])
	if r.KeyLen > MaxKey {
		return 0, ErrLongKey
	}
	key := HeaderLen + int(r.ExtrasLen)
	n = key + int(r.KeyLen)
	if len(in) < n {
		return 0, nil
	}
	r.Extras = in[HeaderLen:key]
	r.Key = in[key:n]
	return n, nil
}

// Peek returns the key of the request at the start of the input, and the offset of the next request. n is 0 if the
// header or key is unavailable. The lengths are not validated.
func Peek(in []byte) (key []byte, n int) {
	if len(in) < HeaderLen || in[0] != RequestMagic {
		return nil, 0
	}
	from := HeaderLen + int(in[4])
	to := from + int(binary.BigEndian.Uint16(in[2:]))
	if to > len(in) {
		return nil, 0
	}
	return in[from:to], HeaderLen + int(binary.BigEndian.Uint32(in[8:]))
}

// Consistent reports whether extras and key fit into the body.
func (r *Request) Consistent() bool { return r.headLen() <= int64(r.BodyLen) }

func (r *Request) headLen() int64 { return int64(r.ExtrasLen) + int64(r.KeyLen) }

// ValueLen returns the length of the value. Like memcached's int, it is negative if the declared length exceeds 2 GiB.
func (r *Request) ValueLen() int { return int(int32(int64(r.BodyLen) - r.headLen())) }

// Flags and Expiry return the extras of a store command.
func (r *Request) Flags() uint32  { return binary.BigEndian.Uint32(r.Extras) }
func (r *Request) Expiry() uint32 { return binary.BigEndian.Uint32(r.Extras[4:]) }

// NewExpiry is the only extra of touch, gat and flush.
func (r *Request) NewExpiry() uint32 { return binary.BigEndian.Uint32(r.Extras) }

// Delta, Initial and SeedExpiry are the extras of incr and decr.
func (r *Request) Delta() uint64      { return binary.BigEndian.Uint64(r.Extras) }
func (r *Request) Initial() uint64    { return binary.BigEndian.Uint64(r.Extras[8:]) }
func (r *Request) SeedExpiry() uint32 { return binary.BigEndian.Uint32(r.Extras[16:]) }

// NoSeed is the SeedExpiry of an incr or decr that must not create a missing key.
const NoSeed = 1<<32 - 1
