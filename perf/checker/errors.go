package checker

import (
	"errors"
	"fmt"
	"strings"
)

// ErrConfig means that a check cannot run with the given configuration.
var ErrConfig = errors.New("checker: impossible configuration")

// Wrong describes an incorrect reply and the requests that led to it.
type Wrong struct {
	Client       int
	Why          string
	Request      string
	Conversation []string // the requests for the same key, then the connection's most recent ones
}

func (w *Wrong) Error() string {
	return fmt.Sprintf("checker: WRONG ANSWER to client %d: %s\n  request: %s\n  %s",
		w.Client, w.Why, w.Request, strings.Join(w.Conversation, "\n  "))
}
