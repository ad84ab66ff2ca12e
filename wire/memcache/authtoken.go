package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// With -Y, an unauthenticated client of the text protocol may send only a set command whose data is the client's user
// name and password.
// The key, flags and exptime are ignored:
//
//	set <key> <flags> <exptime> <length>\r\n
//	<name> <password>\r\n
//
// Any other command is rejected line by line, including the lines of its data.
const (
	tokenMax          = 16 << 10 // MAX_AUTH_REQ_LEN; the new dialect answers a longer token with an error
	tokenHeld         = 16 << 10 // READ_BUFFER_SIZE; a longer line or data block closes the connection
	tokenLineMin      = 6        // MIN_AUTH_REQ_LEN; in the new dialect a shorter line closes the connection
	tokenWaitOld      = 2        // bytes that the old dialect needs before it looks for a line
	tokenWaitNew      = 3        // the same for the new dialect
	tokenWords        = 5        // words in the line: set, key, flags, exptime, length
	tokenWork         = 4        // work units charged for a keyed digest
	lineEnd           = "\r\n"
	replyAuthRequired = "CLIENT_ERROR unauthenticated\r\n"
	replyTokenSize    = "CLIENT_ERROR auth token too long\r\n"
	replyTokenEnd     = "CLIENT_ERROR bad command line termination\r\n"
	replyTokenWords   = "CLIENT_ERROR bad authentication token format\r\n"
	replyTokenWrong   = "CLIENT_ERROR authentication failure\r\n"
)

// tokenData is the data block of a set command that carries credentials.
type tokenData struct {
	size int    // expected bytes, including the \r\n
	held []byte // bytes received so far
}

// tokenLine handles a line from an unauthenticated client.
func (s *session) tokenLine(in []byte) (n int, p wire.Next) {
	w := s.worker
	wait := tokenWaitNew
	if w.dialect == ascii.Old {
		wait = tokenWaitOld
	}
	if len(in) < wait {
		return 0, wire.More
	}
	end := bytes.IndexByte(in[s.scanned:], '\n')
	switch {
	case end >= 0 && s.scanned+end < tokenHeld:
		end += s.scanned
		s.scanned = 0
	case len(in) > ascii.MaxLine:
		return len(in), wire.Close
	default:
		s.scanned = len(in)
		return 0, wire.More
	}
	if w.dialect == ascii.Old {
		p = s.oldTokenLine(in[:end])
	} else {
		p = s.newTokenLine(in[:end])
	}
	return end + 1, p
}

// newTokenLine handles a line without its \n in the new dialect. As in memcached, at least one more byte is removed
// from the end, even if it is not \r.
func (s *session) newTokenLine(line []byte) wire.Next {
	w := s.worker
	if len(line) < tokenLineMin {
		return wire.Close
	}
	words := line[:len(line)-1]
	if line[len(line)-2] == '\r' {
		words = line[:len(line)-2]
	}
	w.request.Parse(words)
	size, ok := uint32(0), false
	if w.request.Len() >= tokenWords && bytes.HasPrefix(line, []byte("set")) {
		size, ok = ascii.Uint32(w.request.Token(tokenWords - 1))
	}
	switch {
	case !ok:
		return w.replyUnauthenticated(replyAuthRequired)
	case size > tokenMax:
		return w.replyUnauthenticated(replyTokenSize)
	}
	return s.awaitToken(int(size) + len(lineEnd))
}

// oldTokenLine handles a line without its \n in the old dialect, which treats it as a C string.
func (s *session) oldTokenLine(line []byte) wire.Next {
	w := s.worker
	if end := bytes.IndexByte(line, 0); end >= 0 {
		line = line[:end]
	}
	w.request.Parse(line)
	size, ok := uint32(0), false
	if w.request.Len() >= tokenWords && string(w.request.Token(0)) == "set" {
		size, ok = ascii.Old.Strtoul(w.request.Token(tokenWords - 1))
	}
	if !ok {
		return w.replyUnauthenticated(replyAuthRequired)
	}
	need := int(int32(size + uint32(len(lineEnd)))) // a signed 32-bit sum, as in memcached
	if need < 0 {
		return wire.Close // memcached crashes here
	}
	return s.awaitToken(need)
}

// replyUnauthenticated replaces the turn's earlier replies with `text`. memcached sends only the last reply to an
// unauthenticated client's pipeline.
func (w *worker) replyUnauthenticated(text string) wire.Next {
	w.Out.Buf = w.Out.Buf[:len(w.Out.Buf)-(w.Out.Len()-w.Start)] // these replies contain no pinned memory
	return w.replyAlways(text)
}

// awaitToken starts to read a data block of `size` bytes.
func (s *session) awaitToken(size int) wire.Next {
	s.token = &tokenData{size: size}
	if size == 0 {
		return s.tokenDone()
	}
	s.state = stateTokenData
	return working
}

// tokenBlock consumes bytes of the data block.
func (s *session) tokenBlock(in []byte) (n int, p wire.Next) {
	d := s.token
	n = min(d.size-len(d.held), tokenHeld-len(d.held), len(in))
	d.held = append(d.held, in[:n]...)
	switch {
	case len(d.held) == d.size:
		return n, s.tokenDone()
	case len(d.held) == tokenHeld:
		return n, wire.Close
	}
	return n, wire.More
}

// tokenDone checks the complete data block, and replies.
func (s *session) tokenDone() wire.Next {
	w := s.worker
	body, ended := bytes.CutSuffix(s.token.held, []byte(lineEnd))
	s.token, s.state = nil, stateToken
	if !ended {
		return w.replyUnauthenticated(replyTokenEnd)
	}
	name, password, ok := bytes.Cut(body, []byte{' '})
	if w.dialect == ascii.Old {
		name, password, ok = oldTokenWords(body)
	}
	if !ok {
		return w.replyUnauthenticated(replyTokenWords)
	}
	w.Work -= tokenWork
	if !w.server.env.Token(name, password) {
		s.countAuth(false)
		return w.replyUnauthenticated(replyTokenWrong)
	}
	s.countAuth(true)
	s.authenticated, s.state = true, stateLine
	return w.replyUnauthenticated(replyStored)
}

// oldTokenWords returns the first two words of a C string.
func oldTokenWords(body []byte) (name, password []byte, ok bool) {
	if end := bytes.IndexByte(body, 0); end >= 0 {
		body = body[:end]
	}
	name, body = ascii.Key(body)
	password, _ = ascii.Key(body)
	return name, password, len(password) > 0
}
