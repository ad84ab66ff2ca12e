package resp

import (
	"bytes"
	"math"
	"slices"

	"github.com/pandabeardb/panda/internal/memlimit"
)

const (
	lineMax    = 64 << 10 // Redis's PROTO_INLINE_MAX_SIZE
	collectMin = 16 << 10 // bytes of an incomplete request from which it is kept here: below, reading it again is cheaper
	growAhead  = 1 << 20  // bytes of an announced bulk string for which there is memory before they come
	growStep   = 64 << 10 // bytes that are free after the buffer has grown, at least
	keptMax    = 64 << 10 // bytes of memory that stay with a client between long requests
	argBytes   = 32       // of memory for each argument, beside its text
	argsKept   = 256      // arguments, likewise: an MGET of 100 keys allocates nothing

	plainArgsMax = 10       // of a client that has not said who it is
	plainBulkMax = 16 << 10 // likewise
)

// Request is one client's input. The zero value has no limits but those of lines.
type Request struct {
	// Args are the command's name and arguments, borrowed until the next Parse. None:
	// an empty request, which gets no reply.
	Args [][]byte

	MaxBulk  int  // bytes of a bulk string; 0: 512 MB
	MaxQuery int  // bytes of a request; 0: no limit
	Stranger bool // the client has yet to say who it is

	// Of a long request that comes in parts.
	held []byte // its arguments, one behind the other
	ends []int  // where each ends in held
	left int    // arguments to come, with the one that is on its way; 0: there is no such request
	need int    // bytes to come of the present one; -1: its length, too
	size int    // bytes of the present one
	skip int    // bytes to come of the line end after it
	own  bool   // Args have memory of their own, which is much
}

// Parse finds the next request in in. It returns how much of in it consumed, and
// whether Args are a whole request; if not, call it again with the rest and what
// comes after. An error is a *ProtocolError: the client is told, and the connection closed.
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

// count reads the line that begins a request. at 0: it is not whole.
func (r *Request) count(in []byte) (count, at int, err error) {
	v, at, ok := number(in, 1)
	switch {
	case at == 0 && len(in) > lineMax:
		return 0, 0, errCountLine
	case at == 0:
		return 0, 0, nil
	case !ok || v > math.MaxInt32:
		return 0, 0, errCount
	case v > plainArgsMax && r.Stranger:
		return 0, 0, errStrangerCount
	}
	return int(v), at, nil
}

// bulk reads the length of the bulk string that begins at a place. after 0: the line is not whole.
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
	case v > plainBulkMax && r.Stranger:
		return 0, 0, errStrangerBulk
	}
	return int(v), after, nil
}

func (r *Request) maxBulk() int {
	if r.MaxBulk == 0 {
		return 512 << 20
	}
	return r.MaxBulk
}

// number reads the decimal number from at to the line's end. after 0: there is no
// end yet. As Redis, it looks for \r only, and takes whatever comes after it for \n.
func number(in []byte, at int) (v int64, after int, ok bool) {
	i := at
	for i < len(in) && i < at+18 { // that many digits fit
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

// begin keeps the incomplete request that in begins with.
func (r *Request) begin(in []byte, count int) (n int, whole bool, err error) {
	r.Args = r.Args[:0]
	r.held, r.ends = r.held[:0], r.ends[:0]
	r.left, r.need = count, -1
	at := bytes.IndexByte(in, '\r') + 2
	n, whole, err = r.collect(in[at:])
	return at + n, whole, err
}

// collect takes what is there of a long request.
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

// fits reports whether the process has memory for the next argument of a long request. It asks
// only when the request has to grow.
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

// grow makes room for the present bulk string, as far as it may be trusted to come. For a short one memory at least
// doubles: a request may have a hundred thousand of them.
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

// finish makes Args of what was held, which belongs to them from then on.
func (r *Request) finish() {
	r.Args = slices.Grow(r.Args, len(r.ends))
	from := 0
	for _, end := range r.ends {
		r.Args = append(r.Args, r.held[from:end:end])
		from = end
	}
	if cap(r.held) > keptMax {
		r.detachShortArgs()
		memlimit.NoteLarge(cap(r.held)) // again: it may have taken long to arrive
		r.held, r.own = nil, true
	}
	if cap(r.ends) > argsKept {
		r.ends = nil
	}
}

// detachShortArgs copies the short arguments out of a large buffer. A loop remembers the last keys that it used, and
// would keep the whole buffer alive with them.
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

// Done lets go of a request that was answered: its client may be idle for long.
func (r *Request) Done() {
	if r.own {
		clear(r.Args)
		r.own = false
	}
}

// Room is memory in which the next bytes of the input belong, unparsed. nil: give
// them to Parse.
func (r *Request) Room() []byte {
	if r.left == 0 || r.need <= 0 {
		return nil
	}
	if len(r.held) == cap(r.held) {
		r.grow()
	}
	return r.held[len(r.held):min(cap(r.held), len(r.held)+r.need)]
}

// Filled says that n bytes of Room have come.
func (r *Request) Filled(n int) {
	r.held = r.held[:len(r.held)+n]
	r.need -= n
}

// Partial reports whether the beginning of a long request is kept.
func (r *Request) Partial() bool { return r.left > 0 }

// IsLong reports whether Args are those of a request that was too long for the input buffer.
func (r *Request) IsLong() bool { return r.own }
