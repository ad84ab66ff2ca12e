package crash

import (
	"errors"
	"fmt"
	"strings"
)

var (
	// ErrOptions means that the check cannot run with the given options.
	ErrOptions = errors.New("crash: impossible options")
	// ErrReply means that a reply differed from the expected one.
	ErrReply = errors.New("crash: wrong reply")
	// ErrServer means that the server exited or stopped answering although it was not killed.
	ErrServer = errors.New("crash: the server failed")
)

// Wrong describes a recovered state that should be impossible after a crash.
type Wrong struct {
	Round  int
	Client int
	Why    string
	Keys   []string // descriptions of some affected keys
}

func (w *Wrong) Error() string {
	return fmt.Sprintf("crash: WRONG after the crash of round %d, client %d: %s\n  %s",
		w.Round, w.Client, w.Why, strings.Join(w.Keys, "\n  "))
}
