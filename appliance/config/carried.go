package config

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"sync"
)

// CarriedVariable is the environment variable in which an upgrade passes Carried on, as JSON.
const CarriedVariable = "PANDA_CARRIED"

// Carried is what clients have changed at run time. It overrides the configuration of the process that an upgrade starts.
type Carried struct {
	From       int               `json:"from"`                  // the process that wrote it
	Redis      map[string]string `json:"redis,omitempty"`       // parameters, and the master
	RedisUsers map[string]string `json:"redis_users,omitempty"` // each as a line of an ACL file; "": deleted
	MySQL      map[string]string `json:"mysql,omitempty"`       // global variables
}

// ReadCarried returns what the previous process has passed on. An older release leaves the variable in the environment
// of later processes, which must not use it.
var ReadCarried = sync.OnceValue(func() (c Carried) {
	if json.Unmarshal([]byte(os.Getenv(CarriedVariable)), &c) != nil || c.From != os.Getppid() && c.From != os.Getpid() {
		return Carried{}
	}
	return c
})

// Names lists the changes without their values, which may be passwords.
func (c Carried) Names() (names []string) {
	for _, part := range []struct {
		prefix  string
		changes map[string]string
	}{{"Redis's ", c.Redis}, {"Redis's user ", c.RedisUsers}, {"MySQL's ", c.MySQL}} {
		for _, name := range slices.Sorted(maps.Keys(part.changes)) {
			names = append(names, part.prefix+name)
		}
	}
	return names
}
