package command

import "bytes"

// Errors that many commands share, in Redis's exact wording.
const (
	ErrSyntax       = "ERR syntax error"
	ErrWrongType    = "WRONGTYPE Operation against a key holding the wrong kind of value"
	ErrNotInteger   = "ERR value is not an integer or out of range"
	ErrNotFloat     = "ERR value is not a valid float"
	ErrNotPositive  = "ERR value is out of range, must be positive"
	ErrNotSymmetric = "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807"
	ErrNoKey        = "ERR no such key"
	ErrOutOfRange   = "ERR index out of range"
	ErrMemory       = "OOM command not allowed when used memory > 'maxmemory'."
	ErrTooLong      = "ERR string exceeds maximum allowed size (proto-max-bulk-len)"
	ErrOldPeers     = "ERR hash fields that expire and keys of more than 16000 bytes are available once all nodes of the cluster are upgraded"
	ErrNaN          = "ERR resulting score is not a number (NaN)"
	ErrTimeout      = "ERR timeout is not a float or out of range"
	ErrTimeoutSign  = "ERR timeout is negative"
	ErrTimeoutSize  = "ERR timeout is out of range"
)

// Shown returns a client's argument in the form used in error messages: up to the first NUL, as in C.
func Shown(word []byte) string {
	word, _, _ = bytes.Cut(word, []byte{0})
	return string(word)
}

// IsHTTP reports whether the first word of a request shows that an HTTP client sent it. Any web page
// can make a browser send such a request, with commands in its body.
func IsHTTP(word []byte) bool { return Equal(word, "post") || Equal(word, "host:") }
