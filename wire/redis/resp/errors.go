package resp

import "errors"

// A ProtocolError reports a malformed request, in Redis's wording.
type ProtocolError struct{ text string }

func (e *ProtocolError) Error() string { return "Protocol error: " + e.text }

// The errors of Parse.
var (
	errCountLine            = &ProtocolError{"too big mbulk count string"}
	errCount                = &ProtocolError{"invalid multibulk length"}
	errUnauthenticatedCount = &ProtocolError{"unauthenticated multibulk length"}
	errBulkLine             = &ProtocolError{"too big bulk count string"}
	errBulk                 = &ProtocolError{"invalid bulk length"}
	errUnauthenticatedBulk  = &ProtocolError{"unauthenticated bulk length"}
	errInlineLine           = &ProtocolError{"too big inline request"}
	errQuotes               = &ProtocolError{"unbalanced quotes in request"}
	errQuery                = &ProtocolError{"too big query"}
)

// expectedDollar may allocate, because the connection is about to be closed.
func expectedDollar(got byte) error {
	return &ProtocolError{"expected '$', got '" + string([]byte{got}) + "'"}
}

// errValue reports that the input of ParseValue is not a valid reply.
var errValue = errors.New("resp: not a reply")

// ErrorText is an error in Redis's exact wording, which does not follow Go's conventions for error strings.
type ErrorText string

func (t ErrorText) Error() string { return string(t) }
