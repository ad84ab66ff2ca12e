package starter

import (
	"fmt"
	"os"
)

// Variable is the environment variable that names the connection to the panda process that waits for this one to start.
// Its value is "descriptor:purpose". Every release removes it from its environment, so it is never stale.
const Variable = "PANDA_PARENT"

var pid = find() // early, because the startup code removes the variable and closes the connection

// PID returns the ID of the panda process that started this one, or else of the parent.
func PID() int { return pid }

func find() int {
	var fd int
	if _, err := fmt.Sscanf(os.Getenv(Variable), "%d:", &fd); err == nil {
		if pid, ok := creator(fd); ok {
			return pid
		}
	}
	return os.Getppid()
}
