package netio

import "errors"

// Errors of a Server.
var (
	errLoops       = errors.New("netio: at least one loop is needed")
	errStarted     = errors.New("netio: the server has already been started")
	errStopped     = errors.New("netio: the server has already been stopped")
	errNetwork     = errors.New("netio: unknown network")
	errConnLimit   = errors.New("netio: the connection limit is reached")
	errNoDatagrams = errors.New("netio: the descriptor is not a UDP socket")
	errUnixPath    = errors.New("netio: the path of the unix socket is too long")

	errSocket           = errors.New("netio: socket error") // returned to crypto/tls
	errWouldBlock error = wouldBlockError{}
)
