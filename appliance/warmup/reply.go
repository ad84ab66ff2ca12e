package warmup

import (
	"bytes"
	"math"
	"strconv"
)

// replyMax limits a reply line, which holds a base64 key and flags. Error texts are shorter.
const replyMax = 2048

// A ReplyKind is the kind of reply to a meta command.
type ReplyKind uint8

const (
	ReplyValue  ReplyKind = iota // VA: followed by a value of SizeBytes bytes and CRLF
	ReplyStored                  // HD
	ReplyKept                    // NS: the target has the key already
	ReplyMiss                    // EN, NF
	ReplyEnd                     // MN: everything before it is answered
	ReplyError                   // ERROR, CLIENT_ERROR, SERVER_ERROR; Text has the message
)

// A Reply is the line that answers a meta command.
type Reply struct {
	Kind ReplyKind
	Text []byte // the line without its line ending

	// Of ReplyValue:
	SizeBytes int
	Flags     uint64 // the item's client flags
	TTLS      int64  // -1: never expires
	Request   int    // the request's index in its batch (O); -1: not given
	Binary    bool   // the key was set in base64
	Stale     bool   // marked stale, or another client is refreshing it
}

// ParseReply parses the first line of src; the result borrows from src. If n is 0 without an error, more bytes are
// needed.
func ParseReply(src []byte) (r Reply, n int, err error) {
	end := bytes.IndexByte(src[:min(len(src), replyMax)], '\n')
	if end < 0 {
		if len(src) >= replyMax {
			return Reply{}, 0, ErrReply
		}
		return Reply{}, 0, nil
	}
	r.Text = bytes.TrimSuffix(src[:end], []byte{'\r'})
	code, rest, _ := bytes.Cut(r.Text, []byte{' '})
	switch string(code) {
	case "VA":
		if !r.parseValue(rest) {
			return Reply{}, 0, ErrReply
		}
	case "HD":
		r.Kind = ReplyStored
	case "NS":
		r.Kind = ReplyKept
	case "EN", "NF":
		r.Kind = ReplyMiss
	case "MN":
		r.Kind = ReplyEnd
	case "ERROR", "CLIENT_ERROR", "SERVER_ERROR":
		r.Kind = ReplyError
	default:
		return Reply{}, 0, ErrReply
	}
	return r, end + 1, nil
}

// parseValue reads what follows VA: the size, and the flags.
func (r *Reply) parseValue(rest []byte) bool {
	r.TTLS, r.Request = -1, -1
	size, flags, _ := bytes.Cut(rest, []byte{' '})
	n, ok := number(size, math.MaxInt32)
	r.SizeBytes = int(n)
	for ok && len(flags) > 0 {
		var flag []byte
		flag, flags, _ = bytes.Cut(flags, []byte{' '})
		if len(flag) > 0 {
			ok = r.flag(flag[0], flag[1:])
		}
	}
	return ok
}

// flag parses one flag of a value, and skips flags that were not requested.
func (r *Reply) flag(name byte, argument []byte) (ok bool) {
	switch name {
	case 'f':
		r.Flags, ok = number(argument, math.MaxUint64)
		return ok
	case 't':
		if string(argument) == "-1" {
			r.TTLS = -1
			return true
		}
		n, ok := number(argument, math.MaxUint32)
		r.TTLS = int64(n)
		return ok
	case 'O':
		n, ok := number(argument, math.MaxInt32)
		r.Request = int(n)
		return ok
	case 'b':
		r.Binary = true
	case 'W', 'X', 'Z':
		r.Stale = true
	}
	return true
}

// number reads decimal digits, and nothing else. The value may not exceed `limit`.
func number(text []byte, limit uint64) (uint64, bool) {
	if len(text) == 0 || text[0] < '0' || text[0] > '9' {
		return 0, false
	}
	n, err := strconv.ParseUint(string(text), 10, 64)
	return n, err == nil && n <= limit
}
