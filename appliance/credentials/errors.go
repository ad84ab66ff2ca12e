package credentials

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
)

// Errors of OpenTokens and Tokens.Reload.
var (
	ErrMalformed = errors.New("a malformed entry")
	ErrOpen      = errors.New("cannot be opened")
)

// Errors of OpenSASL.
var (
	ErrNoConfig    = errors.New("there is neither MEMCACHED_SASL_PWDB nor a SASL configuration (SASL_CONF_PATH, /etc/sasl2/memcached.conf)")
	ErrUnsupported = errors.New("not supported")
)

// Errors of a sasldb.
var (
	errNotDatabase = errors.New("it is neither a Berkeley DB hash file nor a GDBM file; MEMCACHED_SASL_PWDB can name a file of user:password lines instead")
	errVersion     = errors.New("it has an unknown Berkeley DB version")
	errProtected   = errors.New("it is encrypted, partitioned or has checksums")
	errDamaged     = errors.New("it is damaged")
	errTooLarge    = errors.New("it is too large")
	errTooMany     = errors.New("it has too many users")
)

// tokensError is memcached's message for an unusable authentication file.
type tokensError struct {
	path  string
	cause error
}

func (e *tokensError) Error() string {
	if errors.Is(e.cause, ErrMalformed) {
		where := ""
		if line := lineError(0); errors.As(e.cause, &line) {
			where = fmt.Sprintf(" (line %d)", int(line))
		}
		return "Authfile [" + e.path + "] has a malformed entry. Should be 'user:password'" + where
	}
	reason := errnoText(e.cause)
	return "Could not open authfile [" + e.path + "] for reading, error " + reason + ": " + reason
}

func (e *tokensError) Unwrap() error { return e.cause }

// errnoText returns the C library's message for a system call's error. The message begins with a capital letter.
func errnoText(err error) string {
	var number syscall.Errno
	if !errors.As(err, &number) {
		var path *fs.PathError
		if errors.As(err, &path) {
			return path.Err.Error()
		}
		return err.Error()
	}
	text := number.Error()
	return strings.ToUpper(text[:1]) + text[1:]
}
