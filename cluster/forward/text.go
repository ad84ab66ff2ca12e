package forward

import (
	"bytes"

	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// lineMax is the maximum length of a get command's line. netio buffers at most twice that.
const lineMax = 512 << 10

// relativeMaxSeconds is the largest relative exptime. A larger one is a Unix time, which may have passed.
const relativeMaxSeconds = 60 * 60 * 24 * 30

// The limits beyond which wire/memcache reads no data block after a line.
const (
	valueLenMax       = 1<<31 - 3
	oldStoreTokensMax = 6 // cas has one more
	oldMetaTokensMax  = 19
)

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
	if s.loop.cluster.env.OldDialect {
		if end := bytes.IndexByte(line, 0); end >= 0 {
			line = line[:end]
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
		seconds, ok := s.dialect().Int32(exptime)
		r.expires = !ok || seconds < 0 || seconds > relativeMaxSeconds
		r.takeKeys(line, line[:cap(line)-cap(exptime)+len(exptime)], list)
		if r.badKey = ok && r.action == runLocal; r.badKey {
			r.action = runLocalOrdered
		}
	case "set", "add", "replace", "append", "prepend", "cas":
		s.value(&r, line, rest, 4)
	case "ms":
		s.value(&r, line, rest, 2)
		r.takeFlags(rest)
	case "delete", "incr", "decr", "touch":
		r.takeKey(rest)
		r.quiet = endsInNoreply(line)
	case "mg", "me":
		r.reads = true
		fallthrough
	case "md", "ma":
		r.takeKey(rest)
		r.takeFlags(rest)
	case "mn", "version":
	case "flush_all":
		r.action = runOnAll
		r.quiet = endsInNoreply(line)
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
func (s *session) value(r *request, line, rest []byte, place int) {
	r.takeKey(rest)
	token := rest
	for range place {
		if token, rest = ascii.Key(rest); len(token) == 0 {
			r.action = runLocal
			return
		}
	}
	n, ok := s.dialect().Int32(token)
	if !ok || n < 0 || n > valueLenMax || !s.readsValue(line) {
		r.action = runLocal
		return
	}
	r.quiet = endsInNoreply(rest)
	r.head = r.n
	r.n += int(n) + len("\r\n")
}

// readsValue reports whether the owner reads a data block after a store command with a valid length. After some errors
// it takes the data for commands instead, which must then be routed like any others.
func (s *session) readsValue(line []byte) bool {
	isOld, isMeta := s.loop.cluster.env.OldDialect, line[0] == 'm'
	if !isOld && !isMeta {
		return true
	}
	q := &s.loop.words
	q.Parse(line)
	switch {
	case !isOld:
		return q.MetaShape(3)
	case len(q.Token(1)) > ascii.MaxKey:
		return false
	case isMeta:
		return q.Len() <= oldMetaTokensMax
	}
	_, flagsOK := ascii.Old.Strtoul(q.Token(2))
	_, exptimeOK := ascii.Strtol(q.Token(3))
	if line[0] != 'c' {
		return flagsOK && exptimeOK && q.Len() <= oldStoreTokensMax
	}
	_, casOK := ascii.Old.Uint64(q.Token(5))
	return flagsOK && exptimeOK && casOK && q.Len() > 5 && q.Len() <= oldStoreTokensMax+1
}

func (s *session) dialect() ascii.Dialect {
	if s.loop.cluster.env.OldDialect {
		return ascii.Old
	}
	return ascii.New
}

func endsInNoreply(line []byte) bool {
	for len(line) > 0 && line[len(line)-1] == ' ' {
		line = line[:len(line)-1]
	}
	return bytes.HasSuffix(line, []byte(" noreply"))
}

// takeFlags applies the flags of a meta command: b means a base64 key, and T and N make mg a write.
func (r *request) takeFlags(rest []byte) {
	if r.action != runAtOwner {
		return
	}
	key, flags := ascii.Key(rest)
	isEncoded := false
	for f, flags := ascii.Key(flags); len(f) > 0; f, flags = ascii.Key(flags) {
		isEncoded = isEncoded || f[0] == 'b'
		r.reads = r.reads && f[0] != 'T' && f[0] != 'N'
	}
	if !isEncoded {
		return
	}
	decoded := make([]byte, ascii.MaxKey)
	if r.key = decoded[:ascii.DecodeKey(decoded, key)]; len(r.key) == 0 {
		r.action = runLocal
	}
}
