package load

import (
	"errors"
	"fmt"
)

var (
	// ErrConfig means that a Config is invalid.
	ErrConfig = errors.New("load: bad config")
	// ErrReply means that a reply does not match its request.
	ErrReply = errors.New("load: wrong reply")
	// ErrStalled means that no reply arrived within StallLimit.
	ErrStalled = errors.New("load: the server stopped answering")
	// ErrClosed means that the server closed a connection during the run.
	ErrClosed = errors.New("load: the server closed the connection")
)

// excerptMax bounds the part of a wrong reply that an error shows.
const excerptMax = 64

func wrongReply(want string, got []byte) error {
	if len(got) > excerptMax {
		got = got[:excerptMax]
	}
	return fmt.Errorf("%w: want %s, got %q", ErrReply, want, got)
}

// errStopped ends a worker when the run was cancelled or another worker failed.
var errStopped = errors.New("load: stopped")
