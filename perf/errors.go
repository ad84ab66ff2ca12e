package perf

import "errors"

var (
	// ErrOptions means that the options select nothing that can be measured.
	ErrOptions = errors.New("perf: bad options")
	// ErrMeasurement means that a run was invalid: it had a miss although all keys are stored, an error reply, or no
	// CPU time.
	ErrMeasurement = errors.New("perf: the measurement is void")
	// ErrProfile means that a profile could not be taken.
	ErrProfile = errors.New("perf: no profile")
)
