package peer

import "errors"

var (
	// ErrMissing says that a server's program is not on this machine.
	ErrMissing = errors.New("peer: program not found")
	// ErrNoGroup means that no control group is available to limit memory.
	ErrNoGroup = errors.New("peer: no control group of memory")
	// ErrStart says that a server did not come up.
	ErrStart = errors.New("peer: server did not start")
	// ErrStop says that a server had to be killed.
	ErrStop = errors.New("peer: server did not stop")
	// ErrProc means that /proc or a server's metrics had unexpected contents.
	ErrProc = errors.New("peer: unexpected contents of /proc")
	// ErrSnapshot says that a server took no snapshot.
	ErrSnapshot = errors.New("peer: no snapshot")
)
