package resp

import (
	"bytes"
	"math"
	"slices"

	"github.com/pandabeardb/panda/internal/memlimit"
)

const (
	lineMax    = 64 << 10 // Redis's PROTO_INLINE_MAX_SIZE
	collectMin = 16 << 10 // an incomplete request of this size is stored here; parsing a shorter one again is cheaper
	growAhead  = 1 << 20  // bytes of an announced bulk string that are allocated before they arrive
	growStep   = 64 << 10 // the minimum free space after the buffer has grown
	keptMax    = 64 << 10 // the largest buffer that a client keeps between long requests
	argBytes   = 32       // the memory overhead of each argument
	argsKept   = 256      // the largest argument list that a client keeps, so that an MGET of 100 keys allocates nothing

	plainArgsMax = 10       // the number of arguments that an unauthenticated client may send
	plainBulkMax = 16 << 10 // the longest argument of an unauthenticated client
)

// A Request parses one client's input. The zero value has only the default limits.
type Request struct {
	// Args holds the command's name and arguments, and is valid until the next Parse. It is empty for an empty request,
	// which gets no reply.
	Args [][]byte

	MaxBulk         int  // bytes of a bulk string; 0: 512 MB
	MaxQuery        int  // bytes of a request; 0: no limit
	Unauthenticated bool // the client has not authenticated

	// These fields hold a long request that arrives in parts.
	held []byte // the arguments, concatenated
	ends []int  // the end offset of each argument in `held`
	left int    // arguments still to come, including the current one; 0: no long request is in progress
	need int    // bytes still to come of the current argument; -1: its length has not arrived yet
	size int    // the length of the current argument
	skip int    // bytes still to come of the line end after the current argument
	own  bool   // Args point into a large buffer of their own
}

// Parse parses the next request in the input. It returns the number of bytes consumed, and whether Args holds a
// complete request. If not, call it again with the remaining input and the bytes that arrive next. An error is a
// *ProtocolError; the caller sends it to the client and closes the connection.
func (r *Request) Parse(in []byte) (n int, whole bool, err error) {
	if r.left > 0 {
		return r.collect(in)
	}
	if cap(r.Args) > argsKept {
		r.Args = nil
	}
	r.Args = r.Args[:0]
	if len(in) == 0 {
		return 0, false, nil
	}
	if in[0] != '*' {
		return r.inline(in)
	}
	count, at, err := r.count(in)
	if at == 0 || count <= 0 {
		return at, at > 0, err
	}
	for range count {
		size, after, err := r.bulk(in, at)
		if err != nil {
			return 0, false, err
		}
		if after == 0 || len(in)-after < size+2 {
			if len(in) < collectMin {
				return 0, false, nil
			}
			return r.begin(in, count)
		}
		r.Args = append(r.Args, in[after:after+size])
		at = after + size + 2
	}
	return at, true, nil
}

// count parses the first line of a request. The result `at` is 0 if the line is incomplete.
func (r *Request) count(in []byte) (count, at int, err error) {
	v, at, ok := number(in, 1)
	switch {
	case at == 0 && len(in) > lineMax:
		return 0, 0, errCountLine
	case at == 0:
		return 0, 0, nil
	case !ok || v > math.MaxInt32:
		return 0, 0, errCount
	case v > plainArgsMax && r.Unauthenticated:
		return 0, 0, errUnauthenticatedCount
	}
	return int(v), at, nil
}

// bulk parses the length of the bulk string at the given offset. The result `after` is 0 if the line is incomplete.
func (r *Request) bulk(in []byte, at int) (size, after int, err error) {
	if at >= len(in) {
		return 0, 0, nil
	}
	v, after, ok := number(in, at+1)
	switch {
	case after == 0 && len(in)-at > lineMax:
		return 0, 0, errBulkLine
	case after == 0:
		return 0, 0, nil
	case in[at] != '$':
		return 0, 0, expectedDollar(in[at])
	case !ok || v < 0 || v > int64(r.maxBulk()):
		return 0, 0, errBulk
	case v > plainBulkMax && r.Unauthenticated:
		return 0, 0, errUnauthenticatedBulk
	}
	return int(v), after, nil
}

func (r *Request) maxBulk() int {
	if r.MaxBulk == 0 {
		return 512 << 20
	}
	return r.MaxBulk
}

// number parses the decimal number from the given offset to the end of the line. The result `after` is 0 if the line is
// incomplete. Like Redis, it looks only for \r and assumes that the next byte is \n.
func number(in []byte, at int) (v int64, after int, ok bool) {
	i := at
	for i < len(in) && i < at+18 { // 18 digits cannot overflow
		d := in[i] - '0'
		if d > 9 {
			break
		}
		v = v*10 + int64(d)
		i++
	}
	if i+1 < len(in) && in[i] == '\r' && i > at {
		return v, i + 2, i == at+1 || in[at] != '0'
	}
	end := bytes.IndexByte(in[min(i, len(in)):], '\r')
	if end < 0 || i+end+1 >= len(in) {
		return 0, 0, false
	}
	v, ok = ParseInt(in[at : i+end])
	return v, i + end + 2, ok
}

// begin starts to collect the incomplete request at the start of the input.
func (r *Request) begin(in []byte, count int) (n int, whole bool, err error) {
	r.Args = r.Args[:0]
	r.held, r.ends = r.held[:0], r.ends[:0]
	r.left, r.need = count, -1
	at := bytes.IndexByte(in, '\r') + 2
	n, whole, err = r.collect(in[at:])
	return at + n, whole, err
}

// collect appends the available input to a long request.
func (r *Request) collect(in []byte) (n int, whole bool, err error) {
	for {
		if r.need < 0 {
			size, after, err := r.bulk(in, n)
			if after == 0 || err != nil {
				return n, false, err
			}
			if r.MaxQuery > 0 && len(r.held)+size+argBytes*len(r.ends) > r.MaxQuery || !r.fits(size) {
				return n, false, errQuery
			}
			n, r.size, r.need, r.skip = after, size, size, 2
			r.grow()
		}
		part := min(r.need, len(in)-n)
		if part > cap(r.held)-len(r.held) {
			r.held = slices.Clip(r.held)
			r.grow()
		}
		r.held = append(r.held, in[n:n+part]...)
		n, r.need = n+part, r.need-part
		if r.need > 0 {
			return n, false, nil
		}
		part = min(r.skip, len(in)-n)
		n, r.skip = n+part, r.skip-part
		if r.skip > 0 {
			return n, false, nil
		}
		r.ends = append(r.ends, len(r.held))
		r.left--
		r.need = -1
		if r.left == 0 {
			r.finish()
			return n, true, nil
		}
	}
}

// The method `fits` reports whether the process has memory for the next argument of a long request. It checks only when
// the buffers have to grow.
func (r *Request) fits(size int) bool {
	more := 0
	if whole := len(r.held) + size; whole > cap(r.held) {
		more = max(whole+whole/8, 2*len(r.held)) // see grow
	}
	if len(r.ends) == cap(r.ends) {
		more += 8 * argBytes * len(r.ends) // commands keep lists of their keys, too
	}
	return more <= growAhead || memlimit.Fits(int64(more))
}

// grow makes room for the current bulk string, but only a limited amount ahead of the bytes received. For a short
// string the buffer at least doubles, because a request may have a hundred thousand short strings.
func (r *Request) grow() {
	have := len(r.held)
	if cap(r.held)-have >= min(r.need, growStep) {
		return
	}
	size := 2*have + r.need
	if have+r.need > growAhead && r.size > have/2 {
		size = memlimit.NextCapacity(have+growStep, have+r.need+growStep) // with room for the options that follow
	}
	memlimit.NoteLarge(size)
	r.held = append(make([]byte, 0, size), r.held...)
}

// The method `finish` builds Args from the collected bytes, and passes ownership of those bytes to Args.
func (r *Request) finish() {
	r.Args = slices.Grow(r.Args, len(r.ends))
	from := 0
	for _, end := range r.ends {
		r.Args = append(r.Args, r.held[from:end:end])
		from = end
	}
	if cap(r.held) > keptMax {
		r.detachShortArgs()
		memlimit.NoteLarge(cap(r.held)) // note it again, because the request may have taken a long time to arrive
		r.held, r.own = nil, true
	}
	if cap(r.ends) > argsKept {
		r.ends = nil
	}
}

// detachShortArgs copies the short arguments out of a large buffer. A loop remembers the last keys that it used, and
// those references would keep the whole buffer alive.
func (r *Request) detachShortArgs() {
	const short, few = 1024, 1024
	if len(r.Args) > few {
		return
	}
	for i, arg := range r.Args {
		if len(arg) <= short {
			r.Args[i] = append(make([]byte, 0, len(arg)), arg...)
		}
	}
}

// Done releases the memory of an answered request, because its client may be idle for a long time.
func (r *Request) Done() {
	if r.own {
		clear(r.Args)
		r.own = false
	}
}

// Room returns a buffer into which the next input bytes can be read without parsing. If it returns nil, pass the input
// to Parse.
func (r *Request) Room() []byte {
	if r.left == 0 || r.need <= 0 {
		return nil
	}
	if len(r.held) == cap(r.held) {
		r.grow()
	}
	return r.held[len(r.held):min(cap(r.held), len(r.held)+r.need)]
}

// Filled records that n bytes have been read into Room's buffer.
func (r *Request) Filled(n int) {
	r.held = r.held[:len(r.held)+n]
	r.need -= n
}

// Partial reports whether r holds the first part of a long request.
func (r *Request) Partial() bool { return r.left > 0 }

// IsLong reports whether Args are those of a request that was too long for the input buffer.
func (r *Request) IsLong() bool { return r.own }
