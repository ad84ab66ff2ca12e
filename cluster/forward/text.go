package forward

import (
	"bytes"

	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// lineMax is the maximum length of a get command's line. netio buffers at most twice that.
const lineMax = 512 << 10

// relativeMaxSeconds is the largest relative exptime. A larger one is a Unix time, which may have passed.
const relativeMaxSeconds = 60 * 60 * 24 * 30

// parseText finds the end and the keys of a request in memcached's text protocol.
func parseText(s *session, in []byte) (r request, ok bool) {
	line, n := ascii.Line(in)
	if n == 0 {
		if line = in; s.loop.cluster.env.OldDialect {
			line = bytes.TrimLeft(in, " ")
		}
		long := len(in) > ascii.MaxLine && !bytes.HasPrefix(line, []byte("get")) || len(in) > lineMax
		// The local session refuses any other long line, but it would answer a get with this node's items.
		return request{n: len(in), action: runLocalOrdered, tooLong: len(in) > lineMax}, long
	}
	if len(line) > 0 && line[0] == ' ' { // the new dialect allows this only before administrative commands
		if trimmed := bytes.TrimLeft(line, " "); s.loop.cluster.env.OldDialect || string(ascii.Word(trimmed)) == "flush_all" {
			line = trimmed
		}
	}
	r.n = n
	word := ascii.Word(line)
	rest := line[len(word):]
	switch string(word) {
	case "get", "gets":
		r.reads = true
		r.takeKeys(line, word, rest)
	case "bget":
		if r.action = runLocalOrdered; s.loop.cluster.env.OldDialect {
			r.reads = true
			r.takeKeys(line, word, rest)
		}
	case "gat", "gats":
		exptime, list := ascii.Key(rest)
		seconds, ok := ascii.New.Int32(exptime)
		r.expires = !ok || seconds < 0 || seconds > relativeMaxSeconds
		r.takeKeys(line, line[:cap(line)-cap(exptime)+len(exptime)], list)
	case "set", "add", "replace", "append", "prepend", "cas":
		s.value(&r, rest, 4)
	case "ms":
		s.value(&r, rest, 2)
		r.decode(rest)
	case "delete", "incr", "decr", "touch":
		r.takeKey(rest)
		r.quiet = bytes.HasSuffix(line, []byte(" noreply"))
	case "mg", "me":
		r.reads = true
		fallthrough
	case "md", "ma":
		r.takeKey(rest)
		r.decode(rest)
	case "mn", "version":
	case "flush_all":
		r.action = runOnAll
		r.quiet = bytes.HasSuffix(line, []byte(" noreply"))
	default:
		r.action = runLocalOrdered
	}
	return r, true
}

// takeKey takes the first token as the key. An invalid key is left for the local session to refuse.
func (r *request) takeKey(rest []byte) {
	if r.key, _ = ascii.Key(rest); len(r.key) > 0 && len(r.key) <= ascii.MaxKey {
		r.action = runAtOwner
	}
}

// takeKeys takes a list of keys, unless one of them is invalid.
func (r *request) takeKeys(line, verb, list []byte) {
	for rest := list; len(rest) > 0; {
		var key []byte
		if key, rest = ascii.Key(rest); len(key) > ascii.MaxKey {
			return
		}
	}
	r.action, r.verb, r.list = runAtOwners, verb, list
}

// value parses the length of the data block. The parameter `place` is the index of the length field among the remaining
// tokens.
// If the length is invalid, the protocol expects no data block.
func (s *session) value(r *request, rest []byte, place int) {
	r.takeKey(rest)
	token := rest
	for range place {
		if token, rest = ascii.Key(rest); len(token) == 0 {
			r.action = runLocal
			return
		}
	}
	dialect := ascii.New
	if s.loop.cluster.env.OldDialect {
		dialect = ascii.Old
	}
	n, ok := dialect.Int32(token)
	if !ok || n < 0 {
		r.action = runLocal
		return
	}
	r.quiet = bytes.HasSuffix(rest, []byte(" noreply"))
	r.head = r.n
	r.n += int(n) + len("\r\n")
}

// decode decodes a base64 key if the request has the b flag.
func (r *request) decode(rest []byte) {
	if r.action != runAtOwner {
		return
	}
	_, flags := ascii.Key(rest)
	for len(flags) > 0 {
		var f []byte
		if f, flags = ascii.Key(flags); len(f) == 0 || f[0] != 'b' {
			continue
		}
		decoded := make([]byte, ascii.MaxKey)
		if r.key = decoded[:ascii.DecodeKey(decoded, r.key)]; len(r.key) == 0 {
			r.action = runLocal
		}
		return
	}
}
