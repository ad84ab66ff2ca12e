package crash

import (
	"bytes"
	"fmt"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
)

// A state is a possible state of a key. It is immutable except for its token, which is recorded when the key is read.
type state struct {
	present bool
	numeric bool // the value is the field `number` in decimal, possibly with trailing spaces
	number  uint64
	parts   []dialogue.Part
	flags   uint32

	expiresFrom, expiresBy time.Duration // since the check's beginning; 0: never

	token      uint64 // 0: not seen
	tokenAbove uint64 // the key's greatest earlier token; the token field must exceed it
}

func (s *state) length() int { return dialogue.Length(s.parts) }

// appendValue appends the value's bytes.
func (s *state) appendValue(dst []byte, key string) []byte {
	if s.numeric {
		return strconv.AppendUint(dst, s.number, 10)
	}
	return dialogue.Append(dst, s.parts, key)
}

func (s *state) String() string {
	switch {
	case !s.present:
		return "absent"
	case s.numeric:
		return fmt.Sprintf("number %d flags %d expires %v", s.number, s.flags, s.expiresBy)
	}
	return fmt.Sprintf("%v flags %d expires %v", s.parts, s.flags, s.expiresBy)
}

// A `found` value holds the result of reading a key.
type found struct {
	present bool
	value   []byte
	flags   uint64
	expires time.Duration // since the check's beginning; 0: never
	token   uint64
}

// expirySlack is the tolerance for a TTL that is reported in seconds.
const expirySlack = 3 * time.Second

// The `is` method reports whether f matches the state. scratch is a buffer for the expected value.
func (s *state) is(f *found, key string, scratch *[]byte) bool {
	if s.present != f.present || !s.present {
		return s.present == f.present
	}
	if f.flags != uint64(s.flags) || (s.expiresBy == 0) != (f.expires == 0) ||
		s.expiresBy > 0 && (f.expires < s.expiresFrom-expirySlack || f.expires > s.expiresBy+expirySlack) {
		return false
	}
	if s.numeric {
		n, err := strconv.ParseUint(string(bytes.TrimRight(f.value, " ")), 10, 64)
		return err == nil && n == s.number
	}
	if len(f.value) != s.length() {
		return false
	}
	*scratch = s.appendValue((*scratch)[:0], key)
	return bytes.Equal(*scratch, f.value)
}

func (f *found) String() string {
	if !f.present {
		return "absent"
	}
	const most = 60
	return fmt.Sprintf("%d bytes %q flags %d expires %v token %d", len(f.value), f.value[:min(most, len(f.value))], f.flags, f.expires, f.token)
}
