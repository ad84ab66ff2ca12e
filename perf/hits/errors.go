package hits

import "errors"

var (
	// ErrOptions means that the options select nothing that can be measured.
	ErrOptions = errors.New("hits: bad options")
	// ErrReply means that a server returned a wrong value, an error, or counts that differ from the client's.
	ErrReply = errors.New("hits: wrong reply")
)
