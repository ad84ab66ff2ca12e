package steps

import "errors"

var (
	// ErrUnavailable means that tracing is not possible on this machine or with this build, for example because ptrace
	// is refused.
	ErrUnavailable = errors.New("steps: tracing is not available")
	// ErrNoSymbol means that the program has no function or variable of that name.
	ErrNoSymbol = errors.New("steps: no such symbol")
	// ErrParked means that the traced call gave up its thread, so the trace is incomplete.
	ErrParked = errors.New("steps: the call parked its goroutine")
	// ErrEnded means that the program has ended.
	ErrEnded = errors.New("steps: the program has ended")
)
