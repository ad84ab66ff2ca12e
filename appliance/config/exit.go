package config

import "fmt"

// Exit codes, as memcached uses them (sysexits.h).
const (
	ExitOK       = 0
	ExitFailure  = 1
	ExitUsage    = 64 // EX_USAGE
	ExitNoUser   = 67 // EX_NOUSER
	ExitOSError  = 71 // EX_OSERR
	notSupported = "panda: option %s (%s) is not supported yet"
)

// An Exit means that the program ends instead of serving, either with requested output (-h, -V) or with an error.
type Exit struct {
	Code   int
	Stdout string
	Stderr string
}

// Error returns the text for the user.
func (e *Exit) Error() string { return e.Stderr + e.Stdout }

// fail returns an Exit with one line on stderr.
func fail(code int, format string, args ...any) *Exit {
	return &Exit{Code: code, Stderr: fmt.Sprintf(format, args...) + "\n"}
}
