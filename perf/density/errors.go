package density

import "errors"

// ErrServer means that a server's reply invalidates the measurement.
var ErrServer = errors.New("density: unexpected answer")
