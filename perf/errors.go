package perf

import "errors"

var (
	// ErrOptions means that the options select nothing that can be measured.
	ErrOptions = errors.New("perf: bad options")
	// ErrMeasurement means that a run was invalid: a get missed although all keys were stored, the server returned an
	// error, or no CPU time was measured.
	ErrMeasurement = errors.New("perf: the measurement is void")
	// ErrProfile means that a profile could not be taken.
	ErrProfile = errors.New("perf: no profile")
)
