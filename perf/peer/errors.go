package peer

import "errors"

var (
	// ErrMissing means that a server's program is not installed.
	ErrMissing = errors.New("peer: program not found")
	// ErrNoGroup means that no control group is available to limit memory.
	ErrNoGroup = errors.New("peer: no memory control group")
	// ErrStart means that a server failed to start.
	ErrStart = errors.New("peer: server did not start")
	// ErrStop means that a server had to be killed.
	ErrStop = errors.New("peer: server did not stop")
	// ErrProc means that /proc or a server's metrics had unexpected contents.
	ErrProc = errors.New("peer: unexpected contents of /proc")
	// ErrSnapshot means that a server failed to take a snapshot.
	ErrSnapshot = errors.New("peer: no snapshot")
)
