package stream

import (
	"strings"
	"sync/atomic"

	"github.com/cloudwego/netpoll"
)

// netpoll has one logger for the whole process. That logger may be replaced only before netpoll's pollers run.
func init() { netpoll.SetLoggerOutput(pollerLog{}) }

var warn atomic.Pointer[func(message string)]

// OnWarning sets the function that receives all servers' socket warnings, for example about a lack of descriptors.
// Until that function is set, warnings are dropped.
func OnWarning(f func(message string)) { warn.Store(&f) }

// A pollerLog receives netpoll's log, one line at a time.
type pollerLog struct{}

func (pollerLog) Write(line []byte) (int, error) {
	_, message, _ := strings.Cut(strings.TrimSpace(string(line)), "NETPOLL: ")
	// Neither a client's reset nor the listener's error during Server.Drain is a problem.
	routine := strings.HasPrefix(message, "readall(") || strings.HasSuffix(message, "use of closed network connection")
	if f := warn.Load(); f != nil && !routine {
		(*f)(message)
	}
	return len(line), nil
}
